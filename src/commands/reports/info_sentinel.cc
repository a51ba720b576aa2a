// Writes the Sentinel section of INFO, which shows the monitored primaries and their status.
#include <algorithm>

#include <skein/base/concat.h>
#include <skein/services/sentinel_actions.h>

#include "info.h"

namespace skein {

namespace {

void export_monitored_primary(const sentinel::Shard& shard, MonoTime now, const std::string& labels,
                              MetricsText& to) {
  const auto add = [&](const Metric& metric, std::string_view help, auto value) {
    to.add(metric, help, static_cast<double>(value), labels);
  };
  const auto is_up = [](const auto& instance) { return !instance->is_down; };
  const auto usable = static_cast<std::size_t>(1 + std::ranges::count_if(shard.sentinels, is_up));
  const sentinel::ShardSettings& settings = shard.settings;
  add(gauge("redis_sentinel_master_slaves"), "The known replicas of a monitored primary",
      shard.replicas.size());
  add(gauge("redis_sentinel_master_sentinels"), "The known Sentinels of a monitored primary", shard.voters());
  add(gauge("redis_sentinel_master_ok_slaves"), "The replicas that are up",
      std::ranges::count_if(shard.replicas, is_up));
  add(gauge("redis_sentinel_master_ok_sentinels"), "The Sentinels that are up", usable);
  add(gauge("redis_sentinel_master_config_epoch"), "The epoch of the last failover",
      shard.config_epoch.value);
  add(gauge("redis_sentinel_master_last_ok_ping_reply_seconds"),
      "The time since the last valid reply to PING",
      std::chrono::duration<double>(now - shard.primary->link->last_good).count());
  add(gauge("redis_sentinel_master_setting_ckquorum"), "The configured quorum", settings.quorum);
  add(gauge("redis_sentinel_master_setting_down_after_seconds", Metric::Unit::kMilliseconds),
      "The setting down-after-milliseconds", settings.down_after.count());
  add(gauge("redis_sentinel_master_setting_failover_timeout"), "The setting failover-timeout",
      settings.failover_timeout.count());
  add(gauge("redis_sentinel_master_setting_parallel_syncs"), "The setting parallel-syncs",
      settings.parallel_syncs);
  to.add(gauge("redis_sentinel_master_ckquorum_status"), "Whether enough Sentinels are up for a failover",
         usable >= settings.quorum && usable > shard.voters() / 2 ? 1 : 0,
         format_labels({{"master_name", shard.name}}));
}

}  // namespace

void write_sentinel_section(const InfoSource& from, InfoText& to) {
  const sentinel::Sentinel& sentinel = from.services.sentinel->sentinel();
  const MonoTime now = from.now.mono;
  const auto since = sentinel.tilt_since();
  const auto scripts = sentinel.scripts(now);
  to.field("sentinel_masters", sentinel.shards().size(), gauge("redis_sentinel_masters"));
  to.field("sentinel_tilt", since.has_value(), gauge("redis_sentinel_tilt"));
  to.field("sentinel_tilt_since_seconds",
           since ? std::chrono::duration_cast<std::chrono::seconds>(now - *since).count() : -1);
  to.field("sentinel_running_scripts",
           std::count_if(scripts.begin(), scripts.end(), [](const auto& script) { return script.runs; }),
           gauge("redis_sentinel_running_scripts"));
  to.field("sentinel_scripts_queue_length", scripts.size(), gauge("redis_sentinel_scripts_queue_length"));
  to.field("sentinel_simulate_failure_flags", sentinel.simulated_crashes(),
           gauge("redis_sentinel_simulate_failure_flags"));
  std::ptrdiff_t unrelated = 0;
  for (const auto& shard : sentinel.shards()) {
    unrelated += std::ranges::count_if(shard->replicas, [](const auto& replica) {
      return replica->membership.verdict == sentinel::MembershipVerdict::kUnrelated;
    });
  }
  if (unrelated > 0) to.field("sentinel_unrelated_servers", unrelated);
  std::size_t number = 0;
  for (const auto& shard : sentinel.shards()) {
    const sentinel::Instance& primary = *shard->primary;
    const std::string_view status = status_name(*shard);
    to.field(concat({"master", number++}), sentinel.info_line(*shard));
    if (to.metrics() == nullptr) continue;
    const std::string labels = format_labels(
        {{"master_name", shard->name},
         {"master_address", fmt::format("{}:{}", sentinel.shown(primary.address), primary.address.port)}});
    to.metrics()->add(gauge("redis_sentinel_master_status"), "Whether a monitored primary is up",
                      status == "ok" ? 1 : 0, labels + "," + format_labels({{"master_status", status}}));
    export_monitored_primary(*shard, now, labels, *to.metrics());
  }
}

}  // namespace skein
