#include <skein/stats/info_text.h>

#include <algorithm>

namespace skein {

void InfoText::section(std::string_view title) {
  append_all(text_, {text_.empty() ? "# " : "\r\n# ", title, "\r\n"});
}

void InfoText::field(const Name& name, const TextPiece& value) {
  if (metrics_ != nullptr) return;
  const std::ptrdiff_t start = std::ssize(text_);
  append_all(text_, {name.text, ":", value, "\r\n"});
  const auto colon = text_.begin() + start + std::ssize(name.text);
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' '; };
  const auto breaks_name = [&](char c) { return is_control(c) || c == '#' || c == ':'; };
  if (!name.is_literal) std::replace_if(text_.begin() + start, colon, breaks_name, '_');
  if (value.is_text()) std::replace_if(colon, text_.end() - 2, is_control, '_');
}

void InfoText::export_field(const Name& name, double value, const Metric& metric, std::string_view labels) {
  if (metrics_ != nullptr && !metric.name.empty())
    metrics_->add(metric, concat({"The INFO field ", name.text}), value, labels);
}

void InfoText::decimals(const Name& name, double value, int digits, const Metric& metric) {
  if (metrics_ != nullptr) return export_field(name, value, metric);
  field(name, Decimals{value, static_cast<std::uint8_t>(digits)});
}

void InfoText::human(const Name& name, std::uint64_t value) {
  constexpr std::string_view kUnits = "BKMGTPE";
  if (metrics_ != nullptr) return;
  if (value < 1024) return field(name, concat({value, "B"}));
  auto shown = static_cast<double>(value);
  std::size_t unit = 0;
  for (std::uint64_t rest = value; rest >= 1024 && unit + 1 < kUnits.size(); rest /= 1024) {
    shown /= 1024;
    ++unit;
  }
  field(name, concat({Decimals{shown, 2}, kUnits.substr(unit, 1)}));
}

void InfoText::bytes(const Name& name, std::uint64_t value, const Metric& metric) {
  field(name, value, metric);
  human(concat({name.text, "_human"}), value);
}

void InfoText::status(const Name& name, std::string_view word, const Metric& metric,
                      std::string_view labels) {
  field(name, word);
  export_field(name, word == "ok" || word == "up" ? 1 : 0, metric, labels);
}

void InfoText::state(const Name& name, std::string_view word, const Metric& metric) {
  field(name, word);
  if (metrics_ != nullptr) export_field(name, 1, metric, format_labels({{"state", word}}));
}

}  // namespace skein
