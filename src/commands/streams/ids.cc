#include "ids.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>

#include <skein/base/text.h>
#include <skein/command/call.h>

namespace skein {

namespace {

constexpr std::string_view kNotAnId = "ERR Invalid stream ID specified as stream command argument";
constexpr std::size_t kMaxIdLength = 127;

// Parses one half of a stream ID. Like Redis, it falls back to strtoull(), so " 5", "+5" and "05" are
// accepted.
std::optional<std::uint64_t> parse_part(std::string_view text) {
  constexpr std::size_t kDigitsThatFit = 19;
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  if (!text.empty() && text.size() <= kDigitsThatFit && std::all_of(text.begin(), text.end(), is_digit)) {
    std::uint64_t number = 0;
    for (const char digit : text) number = number * 10 + static_cast<std::uint64_t>(digit - '0');
    return number;
  }
  if (parse_int64(text)) return std::nullopt;  // Reject negative numbers, which strtoull() would accept.
  const std::string copy(text);
  char* end = nullptr;
  errno = 0;
  const std::uint64_t number = std::strtoull(copy.c_str(), &end, 10);
  if (errno != 0 || copy.empty() || *end != '\0') return std::nullopt;
  return number;
}

std::optional<StreamId> refuse_stream_id(Call& call, std::string_view error = kNotAnId) {
  call.reply.error(error);
  return std::nullopt;
}

}  // namespace

std::optional<StreamId> parse_stream_id(std::string_view text, std::uint64_t missing_seq) {
  if (text.size() > kMaxIdLength) return std::nullopt;
  text = errors::shown(text);
  const std::size_t dash = text.find('-');
  const auto ms = parse_part(text.substr(0, dash));
  if (!ms) return std::nullopt;
  if (dash == std::string_view::npos) return StreamId{*ms, missing_seq};
  const auto seq = parse_part(text.substr(dash + 1));
  if (!seq) return std::nullopt;
  return StreamId{*ms, *seq};
}

std::optional<std::uint64_t> parse_stream_ms(std::string_view text) {
  if (text.size() > kMaxIdLength) return std::nullopt;
  text = errors::shown(text);
  const std::size_t dash = text.find('-');
  if (dash == std::string_view::npos || text.substr(dash + 1) != "*") return std::nullopt;
  return parse_part(text.substr(0, dash));
}

std::optional<StreamId> read_stream_id(Call& call, std::size_t position) {
  const auto id = parse_stream_id(call.arg(position));
  return id ? id : refuse_stream_id(call);
}

std::optional<StreamId> read_any_stream_id(Call& call, std::size_t position, std::uint64_t missing_seq) {
  const std::string_view text = errors::shown(call.arg(position));
  if (text == "-") return StreamId{};
  if (text == "+") return kLastStreamId;
  const auto id = parse_stream_id(call.arg(position), missing_seq);
  return id ? id : refuse_stream_id(call);
}

std::optional<StreamId> read_range_start(Call& call, std::size_t position) {
  const std::string_view text = call.arg(position);
  if (text.size() < 2 || text[0] != '(') return read_any_stream_id(call, position);
  const auto id = parse_stream_id(text.substr(1));
  if (!id) return refuse_stream_id(call);
  const auto next = next_of(*id);
  return next ? next : refuse_stream_id(call, "ERR invalid start ID for the interval");
}

std::optional<StreamId> read_range_end(Call& call, std::size_t position) {
  const std::string_view text = call.arg(position);
  if (text.size() < 2 || text[0] != '(') return read_any_stream_id(call, position, UINT64_MAX);
  const auto id = parse_stream_id(text.substr(1), UINT64_MAX);
  if (!id) return refuse_stream_id(call);
  const auto previous = previous_of(*id);
  return previous ? previous : refuse_stream_id(call, "ERR invalid end ID for the interval");
}

bool read_stream_ids(Call& call, std::size_t first, std::vector<StreamId>& ids) {
  ids.reserve(call.size() - first);
  for (std::size_t i = first; i < call.size(); ++i) {
    const auto id = read_stream_id(call, i);
    if (!id) return false;
    ids.push_back(*id);
  }
  return true;
}

}  // namespace skein
