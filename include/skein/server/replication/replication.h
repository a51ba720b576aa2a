// Carries out this node's role changes, and connects its two sides: Replicas as a primary, and PrimaryLink as
// a replica. They share one log, which gets a primary's effects or a replica's incoming stream.
// DatasetHistory decides what the data's position is.
#pragma once

#include <asio/io_context.hpp>

#include <skein/base/random.h>
#include <skein/config/config.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/keyspace/keyspace.h>
#include <skein/replication/dataset_history.h>
#include <skein/replication/handover.h>
#include <skein/replication/log.h>
#include <skein/replication/saved_backlog.h>
#include <skein/replication/stream_reserve.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/log/log.h>
#include <skein/server/replication/effect_feed.h>
#include <skein/server/replication/primary_link.h>
#include <skein/server/replication/replicas.h>
#include <skein/server/replication/replication_owner.h>
#include <skein/server/snapshots/loading.h>
#include <skein/server/snapshots/snapshots.h>
#include <skein/services/replication_actions.h>
#include <skein/session/session_registry.h>
#include <skein/stats/rates.h>

namespace skein {

class Replication final : public ReplicationActions,
                          private ClosingListener,
                          private Replicas::Owner,
                          private PrimaryLink::Owner {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Keyspace& keyspace;
    Dispatcher& dispatcher;
    SessionRegistry& sessions;
    ClientTurns& turns;
    WaitingRoom& waiting;
    Snapshots& snapshots;
    Loading& loading;
    Log& logger;
    NodeFacts& facts;
    Turn& turn;
  };
  Replication(Parts parts, ReplicationOwner& owner);
  ~Replication() override;

  // Sets the names that commands have in the stream: once, before any replica follows.
  void name_commands(const CommandTable& commands) { feed_.name_commands(commands); }
  // Follows the primary of the configuration, if it names one. Once data has been loaded.
  void start();
  // Continues the stream at the position of the files that were loaded at startup. `facts` must have one.
  void on_loaded(const RdbFacts& facts, bool as_replica);
  // Continues as a primary from the dataset that was copied from a replica, which ends at `data`.
  void on_recovered(const DataStamp& data, const RdbFacts& facts);
  // Applies the cluster's choice of this primary's replication ID. Call it once the data has been loaded, and
  // then after each input to the cluster state machine.
  void follow_id_grant();
  // Keeps more of the stream for a while, so that replicas that reconnect under load need no full sync.
  void expect_reconnects();
  // Keeps more of the stream while a node of this synchronous shard is absent.
  void update_reserve();
  [[nodiscard]] ShardPeers shard_peers() const { return owner_.shard_peers(); }
  // Continues as a standalone server, which replicates from `primary` unless its host is empty.
  void leave_cluster(const PrimaryAddress& primary);
  [[nodiscard]] DatasetHistory& dataset() { return dataset_; }
  [[nodiscard]] const DatasetHistory& dataset() const { return dataset_; }

  ReplicationFacts replication_facts() override;
  [[nodiscard]] bool follows_primary() const override { return link_->is_following(); }
  bool follow(std::string_view host, std::uint16_t port) override;
  void hurry_link() override { link_->hurry(); }
  void stop_following() override;
  void serve_replica(Session& session, const SyncRequest& request) override;
  void on_acknowledged(Session& session, ReplOffset offset, std::optional<ReplOffset> aof) override;
  void resume_primary_stream();
  void acknowledge_to_primary() override;
  [[nodiscard]] std::string_view listener_key() const override;
  void on_primary_oldest_peer(PeerAge age) override { primary_oldest_peer_ = age; }
  void on_primary_module_peers(std::string_view text) override;
  void on_primary_commit_offset(std::optional<ReplOffset> offset) override;
  [[nodiscard]] bool stream_keeps_emptied_root() const override {
    return link_->primary_modules().keeps_emptied_root;
  }
  [[nodiscard]] std::uint64_t acknowledged_by(const Session& session) override;
  void ask_for_offsets() override;
  [[nodiscard]] Keepers kept_by(const Session& session) override;
  void hold_replies(Session& session) override { replicas_.hold_replies(session); }
  void hold_for_claim(Session& session) override { replicas_.hold_for_claim(session); }
  Result<void> begin_failover(const FailoverRequest& request) override;
  Result<void> abort_failover() override;
  [[nodiscard]] bool is_failing_over() const override { return handover_.is_under_way(); }

  // For the owner: sockets of replicas, ends of turns, time.
  Replicas& replicas() { return replicas_; }
  void on_end_of_turn();
  void on_cron(Now now);
  // In its place while a call that runs long has the data: replicas and the primary hear that this node
  // lives.
  void keep_alive(MonoTime now);
  void apply_settings();
  void stop();  // for good

  // A new name for the history we have, as DEBUG CHANGE-REPL-ID does.
  void change_id() override;
  // Keys went without a command of their own: before anything else enters the stream.
  void tell_owed_removals();
  // Shows this primary's effects to `tap` until it is replaced. Null removes it.
  void set_tap(EffectTap* tap);
  void send_migration_marks(std::string_view text);
  // The bytes that replicas make the log hold beyond its backlog.
  [[nodiscard]] std::size_t memory_beyond_backlog() const { return log_.memory_beyond_backlog(); }
  // The keys of a slot are about to be deleted without a command: their removal is an effect.
  void tell_removal_of(Slot slot);
  // Deletes all keys and functions of a former replica, so that a restart does not bring them back. If a full
  // sync is still loading, its data is deleted too, when it has loaded.
  void discard_data();
  // Deletes all keys. A primary also deletes its functions, and propagates both. No file is replaced.
  void flush_dataset();
  // Saves over this server's RDB file, if it has one. With `keeps_old`, that file is renamed first.
  void overwrite_own_dump(bool keeps_old = false);

  // This node's append-only file is on the disk up to there; nothing: there is none.
  void on_file_kept(std::optional<ReplOffset> until);
  // The append-only file: from here on somebody writes the stream down, and notes in `asides` what of it is
  // not for the file.
  [[nodiscard]] ReplicationLog::Reader read_stream(ReplicaOnlyRanges& asides);
  void on_stream_left();  // nobody does any more
  // The database that the stream goes on in; below zero: the stream will select one.
  [[nodiscard]] int selected_db() const {
    if (follows_primary()) return link_->selected_db();
    return feed_.database() < 0 ? resumed_db_ : feed_.database();
  }

  [[nodiscard]] bool is_link_up() const { return link_->is_up(); }
  [[nodiscard]] bool is_primary_down() const { return link_->is_primary_down(); }
  // Whether this replica has a complete dataset, from a sync or from its own files.
  [[nodiscard]] bool has_replica_data() const {
    return !is_data_lost() && (primary_silence() != milliseconds::max() || parts_.keyspace.total_keys() > 0);
  }
  // Returns whether this server has started as a replica, and has neither synced nor been promoted since.
  [[nodiscard]] bool has_never_had_link() const { return has_never_had_link_; }
  // Since when nothing has come from the primary; max() when its data never has.
  [[nodiscard]] milliseconds primary_silence() const { return link_->silence(); }
  // The primary's data was asked for and is being waited for, or is coming.
  [[nodiscard]] bool is_awaiting_data() const { return link_->is_awaiting_data(); }
  // Why full syncs were in vain lately; empty: they were not.
  [[nodiscard]] std::string sync_trouble() const { return link_->sync_trouble(); }
  [[nodiscard]] LinkRejection link_rejection() const { return link_->rejection(); }
  // The number of replicas that the stream reaches and that were heard lately; nothing if this node is a
  // replica or min-replicas-max-lag is 0.
  [[nodiscard]] std::optional<std::size_t> replicas_in_sync(Now now) const;
  // The number of replicas whose full sync is under way.
  [[nodiscard]] std::size_t replicas_syncing() const { return replicas_.copying_count(); }
  // A data set of its primary's could not be loaded to its end, and what was there before is gone.
  [[nodiscard]] bool is_data_lost() const { return link_->is_data_lost(); }
  // Asks replicas how far they are, because the node ends; the offset they have to reach for that.
  ReplOffset ask_for_last_acknowledgements();
  [[nodiscard]] bool has_enough_replicas(Now now) const;
  [[nodiscard]] ReplOffset offset() const { return log_.end(); }
  [[nodiscard]] const ReplicationLog& stream() const { return log_; }
  [[nodiscard]] ReplOffset last_write() const { return log_.last_write(); }
  [[nodiscard]] bool lacks_writes() const { return link_->lacks_writes(); }
  [[nodiscard]] bool has_diverged() const { return link_->has_diverged(); }
  void close_link(const char* reason) { link_->close_stream(reason); }
  // Ends partial resyncs from and to this node, because its data has changed outside the stream.
  void discard_history();
  void on_stale_reload() override;
  // Returns the backlog of a synchronous node, or nullopt if no other node could continue from it.
  [[nodiscard]] std::optional<SavedBacklog> backlog_to_save();
  // Restores the backlog of the previous run, and returns true, if it ends where the loaded data does.
  bool restore(const SavedBacklog& saved);
  void leave_in_sync_set() { link_->leave_in_sync_set(); }
  void acknowledge_progress() { link_->acknowledge_progress(); }
  // Adds the replication ID and the offset to a snapshot's metadata.
  void describe_snapshot(RdbFacts& facts);

 private:
  [[nodiscard]] bool tells_effects() const;
  [[nodiscard]] bool is_in_cluster() const { return !owner_.own_id().is_none(); }
  [[nodiscard]] bool is_synchronous() const {
    return follows_primary() ? !link_->token().empty() : owner_.commits_synchronously();
  }
  void refresh_feed();
  void keep_uncommitted();
  void end_failover(std::string_view why);
  void judge_failover(MonoTime now);

  void on_closed(Session& session) override { replicas_.on_closed(session); }

  void on_replicas_changed() override;
  bool hand_over_to(const SyncRequest& request) override;
  void on_backlog_freed() override;
  void on_backlog_created() override;
  void on_sync_accepted() override { dataset_.on_sync_accepted(); }
  [[nodiscard]] bool stream_is_held() const override;

  void on_new_data(const ReplicationId& id, ReplOffset offset, const RdbFacts& facts) override;
  void on_continued(const link_effect::Continue& resync) override;
  void on_history_lost() override;
  void on_link_changed() override;
  void on_may_leave() override { stop_following(); }

  // In the order of their birth: link_ and replicas_ refer to what stands before.
  Parts parts_;
  ReplicationOwner& owner_;
  Random random_;
  History history_;
  std::optional<MonoTime> reserve_until_;
  // After a start with a saved backlog, or a change of the replication ID, the log keeps this many bytes
  // until the shard's other nodes are back, or until this time.
  struct KeptBacklog {
    std::size_t bytes = 0;
    MonoTime until;
  };
  std::optional<KeptBacklog> kept_;
  StreamReserve reserve_;
  // Whether the ID was held and keys could expire, as of the last follow_id_grant().
  std::pair<bool, bool> applied_hold_{false, true};
  ReplicationLog log_;
  DatasetHistory dataset_;
  EffectFeed feed_;
  Replicas replicas_;
  std::shared_ptr<PrimaryLink> link_;  // Its pending operations hold weak references.
  int resumed_db_ = -1;  // where the stream stood that a replica will go on with, as it follows nobody yet
  std::optional<ReplOffset> primary_commit_offset_;
  PeerAge primary_oldest_peer_ = PeerAge::kCurrent;  // as the stream of the present primary has told
  Handover handover_;
  bool discards_after_loading_ = false;
  bool has_never_had_link_ = false;
  Rate input_rate_;
  Rate output_rate_;
};

}  // namespace skein
