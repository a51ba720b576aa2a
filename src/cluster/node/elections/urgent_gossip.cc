#include <algorithm>

#include "elections.h"
#include "links/heartbeats.h"
#include "urgent_gossip.h"

namespace skein::member {

namespace {

// The most voters that are told of a suspicion at once. Where there are more, a few are, the same
// ones by all: there the words add up to FAIL, and everybody hears of that.
constexpr std::size_t kMaxTold = 16;
constexpr std::size_t kToldOfMany = 5;
// A suspicion is told again for so many ticks: to redis each time, to a Skein, which has judged it at
// once, each fifth.
constexpr int kTicksOfNews = 30;
constexpr int kSkeinEvery = 5;

}  // namespace

void UrgentGossip::spread_pfail(NodeIndex index, Now now) {
  has_unsent_pfails_ = true;
  repeat_ticks_ = kTicksOfNews;
  if (self().is_replica() && self().primary == index) uses_.elections.ask_rivals(now.mono);
}

// A suspicion that was told may have been lost, or come before the other could confirm it: redis judges
// what it hears by what it knows then, and says what it suspects itself when it is pinged.
void UrgentGossip::repeat_pfails() {
  if (repeat_ticks_ == 0 || topology_.census().suspected == 0) return;
  --repeat_ticks_;
  has_unsent_pfails_ = true;
}

// A replica's new primary is told by itself, to those who may soon be asked for a vote.
void UrgentGossip::announce_primary(Now now) {
  if (!has_new_primary_) return;
  has_new_primary_ = false;
  if (self().is_replica()) uses_.heartbeats.broadcast_pong(now);
}

// All nodes that are PFAIL, to the voters, whose words count; at once, where gossip by turns would
// take up to half the node timeout.
void UrgentGossip::send_pfails(Now now) {
  if (!has_unsent_pfails_) return;
  has_unsent_pfails_ = false;
  const std::vector<NodeId> observers = uses_.quorum.find_observers();
  if (!self().is_voter() && observers.empty()) return;
  std::vector<NodeIndex> suspects;
  std::vector<NodeIndex> voters;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == kSelf) return;
    if (node.is_suspected() && !health(index).hearsay) suspects.push_back(index);
    const bool counts = (self().is_voter() && node.is_voter() && uses_.quorum.record() == nullptr) ||
                        std::ranges::count(observers, node.id) > 0;
    if (counts && !node.is_flagged() && links(index).can_send()) voters.push_back(index);
  });
  if (suspects.empty()) return;
  if (voters.size() > kMaxTold) {
    const auto by_id = [&](NodeIndex a, NodeIndex b) { return topology_.node(a).id < topology_.node(b).id; };
    std::nth_element(voters.begin(), voters.begin() + kToldOfMany, voters.end(), by_id);
    voters.resize(kToldOfMany);
  }
  const bool first = repeat_ticks_ == kTicksOfNews;
  for (const NodeIndex voter : voters) {
    const bool is_skein = announced(voter).is_skein();
    if (!first && is_skein && repeat_ticks_ % kSkeinEvery != 0) continue;
    uses_.heartbeats.send_gossip(is_skein ? MessageType::kPong : MessageType::kPing, voter, suspects, now);
  }
}

}  // namespace skein::member
