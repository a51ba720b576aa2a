// One machine with the process of one member on it: the owner that ClusterNode asks for.
//
// It does what the daemon does around that object, with simulated means: two clocks, a
// network, a disk, and being killed, paused or moved. What is right is not judged here;
// see witness.h.
#pragma once

#include <skein/base/random.h>
#include <skein/cluster/node/node.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "clean_stop.h"
#include "data_files.h"
#include "data_node.h"
#include "disk.h"
#include "event_queue.h"
#include "journal.h"
#include "network.h"
#include "rules/data_witness.h"
#include "rules/wire.h"
#include "seal_store.h"

namespace skein::sim {

class SettingsRules;
class SettingsStore;
class Witness;

// The number of a machine of the cluster, from 0 in the order they were set up.
struct HostId {
  std::uint32_t value = 0;
  friend constexpr auto operator<=>(HostId, HostId) = default;
};

// What a host is part of.
struct World {
  EventQueue& queue;
  Journal& journal;
  Network& network;
  Witness& witness;
  DataWitness& data_witness;
};

// A machine's clocks, neither of which is the world's.
struct HostClocks {
  nanoseconds up_before{0};    // how long it had been running when the world began
  double rate = 1.0;           // of its steady clock against the world's
  milliseconds wall_ahead{0};  // of its calendar, which may jump
};

// The read lease assumes that clock rates differ by less than 10 %.
inline constexpr double kSlowestClock = 0.955;
inline constexpr double kFastestClock = 1.05;

// Faults of a host that leave its cluster bus working. runs/sick_run.h combines them with the others.
struct HostFaults {
  bool refuses_writes = false;  // The AOF or snapshots cannot be written.
  bool is_disk_hung = false;
  bool drops_clients = false;
  bool lacks_descriptors = false;
  std::optional<WorldTime> script_since{};
};

class Host final : public Peer {
 public:
  Host(World world, HostId id, std::string ip, NodeSettings settings, HostClocks clocks, std::uint64_t seed);

  [[nodiscard]] HostId id() const { return id_; }
  [[nodiscard]] MachineId machine() const { return machine_; }
  [[nodiscard]] std::string name() const;
  [[nodiscard]] const std::string& ip() const { return ip_; }
  [[nodiscard]] const NodeSettings& settings() const { return settings_; }
  [[nodiscard]] Now now() const;

  // The process.
  void start();       // from what the disk holds
  void kill();        // kill -9: what was written stays
  void lose_power();  // what was not synced is forgotten
  // TERM: hands over first if there is a replica to hand over to, and then ends.
  void shut_down();
  // SHUTDOWN NOW: saves the data, writes the seal and exits.
  void stop_cleanly();
  // Sets a cluster secret and `cluster-settings yes`. settings_store() exists only afterwards.
  void share_settings(SettingsRules& rules);
  [[nodiscard]] SettingsStore& settings_store() const { return *settings_store_; }
  [[nodiscard]] SealStore& seal() { return seal_; }
  [[nodiscard]] const SealStore& seal() const { return seal_; }
  // Its keys are not on disk any more; its nodes.conf is. Only while it is down.
  void lose_data();
  // Makes the next start load the last snapshot, as a server without an AOF does. The host must be down.
  void revert_to_snapshot();
  // Makes the next start load this file. The host must be down.
  void restore_backup(const Dataset& file) { files_.replace_all(file); }
  // The same, and that process recognizes the file as one that an operator has put in place.
  void place_file(const Dataset& file);
  // Makes later starts behave as Redis, or as Skein with `sync-replication auto`. The host must be down.
  void set_redis(bool runs_redis);
  [[nodiscard]] bool runs_redis() const { return !settings_.mark_packets; }
  // Sets whether the node reports `replica-read-only no`. No client writes to it as a replica.
  void set_writable(bool is_writable) { is_writable_ = is_writable; }
  [[nodiscard]] bool is_writable() const { return is_writable_; }
  [[nodiscard]] bool is_far() const { return world_.network.is_far(machine_); }
  void set_persistence(Persistence persistence);
  // Whether the process is loading its own RDB file, whose version is known meanwhile.
  [[nodiscard]] bool loads_snapshot() const { return loads_snapshot_ && is_loading_; }
  // Sets how long each later start takes to load a file that has keys. Meanwhile the node runs its cluster
  // bus, but refuses clients and does not replicate. data().data() already holds the whole file, for the
  // checks.
  void set_load_time(nanoseconds time) { load_time_ = time; }
  // Whether the process is loading its own file or a full sync.
  [[nodiscard]] bool is_loading() const { return data_.is_loading(); }
  // These apply from the next start.
  void set_replication(const ReplicationSettings& settings) { replication_ = settings; }
  [[nodiscard]] const ReplicationSettings& replication() const { return replication_; }
  // BGSAVE. The host also does this periodically.
  void save_snapshot();
  // CONFIG SET followed by CONFIG REWRITE.
  void configure(const std::function<void(NodeSettings&)>& change);
  [[nodiscard]] bool is_shutting_down() const { return stop_.has_value(); }
  // Returns null unless the process is shutting down.
  [[nodiscard]] CleanStop* clean_stop() { return stop_ ? &*stop_ : nullptr; }
  [[nodiscard]] CommitState commit(std::span<const ReplicaAck> links, std::optional<ReplOffset> end) {
    const bool has_written = std::exchange(reported_end_, end) != end;
    return node_->sync.commit(links, end, has_written ? std::exchange(next_write_time_, {}) : nanoseconds{0},
                              now().mono);
  }
  // Simulated writes take no time. The next one is reported to the cluster node as having taken this long.
  void set_next_write_time(nanoseconds time) { next_write_time_ = time; }
  void pause();
  void resume();
  void move(std::string ip, std::uint16_t port);  // only while it is down
  [[nodiscard]] bool is_up() const { return node_ != nullptr; }
  [[nodiscard]] bool is_paused() const { return is_paused_; }
  [[nodiscard]] bool is_running() const { return is_up() && !is_paused_; }
  [[nodiscard]] const ClusterNode& node() const { return *node_; }
  [[nodiscard]] const ClusterNode* node_or_null() const { return node_.get(); }
  // Unlike node().id(), this is also available while the host is down.
  [[nodiscard]] const NodeId& node_id() const { return node_id_; }
  [[nodiscard]] std::uint64_t starts() const { return starts_; }
  [[nodiscard]] WorldTime started_at() const { return started_at_; }
  // Returns when the last process that had finished loading ended.
  [[nodiscard]] WorldTime stopped_at() const { return stopped_at_; }
  [[nodiscard]] bool is_rewriting_aof() const { return files_.is_rewriting_aof(); }
  // Runs now, or when the process is resumed; never once it has ended.
  void when_running(std::function<void()> action);

  // Its data.
  [[nodiscard]] DataNode& data() { return data_; }
  [[nodiscard]] const DataNode& data() const { return data_; }
  // A client's request reaches it after a while, or a refusal the client.
  void take_request(WriteRequest request);
  [[nodiscard]] ReadVerdict admit_command(MonoTime arrived);
  void on_keys_deleted(bool is_replicating) { node_->sync.on_keys_deleted(is_replicating, now()); }
  void on_read_refused() { node_->sync.on_read_refused(); }
  // Its data has gone on: a takeover may wait for that.
  void data_has_come();
  void on_sync_request(const DataPosition& position);
  // All of it, in a file that is on the disk before the old data goes.
  void save_full_sync(const Dataset& data) { files_.on_full_sync(data); }
  void follow_recovery_points(std::string_view text) {
    node_->recovery.follow_recovery_points(RecoveryPoints::parse(text));
  }
  // Processes an input to the SlotMigrator, if the run has migrations.
  void settle_migration();
  [[nodiscard]] SlotMigrator& migrator() { return node_->migrator(); }
  [[nodiscard]] std::vector<MigrationStep> advance_migration(const MigrationOwnerStatus& status) {
    return node_->advance_migration(status, now());
  }
  [[nodiscard]] ReplOffset fsynced() const { return files_.fsynced().offset(); }
  void fsync_soon() { disk_step(&Host::fsync_data); }
  // Whom it followed when it was last looked at; none: nobody.
  [[nodiscard]] const NodeId& followed() const { return followed_; }

  // An operator's command: `command(node, now)` returns a Result. False when it was refused,
  // or the process does not answer.
  template <typename Command>
  bool operate(Command&& command) {
    if (!is_running()) return false;
    journal_().count(EventKind::kOperator);
    const auto result = command(*node_, now());
    if (!result) journal_().note(name() + " refuses: " + result.error().message());
    settle();
    return result.has_value();
  }

  // CLUSTER SETSLOT and CLUSTER BUMPEPOCH. They also return false if the server would make them wait.
  bool set_slot(Slot slot, std::string_view action, const NodeId& other = {});
  bool bump_epoch();
  // CLUSTER FAILOVER with "", "force" or "takeover".
  bool fail_over(std::string_view option);
  // How it came to be a primary just now.
  [[nodiscard]] PromotionKind promotion_kind() const;
  void note_promotion(PromotionKind kind) const;

  // Whether the process has a group-name but acts as a standalone server. These functions are in
  // host_group.cc.
  [[nodiscard]] bool is_standalone() const { return skein::is_standalone(group_state_); }
  // REPLICAOF and CONFIG REWRITE, as a Sentinel sends them. An empty `ip` means NO ONE.
  bool replica_of(const std::string& ip);
  void rewrite_config();

  // Sets what this machine's resolver answers for a name. Other machines may get other answers.
  void set_dns(const std::string& name, std::vector<std::string> ips) { dns_[name] = std::move(ips); }

  // The disk and the clock.
  void slow_disk(nanoseconds least, nanoseconds most);
  [[nodiscard]] HostFaults& faults() { return faults_; }
  // Omits the next PONG on each link for this long, as a node does that has fallen silent.
  void skip_one_answer_per_link(nanoseconds span);
  void fill_disk(bool is_full) { is_disk_full_ = is_full; }
  [[nodiscard]] bool has_disk_fault() const {
    return is_disk_full_ || faults_.is_disk_hung || most_disk_wait_ > milliseconds{20};
  }
  [[nodiscard]] bool is_saving() const { return save_.has_value(); }
  void jump_wall_clock(milliseconds by) { clocks_.wall_ahead += by; }
  void set_clock_rate(double rate);
  [[nodiscard]] double clock_rate() const { return clocks_.rate; }
  // Called once, right after the next vote of this member has left.
  void after_next_vote(std::function<void()> action) { after_vote_ = std::move(action); }

  // What its disk is certain to hold, if it holds anything.
  [[nodiscard]] const std::optional<ConfFacts>& durable() const { return durable_; }
  // Puts a file there while the process is down.
  void install_conf(const std::string& text);
  // The same for an older file of this host, which cannot keep the promises that the host has made since.
  void revert_conf(const std::string& text);

  void note(const std::string& line);
  // Prints a log line if SKEIN_SIM_TRACE is set.
  void trace(const std::string& line);
  // What waits in an outbound or inbound link.
  [[nodiscard]] std::size_t link_bytes(LinkId link) const {
    return world_.network.bytes_queued(machine_, link);
  }
  [[nodiscard]] std::size_t open_links() const { return world_.network.open_links(machine_); }
  // Whose machine is at the other end, if the link stands.
  [[nodiscard]] std::optional<MachineId> link_target(LinkId link) const {
    return world_.network.other_end(machine_, link);
  }

  void link_up(LinkId link) override;
  void link_down(LinkId link) override;
  void packet(const Arrival& arrival) override;

 private:
  friend class CleanStop;
  friend class SealStore;
  friend class SettingsStore;
  struct Save {
    SaveTicket ticket;
    Content content;
    std::optional<ConfFacts> facts;
  };
  [[nodiscard]] Journal& journal_() const { return world_.journal; }
  template <typename Command>
  bool assign_slots(bool bumps_epoch, Command&& command);
  void finish_loading();
  void report_loaded_data();
  void forget_process();
  void tick();
  void tick_later();
  void receive(const Arrival& arrival);
  void give_data_facts();
  void fsync_data();
  [[nodiscard]] bool has_migration() const;
  void disk_step(void (Host::*next)());
  void settle();
  void follow_source(const std::optional<ReplicateFrom>& source);
  void follow_group_state();
  void take_standalone_role(const std::string& primary_ip);
  void note_new_id();

  void carry_out(const OpenLink& effect);
  void carry_out(const ResolveName& effect);
  void carry_out(const ProbePort& effect);
  void carry_out(const CloseLink& effect);
  void carry_out(const TrustLink&) {}
  void carry_out(const WakeAt& effect);
  void carry_out(const SendPacket& effect);
  void carry_out(const SaveTopology& effect);
  void carry_out(const MessageHeard& effect);
  void carry_out(const StateChanged& effect);
  void carry_out(const LogEvent& effect);
  void carry_out(const SlotsLost& effect) { data_.lose_slots(effect); }
  void carry_out(const ReplicateFrom& effect) { follow_source(effect); }
  void carry_out(const StopReplicating&) { follow_source(std::nullopt); }
  void carry_out(const ClosePrimaryLink&) { data_.drop_source_link(); }
  void carry_out(const EmptyDataset&) { data_.empty(); }
  void carry_out(const PauseWriters& effect) { data_.pause_writers(effect.until); }
  void carry_out(const ResumeWriters&) { data_.resume_writers(); }
  void carry_out(const HandoverEnded& effect);
  void carry_out(const AskToTakeOver& effect) { data_.request_failover(effect.ip, effect.port, true); }

  // The steps of a save, each an operation of the disk and the wait for it.
  void write_temporary();
  void sync_temporary();
  void rename_temporary();
  void sync_directory();
  void finish_save();

  World world_;
  HostId id_;
  std::string ip_;
  std::map<std::string, std::vector<std::string>> dns_;
  NodeSettings settings_;
  std::optional<ReplOffset> reported_end_;
  nanoseconds next_write_time_{0};
  ReplicationSettings replication_;
  HostClocks clocks_;
  Random random_;
  MachineId machine_;
  Disk disk_;
  DataNode data_;
  SealStore seal_{*this};
  std::shared_ptr<SettingsStore> settings_store_;

  std::unique_ptr<ClusterNode> node_;
  bool is_paused_ = false;
  std::optional<CleanStop> stop_;
  std::uint64_t starts_ = 0;
  std::uint64_t wakes_ = 0;  // asked for
  WorldTime started_at_{};
  WorldTime stopped_at_{};
  NodeId node_id_;
  NodeId followed_;
  GroupState group_state_ = GroupState::kMember;
  std::optional<ReplicateFrom> bus_source_;
  std::string replicaof_;       // The IP address that a standalone server follows.
  std::string replicaof_line_;  // The same in its configuration file.
  std::vector<std::function<void()>> when_resumed_;
  std::map<LinkId, NodeId> targets_;  // of outbound links, up or not
  DataFiles files_;
  std::optional<SavedBacklog> backlog_file_;
  bool loads_snapshot_ = false;
  std::pair<std::uint64_t, ReplOffset> placed_file_{};  // The start that loads it, and its offset.
  bool is_writable_ = false;
  WorldTime snapshot_at_{};
  nanoseconds load_time_{0};
  bool is_loading_ = false;
  std::uint64_t ticks_ = 0;
  bool is_in_takeover_ = false;      // CLUSTER FAILOVER TAKEOVER is being executed
  bool is_manual_election_ = false;  // according to its last vote request
  MonoTime force_expires_{};
  Epoch last_forced_epoch_;
  std::optional<Save> save_;
  std::optional<ConfFacts> durable_;
  nanoseconds least_disk_wait_ = microseconds{50};
  nanoseconds most_disk_wait_ = milliseconds{3};
  bool is_disk_full_ = false;
  std::optional<std::set<std::uint64_t>> links_with_skipped_answer_;
  bool has_save_failed_ = false;
  HostFaults faults_;
  std::function<void()> after_vote_;
};

}  // namespace skein::sim
