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
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/random.h>
#include <skein/base/time.h>
#include <skein/cluster/bus/packet.h>
#include <skein/cluster/node/interface/cluster_pubsub.h>
#include <skein/cluster/node/interface/group_control.h>
#include <skein/cluster/node/interface/node_views.h>
#include <skein/cluster/node/interface/operator_commands.h>
#include <skein/cluster/node/interface/recovery_control.h>
#include <skein/cluster/node/interface/settings_control.h>
#include <skein/cluster/node/interface/shutdown_control.h>
#include <skein/cluster/node/interface/sync_control.h>
#include <skein/cluster/node/migration/migrator.h>
#include <skein/cluster/node/types/effects.h>
#include <skein/cluster/node/types/inputs.h>
#include <skein/cluster/node/types/saved_state.h>
#include <skein/cluster/node/types/settings.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

namespace member {
class Member;
}

class ClusterNode {
  std::unique_ptr<member::Member> member_;  // It is constructed before the interfaces that refer to it.

 public:
  // Goes on from `saved`, or begins as a cluster of one with a random id when there is none.
  // The first effects (a save of the new identity, the first state) wait in take_effects.
  // `keys` must outlive the node.
  ClusterNode(NodeSettings settings, std::optional<SavedState> saved, Random random, const SlotKeys& keys,
              Now now);
  ~ClusterNode();
  ClusterNode(ClusterNode&&) noexcept;
  ClusterNode& operator=(ClusterNode&&) = delete;

  // The interfaces for particular jobs. A call that changes the node is an input, so take the effects after
  // it.
  OperatorCommands commands{*member_};
  NodeViews views{*member_};
  ClusterPubSub pubsub{*member_};
  GroupControl group{*member_};
  ShutdownControl shutdown{*member_};
  RecoveryControl recovery{*member_};
  SyncControl sync{*member_};
  SettingsControl shared_settings{*member_};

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

  // The effects to carry out, gathered since the last call. Empty costs nothing.
  [[nodiscard]] Effects take_effects();

  // Until when this node, as a primary, may execute and acknowledge writes: rules/lease.h.
  // MonoTime::max() when nobody could replace it; in the past while in doubt.
  [[nodiscard]] MonoTime write_lease_end() const;
  // A replica is taking over on request: until ResumeWriters, or it has ended.
  [[nodiscard]] bool is_yielding() const;
  // Grows whenever writes may go on that could not before.
  [[nodiscard]] std::uint64_t lease_renewals() const;

  // Atomic slot migration; see migration/migrator.h. `advance_migration` can also produce effects.
  [[nodiscard]] SlotMigrator& migrator();
  [[nodiscard]] const SlotMigrator& migrator() const;
  [[nodiscard]] std::vector<MigrationStep> advance_migration(const MigrationOwnerStatus& status, Now now);

  // Sets the finding of this node that the other nodes' DOCTOR quotes. Null means that there is none.
  void announce_fault(const Diagnosis* fault);
  // Sets the results of this primary's checks of its connected replicas.
  void set_replica_obstacles(std::span<const std::pair<NodeId, Obstacle>> connected);

  // The state that a save would write if it began now.
  [[nodiscard]] UnsavedState unsaved_state(Now now) const;
  [[nodiscard]] const NodeId& shard_id() const;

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
  [[nodiscard]] const NodeSettings& settings() const;
};

}  // namespace skein
