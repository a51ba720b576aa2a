#include <skein/stats/info_text.h>

namespace skein {

void InfoText::export_field(std::string_view name, double value, const Metric& metric,
                            std::string_view labels) {
  if (metrics_ != nullptr && !metric.name.empty())
    metrics_->add(metric, std::string("The INFO field ").append(name), value, labels);
}

void InfoText::decimals(std::string_view name, double value, int digits, const Metric& metric) {
  if (metrics_ != nullptr) return export_field(name, value, metric);
  field(name, fmt::format("{:.{}f}", value, digits));
}

void InfoText::human(std::string_view name, std::uint64_t value) {
  constexpr std::string_view kUnits = "BKMGTPE";
  if (metrics_ != nullptr) return;
  if (value < 1024) return field(name, fmt::format("{}B", value));
  auto shown = static_cast<double>(value);
  std::size_t unit = 0;
  for (std::uint64_t rest = value; rest >= 1024 && unit + 1 < kUnits.size(); rest /= 1024) {
    shown /= 1024;
    ++unit;
  }
  field(name, fmt::format("{:.2f}{}", shown, kUnits[unit]));
}

void InfoText::bytes(std::string_view name, std::uint64_t value, const Metric& metric) {
  field(name, value, metric);
  human(fmt::format("{}_human", name), value);
}

void InfoText::status(std::string_view name, std::string_view word, const Metric& metric,
                      std::string_view labels) {
  field(name, word);
  export_field(name, word == "ok" || word == "up" ? 1 : 0, metric, labels);
}

void InfoText::state(std::string_view name, std::string_view word, const Metric& metric) {
  field(name, word);
  if (metrics_ != nullptr) export_field(name, 1, metric, format_labels({{"state", word}}));
}

}  // namespace skein
