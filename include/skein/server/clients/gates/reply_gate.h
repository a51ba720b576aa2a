// Connects HeldReplies (replication/commit/held_replies.h) to the server's clients. It decides which replies
// need a hold, and wakes or disconnects a client when its hold ends.
#pragma once

#include <optional>
#include <span>

#include <skein/replication/commit/commit_machine.h>
#include <skein/server/clients/clients.h>
#include <skein/server/clients/gates/uncommitted_reads.h>
#include <skein/server/clients/turn.h>

namespace skein {

// Reports how much of the replication stream is committed. The AOF writer implements it for Commit::kDurable,
// and SyncCommit for Commit::kInSyncSet.
class CommitSource {
 public:
  virtual ~CommitSource() = default;
  [[nodiscard]] virtual CommitProgress progress() const = 0;
};

class ReplyGate {
 public:
  using Held = HeldReplies<Client*>;

  ReplyGate(Clients& clients, Keyspace& keyspace, CallListeners& calls, const NodeFacts& facts,
            const Turn& turn)
      : clients_(clients),
        facts_(facts),
        turn_(turn),
        tracks_{{{Commit::kDurable, 1, UncommittedReads(keyspace, calls)},
                 {Commit::kInSyncSet, 2, UncommittedReads(keyspace, calls)}}} {}

  // Makes replies wait for the commit offset of `source`. With nullptr, new replies do not wait for it.
  void set_source(Commit commit, const CommitSource* source);
  [[nodiscard]] UncommittedReads& keys(Commit commit) { return track_of(commit).keys; }
  [[nodiscard]] Held& held() { return held_; }

  // Returns true if this is a cluster node whose lease lets writes execute now. Such a write needs another
  // lease check before it is acknowledged.
  [[nodiscard]] bool may_write() const {
    return facts_.served_slots != nullptr && (facts_.gates & gate::kLease) == 0;
  }
  // Records that a command was executed or refused while `may_write` was true. Reads need no lease check.
  static void note_write(Client& client, const Command* command) {
    if (command != nullptr && (command->gates & gate::kLease) != 0) client.holds.require_lease();
  }
  // Like note_write, but skips EXEC, which before_request has already handled.
  static void note_batched_write(Client& client, const Command* command) {
    if (command != nullptr && !command->traits.executes) note_write(client, command);
  }
  // Inspects an EXEC before it runs, because its queued commands are gone afterwards.
  void before_request(Client& client, const Prepared& request) {
    if (request.command != nullptr && request.command->traits.executes) [[unlikely]]
      before_exec(client, request);
  }
  // Records whether the reply to `request` shows uncommitted data. The hold starts in end_turn.
  void after_request(Client& client, const Prepared& request) {
    if (has_source_) [[unlikely]]
      note_uncommitted(client, &request);
  }
  // Like after_request, for a request that runs outside a batch. The hold starts at once.
  void after_delayed_request(Client& client, const Prepared& request);
  // Holds the reply to a blocked command that has just completed, if any write is uncommitted.
  void after_wait(Client& client);
  // Returns whether the output of a closed client waits for no commit and no lease. Call it between turns.
  [[nodiscard]] bool is_released(Client& client);
  // Starts the holds that the clients served in this event loop iteration need.
  void end_turn(std::span<ClientConnection* const> served);
  // Holds the client's replies until a replica has the writes of this iteration. Without `may_start`, it only
  // extends an existing hold. Returns whether the client is now waiting for a replica.
  bool hold_for_replica(Client& client, bool may_start);

  // Ends the holds up to `committed`. The replies are sent in the next iteration, after a lease check.
  void release(Commit commit, ReplOffset committed = kAllOffsets);
  // Like `release`, but checks the clients now, so that the caller can flush them without another iteration.
  [[nodiscard]] Held::Holds release_now(Commit commit, ReplOffset committed);
  // Disconnects clients whose replies are held, because the new slot owner may not have their writes. With
  // `in_turn`, a command of this iteration gave the slots away. The writes before that command are valid, so
  // only clients that were already waiting are disconnected.
  void on_slots_lost(bool in_turn);
  // Disconnects every client whose replies are waiting for this commit or are about to, and returns how many.
  std::size_t abandon(Commit commit);
  // Discards the client's replies and disconnects it. The client cannot know the outcome of its writes.
  void drop(Client& client);

 private:
  struct Track {
    Commit commit;
    std::uint8_t bit;  // In Client::Turn::shows_uncommitted.
    UncommittedReads keys;
    const CommitSource* source = nullptr;
  };

  Track& track_of(Commit commit) { return tracks_[commit == Commit::kDurable ? 0 : 1]; }
  void hold_uncommitted(Client& client);
  void before_exec(Client& client, const Prepared& request);
  void note_uncommitted(Client& client, const Prepared* request);
  void update_holds(Client& client, std::optional<bool>& has_lease);

  Clients& clients_;
  const NodeFacts& facts_;
  const Turn& turn_;
  bool has_source_ = false;
  Held held_;
  std::array<Track, 2> tracks_;
};

}  // namespace skein
