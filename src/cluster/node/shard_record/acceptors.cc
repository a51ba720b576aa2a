#include <skein/cluster/node/shard_record/acceptors.h>

#include <algorithm>
#include <map>
#include <tuple>

#include <skein/cluster/node/shard_record/record.h>

namespace skein::insync {

namespace {

using AcceptorDomain = std::string_view AcceptorCandidate::*;

// Returns the most acceptors that one host or zone has, and whether a majority is left without them.
std::pair<std::size_t, bool> measure_spread(std::span<const AcceptorCandidate> candidates,
                                            const std::vector<NodeId>& acceptors, AcceptorDomain domain) {
  std::map<std::string_view, std::size_t> votes;
  std::size_t most = 0;
  for (const AcceptorCandidate& node : candidates) {
    if (std::ranges::binary_search(acceptors, node.id)) most = std::max(most, ++votes[node.*domain]);
  }
  return {most, 2 * most < acceptors.size()};
}

std::vector<NodeId> choose_among(std::span<const AcceptorCandidate> candidates) {
  const auto reachable = std::ranges::count_if(candidates, &AcceptorCandidate::is_reachable);
  const auto current = std::ranges::count_if(candidates, &AcceptorCandidate::is_current);
  std::size_t count = std::min(static_cast<std::size_t>(std::max(reachable, current)), kMaxAcceptors);
  if (count > 2 && count % 2 == 0) --count;
  std::vector<AcceptorCandidate> eligible{candidates.front()};
  std::ranges::copy_if(candidates.subspan(1), std::back_inserter(eligible),
                       [](const AcceptorCandidate& node) { return node.is_reachable || node.is_current; });
  return spread_acceptors(eligible, count);
}

// Replaces the unreachable acceptors. Those that have not failed stay if one host or zone would otherwise get
// a majority: that host may be lost already, while a stopped or suspected node may be back soon.
std::vector<NodeId> choose_replacements(std::span<const AcceptorCandidate> candidates) {
  const auto may_return = [](const AcceptorCandidate& node) {
    return node.is_current && (node.is_only_suspected || node.is_stopping);
  };
  std::vector<NodeId> chosen = choose_among(candidates);
  if (std::ranges::none_of(candidates, may_return)) return chosen;
  std::vector<AcceptorCandidate> trusted(candidates.begin(), candidates.end());
  for (AcceptorCandidate& node : trusted) node.is_reachable = node.is_reachable || may_return(node);
  std::vector<NodeId> kept = choose_among(trusted);
  for (const AcceptorDomain domain : {&AcceptorCandidate::host, &AcceptorCandidate::zone}) {
    if (measure_spread(candidates, kept, domain).second && !measure_spread(candidates, chosen, domain).second)
      return kept;
  }
  return chosen;
}

}  // namespace

std::vector<NodeId> choose_node_acceptors(std::span<const AcceptorCandidate> candidates) {
  std::vector<NodeId> all = choose_replacements(candidates);
  if (std::ranges::none_of(candidates, &AcceptorCandidate::is_stopping) || candidates.front().is_stopping)
    return all;
  std::vector<AcceptorCandidate> staying;
  std::ranges::copy_if(candidates, std::back_inserter(staying),
                       [](const AcceptorCandidate& node) { return !node.is_stopping; });
  std::vector<NodeId> fewer = choose_among(staying);
  if (fewer.size() < kMinAcceptors) return all;
  std::vector<NodeId> current;
  for (const AcceptorCandidate& node : candidates) {
    if (node.is_current) current.push_back(node.id);
  }
  std::ranges::sort(current);
  for (const AcceptorDomain domain : {&AcceptorCandidate::host, &AcceptorCandidate::zone}) {
    const auto [most_before, survived] = measure_spread(candidates, current, domain);
    const auto [most, survives] = measure_spread(candidates, fewer, domain);
    if (most > most_before || (survived && !survives)) return all;
  }
  return fewer;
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
