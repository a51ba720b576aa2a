// One member of a cluster: everything it decides, and nothing it touches.
//
// The daemon and the simulator run this very object. It is told what happened (a packet, a
// link, a tick, an operator's command) and what the time is; afterwards `take_effects`
// gives what is to be done, in order. It joins the machines of gossip and failover and
// adds what concerns the member as a whole: links, handshakes, addresses, slot claims, epoch
// clashes, nodes.conf.
//
// The owner: calls on_tick every 100 ms; carries out effects in the order given; gives
// packets whole, as `judge_frame` cuts them; reports links and saves. Late, early or
// repeated calls do no harm.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/group_view.h>
#include <skein/base/ids.h>
#include <skein/base/random.h>
#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/cluster/bus/packet.h>
#include <skein/cluster/node/doctor/doctor_report.h>
#include <skein/cluster/node/migration/migrator.h>
#include <skein/cluster/node/rules/lease.h>
#include <skein/cluster/node/shard_record/seal_machine.h>
#include <skein/cluster/node/sync/commit.h>
#include <skein/cluster/node/types/bootstrap.h>
#include <skein/cluster/node/types/effects.h>
#include <skein/cluster/node/types/inputs.h>
#include <skein/cluster/node/types/saved_state.h>
#include <skein/cluster/node/types/settings.h>
#include <skein/cluster/node/types/views.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

namespace member {
class Member;
}

namespace settings_record {
class Machine;
struct State;
}  // namespace settings_record
struct Fingerprint;
struct KnownFingerprint;
struct PeerLogins;

class ClusterNode {
 public:
  // Goes on from `saved`, or begins as a cluster of one with a random id when there is none.
  // The first effects (a save of the new identity, the first state) wait in take_effects.
  // `keys` must outlive the node.
  ClusterNode(NodeSettings settings, std::optional<SavedState> saved, Random random, const SlotKeys& keys,
              Now now);
  ~ClusterNode();
  ClusterNode(ClusterNode&&) noexcept;
  ClusterNode& operator=(ClusterNode&&) = delete;

  // Events. `take_effects` after each.
  void on_tick(Now now);
  void on_wake(Now now);                    // as asked for by WakeAt
  void on_link_up(LinkId link, Now now);    // an outbound one, as asked for by OpenLink
  void on_link_down(LinkId link, Now now);  // any; also an outbound one that could not be opened
  // `bytes` is one whole packet of a link that is up. What breaks a rule of the format is
  // counted and changes nothing.
  void on_packet(const PacketOrigin& origin, std::string_view bytes, Now now);
  void on_resolved(ResolvedName result);
  void on_saved(SaveTicket ticket, Now now);
  void on_settings(NodeSettings settings, Now now);  // CONFIG SET
  // At each tick, and at the end of a turn while `wants_data` says so.
  void on_data(DataStatus facts, Now now);
  // A takeover waits for the data to reach an offset.
  [[nodiscard]] bool wants_data() const;

  // A client here has published this: those who listen at other members are to hear it, or only those of this
  // shard.
  void publish(std::string_view channel, std::string_view message, Audience audience);
  // Whether clients here listen to what happens to keys. Others are told with the next tick.
  void set_hears_key_events(bool on);
  // Whether clients of others do.
  [[nodiscard]] bool has_key_event_subscribers() const;
  // Whether a replica's primary is one that can tell it what happens to keys.
  [[nodiscard]] bool primary_tells_key_events() const;
  [[nodiscard]] std::uint64_t messages_dropped() const;

  // The effects to carry out, gathered since the last call. Empty costs nothing.
  [[nodiscard]] Effects take_effects();

  // The operator's commands. Arguments are those after the subcommand's name, as texts; an
  // error's message is the whole error reply without the `-` ("ERR Unknown node ...").
  // A wrong number of arguments is the caller's to refuse.
  using Args = std::span<const std::string_view>;
  // `port_kind` precedes "base port" or "bus port" in the error for a port that is not a number.
  Result<void> meet(Args ip_port_busport, Now now, std::string_view port_kind = {});
  Result<void> add_slots(Args slots, Now now);
  Result<void> add_slot_ranges(Args pairs, Now now);
  Result<void> del_slots(Args slots, Now now);
  Result<void> del_slot_ranges(Args pairs, Now now);
  Result<void> flush_slots(Now now);
  Result<void> set_slot(Args slot_action_node, Now now);
  // The primary of this replica has sent such a SETSLOT, or a step of a move. The bus tells who owns a slot;
  // the rest is noted for the day when this node takes over.
  void follow_set_slot(Args slot_action_node);
  void follow_move(const AtomicMove& move);
  // A full sync has passed over steps of moves.
  void forget_followed_moves();
  // Whether this primary's replicas are to be sent SETSLOT: Valkey learns of open slots in no other way, and
  // Redis takes the word for an error.
  [[nodiscard]] bool replicas_want_set_slot() const;
  Result<void> replicate(std::string_view id, Now now);
  Result<void> forget(std::string_view id, Now now);
  Result<void> reset(Args hard_or_soft, Now now);
  Result<void> set_config_epoch(std::string_view epoch, Now now);
  Result<std::string> bump_epoch(Now now);  // the status: "BUMPED 4" or "STILL 4"
  Result<void> failover(Args options, Now now);
  [[nodiscard]] BootstrapOutcome bootstrap(const BootstrapRequest& order, Now now);
  void save_config(Now now);
  [[nodiscard]] Result<std::int64_t> count_failure_reports(std::string_view id, Now now);
  [[nodiscard]] Result<std::vector<std::string>> replicas(
      std::string_view id, Now now, ClientLink client = {}) const;  // lines of CLUSTER NODES

  // Replica groups. Any input can change the state, and the owner must apply that before ReplicateFrom or
  // StopReplicating. A standalone server ignores those two effects.
  [[nodiscard]] GroupState group_state() const;
  // Starts or polls CLUSTER DISSOLVE. Returns nullopt while it is in progress, for up to 10 s.
  [[nodiscard]] std::optional<Result<void>> dissolve(Now now);
  // Returns the only node from which a standalone replica may sync during an adoption, or an empty ID.
  [[nodiscard]] NodeId adopted_primary() const;
  // See SavedGroup::last_primary.
  [[nodiscard]] const std::optional<ServerAddress>& last_group_primary() const;
  void forget_last_group_primary();

  // For a primary that is shutting down without a replica in sync. `expects_replica` says whether one may
  // connect soon. During a search the node asks a spare to become one. `relies_on_rdb` means that the
  // shutdown saves an RDB file and that there is no AOF, so writes are paused for the whole wait.
  [[nodiscard]] bool expects_replica(MonoTime now, bool relies_on_rdb = false) const;
  void start_spare_search(Now now, bool relies_on_rdb = false);
  void stop_spare_search();
  // Whether the search is waiting for a lost replica to be restarted or replaced.
  [[nodiscard]] bool awaits_replacement(MonoTime now) const;
  // Whether this node has taken over from a primary that is gone, but not yet for the node timeout. Without
  // the shutdown handover, it would still be a replica.
  [[nodiscard]] bool has_just_replaced_stopped_primary() const;

  // This node is about to end: its most advanced replica is to take over first. Ends with
  // HandoverEnded, at once when there is nobody to hand over to.
  void begin_handover(Now now, std::span<const AcknowledgedOffset> replicas = {});
  void abandon_handover(Now now);

  // Until when this node, as a primary, may execute and acknowledge writes: rules/lease.h.
  // MonoTime::max() when nobody could replace it; in the past while in doubt.
  [[nodiscard]] MonoTime write_lease_end() const;
  [[nodiscard]] LeaseFigures lease_figures() const;
  [[nodiscard]] std::string_view failback_state() const;
  [[nodiscard]] std::string_view replica_exchange_state() const;
  // Returns whether the exchange of replicas may need one of this primary's replicas for a shard that has
  // none.
  [[nodiscard]] bool may_owe_replica() const;
  // Returns why this node cannot form a cluster or take a role in one yet, or an empty string.
  [[nodiscard]] std::string forming_wait() const;
  // Returns how many members answer only on the link that they have opened.
  [[nodiscard]] std::size_t count_inbound_only_peers() const;
  // Whether what this node says of slots is its own to say. Not without the lease, and not while it
  // has just started, when it may have been replaced: others believe it, and a new epoch in its old
  // name would take back everything its successor has. Where the cluster is down otherwise it is the
  // operator's to repair. Nor while it yields, when a replica is being elected.
  [[nodiscard]] bool may_assign_slots(bool holds_lease, MonoTime now) const;
  // Returns whether a command that may raise the config epoch can run now. If not, the node pings the voters
  // by its next tick, and the command must be retried. The wait ends when they answer, or when the lease
  // expires.
  [[nodiscard]] bool prepare_epoch_bump();
  // A replica is taking over on request: until ResumeWriters, or it has ended.
  [[nodiscard]] bool is_yielding() const;
  // Grows whenever writes may go on that could not before.
  [[nodiscard]] std::uint64_t lease_renewals() const;
  // The owner has found no data to load, before the first tick or once that is known. With slots
  // and replicas the node lets itself be replaced (rules/recovery.h); else nothing.
  void hold_back_without_data(Now now);
  // The owner has loaded data that end there. A replica that has more of the same history is offered
  // this node's place, instead of copying the older data.
  void compare_data(const DataPosition& place, Now now);
  // Replicas would overwrite what they have: it holds back, or they have not told yet.
  [[nodiscard]] bool refuses_replicas() const;
  // Reports the position in a replica's PSYNC. Call it before refuses_replicas().
  void on_sync_request(const DataPosition& position, Now now);
  // Returns the replication ID for this primary's writes. The owner checks it after each input, and when it
  // stops replicating. Without a grant, a primary keeps its ID and expires no keys.
  [[nodiscard]] const std::optional<IdGrant>& id_grant() const;
  // A full sync carries the sender's recovery points. The receiver first calls decide_replacement(), with
  // these two results in its OutgoingData, and then adopts the points.
  [[nodiscard]] RecoveryPoints recovery_points() const;
  [[nodiscard]] bool is_data_held_elsewhere() const;
  void follow_recovery_points(RecoveryPoints points);
  // This node holds back now: no replica is served, no client's keys.
  [[nodiscard]] bool is_holding_back() const;
  [[nodiscard]] std::string_view restart_guard_state() const;
  [[nodiscard]] std::string_view recovery_state() const;
  // Returns whether a new config epoch has to wait until other nodes acknowledge the current epoch.
  [[nodiscard]] bool awaits_epoch() const;
  // A replica's primary has lost the data that this node has, and may copy them from it.
  [[nodiscard]] bool gives_data_to_primary() const;

  // Synchronous replication. While this returns false, commit() would return an empty state.
  [[nodiscard]] bool uses_sync_replication() const;
  // Reports the links that have a token and the end of this node's stream, and returns how far replies may
  // go. `end` is unset while the server still replicates from another node. Call it after every other input,
  // before clients are served again, and whenever an argument changes. It has no effects to take.
  [[nodiscard]] CommitState commit(std::span<const ReplicaAck> links, std::optional<ReplOffset> end,
                                   MonoTime now);
  // Returns the status of the read lease. Any input can change it.
  [[nodiscard]] ReadLeaseStatus read_lease() const;
  // Decides about a command that uses the data and had arrived by `arrived`. After kWait, take the effects,
  // and ask again when read_lease() changes. The lease is renewed only while this is called at least once a
  // second.
  [[nodiscard]] ReadVerdict admit_command(MonoTime arrived, Now now);
  // Returns whether a replica with this non-empty token may sync from this node now.
  [[nodiscard]] bool accepts_replica(const SyncToken& token) const;
  [[nodiscard]] SyncInfo sync_info() const;
  [[nodiscard]] QuorumInfo quorum_info() const;
  // Returns whether `cluster-quorum nodes` is in effect, and no quorum of this node's acceptors has answered
  // within the node timeout. state() is then kFail.
  [[nodiscard]] bool is_cut_off() const;
  [[nodiscard]] ClaimStatus claim_status() const;
  // These are for the simulator's invariants. They return the newest record of this node's shard, the record
  // that is in force in another node's shard, and this node's incarnation.
  [[nodiscard]] const insync::Record* shard_record() const;
  [[nodiscard]] const insync::Record* shard_record(const NodeId& node) const;
  [[nodiscard]] insync::Member sync_identity() const;

  // Returns whether this former primary should delay its exit, because another shard's record still lists it.
  [[nodiscard]] bool is_needed_as_acceptor() const;

  // The seal; see shard_record/seal_machine.h. Report the file's contents before the first tick. Call
  // update_seal() before commit() after every other input, and when the replication ID or the AOF's position
  // changes. A replica must keep its acknowledgements within seal().limit().
  void on_seal_loaded(const Result<std::optional<insync::Seal>>& loaded);
  [[nodiscard]] std::optional<insync::SealWrite> update_seal(const insync::SealStatus& status, MonoTime now);
  void on_seal_written(const Result<void>& outcome, MonoTime now);
  [[nodiscard]] const insync::SealMachine& seal() const;
  // Returns the seal to write at a clean stop. The node must not acknowledge anything beyond `data`
  // afterwards.
  [[nodiscard]] std::optional<insync::Seal> final_seal(const DataStamp& data) const;

  // These serve the discovery port of a replica group. `group_view` requires the state kOpen.
  [[nodiscard]] DiscoveryState discovery_state() const;
  [[nodiscard]] GroupView group_view(ClientLink client, MonoTime now) const;
  Result<void> request_group_failover(Now now);

  // Atomic slot migration; see migration/migrator.h. `advance_migration` can also produce effects.
  [[nodiscard]] SlotMigrator& migrator();
  [[nodiscard]] const SlotMigrator& migrator() const;
  [[nodiscard]] std::vector<MigrationStep> advance_migration(const MigrationOwnerStatus& status, Now now);

  // The settings record; see cluster/settings/machine.h. Report its file before the first tick. Call
  // advance_settings() after a direct input to the machine.
  [[nodiscard]] settings_record::Machine& settings_machine();
  [[nodiscard]] bool has_settings_file() const;
  void on_settings_loaded(const settings_record::State& state, Now now);
  [[nodiscard]] std::optional<settings_record::State> take_settings_save();
  void on_settings_saved(Now now);
  std::uint64_t submit_settings(bool is_takeover, Now now);
  void advance_settings(Now now);
  [[nodiscard]] std::uint64_t settings_version() const;
  [[nodiscard]] bool is_behind_in_settings() const;

  // Drift detection; see types/fingerprint.h.
  void set_fingerprint(const Fingerprint& own, MonoTime now);
  void set_plain_passwords(const NodeId& node, std::uint32_t hash);
  [[nodiscard]] const KnownFingerprint& fingerprint(const NodeId& node) const;
  [[nodiscard]] PeerLogins compare_logins(const Fingerprint& own) const;
  // Returns a warning if `target`, which is to get data from `source`, differs from it, or else an empty
  // string.
  [[nodiscard]] std::string describe_drift(const NodeId& target, const NodeId& source) const;

  // CLUSTER DOCTOR: findings, each with its cure, and the last decisions; as data and for people.
  [[nodiscard]] DoctorReport doctor_report(Now now) const;
  [[nodiscard]] std::string doctor_text(Now now) const;
  // Sets the finding of this node that the other nodes' DOCTOR quotes. Null means that there is none.
  void announce_fault(const Diagnosis* fault);
  [[nodiscard]] ShardOutages shard_outages(MonoTime now) const;

  // The state that a save would write if it began now.
  [[nodiscard]] UnsavedState unsaved_state(Now now) const;
  [[nodiscard]] const NodeId& shard_id() const;
  // The views for CLUSTER NODES, SLOTS, SHARDS, INFO, LINKS.
  [[nodiscard]] std::string nodes_text(Now now, ClientLink client = {}) const;
  [[nodiscard]] std::vector<SlotsEntry> slots_view(ClientLink client = {}) const;
  // Returns a string that changes whenever the result of `slots_view` does, and is much cheaper to compute.
  [[nodiscard]] std::string slots_view_version() const;
  [[nodiscard]] std::vector<Shard> shards_view(ClientLink client = {}) const;
  [[nodiscard]] std::vector<LinkView> links_view(Now now) const;
  [[nodiscard]] ClusterInfo info() const;

  // The state, for the router, INFO and the simulator's invariants.
  [[nodiscard]] const Topology& topology() const;
  [[nodiscard]] const NodeId& id() const { return topology().self().id; }
  [[nodiscard]] ClusterState state() const;
  // Whether this node has taken its role in a cluster since it started, or has neither seeds nor peers.
  [[nodiscard]] bool has_joined() const;
  [[nodiscard]] Epoch current_epoch() const;
  [[nodiscard]] Epoch last_vote_epoch() const;
  // True while something that promises durability waits for a save.
  [[nodiscard]] bool is_saving() const;
  // Returns each node's host and zone, by NodeIndex.
  [[nodiscard]] std::vector<Location> locations() const;
  // Others have named it, and it has not answered yet.
  [[nodiscard]] bool is_hearsay(NodeIndex index) const;
  // Returns the other primaries that own slots and report having function libraries.
  [[nodiscard]] std::vector<NodeIndex> primaries_with_functions() const;
  // Packets refused because they broke a rule of the format.
  [[nodiscard]] std::uint64_t refused_packets() const;
  [[nodiscard]] const NodeSettings& settings() const;

 private:
  std::unique_ptr<member::Member> member_;
};

}  // namespace skein
