#include <skein/stats/info_text.h>

#include <algorithm>
#include <utility>

#include <skein/base/short_copy.h>

namespace skein {

void InfoText::section(std::string_view title) {
  append_all(text_, {text_.empty() ? "# " : "\r\n# ", title, "\r\n"});
}

// A reply has about 200 fields, so this writes directly into the text.
void InfoText::write_line(const Name& name, std::string_view suffix, const TextPiece& value,
                          std::string_view unit) {
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' '; };
  const auto breaks_name = [&](char c) { return is_control(c) || c == '#' || c == ':'; };
  const std::size_t start = text_.size();
  const std::size_t most = start + name.text.size() + suffix.size() + value.max_size() + unit.size() + 3;
  text_.resize_and_overwrite(most, [&](char* text, std::size_t /*size*/) {
    char* at = text + start;
    const auto put = [&at](std::string_view part) {
      copy_short(at, part);
      at += part.size();
    };
    put(name.text);
    if (!name.is_literal) std::replace_if(text + start, at, breaks_name, '_');
    put(suffix);
    put(":");
    char* const first = std::exchange(at, value.write(at));
    if (value.is_text()) std::replace_if(first, at, is_control, '_');
    put(unit);
    put("\r\n");
    return static_cast<std::size_t>(at - text);
  });
}

[[gnu::flatten]] void InfoText::field(const Name& name, const TextPiece& value) {
  if (metrics_ == nullptr) write_line(name, {}, value, {});
}

void InfoText::export_field(const Name& name, double value, const Metric& metric, std::string_view labels) {
  if (metrics_ != nullptr && !metric.name.empty())
    metrics_->add(metric, concat({"The INFO field ", name.text}), value, labels);
}

void InfoText::decimals(const Name& name, double value, int digits, const Metric& metric) {
  if (metrics_ != nullptr) return export_field(name, value, metric);
  field(name, Decimals{value, static_cast<std::uint8_t>(digits)});
}

void InfoText::human(const Name& name, std::uint64_t value, std::string_view suffix) {
  constexpr std::string_view kUnits = "BKMGTPE";
  if (metrics_ != nullptr) return;
  if (value < 1024) return write_line(name, suffix, value, "B");
  auto shown = static_cast<double>(value);
  std::size_t unit = 0;
  for (std::uint64_t rest = value; rest >= 1024 && unit + 1 < kUnits.size(); rest /= 1024) {
    shown /= 1024;
    ++unit;
  }
  write_line(name, suffix, Decimals{shown, 2}, kUnits.substr(unit, 1));
}

void InfoText::bytes(const Name& name, std::uint64_t value, const Metric& metric) {
  field(name, value, metric);
  human(name, value, "_human");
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
