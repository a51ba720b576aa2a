// Formats the fields of INFO and CLUSTER INFO. A field can name its Prometheus metric, so that one
// declaration produces both the INFO line and the metric.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include <skein/stats/metrics_text.h>

namespace skein {

// The text of a reply: "# Title" and "name:value" lines, a blank line between sections.
// Names and values may contain user text, so characters that would break that structure become underscores.
class InfoText {
 public:
  InfoText() = default;
  // Creates an InfoText that exports fields to `metrics` instead of formatting them as INFO lines.
  explicit InfoText(MetricsText& metrics) : metrics_(&metrics) {}

  // Returns the Prometheus page being built, or null if this object builds an INFO reply. INFO sections use
  // the page directly for metrics that need labels.
  [[nodiscard]] MetricsText* metrics() const { return metrics_; }

  void section(std::string_view title) {
    text_.append(text_.empty() ? "# " : "\r\n# ").append(title).append("\r\n");
  }
  template <typename Value>
  void field(std::string_view name, const Value& value) {
    if (metrics_ != nullptr) return;
    append_escaped(name, "#:");
    text_.push_back(':');
    if constexpr (std::is_same_v<Value, bool>) {
      text_.push_back(value ? '1' : '0');
    } else if constexpr (std::is_integral_v<Value>) {
      const fmt::format_int digits(value);
      text_.append(digits.data(), digits.size());
    } else if constexpr (std::is_convertible_v<const Value&, std::string_view>) {
      append_escaped(value);
    } else {
      append_escaped(fmt::format("{}", value));
    }
    text_ += "\r\n";
  }
  template <typename Value>
  void field(std::string_view name, const Value& value, const Metric& metric, std::string_view labels = {}) {
    field(name, value);
    export_field(name, static_cast<double>(value), metric, labels);
  }
  void decimals(std::string_view name, double value, int digits = 2, const Metric& metric = {});
  // Writes the number of bytes, and a rounded form with a unit as `name`_human.
  void bytes(std::string_view name, std::uint64_t value, const Metric& metric = {});
  void human(std::string_view name, std::uint64_t value);
  // Writes a status field. Its metric is 1 if the value is "ok" or "up", and otherwise 0.
  void status(std::string_view name, std::string_view word, const Metric& metric,
              std::string_view labels = {});
  // Writes a string field. Its metric is always 1, and has the string as its `state` label.
  void state(std::string_view name, std::string_view word, const Metric& metric);
  // Writes each named field with the value 0. This is for Redis's fields about features that Skein does not
  // have.
  void zeros(std::initializer_list<std::string_view> names) {
    for (const std::string_view name : names) field(name, 0);
  }
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  void export_field(std::string_view name, double value, const Metric& metric, std::string_view labels = {});

  // Appends `text`, replacing control characters and the characters in `reserved` with underscores.
  void append_escaped(std::string_view text, std::string_view reserved = {}) {
    text_.append(text);
    std::replace_if(
        text_.end() - std::ssize(text), text_.end(),
        [&](char c) {
          return static_cast<unsigned char>(c) < ' ' || std::ranges::find(reserved, c) != reserved.end();
        },
        '_');
  }

  std::string text_;
  MetricsText* metrics_ = nullptr;
};

}  // namespace skein
