// The base classes of a member's parts: a Part reads the topology and the
// epochs, an Editor may change them.
//
// Each part holds its own state and decides on it. Its `Uses` are the parts that it calls, which all stand
// before it in member.h.
#pragma once

#include "knowledge.h"
#include "peer_conditions.h"

namespace skein::member {

class Part {
 public:
  explicit Part(Knowledge& shared)
      : shared_(shared),
        settings_(shared.settings),
        random_(shared.random),
        keys_(shared.keys),
        outbox_(shared.outbox),
        topology_(shared.topology()),
        health_(shared.health),
        voter_(shared.voter()),
        lease_(shared.lease),
        data_(shared.data),
        data_age_(shared.data_age),
        conditions_(shared) {}
  Part(const Part&) = delete;
  Part& operator=(const Part&) = delete;

 protected:
  ~Part() = default;

  void save_lazily() { outbox_.want_save(); }
  void save_first() { outbox_.mark_barrier(); }
  void log(EventLevel level, std::string text) { outbox_.push(LogEvent{level, std::move(text)}); }
  [[nodiscard]] const Node& self() const { return topology_.self(); }
  [[nodiscard]] NodeHealth& health(NodeIndex index) { return health_.at(index); }
  [[nodiscard]] NodeLinks& links(NodeIndex index) { return shared_.links[index.value]; }
  [[nodiscard]] const NodeLinks& links(NodeIndex index) const { return shared_.links[index.value]; }
  [[nodiscard]] bool reaches_majority() const {
    return topology_.census().reachable_voters > topology_.census().voters / 2;
  }
  // Grows when a claim judged before might be judged otherwise now.
  [[nodiscard]] std::uint64_t claim_stamp() const {
    return topology_.slots_revision() + shared_.epoch_changes;
  }
  // Calls `visit(NodeIndex)` for every member but this one; `visit` may add and remove nodes.
  template <typename Visit>
  void each_other(Visit&& visit) {
    for (std::size_t i = 1; i < topology_.index_limit(); ++i) {
      const NodeIndex index{static_cast<std::uint16_t>(i)};
      if (topology_.contains(index)) visit(index);
    }
  }

  Knowledge& shared_;
  NodeSettings& settings_;
  Random& random_;
  const SlotKeys& keys_;
  Outbox& outbox_;
  const Topology& topology_;
  HealthTable& health_;
  const Voter& voter_;
  Lease& lease_;
  DataStatus& data_;
  DataAge& data_age_;
  const PeerConditions conditions_;
};

// A part that may change the topology and the epochs. Only these four can be one; all others ask them.
class Editor : public Part {
  friend class NodeEditor;  // members, their addresses and their failure flags
  friend class Owners;      // owners of slots, and open slots
  friend class Roles;       // primaries, replicas, and who follows whom
  friend class Epochs;      // config epochs, the current epoch, and votes given

  explicit Editor(Knowledge& shared)
      : Part(shared), edited_topology_(shared.topology_), edited_voter_(shared.voter_) {}
  ~Editor() = default;

  Topology& edited_topology_;
  Voter& edited_voter_;
};

}  // namespace skein::member
