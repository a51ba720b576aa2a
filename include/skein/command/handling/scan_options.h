// Cursor and options of SCAN and its relatives for collections, and how those answer.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <skein/base/text.h>
#include <skein/command/handling/typed_key.h>

namespace skein {

// A cursor as strtoul reads it, which is what clients have come to rely on: an empty text
// is 0, a sign is taken, a minus wraps round, a zero byte ends it.
inline std::optional<std::uint64_t> parse_cursor(std::string_view text) {
  text = text.substr(0, text.find('\0'));
  if (text.empty()) return 0;
  const bool negative = text[0] == '-';
  if (negative || text[0] == '+') text.remove_prefix(1);
  const auto value = parse_uint64(text);
  if (!value) return std::nullopt;
  return negative ? ~*value + 1 : *value;
}

struct ScanOptions {
  std::size_t count = 10;
  std::optional<std::string_view> pattern;  // none: everything
  std::optional<std::string_view> type;

  [[nodiscard]] bool wants(std::string_view key) const { return !pattern || glob_match(*pattern, key); }
};

// Options from argument `first` on. Nothing after a refusal was written.
inline std::optional<ScanOptions> parse_scan_options(Call& call, std::size_t first, bool with_type) {
  ScanOptions options;
  for (std::size_t i = first; i < call.size(); i += 2) {
    const bool has_value = i + 1 < call.size();
    if (has_value && call.is_word(i, "count")) {
      const auto count = call.integer(i + 1);
      if (!count) return std::nullopt;
      if (*count < 1) {
        call.reply.error(errors::kSyntax);
        return std::nullopt;
      }
      options.count = static_cast<std::size_t>(*count);
    } else if (has_value && call.is_word(i, "match")) {
      options.pattern = call.arg(i + 1) == "*" ? std::nullopt : std::optional(call.arg(i + 1));
    } else if (has_value && with_type && call.is_word(i, "type")) {
      options.type = call.arg(i + 1);
    } else {
      call.reply.error(errors::kSyntax);
      return std::nullopt;
    }
  }
  return options;
}

// A step over the elements of the collection at a call's key: HSCAN, SSCAN, ZSCAN. A view is what reads it;
// what it hands out behind an element's name is told by `reply_value(ReplyWriter&, view, value)`.
template <typename View, typename... ReplyValue>
void scan_collection(Call& call, ValueType type, const ReplyValue&... reply_value) {
  const auto cursor = parse_cursor(call.arg(2));
  if (!cursor) return call.reply.error(errors::kInvalidCursor);
  const Entry* entry = read_typed(call, call.key(1), type, [&] {
    call.reply.array(2);
    call.reply.bulk("0");
    call.reply.array(0);
  });
  if (entry == nullptr) return;
  const auto options = parse_scan_options(call, 3, false);
  if (!options) return;
  // How many there are is told before them. A step may come upon many, so what it hands out is not copied: it
  // goes twice over the same.
  const View view = view_of<View>(call, *entry);
  std::size_t count = 0;
  const auto wants = [&](std::string_view name) { return options->wants(name); };
  const std::uint64_t next = view.scan(*cursor, options->count, [&](std::string_view name, const auto&...) {
    if (wants(name)) ++count;
  });
  call.reply.array(2);
  call.reply.bulk(fmt::format_int(next).c_str());
  call.reply.array(count * (1 + sizeof...(reply_value)));
  view.scan(*cursor, options->count, [&](std::string_view name, const auto&... values) {
    if (!wants(name)) return;
    call.reply.bulk(name);
    (reply_value(call.reply, view, values), ...);
  });
}

}  // namespace skein
