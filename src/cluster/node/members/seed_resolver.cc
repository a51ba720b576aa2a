#include "members/seed_resolver.h"

#include <algorithm>
#include <utility>

#include <skein/base/host_text.h>
#include <skein/cluster/forming/seed_names.h>

namespace skein::member {

namespace {

// This limit allows several addresses per node in the largest cluster that can be formed. Once it is reached,
// each remaining seed gets one address.
constexpr std::size_t kMaxSeedAddresses = 4 * kMostSeeds;

}  // namespace

void SeedResolver::reset(std::vector<ServerAddress> seeds) {
  seeds_ = std::move(seeds);
  source_ip_.clear();
  lookups_.clear();
  for (const ServerAddress& seed : seeds_) {
    if (!is_ip_address(seed.host)) lookups_[seed.host] = {};
  }
}

void SeedResolver::refresh(seconds interval, MonoTime now) {
  for (auto& [name, lookup] : lookups_) {
    if (lookup.is_pending || (lookup.result && now - lookup.started < interval)) continue;
    lookup.is_pending = true;
    lookup.started = now;
    outbox_.push(ResolveName{name});
  }
}

bool SeedResolver::on_resolved(ResolvedName result) {
  const auto found = lookups_.find(result.name);
  if (found == lookups_.end()) return false;
  // Drop IPv6 addresses with a scope, because they cannot be passed on to other nodes.
  std::erase_if(result.ips, [](const std::string& ip) { return !is_ip_address(ip); });
  if (result.ips.size() > kMaxSeedAddresses) result.ips.resize(kMaxSeedAddresses);
  if (result.ips.empty() && result.error.empty()) result.error = "no usable address";
  Lookup& lookup = found->second;
  lookup.is_pending = false;
  if (lookup.result == result) return false;
  if (result.ips.empty()) {
    log(EventLevel::kWarning,
        "Cannot resolve the seed name " + result.name + ", and will keep trying: " + result.error);
  }
  lookup.result = std::move(result);
  return true;
}

bool SeedResolver::on_seed_reached(const PacketOrigin& origin) {
  if (!source_ip_.empty() || origin.local_ip == origin.remote_ip || is_loopback_ip(origin.remote_ip))
    return false;
  source_ip_ = origin.local_ip;
  return true;
}

bool SeedResolver::is_complete() const {
  return std::ranges::all_of(lookups_, [](const auto& entry) { return entry.second.result.has_value(); });
}

std::span<const std::string> SeedResolver::ips_of(const ServerAddress& seed) const {
  const auto found = lookups_.find(seed.host);
  if (found == lookups_.end()) return {&seed.host, 1};
  const auto& result = found->second.result;
  return result ? std::span(result->ips) : std::span<const std::string>();
}

// Returns the address to use for a seed name that resolves to loopback, as a machine's own name does on
// Debian (127.0.1.1). Nodes that met at a loopback address would advertise it to other machines and to
// clients. Returns an empty string if all seeds are on loopback or this node listens nowhere else.
std::string SeedResolver::choose_loopback_replacement() const {
  const auto is_on_loopback = [&](const ServerAddress& seed) {
    return std::ranges::all_of(ips_of(seed), is_loopback_ip);
  };
  if (std::ranges::all_of(seeds_, is_on_loopback)) return {};
  const auto& bound = settings_.bound_ips;
  if (!source_ip_.empty() && (bound.empty() || std::ranges::find(bound, source_ip_) != bound.end()))
    return source_ip_;
  const auto& own = bound.empty() ? settings_.machine_ips : bound;
  const auto external = std::ranges::find_if_not(own, is_loopback_ip);
  return external == own.end() ? std::string() : *external;
}

std::vector<std::vector<forming::SeedView>> SeedResolver::addresses() const {
  const std::string replacement = choose_loopback_replacement();
  std::vector<std::vector<forming::SeedView>> all;
  std::size_t count = 0;
  for (const ServerAddress& seed : seeds_) {
    auto& views = all.emplace_back();
    // A seed configured as localhost or as a literal IP address is never replaced.
    const bool may_replace = !replacement.empty() && lookups_.contains(seed.host) && seed.host != "localhost";
    for (const std::string& resolved : ips_of(seed)) {
      const std::string& ip = may_replace && is_loopback_ip(resolved) ? replacement : resolved;
      if (std::ranges::find(views, ip, &forming::SeedView::ip) != views.end()) continue;
      views.push_back({seed, std::nullopt, ip});
      if (++count >= kMaxSeedAddresses) break;
    }
    if (!views.empty()) continue;
    const auto& result = lookups_.at(seed.host).result;
    views.push_back({seed, std::nullopt, {}, result ? result->error : "the name server has not answered"});
  }
  return all;
}

}  // namespace skein::member
