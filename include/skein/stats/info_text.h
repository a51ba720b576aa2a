// Formats the fields of INFO and CLUSTER INFO. A field can name its Prometheus metric, so that one
// declaration produces both the INFO line and the metric.
#pragma once

#include <string>
#include <string_view>

#include <fmt/format.h>

#include <skein/base/concat.h>
#include <skein/stats/metrics_text.h>

namespace skein {

// The text of a reply: "# Title" and "name:value" lines, a blank line between sections.
// Names and values may contain user text, so characters that would break that structure become underscores.
class InfoText {
 public:
  // A field's name. A string literal is not searched for characters that must be replaced.
  struct Name {
    consteval Name(const char* literal) : text(literal), is_literal(true) {}
    Name(const std::string& name) : text(name) {}
    std::string_view text;
    bool is_literal = false;
  };

  InfoText() { text_.reserve(kUsualSize); }
  // Creates an InfoText that exports fields to `metrics` instead of formatting them as INFO lines.
  explicit InfoText(MetricsText& metrics) : metrics_(&metrics) {}

  // Returns the Prometheus page being built, or null if this object builds an INFO reply. INFO sections use
  // the page directly for metrics that need labels.
  [[nodiscard]] MetricsText* metrics() const { return metrics_; }

  void section(std::string_view title);
  void field(const Name& name, const TextPiece& value);
  template <typename Value>
  void field(const Name& name, const Value& value, const Metric& metric, std::string_view labels = {}) {
    metrics_ == nullptr ? field(name, value) : export_field(name, static_cast<double>(value), metric, labels);
  }
  // Writes a field whose metric has two names, because dashboards use both.
  void field(const Name& name, std::uint64_t value, const Metric& metric, const Metric& alias) {
    field(name, value, metric);
    if (metrics_ != nullptr) field(name, value, alias);
  }
  void decimals(const Name& name, double value, int digits = 2, const Metric& metric = {});
  // Writes the number of bytes, and a rounded form with a unit as `name`_human.
  void bytes(const Name& name, std::uint64_t value, const Metric& metric = {});
  // Writes only the rounded form. `suffix` is appended to the name.
  void human(const Name& name, std::uint64_t value, std::string_view suffix = {});
  // Writes a status field. Its metric is 1 if the value is "ok" or "up", and otherwise 0.
  void status(const Name& name, std::string_view word, const Metric& metric, std::string_view labels = {});
  // Writes a string field. Its metric is always 1, and has the string as its `state` label.
  void state(const Name& name, std::string_view word, const Metric& metric);
  // Writes each named field with the value 0. This is for Redis's fields about features that Skein does not
  // have.
  void zeros(std::initializer_list<Name> names) {
    for (const Name& name : names) field(name, 0);
  }
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  void write_line(const Name& name, std::string_view suffix, const TextPiece& value, std::string_view unit);
  void export_field(const Name& name, double value, const Metric& metric, std::string_view labels = {});

  static constexpr std::size_t kUsualSize = 8000;
  std::string text_;
  MetricsText* metrics_ = nullptr;
};

}  // namespace skein
