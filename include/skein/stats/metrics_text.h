// Builds a page in Prometheus's text format.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace skein {

struct Metric {
  enum class Type : std::uint8_t { kGauge, kCounter, kSummary, kHistogram };
  // The unit of the values that are passed in. Times are exported in seconds.
  enum class Unit : std::uint8_t { kAsNamed, kMilliseconds, kMicroseconds };

  std::string_view name;  // It must outlive the page. A field whose metric has no name is not exported.
  Type type = Type::kGauge;
  Unit unit = Unit::kAsNamed;
};

[[nodiscard]] constexpr Metric gauge(std::string_view name, Metric::Unit unit = Metric::Unit::kAsNamed) {
  return {name, Metric::Type::kGauge, unit};
}
[[nodiscard]] constexpr Metric counter(std::string_view name, Metric::Unit unit = Metric::Unit::kAsNamed) {
  return {name, Metric::Type::kCounter, unit};
}

// Returns the labels as they appear between a sample's braces. The values may contain any bytes.
[[nodiscard]] std::string format_labels(
    std::initializer_list<std::pair<std::string_view, std::string_view>> labels);

class MetricsText {
 public:
  // Adds a sample. If it is the metric's first, also writes a HELP line with `help`. `suffix`, such as
  // "_sum", is appended to the name of a summary or histogram.
  void add(const Metric& metric, std::string_view help, double value, std::string_view labels = {},
           std::string_view suffix = {});
  [[nodiscard]] std::string text() const;

 private:
  // The text of each metric, kept separately because Prometheus requires a metric's samples to be adjacent.
  std::vector<std::string> families_;
  std::unordered_map<std::string_view, std::size_t> family_of_;
};

}  // namespace skein
