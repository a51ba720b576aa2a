// Writes the Sentinel section of INFO, which shows the monitored primaries and their status.
#include <algorithm>

#include <skein/base/concat.h>
#include <skein/services/sentinel_actions.h>

#include "info.h"

namespace skein {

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
    to.metrics()->add(gauge("redis_sentinel_master_slaves"), "The known replicas of a monitored primary",
                      static_cast<double>(shard->replicas.size()), labels);
    to.metrics()->add(gauge("redis_sentinel_master_sentinels"), "The known Sentinels of a monitored primary",
                      static_cast<double>(shard->voters()), labels);
  }
}

}  // namespace skein
