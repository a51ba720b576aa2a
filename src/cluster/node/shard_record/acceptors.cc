#include <skein/cluster/node/shard_record/acceptors.h>

#include <algorithm>
#include <tuple>

#include <skein/cluster/node/shard_record/record.h>

namespace skein::insync {

std::vector<NodeId> choose_node_acceptors(std::span<const AcceptorCandidate> candidates) {
  const auto reachable = std::ranges::count_if(candidates, &AcceptorCandidate::is_reachable);
  const auto current = std::ranges::count_if(candidates, &AcceptorCandidate::is_current);
  std::size_t count = std::min(static_cast<std::size_t>(std::max(reachable, current)), kMaxAcceptors);
  if (count > 2 && count % 2 == 0) --count;
  std::vector<AcceptorCandidate> eligible{candidates.front()};
  std::ranges::copy_if(candidates.subspan(1), std::back_inserter(eligible),
                       [](const AcceptorCandidate& node) { return node.is_reachable || node.is_current; });
  return spread_acceptors(eligible, count);
}

std::vector<NodeId> spread_acceptors(std::span<const AcceptorCandidate> candidates, std::size_t count) {
  struct Choice {
    const AcceptorCandidate* node;
    bool wraps;
    int chosen_on_host = 0;
    int chosen_in_zone = 0;
  };
  std::vector<Choice> remaining;
  for (const AcceptorCandidate& node : candidates.subspan(1)) {
    remaining.push_back({&node, node.id < candidates.front().id});
  }
  const auto cost = [](const Choice& one) {
    return std::tuple<bool, int, int, bool, bool, bool, const NodeId&>(!one.node->is_reachable,
                                                                       one.chosen_in_zone, one.chosen_on_host,
                                                                       !one.node->is_primary,
                                                                       !one.node->is_current, one.wraps,
                                                                       one.node->id);
  };
  const AcceptorCandidate* last = &candidates.front();
  std::vector<NodeId> acceptors{last->id};
  while (acceptors.size() < count) {
    for (Choice& other : remaining) {
      other.chosen_on_host += other.node->host == last->host ? 1 : 0;
      other.chosen_in_zone += other.node->zone == last->zone ? 1 : 0;
    }
    const auto best = std::ranges::min_element(remaining, {}, cost);
    last = best->node;
    acceptors.push_back(last->id);
    remaining.erase(best);
  }
  std::ranges::sort(acceptors);
  return acceptors;
}

}  // namespace skein::insync
