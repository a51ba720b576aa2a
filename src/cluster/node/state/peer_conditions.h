// Answers every question about whether a peer is there. The answers differ because a mistake has different
// costs: a wrong "down" causes a needless failover, and a wrong "not running" can skip the newest data.
//
// | A peer counts as missing in | if it is marked FAIL | PFAIL           | refuses connections | is silent |
// |-----------------------------|----------------------|-----------------|---------------------|-----------|
// | is_down                     | yes                  | no              | yes                 | no        |
// | is_unreachable              | yes                  | yes             | yes                 | no        |
// | is_running                  | no                   | no              | yes                 | for T     |
// | is_absent                   | if silent for T      | the same, in a  | no                  | no        |
// |                             |                      | minority        |                     |           |
// | is_out_of_contact           | unless it is back    | yes             | no                  | no        |
// | is_gone                     | yes                  | silent for 4 T  | no                  | no        |
// | is_present                  | no                   | no              | yes                 | for 2 s   |
// | is_linked                   | yes                  | yes             | yes                 | no        |
// | can_receive                 | no                   | no              | yes                 | no        |
// | is_silent                   | no                   | no              | no                  | as given  |
// | is_prompt                   | no                   | no              | yes                 | briefly   |
//
// T is the node timeout. The two flags alone are Node::is_flagged(), which code without links uses.
#pragma once

#include "knowledge.h"

namespace skein::member {

class PeerConditions {
 public:
  PeerConditions(const Knowledge& shared, const PeerTables& tables) : shared_(shared), tables_(tables) {}

  // Returns whether any packet of the node has arrived since this process started.
  [[nodiscard]] bool was_heard(NodeIndex node) const;
  // These two decide failovers and quorums of shard records. An unknown node is down.
  [[nodiscard]] bool is_down(const NodeId& node) const;
  [[nodiscard]] bool is_unreachable(const NodeId& node) const;
  // Decides whether a recovery can expect a report. A primary that has returned is still marked FAIL for 2 T.
  [[nodiscard]] bool is_running(const NodeId& node, MonoTime now) const;
  // Decides whether an outage is reported. PFAIL counts without a quorum, because a minority cannot set FAIL.
  [[nodiscard]] bool is_absent(NodeIndex node, bool reaches_quorum, MonoTime now) const;
  // Decides whether the settings record waits for the node.
  [[nodiscard]] bool is_out_of_contact(NodeIndex node) const;
  // Returns whether a node without slots may never return, so that placement must not wait for it. If most
  // primaries have never known the node, as after they were replaced, it is never marked FAIL.
  [[nodiscard]] bool is_gone(NodeIndex node) const;
  // Returns whether the outbound link is up and no ping has waited for `limit`. A stopping primary cannot
  // wait for T.
  [[nodiscard]] bool is_prompt(NodeIndex node, nanoseconds limit, MonoTime now) const;
  // Decides whether a cache may replace nodes or take over slots. A node that only others know is not
  // present.
  static constexpr seconds kPresentWithin{2};  // While a repair is needed, nodes are pinged twice a second.
  [[nodiscard]] bool is_present(NodeIndex node) const;
  // Returns whether the node is reachable and this node has a link on which to send to it.
  [[nodiscard]] bool is_linked(NodeIndex node) const;
  // Returns whether the node would accept a Pub/Sub message on the outbound link now.
  [[nodiscard]] bool can_receive(NodeIndex node) const;
  // Returns whether no packet of the node has arrived for more than `limit`.
  [[nodiscard]] bool is_silent(NodeIndex node, nanoseconds limit, MonoTime now) const;
  // Returns whether the bus links allow this node to support promoting `replica`. Clients may be unable to
  // reach a replica that accepts no connection from here, so other replicas that do are preferred.
  [[nodiscard]] bool is_reachable_candidate(NodeIndex replica) const;
  // Returns what keeps the node, which may be this one, from taking over from its primary. See
  // check_successor().
  [[nodiscard]] Obstacle obstacle_of(NodeIndex node) const;

 private:
  [[nodiscard]] bool refuses_connections(NodeIndex node) const;

  const Knowledge& shared_;
  const PeerTables& tables_;
};

}  // namespace skein::member
