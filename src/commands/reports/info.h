// INFO's sections: each one function that writes its fields, in redis's order. Tools read
// fields by name, so a figure that belongs to something this server does not do stands as zero.
#pragma once

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include <skein/services/info_facts.h>
#include <skein/services/services.h>

namespace skein {

// The text of a reply: "# Title" and "name:value" lines, a blank line between sections.
// Names and values may contain user text, so characters that would break that structure become underscores.
class InfoText {
 public:
  void section(std::string_view title) {
    text_ += fmt::format("{}# {}\r\n", text_.empty() ? "" : "\r\n", title);
  }
  template <typename Value>
  void field(std::string_view name, const Value& value) {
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
  void decimals(std::string_view name, double value, int digits = 2) {
    field(name, fmt::format("{:.{}f}", value, digits));
  }
  // Bytes, and under name_human the same for people.
  void bytes(std::string_view name, std::uint64_t value);
  void human(std::string_view name, std::uint64_t value);
  // Several fields that are nothing here.
  void zeros(std::initializer_list<std::string_view> names) {
    for (const std::string_view name : names) field(name, 0);
  }
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  // Replaces control characters and the characters in `reserved`.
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
};

// The sources that a section's function may look at.
struct InfoSource {
  const Call& call;
  const Services& services;
  const InfoFacts& facts;
};

void write_server_section(const InfoSource& from, InfoText& to);
void write_clients_section(const InfoSource& from, InfoText& to);
void write_memory_section(const InfoSource& from, InfoText& to);
void write_persistence_section(const InfoSource& from, InfoText& to);
void write_stats_section(const InfoSource& from, InfoText& to);
void write_replication_section(const InfoSource& from, InfoText& to);
void write_cpu_section(const InfoSource& from, InfoText& to);
void write_commandstats_section(const InfoSource& from, InfoText& to);
void write_errorstats_section(const InfoSource& from, InfoText& to);
void write_latencystats_section(const InfoSource& from, InfoText& to);
void write_sentinel_section(const InfoSource& from, InfoText& to);

}  // namespace skein
