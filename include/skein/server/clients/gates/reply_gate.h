// Connects HeldReplies (replication/commit/held_replies.h) to the server's clients. It starts the holds
// that their replies need, enforces the write window, and wakes or disconnects a client when its hold ends.
#pragma once

#include <optional>
#include <span>

#include <skein/dispatch/dispatcher.h>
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
        tracks_{{{Commit::kDurable, UncommittedReads(Commit::kDurable, keyspace, calls)},
                 {Commit::kInSyncSet, UncommittedReads(Commit::kInSyncSet, keyspace, calls)}}} {}

  // Makes replies wait for the commit offset of `source`. With nullptr, new replies do not wait for it.
  void set_source(Commit commit, const CommitSource* source);
  [[nodiscard]] UncommittedReads& keys(Commit commit);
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
  // Like note_write, but skips EXEC, which before_request has handled.
  static void note_batched_write(Client& client, const Command* command) {
    if (command != nullptr && !command->traits.executes) note_write(client, command);
  }
  // Returns whether the client's next command may run now. If not, the client stops until the write window
  // has reached its last write. EXEC is inspected here, because its queued commands are gone afterwards.
  [[nodiscard]] bool before_request(Client& client, const Command* command) {
    if (command == nullptr || (command->gates & gate::kPauseWrite) == 0) return true;
    if (std::max(client.session.written, client.session.published) > write_limit_ && stop_writer(client))
        [[unlikely]]
      return false;
    if (command->traits.executes) [[unlikely]]
      before_exec(client, *command);
    return true;
  }
  // Sets the end of the write window, and resumes the clients whose last write lies within it.
  void set_write_limit(ReplOffset limit);
  // Returns whether the replication stream extends beyond the write window.
  [[nodiscard]] bool is_window_full() const;
  // Holds the client's new replies until all that it has seen and written is committed. end_turn does this
  // too, so an earlier call only lets the replies wait for an earlier offset.
  void settle(Client& client) {
    if (has_source_ || client.holds.is_unsettled()) hold_uncommitted(client);
  }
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
    UncommittedReads keys;
    const CommitSource* source = nullptr;
  };

  auto& track_of(this auto& self, Commit commit) { return self.tracks_[commit == Commit::kDurable ? 0 : 1]; }
  void hold_uncommitted(Client& client);
  void before_exec(Client& client, const Command& exec);
  bool stop_writer(Client& client);
  void update_holds(Client& client, std::optional<bool>& has_lease);

  Clients& clients_;
  const NodeFacts& facts_;
  const Turn& turn_;
  bool has_source_ = false;
  ReplOffset write_limit_ = kAllOffsets;
  Held held_;
  std::array<Track, 2> tracks_;
};

}  // namespace skein
