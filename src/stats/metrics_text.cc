#include <skein/stats/metrics_text.h>

#include <array>
#include <cmath>
#include <iterator>

#include <fmt/compile.h>
#include <fmt/format.h>

#include <skein/base/concat.h>

namespace skein {

namespace {

// Returns the type for the metric's TYPE line. Prometheus's linter requires that counters, and only counters,
// end in "_total". Some names taken from redis_exporter break that rule, so they are declared "untyped".
std::string_view type_name(const Metric& metric) {
  constexpr std::array<std::string_view, 4> kNames{"gauge", "counter", "summary", "histogram"};
  if ((metric.type == Metric::Type::kCounter) != metric.name.ends_with("_total")) return "untyped";
  return kNames.at(static_cast<std::size_t>(metric.type));
}

}  // namespace

std::string format_labels(std::initializer_list<std::pair<std::string_view, std::string_view>> labels) {
  std::string text;
  for (const auto& [name, value] : labels) {
    text.append(text.empty() ? "" : ",").append(name).append("=\"");
    for (const char c : value) {
      if (c == '"' || c == '\\') text += '\\';
      // Replace bytes that are not printable ASCII, because Prometheus rejects the whole page if it has
      // invalid UTF-8.
      text += c >= ' ' && c <= '~' ? c : '_';
    }
    text += '"';
  }
  return text;
}

void MetricsText::add(const Metric& metric, std::string_view help, double value, std::string_view labels,
                      std::string_view suffix) {
  const auto [found, is_new] = family_of_.try_emplace(metric.name, families_.size());
  if (is_new)
    families_.push_back(
        concat({"# HELP ", metric.name, " ", help, "\n# TYPE ", metric.name, " ", type_name(metric), "\n"}));
  std::string& text = families_[found->second];
  labels.empty() ? append_all(text, {metric.name, suffix})
                 : append_all(text, {metric.name, suffix, "{", labels, "}"});
  // Convert times to seconds. A negative time means "unknown", and is not converted.
  if (metric.unit != Metric::Unit::kAsNamed && value > 0)
    value /= metric.unit == Metric::Unit::kMilliseconds ? 1e3 : 1e6;
  constexpr double kExactIntegers = 0x1p53;
  if (std::abs(value) < kExactIntegers && value == std::trunc(value)) {
    append_all(text, {" ", static_cast<std::int64_t>(value), "\n"});
  } else {
    fmt::format_to(std::back_inserter(text), FMT_COMPILE(" {}\n"), value);
  }
}

std::string MetricsText::text() const {
  std::size_t size = 0;
  for (const std::string& family : families_) size += family.size();
  std::string all;
  all.reserve(size);
  for (const std::string& family : families_) all += family;
  return all;
}

}  // namespace skein
