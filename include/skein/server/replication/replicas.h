// The primary's side of replication: who follows us, how far each is, and what it is sent.
//
// A replica is a client whose session has become one by PSYNC. It is sent a snapshot unless it
// can go on from where it is, and then the replication log. Decisions that need no socket
// (who may continue, when the next snapshot starts and who shares it) are replication's.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/base/clock.h>
#include <skein/base/random.h>
#include <skein/config/config.h>
#include <skein/replication/full_sync_plan.h>
#include <skein/replication/lag_verdict.h>
#include <skein/replication/log.h>
#include <skein/replication/module_peers.h>
#include <skein/replication/peer_verdict.h>
#include <skein/replication/snapshot_pace.h>
#include <skein/replication/sync_backoff.h>
#include <skein/replication/sync_verdict.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/log/log.h>
#include <skein/server/replication/oldest_peer_file.h>
#include <skein/server/snapshots/snapshots.h>
#include <skein/services/replication_actions.h>
#include <skein/session/session.h>

namespace skein {

class EffectFeed;
class Keyspace;
class ReplicationOwner;
struct Follower;
struct History;
struct NodeFacts;
struct SyncSnapshot;

// Returns the address that a replica connects from, with the port it listens on. The address that it
// announces may be another server's.
[[nodiscard]] std::string origin_of_replica(const Session& session);

class Replicas {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    ClientTurns& turns;
    WaitingRoom& waiting;
    Snapshots& snapshots;
    ReplicationLog& log;
    EffectFeed& feed;        // where PING and GETACK enter the stream
    const History& history;  // stays at its address
    Log& logger;
    ReplicationOwner& node;
    const Keyspace& keyspace;
    NodeFacts& facts;
  };
  class Owner {
   public:
    virtual ~Owner() = default;
    // The first replica has come, or one has gone: gates (min-replicas), the feed.
    virtual void on_replicas_changed() = 0;
    // PSYNC ... FAILOVER came from a replica we are handing over to; false: we are not.
    virtual bool hand_over_to(const SyncRequest& request) = 0;
    [[nodiscard]] virtual bool follows_primary() const = 0;
    // No replica has followed for repl-backlog-ttl and the log was closed: a new history begins.
    virtual void on_backlog_freed() = 0;
    // These two may change the replication ID. They are called before a replica is sent that ID.
    virtual void on_sync_accepted() = 0;
    virtual void on_backlog_created() = 0;
    // While the node is handed over nothing of ours may enter the stream.
    [[nodiscard]] virtual bool stream_is_held() const = 0;
  };
  Replicas(Parts parts, Owner& owner);
  ~Replicas();
  Replicas(const Replicas&) = delete;
  Replicas& operator=(const Replicas&) = delete;

  void serve(Session& session, const SyncRequest& request);
  void on_acknowledged(Session& session, ReplOffset offset, std::optional<ReplOffset> kept, MonoTime now);
  // A session is about to go. For every session; cheap for those that are no replicas.
  void on_closed(Session& session);
  // Sends what is new to those who are online, as far as their sockets take it. At the end of each turn.
  void flush();
  // A replica's socket takes more.
  void on_writable(Session& session);
  // Keep-alives, silent replicas, the diskless delay, the backlog's time to live.
  void on_cron(Now now);
  // Of the cron's work only the pings.
  void keep_alive(MonoTime now);
  // The history they follow is no more, or has another name: they come back and ask again.
  void disconnect_all(std::string_view why);

  // oldest-peer. At the start: what replicas have lowered it to.
  void load_oldest_peer();
  // This node is promoted, and its former primary's replicas will come.
  void inherit_oldest_peer(PeerAge age, const std::string& primary);
  // An error where an operator has just raised it above a replica that is connected.
  [[nodiscard]] Result<void> judge_oldest_peer() const;
  void apply_settings();
  // Replaces the remembered servers that lack a built-in module with `peers` and the connected replicas.
  void update_module_peers(ModulePeers peers);
  [[nodiscard]] ModuleSet refused_modules() const;

  [[nodiscard]] std::uint64_t acknowledged_by(ReplOffset written) const {
    return count_in_sync(&ReplicaSession::acknowledged, written);
  }
  void ask_for_offsets() { asks_acknowledgements_ = true; }  // at the end of this turn
  [[nodiscard]] ReplicationActions::Keepers kept_by(ReplOffset written) const;
  // As Replication's.
  void on_file_kept(std::optional<ReplOffset> until);
  // Returns the value of the last on_file_kept.
  [[nodiscard]] std::optional<ReplOffset> fsynced() const { return file_kept_; }
  // Replies from here on wait until a replica in sync has what this turn writes, or for half a second.
  void hold_replies(Session& session);
  void hold_for_claim(Session& session);
  // A replica that waits for a full sync gets it at once, without repl-diskless-sync-delay: this node is
  // about to end.
  void hurry_full_syncs(bool on);
  // Waiting calls end with what they have: this node stops.
  void end_waits();
  // This node is no primary any more, so the event that a call waits for cannot come. The call ends with an
  // error, and its connection ends, too. Clients that `redirect_blocked_clients` handles stay blocked.
  void break_off_waits();
  // Sends -REDIRECT to the clients with CLIENT CAPA redirect that are blocked on keys.
  void redirect_blocked_clients(std::string_view host, std::uint16_t port);

  [[nodiscard]] std::size_t count() const;
  [[nodiscard]] std::size_t copying_count() const;  // of them, who has no whole data set yet
  // Visits the replicas that have completed their sync.
  void for_each_session(const std::function<void(const ReplicaSession&)>& visit) const;
  // Returns the origin of each synced replica that could give its data back after a crash.
  [[nodiscard]] std::vector<std::string> recovery_sources() const;
  [[nodiscard]] std::uint64_t bytes_out() const { return bytes_sent_; }  // since the start, or the last reset
  // With a whole data set, and heard within min-replicas-max-lag.
  [[nodiscard]] std::uint64_t good_count(Now now) const;
  // Replicas, log_memory, replicas_memory, and the counters of syncs and of bytes sent.
  void fill(ReplicationFacts& facts, Now now) const;
  void reset_statistics() { full_syncs_ = partial_syncs_ = partial_refusals_ = bytes_sent_ = 0; }

 private:
  // replicas.cc
  // Of which this offset is at or behind `written`.
  [[nodiscard]] std::uint64_t count_in_sync(ReplOffset ReplicaSession::* stands, ReplOffset written) const;
  [[nodiscard]] bool take_over(Session& session, const SyncRequest& request);
  void tell_refusal(const Session& session, const SyncRequest& request, SyncVerdict verdict);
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
  void tell_commit_offset(bool is_stream_held);
  void fill_peers(ReplicationFacts& facts, MonoTime now) const;

  // replicas_modules.cc
  [[nodiscard]] ModuleSet stored_modules() const;
  void refresh_module_peers();
  void refuse_lacked_modules(ModuleSet stored);
  void load_module_peers();
  void save_module_peers();
  void apply_module_peer_settings();
  void tell_module_peers();

  // replicas_sync.cc
  void begin_full_sync(Follower& follower);
  [[nodiscard]] bool hold_back(Follower& follower);
  void plan_for(Follower& follower);
  void plan_for_held(MonoTime now);
  void start_later();
  void start_due();
  [[nodiscard]] seconds diskless_delay() const;
  void drop_earlier_links(const Follower& follower);
  [[nodiscard]] bool begin(const FullSyncPlan::Start& start);
  [[nodiscard]] Result<void> begin_snapshot(const FullSyncPlan::Start& start,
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
  void release_replies();
  void release_all_replies() { parts_.turns.gate().release(Commit::kAnyReplica); }
  [[nodiscard]] bool is_in_sync(const Follower& follower) const;
  void note_written();
  void arm_held_timer();

  // replicas_time.cc
  void answer_waits(bool all);
  void answer_disk_waits(bool all);
  [[nodiscard]] bool accepts_redirects(const Session& session) const;
  [[nodiscard]] std::string_view overdue(Follower& follower, MonoTime now) const;
  void cut_silent(MonoTime now);
  [[nodiscard]] bool is_hung(const Follower& follower, MonoTime now) const;
  [[nodiscard]] bool others_wait_for_hung(MonoTime now) const;
  void cut_hung(MonoTime now);
  void free_backlog(MonoTime now);

  // The number of bytes that are read from an RDB file at a time.
  static constexpr std::size_t kBuffer = 256 * 1024;

  Parts parts_;
  Owner& owner_;
  std::uint64_t full_syncs_ = 0;
  std::uint64_t partial_syncs_ = 0;
  std::uint64_t partial_refusals_ = 0;
  std::uint64_t bytes_sent_ = 0;
  std::optional<ReplOffset> file_kept_;  // of this node's own append-only file
  bool asks_acknowledgements_ = false;   // with the end of this turn
  Random random_ = Random::from_system();
  FullSyncPlan plan_;
  SnapshotPace pace_;
  SyncBackoff backoff_;
  OldestPeerFile note_{parts_.config.settings()};
  std::optional<ReplicationFacts::Refusal> refusal_;  // the last one
  MonoTime refused_at_{};
  LogLimiter refusal_log_{seconds{60}};
  std::optional<PeerAge> told_oldest_;  // by the stream, since the last Skein has come
  bool has_told_oldest_ = false;        // ever
  std::optional<ReplOffset> told_commit_offset_;
  bool has_new_replica_ = false;  // A replica has begun to read the stream since the last flush.
  ReplOffset flushed_end_;
  ModulePeers module_peers_;
  std::string module_peers_path_;  // The file that holds them, or empty.
  bool has_had_module_peers_ = false;
  bool has_told_module_peers_ = false;
  std::uint64_t module_state_ = 0;  // A hash of the replicas' state at the last refresh_module_peers().
  std::uint64_t oldest_peer_assignments_ = parts_.config->oldest_peer_assignments;
  std::shared_ptr<SyncSnapshot> current_;             // which is being written
  std::vector<std::unique_ptr<Follower>> followers_;  // in the order they came
  asio::steady_timer held_timer_;
  bool held_timer_set_ = false;
  std::vector<std::string_view> pieces_;  // of the write under way
  std::unique_ptr<char[]> buffer_;        // The read buffer for sending RDB files to replicas.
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

}  // namespace skein
