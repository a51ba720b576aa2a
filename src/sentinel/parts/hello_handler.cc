#include "hello_handler.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/assert.h>

namespace skein::sentinel {

namespace {

// Sentinels send hello messages every 2 s.
constexpr seconds kLongestWaitForHello{3};
// A server that has left a PING unanswered for this long cannot confirm a hello message.
constexpr seconds kUnreachableAfter{2};

// Returns whether INFO shows that the server at `address` is a primary of this shard.
bool is_confirmed_by_info(const Shard& shard, const Address& address) {
  const auto confirms = [&](const std::shared_ptr<Instance>& server) {
    return server->info_at && !server->membership.is_excluded() &&
           (server->role == Role::kPrimary ? server->address.is_same_endpoint(address)
                                           : server->follows(address));
  };
  return confirms(shard.primary) || std::ranges::any_of(shard.replicas, confirms);
}

}  // namespace

void HelloHandler::on_hello(std::string_view text, Route route) {
  const auto hello = read_hello(text);
  if (!hello) return;
  if (hello->run_id == state_.run_id) return note_duplicate_id(*hello);
  if (!elections_.is_credible(hello->current_epoch) || !elections_.is_credible(hello->config_epoch)) return;
  Shard* const shard = members_.find(hello->shard);
  if (shard == nullptr) return;
  if (std::ranges::count(shard->sentinels, hello->run_id, &Instance::run_id) == 0) route = Route::kRelayed;
  Instance* const sentinel = find_or_add(*shard, *hello);
  // The current epoch must never be lower than a config epoch.
  elections_.learn_epoch(std::max(hello->current_epoch, hello->config_epoch), *shard);
  if (sentinel == nullptr) return;
  sentinel->hello_heard = state_.now.mono;
  if (shard->config_epoch < hello->config_epoch) follow(*shard, *sentinel, *hello, route);
  if (shard->config_epoch >= hello->config_epoch) shard->awaits_hello_until.reset();
  // A Sentinel that has missed a failover sends clients to the former primary until it hears a hello message.
  if (shard->config_epoch > hello->config_epoch) Links::schedule_hellos(*shard);
}

void HelloHandler::begin_waits() {
  for (const auto& shard : state_.shards) {
    if (!shard->sentinels.empty()) shard->awaits_hello_until = state_.now.mono + kLongestWaitForHello;
  }
}

void HelloHandler::end_overdue_waits() {
  for (const auto& shard : state_.shards) {
    if (!shard->awaits_hello_until || shard->awaits_hello(state_.now.mono)) continue;
    shard->awaits_hello_until.reset();
    state_.warn(fmt::format(
        "No other Sentinel has confirmed the primary of '{}' within {} s of the start. Clients get the saved address, which may be outdated. Check that the other Sentinels are running and reachable",
        shard->name, kLongestWaitForHello.count()));
  }
}

// Handles a hello message with this Sentinel's own ID. It is normally an echo, but if the port differs,
// another Sentinel is running with a copy of this one's configuration file.
void HelloHandler::note_duplicate_id(const Hello& hello) {
  if (hello.port == state_.own_port()) return;
  const std::string duplicate = fmt::format("{}:{}", hello.host, hello.port);
  if (state_.own.duplicate == duplicate) return;
  state_.own.duplicate = duplicate;
  state_.warn(fmt::format("The Sentinel at {} has the same ID, so the two count as one. See SENTINEL DOCTOR",
                          duplicate));
}

// Returns the Sentinel that sent `hello`, adding it if it is new. Returns null if its address is unusable or
// too many Sentinels are known.
Instance* HelloHandler::find_or_add(Shard& shard, const Hello& hello) {
  const auto address = members_.read_address(hello.host, hello.port);
  if (!address) return nullptr;
  const auto same_address = [&](const auto& one) { return one->address.is_same_endpoint(*address); };
  const auto known = std::find_if(shard.sentinels.begin(), shard.sentinels.end(), [&](const auto& one) {
    return one->run_id == hello.run_id && same_address(one);
  });
  if (known != shard.sentinels.end()) return known->get();

  const bool has_moved = members_.forget_sentinel(shard, hello.run_id);
  if (has_moved) {
    state_.emit(Level::kNotice, "+sentinel-address-switch", *shard.primary,
                fmt::format("ip {} port {} for {}", hello.host, hello.port, hello.run_id));
  } else if (const auto other = std::find_if(shard.sentinels.begin(), shard.sentinels.end(), same_address);
             other != shard.sentinels.end()) {
    // Two Sentinels cannot share an address, so remove the previous one from every monitored primary.
    state_.emit(Level::kNotice, "+sentinel-invalid-addr", **other);
    const std::string gone = (*other)->run_id;
    for (const auto& each : state_.shards) members_.forget_sentinel(*each, gone);
  }
  Instance* const sentinel = members_.add_sentinel(shard, *address, hello.run_id);
  if (sentinel == nullptr) return nullptr;
  if (has_moved) {
    members_.move_sentinel(*sentinel);
  } else {
    state_.emit(Level::kNotice, "+sentinel", *sentinel);
  }
  state_.save_soon();
  return sentinel;
}

// Returns whether monitoring `address` would send auth-pass to a new address, although a known server could
// confirm that address first. A new link counts as reachable at first, because an anonymous client could
// otherwise reset all links with one hello message, and name its own address in the next.
bool HelloHandler::would_expose_password(const Shard& shard, const Address& address) const {
  if (shard.settings.password.empty() && state_.settings.default_auth_pass.empty()) return false;
  if (shard.primary->address.is_same_endpoint(address) || members_.find_replica(shard, address)) return false;
  const auto is_reachable = [&](const std::shared_ptr<Instance>& server) {
    const std::optional<MonoTime>& ping_since = server->link->ping_since;
    return !server->membership.is_excluded() &&
           (!ping_since || state_.since(*ping_since) < kUnreachableAfter);
  };
  return is_reachable(shard.primary) || std::ranges::any_of(shard.replicas, is_reachable);
}

void HelloHandler::ask_for_confirmation(Shard& shard, const Address& address) {
  links_.ask_for_info(*shard.primary);
  for (const auto& replica : shard.replicas) links_.ask_for_info(*replica);
  if (std::exchange(shard.has_logged_unknown_primary, true)) return;
  state_.warn(fmt::format(
      "A hello message from a client without a password names the unknown server {}:{} as the primary of '{}'. It is ignored until a known server replicates from that address. Set requirepass on all Sentinels to make them trust each other",
      address.host, address.port, shard.name));
}

void HelloHandler::follow(Shard& shard, const Instance& sentinel, const Hello& hello, Route route) {
  const auto to = members_.read_address(hello.primary_host, hello.primary_port);
  if (!to) return;
  if (route != Route::kDirect && !is_confirmed_by_info(shard, *to)) {
    // If the message is true, the next one finds the replies to INFO.
    if (route == Route::kRelayed) {
      if (const auto named = members_.find_replica(shard, *to)) links_.ask_for_info(*named);
      return;
    }
    if (would_expose_password(shard, *to)) return ask_for_confirmation(shard, *to);
  }
  SKEIN_ASSERT(shard.config_epoch < hello.config_epoch);  // Invariant 6: the highest epoch wins.
  shard.config_epoch = hello.config_epoch;
  const Address from = shard.current_address();
  if (from.is_same_endpoint(*to)) return;
  state_.emit(Level::kWarning, "+config-update-from", sentinel);
  state_.emit_text(Level::kWarning, "+switch-master", &shard,
                   fmt::format("{} {} {} {} {}", shard.name, state_.shown(from), from.port,
                               hello.primary_host, hello.primary_port));
  members_.switch_primary(shard, *to);
  failovers_.run_reconfig_script(shard, "observer", from, *to);
}

}  // namespace skein::sentinel
