// The base classes of a cluster node's components.
//
// A Part reads all shared state, and writes only the facts that it owns (knowledge.h). An Editor may also
// change the topology and the epochs. A component's `Uses` are the components that it calls, which all come
// before it in member.h.
#pragma once

#include "knowledge.h"
#include "peer_conditions.h"

namespace skein::member {

class Part {
 public:
  explicit Part(SharedState& shared)
      : shared_(shared.knowledge_),
        tables_(shared.tables_),
        settings_(shared_.settings),
        random_(shared.random_),
        keys_(shared.keys_),
        outbox_(shared.outbox_),
        topology_(shared_.topology()),
        health_(shared.tables_.health),
        voter_(shared_.voter()),
        lease_(shared.lease_),
        data_(shared_.data),
        data_age_(shared.data_age_),
        conditions_(shared_, tables_),
        writable_(shared.knowledge_) {}
  Part(const Part&) = delete;
  Part& operator=(const Part&) = delete;

 protected:
  ~Part() = default;

  // Returns some facts for writing, as in `edit<ServiceFacts>({}).state = next`. It compiles only in their
  // owner.
  template <typename Facts>
  [[nodiscard]] Facts& edit(WriteKey<typename Facts::Owner> /*key*/) {
    return writable_;
  }
  void save_lazily() { outbox_.want_save(); }
  void save_first() { outbox_.mark_barrier(); }
  void log(EventLevel level, std::string text) { outbox_.push(LogEvent{level, std::move(text)}); }
  [[nodiscard]] const Node& self() const { return topology_.self(); }
  [[nodiscard]] NodeHealth& health(NodeIndex index) { return health_.at(index); }
  [[nodiscard]] const Announcement& announced(NodeIndex index) const { return health_.announced(index); }
  [[nodiscard]] Announcement& own_announcement() { return health_.own_announcement(); }
  [[nodiscard]] NodeLinks& links(NodeIndex index) { return tables_.links[index.value]; }
  [[nodiscard]] const NodeLinks& links(NodeIndex index) const { return tables_.links[index.value]; }
  [[nodiscard]] bool reaches_majority() const {
    return topology_.census().reachable_voters > topology_.census().voters / 2;
  }
  // Grows when a claim judged before might be judged otherwise now.
  [[nodiscard]] std::uint64_t claim_stamp() const {
    return topology_.slots_revision() + shared_.epoch_changes + shared_.role_changes;
  }
  // Calls `visit(NodeIndex)` for every member but this one; `visit` may add and remove nodes.
  template <typename Visit>
  void each_other(Visit&& visit) {
    for (std::size_t i = 1; i < topology_.index_limit(); ++i) {
      const NodeIndex index{static_cast<std::uint16_t>(i)};
      if (topology_.contains(index)) visit(index);
    }
  }

  const Knowledge& shared_;
  PeerTables& tables_;
  const NodeSettings& settings_;
  Random& random_;
  const SlotKeys& keys_;
  Outbox& outbox_;
  const Topology& topology_;
  HealthTable& health_;
  const Voter& voter_;
  Lease& lease_;
  const DataStatus& data_;
  DataAge& data_age_;
  const PeerConditions conditions_;

 private:
  Knowledge& writable_;
};

// A part that may change the topology and the epochs. Only these four can be one; all others ask them.
class Editor : public Part {
  friend class NodeEditor;  // members, their addresses and their failure flags
  friend class Owners;      // owners of slots, and open slots
  friend class Roles;       // primaries, replicas, and who follows whom
  friend class Epochs;      // config epochs, the current epoch, and votes given

  explicit Editor(SharedState& shared)
      : Part(shared),
        edited_topology_(shared.knowledge_.topology_),
        edited_voter_(shared.knowledge_.voter_) {}
  ~Editor() = default;

  Topology& edited_topology_;
  Voter& edited_voter_;
};

}  // namespace skein::member
