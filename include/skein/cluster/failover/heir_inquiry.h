// Whether a replica may have been elected in this primary's place unheard: by asking, where time
// alone would end the doubt.
//
//   resting --- in doubt ---> asking voters --- a majority knows of nobody ---> asking the replicas
//                                  ^                                                |
//                                  |  somebody knows better, or stands:             |  each follows this
//                                  |  all over again after a moment                 |  node and stands not
//                                  +------------------------------------------------+----> certain
//
// Voters come first. One that has been asked has heard this node, and gives nobody a vote for its place for a
// node timeout (failover/voting.h). So a replica that wins after that has asked for votes before, and still
// does when it is asked itself; one that has won says so. A replica this node never heard of had its votes
// from voters that know it, and they know by the question's sum that this node does not. So it is with
// voters: this node's majority must be one of theirs. That it hears of fewer than there were may be half of
// the news, the other half being their heirs, which would vote and have not been asked.
//
// A silent member leaves the doubt as it is: one that is down, a redis-server, an older Skein.
// Knows no sockets: the owner sends the questions and brings the answers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/bus/packet.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

// The same for two members exactly when both know the same replicas of a primary, and the same voters.
[[nodiscard]] std::uint64_t sum_of_electorate(const Topology& topology, NodeIndex primary);

// At the member that is asked: whether `asker`, which claims `slots` in `config_epoch`, may have an heir.
[[nodiscard]] bool knows_heir_of(NodeIndex asker, std::string_view slots, Epoch config_epoch,
                                 const HeirQuestion& question, const Topology& topology);

class HeirInquiry {
 public:
  // Its replicas, and how many vote: at the start, and as long as this node's place is certain. A replica
  // that leaves while it is not may have been elected; one that joins is asked like the others.
  void remember_electorate(const Topology& topology);
  // An operator has had that replica forgotten: its answer is waited for no more.
  void give_up_on(const NodeId& replica) { std::erase(replicas_, replica); }

  void stop() { phase_ = Phase::kResting; }
  [[nodiscard]] bool is_under_way() const { return phase_ != Phase::kResting; }

  // In doubt, after each input and with time. True when nobody was elected, nor can be for a node timeout
  // after `begun_at`, of which at least half is left; it rests then.
  [[nodiscard]] bool judge(const Topology& topology, MonoTime now, milliseconds node_timeout);
  // When the first voter was asked.
  [[nodiscard]] MonoTime begun_at() const { return begun_; }

  // Who is to be asked at this moment, if there is a link; `on_asked` when that was done.
  [[nodiscard]] std::vector<NodeIndex> whom_to_ask(const Topology& topology, MonoTime now) const;
  [[nodiscard]] HeirQuestion question(const Topology& topology) const {
    return {number_, sum_of_electorate(topology, kSelf)};
  }
  void on_asked(NodeIndex node, MonoTime now);
  // `follows`: the one who answers is this node's replica, as the same packet says.
  void on_answer(NodeIndex node, const HeirAnswer& answer, bool follows);
  // Its place in the table is free, for another node perhaps.
  void forget(NodeIndex node);

 private:
  enum class Phase : std::uint8_t { kResting, kVoters, kReplicas };
  struct Asked {
    NodeIndex node;
    MonoTime at;
    bool has_answered = false;
  };
  void ask(Phase phase);
  [[nodiscard]] bool has_answered(NodeIndex node) const;

  Phase phase_ = Phase::kResting;
  std::uint64_t number_ = 0;
  std::vector<NodeId> replicas_;
  std::size_t voters_ = 0;
  MonoTime begun_{};
  bool is_refuted_ = false;  // somebody knows better, for the moment
  std::vector<Asked> asked_;
};

}  // namespace skein
