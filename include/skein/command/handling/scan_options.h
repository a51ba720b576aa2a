// Cursor and options of SCAN and its relatives for collections, and how those answer.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/command/handling/reply_elements.h>
#include <skein/command/handling/typed_key.h>
#include <skein/keyspace/encoding.h>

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

// Replies with an error and returns nothing if the argument is not a cursor.
inline std::optional<std::uint64_t> read_cursor(Call& call, std::size_t position) {
  std::string_view text = call.arg(position);
  bool is_refused = false;
  if (call.compat().refuses_negative_and_empty_cursors) {
    // These versions skip leading white space instead.
    text.remove_prefix(std::min(text.find_first_not_of(" \t\n\v\f\r"), text.size()));
    is_refused = text.empty() || text[0] == '\0' || (text[0] == '-' && parse_int64(call.arg(position)));
  }
  const auto cursor = is_refused ? std::nullopt : parse_cursor(text);
  if (!cursor) call.reply.error(errors::kInvalidCursor);
  return cursor;
}

enum class ScanKind : std::uint8_t { kKeys, kClusterKeys, kHash, kSet, kZset };

struct ScanOptions {
  std::size_t count = 10;
  std::optional<std::string_view> pattern;  // none: everything
  std::optional<std::string_view> type;
  std::optional<Slot> slot;  // CLUSTERSCAN's SLOT option.
  bool names_only = false;   // NOVALUES or NOSCORES.

  [[nodiscard]] bool wants(std::string_view key) const { return !pattern || glob_match(*pattern, key); }
};

// Options from argument `first` on. Nothing after a refusal was written.
inline std::optional<ScanOptions> parse_scan_options(Call& call, std::size_t first, ScanKind kind) {
  const bool with_type = kind == ScanKind::kKeys || kind == ScanKind::kClusterKeys;
  const auto refuse = [&](std::string_view error) {
    call.reply.error(error);
    return std::nullopt;
  };
  ScanOptions options;
  for (std::size_t i = first; i < call.size(); i += 2) {
    const bool has_value = i + 1 < call.size();
    if (has_value && call.is_word(i, "count")) {
      const auto count = call.integer(i + 1);
      if (!count) return std::nullopt;
      if (*count < 1) return refuse(errors::kSyntax);
      options.count = static_cast<std::size_t>(*count);
    } else if (has_value && call.is_word(i, "match")) {
      options.pattern = call.arg(i + 1) == "*" ? std::nullopt : std::optional(call.arg(i + 1));
    } else if (has_value && with_type && call.is_word(i, "type")) {
      options.type = call.arg(i + 1);
      if (kind == ScanKind::kClusterKeys && !parse_type_name(*options.type))
        return refuse(fmt::format("ERR unknown type name '{}'", errors::shown(*options.type, 128)));
    } else if (has_value && kind == ScanKind::kClusterKeys && call.is_word(i, "slot")) {
      if (options.slot) return refuse("ERR SLOT option can only be specified once");
      options.slot = read_slot(call, i + 1);
      if (!options.slot) return std::nullopt;
    } else if (call.is_word(i, "novalues")) {
      if (kind != ScanKind::kHash) return refuse("ERR NOVALUES option can only be used in HSCAN");
      options.names_only = true;
      --i;
    } else if (call.is_word(i, "noscores")) {
      if (kind != ScanKind::kZset) return refuse("ERR NOSCORES option can only be used in ZSCAN");
      options.names_only = true;
      --i;
    } else {
      return refuse(errors::kSyntax);
    }
  }
  return options;
}

// A step over the elements of the collection at a call's key: HSCAN, SSCAN, ZSCAN. A view is what reads it;
// what it hands out behind an element's name is told by `reply_value(ReplyWriter&, view, value)`.
template <typename View, typename... ReplyValue>
void scan_collection(Call& call, ValueType type, const ReplyValue&... reply_value) {
  const auto cursor = read_cursor(call, 2);
  if (!cursor) return;
  const Entry* entry = read_typed(call, call.key(1), type, [&] {
    call.reply.array(2);
    call.reply.bulk("0");
    call.reply.array(0);
  });
  if (entry == nullptr) return;
  const auto options = parse_scan_options(call, 3,
                                          type == ValueType::kHash   ? ScanKind::kHash
                                          : type == ValueType::kZset ? ScanKind::kZset
                                                                     : ScanKind::kSet);
  if (!options) return;
  const View view = view_of<View>(call, *entry);
  const auto reply_header = [&](std::uint64_t next, std::size_t count) {
    call.reply.array(2);
    call.reply.bulk(fmt::format_int(next).c_str());
    call.reply.array(options->names_only ? count : count * (1 + sizeof...(reply_value)));
  };
  const auto reply = [&](std::string_view name, const auto&... values) {
    call.reply.bulk(name);
    if (options->names_only) return;
    (reply_value(call.reply, view, values), ...);
  };
  if (view.is_packed() && !options->pattern) {
    reply_header(0, view.size());
    return view.each(reply);
  }
  // A step visits whole buckets, so it usually exceeds COUNT a little.
  ReplyElements<View> found(view, std::min<std::size_t>(options->count, 1000) + 24);
  const std::uint64_t next =
      view.scan(*cursor, options->count, [&](std::string_view name, const auto&... values) {
        if (options->wants(name)) found.add(name, values...);
      });
  reply_header(next, found.size());
  for (std::size_t i = 0; i < found.size(); ++i) found.visit_at(i, reply);
}

}  // namespace skein
