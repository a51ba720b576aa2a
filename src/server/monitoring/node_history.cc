#include "node_history.h"

#include <cmath>
#include <utility>

#include <skein/base/clock.h>
#include <skein/base/memory.h>
#include <skein/cluster/topology/topology.h>
#include <skein/stats/command_stats.h>

#include "dashboard.h"

namespace skein {

void NodeHistory::sample(MonoTime now) {
  const std::uint64_t client_calls = stats_.client_calls();
  request_rate_.sample(client_calls, now);
  const MonoTime last = sampled_at_.value_or(now);
  if (sampled_at_ && now - last < kSampleInterval) return;
  sampled_at_ = now;
  const std::uint64_t before = std::exchange(calls_, client_calls);
  if (now == last) return;
  // If the counter has decreased, CONFIG RESETSTAT has reset it, so count from zero.
  const auto calls = static_cast<double>(calls_ >= before ? calls_ - before : calls_);
  const double rate = calls / std::chrono::duration<double>(now - last).count();
  if (samples_.size() == kMaxSamples) samples_.pop_front();
  samples_.push_back({static_cast<std::uint64_t>(std::llround(rate)), allocated_bytes()});
}

void NodeHistory::watch_roles(const Topology& topology) {
  if (std::exchange(revision_, topology.revision()) == topology.revision()) return;
  const std::map<NodeId, std::string> before = std::exchange(primary_of_, {});
  topology.for_each_node([&](NodeIndex /*index*/, const Node& node) {
    if (node.is_replica() && !node.primary.is_none())
      primary_of_[node.id] = shown_address(topology.node(node.primary));
    const auto was_replica = before.find(node.id);
    if (!node.is_voter() || was_replica == before.end()) return;
    if (failovers_.size() == kMaxFailovers) failovers_.pop_front();
    failovers_.push_back({read_wall_clock(), shown_address(node), was_replica->second});
  });
}

}  // namespace skein
