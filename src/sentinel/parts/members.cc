#include "members.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/host_text.h>
#include <skein/base/text.h>

namespace skein::sentinel {

namespace {

// These limits exceed any real deployment. Without them, a client that can publish on a monitored server
// could announce an unlimited number of fake instances.
constexpr std::size_t kMaxReplicas = 250;
constexpr std::size_t kMaxSentinels = 250;

}  // namespace

Shard* Members::find(std::string_view name) {
  for (const auto& shard : state_.shards) {
    if (shard->name == name) return shard.get();
  }
  return nullptr;
}

std::optional<Address> Members::read_address(const std::string& host, int port) const {
  if (is_ip_address(host)) return Address{host, host, port};
  if (!state_.settings.resolve_hostnames) return std::nullopt;
  Address address{host, {}, port};
  // Reuse the IP address of a known instance with the same hostname.
  for (const auto& shard : state_.shards) {
    for (const auto* members : {&shard->replicas, &shard->sentinels}) {
      for (const auto& member : *members) {
        if (equals_ignore_case(member->address.host, host)) address.ip = member->address.ip;
      }
    }
    if (equals_ignore_case(shard->primary->address.host, host)) address.ip = shard->primary->address.ip;
  }
  return address;
}

void Members::on_resolved(const std::string& host, const std::string& ip) {
  constexpr std::size_t kMaxUnresolved = 100;
  if (ip.empty()) {
    if (state_.unresolved.size() >= kMaxUnresolved) state_.unresolved.clear();
    if (state_.unresolved.insert(host).second)
      state_.warn(host + " cannot be resolved. Check the hostname and this machine's DNS settings");
    return;
  }
  state_.unresolved.erase(host);
  const auto learn = [&](Instance& instance) {
    if (equals_ignore_case(instance.address.host, host)) instance.address.ip = ip;
  };
  for (const auto& shard : state_.shards) {
    learn(*shard->primary);
    for (const auto* members : {&shard->replicas, &shard->sentinels}) {
      for (const auto& member : *members) learn(*member);
    }
    drop_duplicates(*shard);
  }
}

// Removes replicas whose hostnames have resolved to the address of another known server.
void Members::drop_duplicates(Shard& shard) {
  auto& replicas = shard.replicas;
  for (std::size_t i = replicas.size(); i-- > 0;) {
    const auto one = replicas[i];
    const auto is_known = [&](const auto& other) {
      return other != one && other->address.is_same_endpoint(one->address);
    };
    const auto before = replicas.begin() + static_cast<std::ptrdiff_t>(i);
    const bool is_duplicate = one->address.is_same_endpoint(shard.primary->address) ||
                              std::any_of(replicas.begin(), before, is_known) ||
                              (shard.promoted != nullptr && is_known(shard.promoted));
    if (!is_duplicate || one == shard.promoted) continue;
    links_.release(*one);
    replicas.erase(before);
  }
}

void Members::set_primary(Shard& shard, Address address) {
  if (shard.primary != nullptr) links_.release(*shard.primary);
  shard.primary = std::make_shared<Instance>(shard, Instance::Kind::kPrimary, shard.name, std::move(address));
  shard.primary->role_since = state_.now.mono;
  shard.primary->hello_sent = state_.now.mono;
  links_.attach(*shard.primary);
}

Result<Shard*> Members::add_shard(std::string name, Address address, unsigned quorum) {
  if (address.port < 0 || address.port > 65535) return Error("Invalid port number.");
  if (find(name) != nullptr) return Error("Duplicate master name.");
  auto& shard = *state_.shards.emplace_back(std::make_unique<Shard>());
  shard.name = std::move(name);
  shard.settings.quorum = quorum;
  shard.settings.down_after = state_.periods.default_down_after;
  shard.settings.failover_timeout = state_.periods.default_failover_timeout;
  set_primary(shard, std::move(address));
  return &shard;
}

void Members::remove(Shard& shard) {
  release(shard.replicas);
  release(shard.aliases);
  release(shard.sentinels);
  links_.release(*shard.primary);
  std::erase_if(state_.shards, [&](const auto& one) { return one.get() == &shard; });
}

void Members::release(Shard::Members& members) {
  for (const auto& member : members) links_.release(*member);
  members.clear();
}

std::shared_ptr<Instance> Members::find_replica(const Shard& shard, const Address& address) const {
  for (const auto* members : {&shard.replicas, &shard.aliases}) {
    for (const auto& replica : *members) {
      if (replica->address.is_same_endpoint(address)) return replica;
    }
  }
  return nullptr;
}

std::string Members::run_id_at(const Shard& shard, const Address& address) const {
  if (shard.primary->address.is_same_endpoint(address)) return shard.primary->run_id;
  const auto replica = find_replica(shard, address);
  return replica == nullptr ? "" : replica->run_id;
}

Instance* Members::add_replica(Shard& shard, const Address& address) {
  // Reject port 0, which a primary reports for clients that only fetch its data, such as redis-cli --rdb.
  if (address.port <= 0 || address.port > 65535 || find_replica(shard, address) != nullptr) return nullptr;
  if (shard.replicas.size() + shard.aliases.size() >= kMaxReplicas) return nullptr;
  const std::string& host = state_.shown(address);
  const bool is_v6 = host.find(':') != std::string::npos;
  auto replica = std::make_shared<Instance>(shard, Instance::Kind::kReplica,
                                            is_v6 ? fmt::format("[{}]:{}", host, address.port)
                                                  : fmt::format("{}:{}", host, address.port),
                                            address);
  replica->role = Role::kReplica;
  replica->role_since = replica->primary_since = replica->hello_sent = state_.now.mono;
  links_.attach(*replica);
  return shard.replicas.emplace_back(std::move(replica)).get();
}

Instance* Members::add_sentinel(Shard& shard, const Address& address, const std::string& run_id) {
  if (address.port < 0 || address.port > 65535) return nullptr;
  const bool is_known = std::any_of(shard.sentinels.begin(), shard.sentinels.end(),
                                    [&](const auto& one) { return one->run_id == run_id; });
  if (is_known || shard.sentinels.size() >= kMaxSentinels) return nullptr;
  auto sentinel = std::make_shared<Instance>(shard, Instance::Kind::kSentinel, run_id, address);
  sentinel->run_id = run_id;
  sentinel->hello_heard = sentinel->last_down_reply = sentinel->hello_sent = state_.now.mono;
  links_.attach(*sentinel);
  return shard.sentinels.emplace_back(std::move(sentinel)).get();
}

bool Members::forget_sentinel(Shard& shard, std::string_view run_id) {
  const auto found = std::find_if(shard.sentinels.begin(), shard.sentinels.end(),
                                  [&](const auto& one) { return one->run_id == run_id; });
  if (found == shard.sentinels.end()) return false;
  links_.release(**found);
  shard.sentinels.erase(found);
  return true;
}

void Members::move_sentinel(const Instance& sentinel) {
  std::size_t others = 0;
  for (const auto& shard : state_.shards) {
    for (const auto& one : shard->sentinels) {
      if (one->run_id != sentinel.run_id) continue;
      links_.close(*one->link);
      if (one.get() == &sentinel) continue;
      one->address = sentinel.address;
      ++others;
    }
  }
  if (others > 0) {
    state_.emit(Level::kNotice, "+sentinel-address-update", sentinel,
                fmt::format("{} additional matching instances", others));
  }
}

void Members::reset(Shard& shard, bool also_sentinels) {
  const Address address = shard.current_address();
  shard.promoted.reset();
  release(shard.replicas);
  release(shard.aliases);
  if (also_sentinels) release(shard.sentinels);
  shard.step = FailoverStep::kNone;
  shard.is_forced = shard.is_handed_over = shard.is_objectively_down = false;
  shard.last_attempt.reset();
  shard.vote.clear();
  set_primary(shard, address);
}

void Members::switch_primary(Shard& shard, Address to) {
  // Collect the servers that lose the primary role. Another Sentinel can finish a newer failover while this
  // Sentinel is still reconfiguring replicas. In that case, the replica that this Sentinel promoted loses the
  // role too.
  Shard::Members replaced{shard.primary};
  if (shard.step >= FailoverStep::kReconfigureReplicas) replaced.push_back(shard.promoted);
  const Shard::Members known = shard.replicas;
  std::vector<Address> replicas;
  const std::string run_id = run_id_at(shard, to);
  const auto add = [&](const Instance& one) {
    const bool is_selected = one.address.is_same_endpoint(to) || (!run_id.empty() && one.run_id == run_id);
    if (!is_selected) replicas.push_back(one.address);
  };
  for (const auto& replica : shard.replicas) add(*replica);
  add(*shard.primary);
  const auto promoted = shard.step >= FailoverStep::kReconfigureReplicas ? shard.promoted : nullptr;
  reset(shard, false);
  set_primary(shard, std::move(to));
  // The new primary may fail before it answers INFO again.
  if (promoted != nullptr && promoted->address.is_same_endpoint(shard.primary->address)) {
    shard.primary->last_primary_id = promoted->last_primary_id;
    shard.primary->has_keys = promoted->has_keys;
  }
  shard.primary->is_first_seen = false;
  for (const Address& address : replicas) {
    if (const Instance* replica = add_replica(shard, address))
      state_.emit(Level::kNotice, "+slave", *replica);
  }
  // Keep each replica's role history, so that a manual promotion is still recognized under the new primary.
  shard.primary->last_silent = state_.now.mono;
  for (const auto& one : known) {
    if (const auto replica = find_replica(shard, one->address); replica != nullptr) {
      replica->past = one->past;
      replica->in_sync_at = one->in_sync_at;
      replica->membership = one->membership;
      // Keep the run ID of a server that does not belong to the shard, so that its next INFO reply shows
      // whether the same process still has this address.
      if (one->membership.is_excluded()) replica->run_id = one->run_id;
    }
  }
  for (const auto& one : replaced) {
    const auto former = one == nullptr ? nullptr : find_replica(shard, one->address);
    if (former == nullptr) continue;
    former->in_sync_at = one->in_sync_at;
    former->past = {};
    former->past.was_replaced = true;
    if (one->history) former->past.replaced_id = one->history->id;
  }
  state_.save();
}

}  // namespace skein::sentinel
