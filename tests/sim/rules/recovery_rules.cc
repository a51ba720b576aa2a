#include "rules/recovery_rules.h"

#include <algorithm>

#include <fmt/format.h>

#include "machines/host.h"

namespace skein::sim {

RecoveryRules::Contact RecoveryRules::contact(const Host& host, const NodeId& other) const {
  const auto found = contacts_.find({&host, other});
  if (found != contacts_.end() && found->second.last > host.started_at()) return found->second;
  return {host.started_at()};
}

void RecoveryRules::on_pong(const Host& host, const NodeId& sender) {
  Contact next = contact(host, sender);
  next.longest_gap = std::max<nanoseconds>(next.longest_gap, queue_.now() - next.last);
  next.last = queue_.now();
  contacts_[{&host, sender}] = next;
}

nanoseconds RecoveryRules::longest_silence(const Host& host, const Host& other) const {
  const Contact known = contact(host, other.node_id());
  return std::max<nanoseconds>(known.longest_gap, queue_.now() - known.last);
}

bool RecoveryRules::has_heard(const Host& host, const Host& other) const {
  return contact(host, other.node_id()).last > host.started_at();
}

void RecoveryRules::check_choice(const Host& chooser, const std::optional<DataVersion>& chosen,
                                 const Host& other, Exemption excuse) const {
  const Dataset& data = other.data().data();
  const auto id = VersionedId::decode(data.stamp().id);
  if (!id || id->shard_hash != hash_shard_id(chooser.node().shard_id()) || data.total_keys() == 0) return;
  // Pings after the last write do not make a dataset newer.
  const std::optional written = DataVersion{id->generation, data.stamp().last_write};
  if ((chooser.node().sync.shard_record() != nullptr ? written : versions_.ranked_version(data)) <= chosen)
    return;
  // A node that started late, or has been silent, may have missed the choice.
  const milliseconds limit = std::min<milliseconds>(chooser.settings().node_timeout, seconds{1});
  if (!other.is_up() || other.started_at() > chooser.started_at() || longest_silence(chooser, other) >= limit)
    excuse = exemption::kAbsentFromRecovery;
  if (!excuse.empty()) return journal_.count_exemption(excuse);
  // Promise 1 lets a synchronous shard lose only the writes that its best remaining dataset lacks.
  const std::string what =
      fmt::format("{} recovers from older data than {} has", chooser.name(), other.name());
  chooser.node().sync.shard_record() != nullptr ? journal_.violation(what) : journal_.miss(what);
}

}  // namespace skein::sim
