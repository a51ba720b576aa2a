#include "down_detector.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/sentinel/hello.h>
#include <skein/sentinel/promotion.h>

namespace skein::sentinel {

namespace {

// A primary that is shutting down waits five seconds for its failover. If the primary still answers PING this
// long after announcing its shutdown, the announcement is discarded.
constexpr milliseconds kGoodbyeTime{5500};
// After a shutdown announcement, automatic failovers are suppressed for this long, which leaves time for
// another PING after kGoodbyeTime.
constexpr seconds kGoodbyeOver{8};

}  // namespace

bool DownDetector::is_silent(const Instance& instance) const {
  const Link& link = *instance.link;
  nanoseconds silent{0};
  if (link.ping_since) {
    silent = state_.since(*link.ping_since);
  } else if (!link.is_open()) {
    silent = state_.since(link.last_good);
  }
  return silent > instance.shard.settings.down_after;
}

void DownDetector::on_goodbye(std::string_view run_id) {
  for (const auto& shard : state_.shards) {
    Instance& primary = *shard->primary;
    if (primary.run_id != run_id || primary.goodbye || state_.in_tilt()) continue;
    primary.goodbye = state_.now.mono;
    state_.warn(fmt::format("{} announced that it is shutting down", state_.describe(primary)));
    update(primary);
    ask_others(*shard, true);
    // The primary has just checked which replicas are fit to take over.
    if (primary.link->is_open()) links_.ask(primary, ReplyUse::kInfo, {"INFO"});
    for (const auto& replica : shard->replicas) {
      if (replica->link->is_open()) links_.ask(*replica, ReplyUse::kInfo, {"INFO"});
    }
  }
}

void DownDetector::on_stay(std::string_view run_id) {
  for (const auto& shard : state_.shards) {
    Instance& primary = *shard->primary;
    if (primary.run_id != run_id || !primary.goodbye) continue;
    primary.goodbye.reset();
    update(primary);
  }
}

void DownDetector::on_pong(Instance& instance) const {
  if (!instance.goodbye) return;
  if (instance.link->requests.since > *instance.goodbye || state_.since(*instance.goodbye) > kGoodbyeTime)
    instance.goodbye.reset();
}

bool DownDetector::awaits_handover(const Shard& shard) const {
  const Instance& primary = *shard.primary;
  return primary.goodbye && state_.since(*primary.goodbye) < kGoodbyeOver && !is_silent(primary);
}

bool DownDetector::seems_down(const Instance& instance) const {
  const ShardSettings& settings = instance.shard.settings;
  if (is_silent(instance) || instance.goodbye || instance.membership.is_excluded()) return true;
  if (instance.kind != Instance::Kind::kPrimary) return false;
  if (instance.lost_data && state_.since(*instance.lost_data) < settings.failover_timeout) return true;
  // A primary that keeps reporting the replica role counts as down. The timeout is shorter if the primary
  // replicates from one of its former replicas: a failover has then taken place, and its leader may have
  // exited before announcing the new primary.
  const nanoseconds timeout = find_successor(instance.shard) != nullptr
                                  ? nanoseconds(2 * state_.periods.publish)
                                  : settings.down_after + 2 * state_.periods.info;
  if (instance.role == Role::kReplica && state_.since(instance.role_since) > timeout) return true;
  return instance.restarted && state_.since(*instance.restarted) > settings.reboot_down_after;
}

void DownDetector::update(Instance& instance) {
  links_.close_if_silent(instance);
  const bool was_down = instance.is_down;
  instance.is_down = seems_down(instance);
  if (instance.is_down == was_down) return;
  if (instance.is_down) {
    state_.emit(Level::kWarning, "+sdown", instance);
    instance.went_down = state_.now.mono;
  } else {
    state_.emit(Level::kWarning, "-sdown", instance);
    instance.has_killed_script = false;
  }
}

void DownDetector::update_odown(Shard& shard) {
  const auto agree = 1 + std::count_if(shard.sentinels.begin(), shard.sentinels.end(),
                                       [](const auto& sentinel) { return sentinel->says_down; });
  const bool is_down = shard.primary->is_down && agree >= static_cast<std::ptrdiff_t>(shard.settings.quorum);
  if (is_down == shard.is_objectively_down) return;
  shard.is_objectively_down = is_down;
  if (is_down) {
    shard.objectively_down_since = state_.now.mono;
    state_.emit(Level::kWarning, "+odown", *shard.primary,
                fmt::format("#quorum {}/{}", agree, shard.settings.quorum));
  } else {
    state_.emit(Level::kWarning, "-odown", *shard.primary);
  }
}

void DownDetector::ask_others(Shard& shard, bool at_once) {
  // If the primary has just announced its shutdown, ask the other Sentinels on every tick whether they
  // consider it down. The primary keeps writes paused while it waits for a quorum to agree.
  const bool is_urgent = at_once || (shard.primary->goodbye && !shard.is_objectively_down &&
                                     state_.since(*shard.primary->goodbye) < state_.periods.ask);
  for (const auto& sentinel : shard.sentinels) {
    const nanoseconds age = state_.since(sentinel->last_down_reply);
    if (age > 5 * state_.periods.ask) {
      sentinel->says_down = false;
      sentinel->vote.clear();
    }
    if (!(shard.primary->is_down || shard.demotion.is_active) || !sentinel->link->is_open()) continue;
    if (!is_urgent && age < state_.periods.ask) continue;
    const Address& address = shard.primary->address;
    links_.ask(*sentinel, ReplyUse::kIsDown,
               {"SENTINEL", "is-master-down-by-addr", state_.shown(address), fmt::format("{}", address.port),
                fmt::format("{}", state_.current_epoch.value), shard.in_failover() ? state_.run_id : "*"});
  }
}

// Handles a reply to IS-MASTER-DOWN-BY-ADDR: [down flag, run ID of the voted leader or "*", vote epoch].
void DownDetector::on_down_reply(Instance& sentinel, const Reply& reply) {
  using enum Reply::Kind;
  const auto& parts = reply.parts;
  if (reply.kind != kList || parts.size() != 3 || parts[0].kind != kNumber || parts[1].kind != kText ||
      parts[2].kind != kNumber || parts[2].number < 0)
    return;
  sentinel.last_down_reply = state_.now.mono;
  sentinel.says_down = parts[0].number == 1;
  if (sentinel.shard.primary->goodbye && !state_.in_tilt()) update_odown(sentinel.shard);
  if (!is_run_id(parts[1].text)) return;
  const Epoch epoch{static_cast<std::uint64_t>(parts[2].number)};
  if (sentinel.vote_epoch != epoch) {
    state_.warn(fmt::format("{} voted for {} {}", sentinel.name, parts[1].text, epoch.value));
  }
  sentinel.vote = parts[1].text;
  sentinel.vote_epoch = epoch;
}

void DownDetector::ask_for_leaders(Shard& shard) {
  // Poll faster during SENTINEL FAILOVER, which waits for these replies before it proceeds.
  const bool is_urgent = shard.is_forced && shard.step == FailoverStep::kWaitStart;
  if (!is_urgent && (!shard.last_attempt || shard.in_failover())) return;
  const milliseconds period = is_urgent ? milliseconds{100} : state_.periods.ask;
  for (const auto& sentinel : shard.sentinels) {
    if (!sentinel->link->is_open() || state_.since(sentinel->leads_asked) < period) continue;
    sentinel->leads_asked = state_.now.mono;
    links_.ask(*sentinel, ReplyUse::kLeads, {"SENTINEL", "master", shard.name});
  }
}

// Records whether another Sentinel is leading a failover, and at which stage, from its reply to SENTINEL
// MASTER. Skein and Redis Sentinels reply with the same fields.
void DownDetector::on_master_reply(Instance& sentinel, const Reply& reply) {
  const std::string_view flags = reply.field("flags");
  if (flags.empty()) return;
  const std::string_view step = reply.field("failover-state");
  const bool has_promoted =
      step == step_name(FailoverStep::kReconfigureReplicas) || step == step_name(FailoverStep::kUpdateConfig);
  const bool needs_votes =
      step == step_name(FailoverStep::kWaitStart) && flags.find("force_failover") == std::string_view::npos;
  using enum Instance::Leading;
  sentinel.leads_heard = state_.now.mono;
  sentinel.config_epoch = {parse_uint64(reply.field("config-epoch")).value_or(0)};
  sentinel.leads = flags.find("failover_in_progress") == std::string_view::npos ? kNothing
                   : has_promoted                                               ? kPromoted
                   : needs_votes                                                ? kToElection
                                                                                : kToPromotion;
}

}  // namespace skein::sentinel
