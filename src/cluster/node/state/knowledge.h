// The state that all components of a cluster node share, and the types that they pass to each other.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/base/random.h>
#include <skein/cluster/bus/packet.h>
#include <skein/cluster/gossip/health.h>
#include <skein/cluster/node/rules/data_age.h>
#include <skein/cluster/node/rules/lease.h>
#include <skein/cluster/node/rules/voting.h>
#include <skein/cluster/node/types/inputs.h>
#include <skein/cluster/node/types/saved_state.h>
#include <skein/cluster/node/types/settings.h>

#include "outbox.h"

namespace skein::member {

using Args = std::span<const std::string_view>;

inline constexpr const char* kAwaitsSettings =
    "TRYAGAIN The target has not received the cluster-wide settings yet. See CLUSTER DOCTOR there";

// A member's bus connections, and what its headers last claimed.
struct NodeLinks {
  LinkId out;
  bool out_is_up = false;
  MonoTime out_created{};
  LinkId in;
  MonoTime in_created{};
  MonoTime refused_at{};  // When an outbound link last ended or hung before the member had answered on it.
  bool out_has_answered = false;
  // This node's answer has reached it by its own link, so that it believes what this node sends.
  bool is_known_there = false;
  std::string in_at;   // at which address of this node it ends
  NodeAddress not_at;  // another node has answered there
  MonoTime not_at_since{};
  MonoTime searched{};  // last, by its host name
  // The last links in each direction on which the peer has shown that it is a Skein node.
  LinkId marked_in;
  LinkId marked_out;
  // The last links in each direction on which a signed heartbeat came.
  struct Signed {
    LinkId link;
    bool is_tls = false;
  };
  Signed signed_in;
  Signed signed_out;
  // The claim that changed nothing when it was last compared, with what it was compared to.
  SlotRuns claim;
  Epoch claim_epoch;
  std::uint64_t claim_stamp = 0;  // 0: compare again
  MonoTime claim_since{};         // when it first said so
  MonoTime outranked_at{};        // When it last claimed, as a primary, slots that this node has taken over.
  Epoch told_epoch;               // the newest config epoch in its own headers
  MonoTime assigned{};            // when SETSLOT last gave it a slot here
  MonoTime out_lost{};            // when `out`, having been up, last broke
  std::vector<ShownSlot> open_slots;  // on their way, as it shows everybody
  MonoTime open_since{};              // when that last changed
  // Set while the member answers pings on the inbound link only: when `out` stopped delivering them.
  std::optional<MonoTime> out_failing_since;
  MonoTime in_probed{};  // when an overdue ping was last repeated on the inbound link
  int meets_sent = 0;    // MEETs until this member connects back. Gossip can stand for the first.

  // Returns whether the member's last header had this config epoch, but not the slot.
  [[nodiscard]] bool has_given_up(Slot slot, Epoch epoch) const {
    return claim_since != MonoTime{} && claim_epoch == epoch && !claim.has(slot);
  }
  [[nodiscard]] bool sends_inbound() const { return out_failing_since && !in.is_none(); }
  // The link for this node's pings, votes and announcements. Pub/Sub messages always use `out`, so that they
  // stay in order.
  [[nodiscard]] LinkId sending() const { return sends_inbound() ? in : out; }
  [[nodiscard]] bool can_send() const { return out_is_up || sends_inbound(); }
  [[nodiscard]] bool accepts_connections() const { return out_is_up && !out_failing_since; }
};

[[nodiscard]] inline LinkDirection direction_of(LinkId link) {
  return link.is_inbound() ? LinkDirection::kInbound : LinkDirection::kOutbound;
}

// Converts `time` to Unix time. MonoTime{}, which stands for "never", becomes 0.
[[nodiscard]] inline UnixMillis wall_time(MonoTime time, Now now) {
  return {time == MonoTime{} ? 0 : now.wall.value - (now.mono - time) / milliseconds{1}};
}

// A packet of a member, as the handlers see it.
struct Arrival {
  const PacketOrigin& origin;
  const Packet& packet;
  NodeIndex sender = kNoNode;      // the member its id names; none: unknown
  NodeIndex link_node = kNoNode;   // the member whose outbound link it came by; none: an inbound link
  bool sender_is_settled = false;  // known, and past its handshake
  Now now;

  // The member that sent this PONG. `sender` is still none for the one that completes a handshake.
  [[nodiscard]] NodeIndex responder() const { return link_node.is_none() ? sender : link_node; }
  // The address that the sender announces, or else calls from.
  // Only a Skein says of which kind its base port is; that of others is of the kind of the bus.
  [[nodiscard]] NodeAddress sender_address(const NodeSettings& settings) const {
    return {std::string(packet.ip.empty() ? origin.remote_ip : packet.ip), packet.port, packet.other_port,
            packet.bus_port, packet.marked ? packet.port_is_tls : settings.tls_cluster};
  }
};

// Slots that a node says are its own.
struct Claim {
  NodeIndex claimant = kNoNode;
  Epoch epoch;
  NodeIndex former = kNoNode;  // the primary that the claimant has followed until now
  Now now;
  std::uint64_t stamp = 0;  // of its own header: the map's, before it changes anything
  bool wins_tie = false;    // A voter reports that it elected the claimant to replace `former`.
};

// kHeir means that the new primary has replaced this node or its primary, and so has the same shard's data.
enum class Successor : std::uint8_t { kHeir, kStranger };

// A function that takes a WriteKey<Owner> can be called only by that class, which passes `{}`.
template <typename Owner>
class WriteKey {
  friend Owner;
  WriteKey() {}  // NOLINT(modernize-use-equals-default): a defaulted one could be bypassed.
};

class Drift;
class Epochs;
class FailureDetector;
class GroupMembership;
class Member;
class Promotion;
class ReplicaExchange;
class RoleChecker;
class Roles;
class SettingsExchange;
class StateTracker;
class Versions;

// Each of the following structs has the fields that one component writes, with Part::edit(). All components
// can read them.

struct InputFacts {
  using Owner = Member;
  NodeSettings settings;
  DataStatus data;
  MonoTime started{};
  MonoTime restarted{};  // It is set only if the node had a nodes.conf.
  std::uint64_t ticks = 0;
};

struct TickFacts {
  using Owner = FailureDetector;
  MonoTime last_tick{};
  MonoTime stood_still_at{};  // When the last stall of this process ended.
};

struct ServiceFacts {
  using Owner = StateTracker;
  ClusterState state = ClusterState::kFail;
  bool has_served = false;  // The state has been ok since the start.
  MonoTime minority_at{};   // The last time at which too few voters were reachable.
};

struct RoleFacts {
  using Owner = Roles;
  // The ID that CLUSTER MYSHARDID and heartbeats report; if it is empty, they report this node's ID. A
  // replica takes it from its primary, and keeps it when it is promoted.
  NodeId shard_id;
  NodeId shard_id_source;  // The primary that this node last followed.
  struct Replaced {
    NodeId id;
    Epoch epoch;
  };
  std::optional<Replaced> replaced;  // The primary that this node has replaced, with its epoch at that time.
  std::uint64_t role_changes = 0;
};

struct PromotionFacts {
  using Owner = Promotion;
  MonoTime promoted{};
};

struct RoleCheckFacts {
  using Owner = RoleChecker;
  MonoTime unchallenged_at{};  // When this primary last found that no failover has replaced it.
};

struct EpochFacts {
  using Owner = Epochs;
  std::uint64_t epoch_changes = 0;
};

struct VersionFacts {
  using Owner = Versions;
  // The highest generation of its shard that this node has chosen, held or heard of. It is a lower bound for
  // the next generation, and says nothing about this node's data.
  Generation highest_generation;
};

struct SharedSettingsFacts {
  using Owner = SettingsExchange;
  std::string settings_status;   // The extension for heartbeats.
  bool awaits_settings = false;  // This node must get no data, because it lacks the settings record.
};

struct DriftFacts {
  using Owner = Drift;
  std::string fingerprint;           // The extension for heartbeats.
  bool has_protected_peers = false;  // See Drift::track_protected_peers.
};

struct ExchangeFacts {
  using Owner = ReplicaExchange;
  // While a lent replica still has its former shard's data, it and its former primary name each other here.
  NodeId exchange_partner;
};

struct GroupFacts {
  using Owner = GroupMembership;
  SavedGroup group;
  GroupState group_state = GroupState::kMember;
  bool wants_dissolution = false;  // CLUSTER DISSOLVE asks this primary to end its series of records.
};

// What every component can read. They get only a const reference to it.
struct Knowledge : InputFacts,
                   TickFacts,
                   ServiceFacts,
                   RoleFacts,
                   PromotionFacts,
                   RoleCheckFacts,
                   EpochFacts,
                   VersionFacts,
                   SharedSettingsFacts,
                   DriftFacts,
                   ExchangeFacts,
                   GroupFacts {
  explicit Knowledge(Topology its_topology) : topology_(std::move(its_topology)) {}

  [[nodiscard]] const Topology& topology() const { return topology_; }
  [[nodiscard]] const Voter& voter() const { return voter_; }
  [[nodiscard]] const NodeId& own_shard_id() const {
    return shard_id.is_none() ? topology_.self().id : shard_id;
  }

 private:
  friend class Editor;

  Topology topology_;
  Voter voter_;
};

// What this node has observed of each peer. Each component that handles a peer's packets or links fills in
// its own columns, except that only Packets writes the announcements.
struct PeerTables {
  HealthTable health;
  std::vector<NodeLinks> links;
};

// Holds everything that the components share. Only their base classes can open it.
class SharedState {
 public:
  // `saved` supplies the initial values of the facts that nodes.conf records.
  SharedState(NodeSettings settings, Random random, const SlotKeys& keys, Topology topology,
              const std::optional<SavedState>& saved = std::nullopt)
      : knowledge_(std::move(topology)), random_(random), keys_(keys) {
    knowledge_.settings = std::move(settings);
    if (!saved) return;
    knowledge_.shard_id = saved->shard_id;
    knowledge_.has_protected_peers = saved->has_protected_peers;
    knowledge_.exchange_partner = saved->exchange_partner;
    knowledge_.group = saved->group;
  }

 private:
  friend class Part;
  friend class Editor;

  Knowledge knowledge_;
  PeerTables tables_;
  Random random_;
  const SlotKeys& keys_;
  Outbox outbox_;
  // These two are state machines, to which several components report events.
  Lease lease_;
  DataAge data_age_;
};

}  // namespace skein::member
