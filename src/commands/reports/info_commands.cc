// The sections of INFO that have a line for each command or error code.
#include <span>

#include <skein/base/concat.h>
#include <skein/base/text.h>
#include <skein/command/node_facts.h>
#include <skein/command/table/command.h>
#include <skein/config/config.h>
#include <skein/stats/command_stats.h>

#include "info.h"

namespace skein {

namespace {

struct LatencyBucket {
  double micros;
  std::string_view label;
};
constexpr LatencyBucket kDecadeBuckets[] = {{10, "1e-05"}, {100, "0.0001"}, {1e3, "0.001"}, {1e4, "0.01"},
                                            {1e5, "0.1"},  {1e6, "1"},      {1e12, "+Inf"}};
// Every second bound of LATENCY HISTOGRAM. Unlike redis_exporter, Skein includes empty buckets, because
// Prometheus can add up only histograms that have the same bounds.
constexpr LatencyBucket kExporterBuckets[] = {{1, "1"},
                                              {4, "4"},
                                              {16, "16"},
                                              {66, "66"},
                                              {264, "264"},
                                              {1056, "1056"},
                                              {4227, "4227"},
                                              {16908, "16908"},
                                              {67633, "67633"},
                                              {270532, "270532"},
                                              {1082130, "1.08213e+06"},
                                              {1e12, "+Inf"}};

void export_latency(const InfoSource& from, const Command& command, const CommandFigures& figures,
                    MetricsText& to) {
  constexpr Metric kPercentiles{"redis_latency_percentiles_usec", Metric::Type::kSummary};
  constexpr std::string_view kPercentilesHelp = "The percentiles of INFO latencystats, in microseconds";
  const double ticks_per_micro = from.services.facts.ticks_per_micro;
  const double micros = static_cast<double>(figures.ticks) / ticks_per_micro;
  const std::string name = format_labels({{"cmd", command.name}});
  std::string labels;
  for (const double percentile : from.services.config->latency_tracking_info_percentiles) {
    labels = fmt::format(R"({},quantile="{}")", name, percentile);
    to.add(kPercentiles, kPercentilesHelp,
           static_cast<double>(figures.latency->value_at(percentile)) / ticks_per_micro, labels);
  }
  to.add(kPercentiles, kPercentilesHelp, micros, name, "_sum");
  to.add(kPercentiles, kPercentilesHelp, static_cast<double>(figures.calls), name, "_count");

  const auto all = static_cast<double>(figures.latency->count());
  const auto add_histogram = [&](std::string_view metric_name, std::span<const LatencyBucket> buckets,
                                 double sum) {
    constexpr std::string_view kHistogramHelp = "The time that commands took to execute";
    const Metric metric{metric_name, Metric::Type::kHistogram};
    double calls = 0;
    for (const auto& [limit, label] : buckets) {
      if (calls < all)
        calls =
            static_cast<double>(figures.latency->count_up_to(static_cast<Ticks>(limit * ticks_per_micro)));
      to.add(metric, kHistogramHelp, calls, labels.assign(name).append(",le=\"").append(label).append("\""),
             "_bucket");
    }
    to.add(metric, kHistogramHelp, sum, name, "_sum");
    to.add(metric, kHistogramHelp, all, name, "_count");
  };
  add_histogram("skein_command_duration_seconds", kDecadeBuckets, micros / 1e6);
  add_histogram("redis_commands_latencies_usec", kExporterBuckets, micros);
}

}  // namespace

void write_commandstats_section(const InfoSource& from, InfoText& to) {
  const auto figures = from.services.stats.figures();
  for (const auto& command : from.services.commands.all()) {
    const CommandFigures& f = figures[command->index];
    if (!command->is_listed() || (f.calls == 0 && f.rejected == 0 && f.failed == 0)) continue;
    const double micros = static_cast<double>(f.ticks) / from.services.facts.ticks_per_micro;
    if (MetricsText* const metrics = to.metrics()) {
      const std::string labels = format_labels({{"cmd", command->name}});
      metrics->add(counter("redis_commands_total"), "Calls of each command", static_cast<double>(f.calls),
                   labels);
      metrics->add(counter("redis_commands_duration_seconds_total", Metric::Unit::kMicroseconds),
                   "The time spent in each command", micros, labels);
      metrics->add(counter("redis_commands_rejected_calls_total"), "Calls that were rejected before they ran",
                   static_cast<double>(f.rejected), labels);
      metrics->add(counter("redis_commands_failed_calls_total"), "Calls that replied with an error",
                   static_cast<double>(f.failed), labels);
      continue;
    }
    to.field(concat({"cmdstat_", command->name}),
             concat({"calls=", f.calls, ",usec=", static_cast<std::uint64_t>(micros), ",usec_per_call=",
                     Decimals{f.calls == 0 ? 0.0 : micros / static_cast<double>(f.calls), 2},
                     ",rejected_calls=", f.rejected, ",failed_calls=", f.failed}));
  }
}

void write_errorstats_section(const InfoSource& from, InfoText& to) {
  for (const auto& [code, count] : from.services.stats.errors()) {
    to.field(concat({"errorstat_", code}), concat({"count=", count}));
    if (to.metrics() == nullptr) continue;
    // Scripts choose their own error codes. Quoting keeps two unprintable codes from getting the same label.
    const std::string quoted = quote(code);
    to.metrics()->add(counter("redis_errors_total"), "Error replies by code", static_cast<double>(count),
                      format_labels({{"err", std::string_view(quoted).substr(1, quoted.size() - 2)}}));
  }
}

void write_latencystats_section(const InfoSource& from, InfoText& to) {
  std::vector<std::pair<double, std::string>> percentiles;
  for (const double percentile : from.services.config->latency_tracking_info_percentiles)
    percentiles.emplace_back(percentile, fmt::format("{}p{:g}=", percentiles.empty() ? "" : ",", percentile));
  const auto figures = from.services.stats.figures();
  for (const auto& command : from.services.commands.all()) {
    const auto& latency = figures[command->index].latency;
    if (!command->is_listed() || latency == nullptr) continue;
    if (to.metrics() != nullptr) {
      export_latency(from, *command, figures[command->index], *to.metrics());
      continue;
    }
    std::string values;
    for (const auto& [percentile, label] : percentiles) {
      const double micros =
          static_cast<double>(latency->value_at(percentile)) / from.services.facts.ticks_per_micro;
      append_all(values, {label, Decimals{micros, 3}});
    }
    to.field(concat({"latency_percentiles_usec_", command->name}), values);
  }
}

}  // namespace skein
