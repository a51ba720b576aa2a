// Formats a Sentinel's state for SENTINEL MASTERS, REPLICAS, SENTINELS, PENDING-SCRIPTS and DOCTOR.
#include <algorithm>

#include <fmt/format.h>

#include <skein/base/concat.h>
#include <skein/base/wire_words.h>
#include <skein/sentinel/sentinel.h>

#include "state.h"

namespace skein::sentinel {

using Kind = Instance::Kind;
using Reconfiguration = Instance::Reconfiguration;

namespace {

std::string text_of(nanoseconds span) {
  return concat({std::max<std::int64_t>(std::chrono::duration_cast<milliseconds>(span).count(), 0)});
}
template <typename Number>
std::string text_of(Number number) {
  return concat({number});
}

std::string flags_of(const Instance& instance) {
  const Shard& shard = instance.shard;
  const bool is_primary = instance.kind == Kind::kPrimary;
  std::string flags;
  const auto add = [&](bool is_set, std::string_view name) {
    if (is_set) flags.append(flags.empty() ? "" : ",").append(name);
  };
  add(instance.is_down, "s_down");
  add(is_primary && shard.is_objectively_down, "o_down");
  add(is_primary, wire_words::kPrimary);
  add(instance.kind == Kind::kReplica, wire_words::kReplica);
  add(instance.kind == Kind::kSentinel, "sentinel");
  add(!instance.link->is_open(), "disconnected");
  add(instance.says_down, "master_down");
  add(is_primary && shard.in_failover(), "failover_in_progress");
  add(instance.is_promoted, "promoted");
  add(instance.reconfiguration == Reconfiguration::kSent, "reconf_sent");
  add(instance.reconfiguration == Reconfiguration::kUnderWay, "reconf_inprog");
  add(instance.reconfiguration == Reconfiguration::kDone, "reconf_done");
  add(is_primary && shard.is_forced, "force_failover");
  add(instance.has_killed_script, "script_kill_sent");
  return flags;
}

}  // namespace

const std::string& Sentinel::shown(const Address& address) const { return state_->shown(address); }
std::vector<Finding> Sentinel::findings(MonoTime now) const {
  std::vector<Finding> all = examine(state_->own, state_->in_tilt());
  for (const auto& shard : state_->shards) {
    const auto more = examine(*shard, state_->periods, now);
    all.insert(all.end(), more.begin(), more.end());
  }
  return all;
}

std::string Sentinel::doctor_text(MonoTime now) const {
  std::string text =
      fmt::format("Sentinel {} monitors {}, epoch {}\n", state_->run_id,
                  state_->shards.size() == 1 ? "one primary"
                                             : fmt::format("{} primaries", state_->shards.size()),
                  state_->current_epoch.value);
  std::size_t number = 0;
  for (const Finding& finding : findings(now)) {
    text +=
        fmt::format("\n{}. {}: {} [{}]\n   cure: {}\n", ++number,
                    finding.is_critical ? "critical" : "warning", finding.text, finding.name(), finding.fix);
  }
  if (number == 0) text += "\nNothing is wrong that this Sentinel could see.\n";
  text += "\nLast decisions, the newest at the end:\n";
  for (const Decision& decision : state_->decisions)
    text += fmt::format("{} {}\n", local_time(decision.at), decision.text);
  return text;
}

std::optional<MonoTime> Sentinel::tilt_since() const { return state_->tilt_since; }
void Sentinel::set_save_error(std::string error, std::string kept_in) {
  state_->own.storage = std::move(error);
  state_->own.kept_in = std::move(kept_in);
}
int Sentinel::simulated_crashes() const {
  return (state_->crashes_when_elected ? 1 : 0) | (state_->crashes_after_promotion ? 2 : 0);
}

std::vector<Sentinel::Script> Sentinel::scripts(MonoTime now) const {
  std::vector<Script> all;
  for (const ScriptQueue::Job& job : state_->scripts.jobs()) {
    const nanoseconds time = job.runs ? now - job.at : job.tries > 0 ? job.at - now : nanoseconds{0};
    all.push_back({.words = job.words,
                   .runs = job.runs,
                   .process = job.process,
                   .tries = job.tries,
                   .time = std::chrono::duration_cast<milliseconds>(std::max(time, nanoseconds{0}))});
  }
  return all;
}

std::string_view status_name(const Shard& shard) {
  return shard.is_objectively_down ? "odown" : shard.primary->is_down ? "sdown" : "ok";
}

std::string Listing::info_line(const Shard& shard) const {
  const Address& address = shard.primary->address;
  return concat({"name=", shard.name, ",status=", status_name(shard), ",address=", shown(address), ":",
                 address.port, ",slaves=", shard.replicas.size(), ",sentinels=", shard.voters()});
}

Listing::Fields Listing::fields_of(const Instance& instance, MonoTime now) const {
  const Link& link = *instance.link;
  const Shard& shard = instance.shard;
  const ShardSettings& settings = shard.settings;
  const bool is_primary = instance.kind == Kind::kPrimary;
  Fields all{{"name", instance.name},
             {"ip", shown(instance.address)},
             {"port", text_of(instance.address.port)},
             {"runid", instance.run_id},
             {"flags", flags_of(instance)},
             {"link-pending-commands", text_of(link.requests.pending.size())},
             {"link-refcount", text_of(instance.link.use_count())}};
  all.reserve(24);
  const auto add = [&](std::string_view name, std::string value) {
    all.emplace_back(name, std::move(value));
  };
  if (is_primary && shard.in_failover()) add("failover-state", std::string(step_name(shard.step)));
  add("last-ping-sent", link.ping_since ? text_of(now - *link.ping_since) : "0");
  add("last-ok-ping-reply", text_of(now - link.last_good));
  add("last-ping-reply", text_of(now - link.last_answer));
  if (instance.is_down) add("s-down-time", text_of(now - instance.went_down));
  if (is_primary && shard.is_objectively_down)
    add("o-down-time", text_of(now - shard.objectively_down_since));
  add("down-after-milliseconds", text_of(settings.down_after.count()));
  if (instance.is_server()) {
    add("info-refresh", instance.info_at ? text_of(now - *instance.info_at) : "0");
    add("role-reported",
        std::string(instance.role == Role::kPrimary ? wire_words::kPrimary : wire_words::kReplica));
    add("role-reported-time", text_of(now - instance.role_since));
  }
  if (is_primary) {
    add("config-epoch", text_of(shard.config_epoch.value));
    add("num-slaves", text_of(shard.replicas.size()));
    add("num-other-sentinels", text_of(shard.sentinels.size()));
    add("quorum", text_of(settings.quorum));
    add("failover-timeout", text_of(settings.failover_timeout.count()));
    add("parallel-syncs", text_of(settings.parallel_syncs));
    if (!settings.notification_script.empty()) add("notification-script", settings.notification_script);
    if (!settings.client_reconfig_script.empty())
      add("client-reconfig-script", settings.client_reconfig_script);
  }
  if (instance.kind == Kind::kReplica) {
    add("master-link-down-time", text_of(instance.link_down.count()));
    add("master-link-status", instance.link_is_up ? "ok" : "err");
    add("master-host", instance.primary_host.empty() ? "?" : instance.primary_host);
    add("master-port", text_of(instance.primary_port));
    add("slave-priority", text_of(instance.priority));
    add("slave-repl-offset", text_of(instance.offset));
    add("replica-announced", instance.is_announced ? "1" : "0");
  }
  if (instance.kind == Kind::kSentinel) {
    add("last-hello-message", text_of(now - instance.hello_heard));
    add("voted-leader", instance.vote.empty() ? "?" : instance.vote);
    add("voted-leader-epoch", text_of(instance.vote_epoch.value));
  }
  return all;
}

}  // namespace skein::sentinel
