// What this node has heard of each member: times of pings and pongs, suspicions, reports.
//
// Everything here changes all the time and is never saved. Rows are found by the node's
// index in the topology.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/gossip/announcement.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

namespace member {
class Packets;
}

// One primary's word that a node is down.
struct FailReport {
  NodeIndex reporter;
  MonoTime at;
};

struct NodeHealth {
  MonoTime added{};
  MonoTime ping_sent{};      // of the ping that waits for its pong; never: none waits
  MonoTime pong_received{};  // own, or newer ones other members told
  MonoTime data_received{};  // any packet of it
  MonoTime failed_at{};      // when it became FAIL; for this node, when it last heard that it is
  ReplOffset offset;
  // Of a replica: `in_step_at` is the last time at which it is known to have had all that its primary had
  // written a moment before, and `goal` what the primary had then.
  ReplOffset goal;
  MonoTime in_step_at{};
  MonoTime follows_since{};         // its present primary, as far as this node has seen it begin
  Epoch current_epoch;              // in its own last packet
  std::vector<FailReport> reports;  // by the reporter's index, rising
  std::uint32_t last_gossip_round = 0;
  std::uint8_t unmarked_in_a_row = 0;  // Packets that lacked Skein's checksum on a link that has carried it.
  NodeId last_shard;  // Like Announcement::shard, but it comes from nodes.conf until the first heartbeat.
  // The result of this primary's check of that replica. It is unset for a node that announces no fitness.
  std::optional<Obstacle> checked;
  // Others have named it, and it has not answered by this node's link yet: such a node is neither
  // believed, nor saved, nor told on.
  bool hearsay = false;
  MonoTime named_at{};
  // Set while a CLUSTER FORGET of this node waits for a failover.
  std::optional<MonoTime> forget_deadline;
  // The host at which it last answered a connection from this node.
  std::string answered_at;
  // Set while it announces no address and connects from an IP other than `answered_at`, as behind source NAT.
  struct UnverifiedSource {
    std::string ip;
    MonoTime since;
  };
  std::optional<UnverifiedSource> unverified_source;

  [[nodiscard]] bool ping_pending() const { return ping_sent != MonoTime{}; }
  [[nodiscard]] bool was_heard_within(nanoseconds limit, MonoTime now) const {
    return data_received != MonoTime{} && now - data_received <= limit;
  }
};

class HealthTable {
 public:
  [[nodiscard]] NodeHealth& at(NodeIndex index);
  [[nodiscard]] const NodeHealth& at(NodeIndex index) const;
  // Returns what the node last said about itself. For kSelf, it returns own_announcement().
  [[nodiscard]] const Announcement& announced(NodeIndex index) const;
  // Returns the fields that this node's heartbeats carry. Its kind and the header's fields are not used.
  [[nodiscard]] Announcement& own_announcement() { return edit_announcement(kSelf); }
  void on_added(NodeIndex index, MonoTime now);
  // Forgets the node's row and its reports about others.
  void on_removed(NodeIndex index);

 protected:
  friend class member::Packets;  // The only writer of the peers' announcements.
  [[nodiscard]] Announcement& edit_announcement(NodeIndex index);

 private:
  std::vector<NodeHealth> rows_;
  std::vector<Announcement> announcements_;
};

// How long a report counts, and how long a failed primary with slots stays FAIL after it is
// heard again: twice the node timeout, so that every member's opinion has gone round.
inline constexpr int kReportLifetimes = 2;

// Replica and primary have shown these offsets. Whoever follows another begins with a row of its own
// (`forget_progress`).
void note_progress(NodeHealth& replica, ReplOffset offset, ReplOffset of_primary, MonoTime now);
void forget_progress(NodeHealth& replica);

// True when the reporter had not reported it before.
bool add_fail_report(NodeHealth& health, NodeIndex reporter, MonoTime now);
// True when there was one to withdraw.
bool withdraw_fail_report(NodeHealth& health, NodeIndex reporter);
// Returns whether `reporter` has a report about the node that has not expired.
[[nodiscard]] bool has_fail_report(const NodeHealth& health, NodeIndex reporter, MonoTime now,
                                   milliseconds node_timeout);
// Those that are too old do not count any more.
void drop_old_fail_reports(NodeHealth& health, MonoTime now, milliseconds node_timeout);
// But those that are too old; only words of those who vote count.
[[nodiscard]] std::size_t count_fail_reports(const NodeHealth& health, const Topology& topology, MonoTime now,
                                             milliseconds node_timeout);

}  // namespace skein
