// Builds and sends this node's cluster bus packets.
#pragma once

#include "state/bans.h"
#include "state/member_part.h"
#include "state/sync_messages.h"
#include "state/vote_release.h"

namespace skein::member {

class Datasets;
class GuardState;
class OpenSlots;
class OpenVotes;
class OwnAddress;
class ManualFailoverState;
class MarkStore;
class ShardRecords;

// Optional questions and answers to attach to one heartbeat.
struct Extras {
  std::optional<HeirQuestion> question{};  // A primary asks with this whether it has been replaced.
  std::optional<HeirAnswer> answer{};
  std::optional<HeldData> held{};  // A replica's answer to a restarted primary that asked about its data.
  std::string forming{};  // The answer to a node that is querying its seeds to create or join a cluster.
  bool answers_ping = false;
  bool expects_data = false;  // See GuardState::expects_data.
  bool answers_sync = false;  // The ping had the extension of synchronous replication.
};

class Heartbeats final : public Part {
 public:
  struct Uses {
    const Bans& bans;
    const GuardState& guard_state;
    const OpenSlots& open_slots;
    const OpenVotes& open_votes;
    const OwnAddress& own_address;
    const ManualFailoverState& mf_state;
    ShardRecords& records;
    const MarkStore& marks;
    const Datasets& datasets;
    SyncMessages& sync_messages;
    const VoteRelease& vote_release;
  };
  Heartbeats(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void ping(NodeIndex index, Now now);
  void send_heartbeat(MessageType type, LinkId link, NodeIndex to, Now now, const Extras& extras = {});
  // Sends a heartbeat with exactly the given gossip and forgotten-node entries.
  void send_heartbeat(MessageType type, LinkId link, NodeIndex to, std::span<const GossipEntry> gossip,
                      std::span<const ForgottenNode> forgotten, Now now, const Extras& extras = {});
  void send_gossip(MessageType type, NodeIndex to, std::span<const NodeIndex> about, Now now);
  void send_bare(const PacketHeader& header, NodeIndex to, MonoTime deadline);
  void send_bare(MessageType type, NodeIndex to, MonoTime by) { send_bare(own_header(type), to, by); }
  // Why an UPDATE is sent about a claim with the receiver's own config epoch.
  enum class Tie : std::uint8_t { kNone, kWinnerUnknown, kElected };
  void send_update(NodeIndex to, NodeIndex about, MonoTime now, Tie tie = Tie::kNone);
  void send_update(LinkId link, NodeIndex about, MonoTime now, Tie tie = Tie::kNone);
  void broadcast_fail(NodeIndex failed, MonoTime now);
  void broadcast_pong(Now now);
  void show_open_slots(Now now);  // Sends this node's migrating and importing slots to its replicas.
  [[nodiscard]] PacketHeader own_header(MessageType type);
  void send(LinkId link, MessageType type, PacketBytes bytes, MonoTime deadline);
  // Sends without waiting for a pending save of nodes.conf. The packet must contain only state that is
  // already saved.
  void send_at_once(LinkId link, MessageType type, PacketBytes bytes, std::size_t messages = 1);

  // Sets the header flag that says whether a client of this node subscribes to keyspace notifications.
  void set_hears_key_events(bool on) { hears_key_events_ = on; }
  [[nodiscard]] bool hears_key_events() const { return hears_key_events_; }

  [[nodiscard]] const NodeId& own_shard_id() const { return shared_.own_shard_id(); }

 private:
  [[nodiscard]] NodeId shard_id_for(NodeIndex to) const;
  [[nodiscard]] PublicIdentity identity_for(NodeIndex to) const;
  [[nodiscard]] std::string_view valkey_zone_for(NodeIndex to) const;
  void ping_anonymously(MessageType type, LinkId link, NodeIndex to, Now now);
  [[nodiscard]] std::optional<Placement> placement_for(NodeIndex to) const;
  [[nodiscard]] GossipEntry gossip_about(NodeIndex index, Now now) const;
  [[nodiscard]] bool may_send_on(LinkId link) const;
  [[nodiscard]] MonoTime send_deadline(MonoTime now) const;

  const Uses uses_;
  bool hears_key_events_ = false;
  std::uint32_t gossip_round_ = 0;
  // The cached slot bitmap for packet headers, and the slot map revision and node that it was built from.
  SlotBitmap header_slots_;
  std::uint64_t header_slots_revision_ = 0;
  NodeIndex header_slots_of_ = kNoNode;
};

}  // namespace skein::member
