// The state of Replicas: each replica with what it is sent, the snapshots under way, waiting calls.
//
// A replica is sent, in this order: lines of the protocol, its snapshot (from a file, or as the
// child writes it), what was moved from the log to a file meanwhile, the log. Files:
// replicas.cc introduces replicas, replicas_sync.cc has full syncs, replicas_send.cc the
// sockets and limits, replicas_time.cc what happens by time, replicas_peers.cc what each can hold.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/steady_timer.hpp>

#include <skein/base/clock.h>
#include <skein/base/random.h>
#include <skein/config/config.h>
#include <skein/config/settings.h>
#include <skein/disk/file_reader.h>
#include <skein/disk/spill_file.h>
#include <skein/net/client_connection.h>
#include <skein/replication/full_sync_plan.h>
#include <skein/replication/lag_verdict.h>
#include <skein/replication/log.h>
#include <skein/replication/peer_verdict.h>
#include <skein/replication/snapshot_pace.h>
#include <skein/replication/stream_check.h>
#include <skein/replication/sync_backoff.h>
#include <skein/replication/sync_verdict.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/log/log.h>
#include <skein/server/replication/replicas.h>
#include <skein/server/snapshots/snapshots.h>

#include <skein/server/replication/oldest_peer_file.h>
#include "version_probe.h"

namespace skein {

// A snapshot that is made for replicas, and then sent to them.
struct SyncSnapshot {
  SyncSnapshot(FullSyncPlan::Kind its_kind, ReplOffset where) : kind(its_kind), at(where) {}

  FullSyncPlan::Kind kind;
  ReplOffset at;          // the data is as of there
  int version = 0;        // of its RDB format
  bool joinable = true;   // its history is still ours
  bool complete = false;  // everything is in `file`, or in `payload` with the mark behind it
  std::optional<FileReader> file;
  bool is_temporary = false;  // `file` is no dump, and loses its name once it is open
  std::string mark;           // kStream: ends the payload
  ReplicationLog payload{0};
};

struct Follower {
  Follower(Session& its_session, ClientConnection& its_connection)
      : session(its_session), connection(its_connection) {}
  Follower(const Follower&) = delete;
  Follower& operator=(const Follower&) = delete;

  Session& session;
  ClientConnection& connection;
  // Its request.
  bool old_protocol = false;
  bool hands_over = false;  // PSYNC ... FAILOVER
  std::string asked_id;
  std::int64_t asked_byte = -1;

  std::unique_ptr<VersionProbe> question;  // while its port is being asked
  RdbAudience audience;
  bool is_presumed = false;  // `audience` is neither told nor answered
  bool is_admitted = false;
  // The replica is sent nothing of the stream that has not passed the check.
  std::optional<StreamCheck> check;
  std::optional<ReplicationLog::Reader> checked;

  MonoTime held_until{};  // its full sync is not even planned before
  bool doomed = false;    // is gone but for the object
  std::string head;       // lines of the protocol, before everything else
  std::shared_ptr<SyncSnapshot> snapshot;
  ReplOffset snapshot_at;  // of its full sync: an ACK of less is not for this data set
  std::uint64_t file_sent = 0;
  std::optional<ReplicationLog::Reader> payload;  // of `snapshot`; goes before it
  // The end of a streamed snapshot is found by its mark, so nothing may follow until the
  // replica says that it has it.
  bool awaits_acknowledgement = false;
  std::optional<ReplicationLog::Reader> stream;
  std::optional<SpillFile> spill;  // lies between what was sent and `stream`
  // Replies waited in vain for it to acknowledge this: until it does, none wait for it again.
  ReplOffset too_late_for;
  // Once it has been at the end of the log its limit cuts it; before, its part is spilled.
  bool caught_up = false;
  MonoTime progress_at{};  // the last time it took something, or had nothing to take

  [[nodiscard]] ReplicaSession& facts() const { return *session.replica; }
  [[nodiscard]] ReplicaSession::Phase phase() const { return facts().phase; }
  // It takes a snapshot or watches the stream, and keeps no data set: redis-cli.
  [[nodiscard]] bool is_tool() const {
    return facts().rdb_only || (old_protocol && facts().listening_port == 0);
  }
};

class Replicas::State {
 public:
  State(Parts parts, Owner& owner);

  // replicas.cc
  void serve(Session& session, const SyncRequest& request);
  void on_acknowledged(Session& session, ReplOffset offset, std::optional<ReplOffset> kept, MonoTime now);
  void on_file_kept(std::optional<ReplOffset> until);
  void on_closed(Session& session);
  void disconnect_all(std::string_view why);
  void fill(ReplicationFacts& facts, Now now) const;
  [[nodiscard]] std::size_t count() const;
  [[nodiscard]] std::size_t copying_count() const;
  void for_each_session(const std::function<void(const ReplicaSession&)>& visit) const {
    for (const auto& follower : followers_) {
      if (!follower->doomed && follower->facts().has_data_set()) visit(follower->facts());
    }
  }
  [[nodiscard]] std::uint64_t good_count(Now now) const;
  void hurry_full_syncs(bool on);  // replicas_sync.cc
  [[nodiscard]] std::uint64_t acknowledged_by(ReplOffset written) const {
    return count_in_sync(&ReplicaSession::acknowledged, written);
  }
  [[nodiscard]] ReplicationActions::Keepers kept_by(ReplOffset written) const;
  // Of which this offset is at or behind `written`.
  [[nodiscard]] std::uint64_t count_in_sync(ReplOffset ReplicaSession::*stands, ReplOffset written) const;

  // replicas_send.cc
  void flush();
  void on_writable(Session& session);

  // replicas_replies.cc
  void hold_replies(Session& session);
  void release_replies();
  void release_all_replies() { parts_.turns.gate().release(Commit::kAnyReplica); }

  // replicas_peers.cc
  void load_oldest_peer();
  void inherit_oldest_peer(PeerAge age, const std::string& primary);
  [[nodiscard]] Result<void> judge_oldest_peer() const;
  void apply_settings();

  // replicas_time.cc
  void on_cron(Now now);
  void keep_alive(MonoTime now);
  void answer_waits(bool all);
  void answer_disk_waits(bool all);
  void break_off_waits();
  void redirect_blocked_clients(std::string_view new_primary);
  [[nodiscard]] bool accepts_redirects(const Session& session) const;

  std::uint64_t full_syncs_ = 0;
  std::uint64_t partial_syncs_ = 0;
  std::uint64_t partial_refusals_ = 0;
  std::uint64_t bytes_sent_ = 0;
  std::optional<ReplOffset> file_kept_;  // of this node's own append-only file
  bool asks_acknowledgements_ = false;   // with the end of this turn

 private:
  // replicas.cc
  [[nodiscard]] bool take_over(Session& session, const SyncRequest& request);
  void tell_refusal(const Session& session, const SyncRequest& request, SyncVerdict verdict);
  // Why nobody can be given our data at present, as an error reply; empty: they can.
  [[nodiscard]] std::string_view why_not_now(const SyncToken& token) const;
  void admit(Follower& follower);
  void turn_away(Follower& follower, std::string_view error);
  [[nodiscard]] bool may_go_on(Follower& follower);
  void go_on(Follower& follower, ReplOffset at);
  void go_online(Follower& follower);
  Follower& add(Session& session);
  [[nodiscard]] Follower* find(const Session& session) const;
  // The follower is no replica any more from now on; its object goes with the next remove_doomed().
  void doom(Follower& follower);
  // To be called last by whatever may have doomed somebody or changed their number.
  void remove_doomed();
  // Anybody may ask for a synchronization. Several replicas that begin one together stay below this.
  static constexpr int kLinesAtOnce = 64;
  // A replica that is in sync again is told though others ask in vain.
  void synchronized(std::string_view text) {
    parts_.logger.rate_limited("replicas in sync", LogLevel::kNotice, text, kLinesAtOnce);
  }
  void notice(std::string_view text) {
    parts_.logger.rate_limited("replicas", LogLevel::kNotice, text, kLinesAtOnce);
  }
  void warning(std::string_view text) {
    parts_.logger.rate_limited("replicas", LogLevel::kWarning, text, kLinesAtOnce);
  }

  // replicas_peers.cc
  [[nodiscard]] NewerData newer_data() const;
  [[nodiscard]] PeerAge presumed_age() const;
  void identify(Follower& follower);
  [[nodiscard]] bool ask_port(Follower& follower);
  [[nodiscard]] bool refuse_if_too_old(Follower& follower);
  void refuse_waiting_if_too_old();
  void begin_check(Follower& follower, ReplOffset from);
  // What the log holds for it and it does not know; empty: nothing.
  [[nodiscard]] std::string_view unknown_in_stream(Follower& follower);
  [[nodiscard]] PeerAge oldest_at(const Follower& follower) const;
  void refresh_oldest();
  void lower(PeerAge age, const std::string& by);
  void warn_of_note(const Error& error);
  void tell_oldest_peer();
  void fill_peers(ReplicationFacts& facts, MonoTime now) const;

  // replicas_sync.cc
  void begin_full_sync(Follower& follower);
  [[nodiscard]] bool hold_back(Follower& follower);
  void plan_for(Follower& follower);
  void plan_for_held(MonoTime now);
  void start_later();
  void start_due();
  [[nodiscard]] bool begin(const FullSyncPlan::Start& start);
  [[nodiscard]] Result<void> begin_child(const FullSyncPlan::Start& start,
                                         const std::shared_ptr<SyncSnapshot>& snapshot);
  void attach(Follower& follower, const std::shared_ptr<SyncSnapshot>& snapshot);
  void on_file_written(const std::shared_ptr<SyncSnapshot>& snapshot, const Snapshots::FileOutcome& outcome);
  void on_stream_bytes(SyncSnapshot& snapshot, std::string_view bytes);
  void on_stream_ended(const std::shared_ptr<SyncSnapshot>& snapshot, const Result<void>& outcome);
  [[nodiscard]] bool wants_more(const SyncSnapshot& snapshot) const;
  void resume_stream_later();
  void finish_snapshot(Follower& follower);
  void abandon_unneeded_snapshot();
  [[nodiscard]] bool removes_sync_files() const;

  // replicas_send.cc
  void push(Follower& follower);
  void send_last(Follower& follower);
  [[nodiscard]] std::size_t send_some(Follower& follower);
  [[nodiscard]] char* file_buffer();
  [[nodiscard]] std::size_t send_file(Follower& follower);
  [[nodiscard]] std::size_t send_payload(Follower& follower);
  [[nodiscard]] std::size_t send_spill(Follower& follower);
  [[nodiscard]] std::size_t send_pieces(Follower& follower, ReplicationLog::Reader& reader);
  void hold_to_limit(Follower& follower);
  void spill(Follower& follower, const LagLimit& limit);
  // Nothing while the files of all take `bound` bytes or less.
  [[nodiscard]] Follower* largest_spill_above(std::uint64_t bound) const;
  void cut_by_limit(Follower& follower);
  void note_owed(Follower& follower) const;

  // replicas_replies.cc
  [[nodiscard]] bool is_in_sync(const Follower& follower) const;
  void note_written();
  void arm_held_timer();

  // replicas_time.cc
  [[nodiscard]] std::string_view overdue(Follower& follower, MonoTime now) const;
  void cut_silent(MonoTime now);
  [[nodiscard]] bool is_hung(const Follower& follower, MonoTime now) const;
  [[nodiscard]] bool others_wait_for_hung(MonoTime now) const;
  void cut_hung(MonoTime now);
  void free_backlog(MonoTime now);

  // Of a file, at a time.
  static constexpr std::size_t kBuffer = 256 * 1024;

  Parts parts_;
  Owner& owner_;
  Random random_ = Random::from_system();
  FullSyncPlan plan_;
  SnapshotPace pace_;
  SyncBackoff backoff_;
  OldestPeerFile note_{parts_.config.settings()};
  std::optional<ReplicationFacts::Refusal> refusal_;  // the last one
  MonoTime refused_at_{};
  LogLimiter refusal_log_{seconds{60}};
  std::optional<PeerAge> told_oldest_;                // by the stream, since the last Skein has come
  bool has_told_oldest_ = false;                      // ever
  std::shared_ptr<SyncSnapshot> current_;             // whose child runs
  std::vector<std::unique_ptr<Follower>> followers_;  // in the order they came
  asio::steady_timer held_timer_;
  bool held_timer_set_ = false;
  std::vector<std::string_view> pieces_;  // of the write under way
  std::unique_ptr<char[]> buffer_;        // for what is read from files, while somebody is sent some
  MonoTime now_ = read_boot_clock();      // of the last cron, or of the start before the first
  MonoTime judges_silence_from_{};        // after a standstill of our own
  MonoTime last_ping_ = now_;             // or of the last round without replicas
  MonoTime last_newline_{};
  MonoTime without_replicas_since_{};
  bool changed_ = false;
  bool start_posted_ = false;
  bool is_hurried_ = false;  // this node ends: who waits for a snapshot gets it at once
  bool resume_posted_ = false;
  // Operations posted or begun hold a weak reference: none runs when the state has gone.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// As log lines show it: "ip:port", the port being the one it listens on.
[[nodiscard]] std::string name_of_replica(const Session& session);
[[nodiscard]] std::string ip_of_replica(const Session& session);
[[nodiscard]] std::string real_ip_of(const Session& session);
// Where it really comes from, with the port it listens on: what it announces may be another's address.
[[nodiscard]] std::string origin_of_replica(const Session& session);

}  // namespace skein
