#include "abilities.h"

#include <algorithm>

#include <skein/base/text.h>
#include <skein/server/restore_marker.h>

#include "source.h"

namespace skein::copy {

namespace {

std::int64_t millis_in_time(const Reply& time) {
  if (time.parts.size() != 2) return 0;
  return 1000 * parse_int64(time.parts[0].text).value_or(0) +
         parse_int64(time.parts[1].text).value_or(0) / 1000;
}

// Counts the bytes of all strings in a reply.
std::uint64_t count_text_bytes(const Reply& reply) {
  std::uint64_t bytes = reply.text.size();
  for (const Reply& part : reply.parts) bytes += count_text_bytes(part);
  return bytes;
}

// Returns the commands that read the length of a value and a sample of its elements. There are none for a
// type that only DUMP can read.
std::vector<BlockingClient::Words> choose_length_commands(std::string_view type, std::string_view key) {
  if (type == "string") return {{"STRLEN", key}};
  if (type == "list") return {{"LLEN", key}, {"LRANGE", key, "0", "0"}};
  if (type == "zset") return {{"ZCARD", key}, {"ZRANDMEMBER", key, "3"}};
  if (type == "set") return {{"SCARD", key}, {"SSCAN", key, "0", "COUNT", "1"}};
  if (type == "hash") return {{"HLEN", key}, {"HSCAN", key, "0", "COUNT", "1"}};
  if (type == "stream") return {{"XLEN", key}, {"XRANGE", key, "-", "+", "COUNT", "1"}};
  return {};
}

// Returns the average size of the elements in the reply to the second of those commands.
std::uint64_t average_element_bytes(std::string_view type, const Reply& sample) {
  constexpr std::uint64_t kUsualBytes = 16;
  const bool has_cursor = (type == "set" || type == "hash") && sample.parts.size() == 2;
  const Reply& elements = has_cursor ? sample.parts[1] : sample;
  const std::size_t count = elements.parts.size() / (type == "hash" ? 2 : 1);
  return count == 0 ? kUsualBytes : 1 + count_text_bytes(elements) / count;
}

}  // namespace

Result<Abilities> find_abilities(SourceNode& node) {
  // A node that redirects the command has it.
  const auto usage = node.ask_unchecked(0, {{"MEMORY", "USAGE", backup::kCopyMarker, "SAMPLES", "1"}});
  if (!usage) return usage.error();
  const Reply& reply = usage->front();
  return Abilities{.has_memory_usage = reply.kind != Reply::Kind::kError || !is_permanent(Error(reply.text)),
                   .has_expiry_times = !node.status().is_before(7, 0)};
}

// Each PTTL stands between two readings of the clock, and is repeated if the server has paused between them.
Result<std::vector<Reply>> ask_without_expiry_times(SourceNode& node, int db,
                                                    std::vector<BlockingClient::Words> commands) {
  constexpr int kMostAttempts = 10;
  constexpr std::int64_t kLongestPauseMillis = 2;
  std::vector<std::size_t> open;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    if (commands[i][0] != "PEXPIRETIME") continue;
    commands[i][0] = "PTTL";
    open.push_back(i);
  }
  auto replies = node.ask_as_is(db, commands);
  if (!replies) return replies;
  std::erase_if(open, [&](std::size_t i) { return (*replies)[i].number < 0; });
  for (int attempt = 0; !open.empty(); ++attempt) {
    if (attempt == kMostAttempts) return Error(node.name() + " is too slow to read expiry times");
    std::vector<BlockingClient::Words> timed{{"TIME"}};
    for (const std::size_t i : open) {
      timed.push_back(commands[i]);
      timed.push_back({"TIME"});
    }
    const auto times = node.ask_as_is(db, timed);
    if (!times) return times.error();
    std::size_t at = 0;
    for (const std::size_t i : std::exchange(open, {})) {
      const std::int64_t before = millis_in_time((*times)[at]);
      const std::int64_t ttl = (*times)[at + 1].number;
      const std::int64_t after = millis_in_time((*times)[at + 2]);
      at += 2;
      (*replies)[i].number = ttl < 0 ? ttl : after + std::min(ttl, INT64_MAX - after);
      if (ttl >= 0 && (after <= 0 || std::abs(after - before) > kLongestPauseMillis)) open.push_back(i);
    }
  }
  return replies;
}

Result<KeySizes> measure_keys(SourceNode& node, int db, std::span<const std::string_view> keys) {
  // The default of five samples misjudges values whose elements differ in size, and reading all would block
  // the source.
  constexpr std::string_view kSamples = "1000";
  if (!node.abilities().has_memory_usage) return estimate_contents(node, db, keys);
  std::vector<BlockingClient::Words> commands;
  commands.reserve(keys.size());
  for (const std::string_view key : keys) commands.push_back({"MEMORY", "USAGE", key, "SAMPLES", kSamples});
  const auto replies = node.ask_as_is(db, commands);
  if (!replies) return replies.error();
  KeySizes sizes(keys.size());
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if ((*replies)[i].kind == Reply::Kind::kNumber)
      sizes[i] = static_cast<std::uint64_t>((*replies)[i].number);
  }
  return sizes;
}

Result<KeySizes> estimate_contents(SourceNode& node, int db, std::span<const std::string_view> keys) {
  // The elements may be large, so one round trip asks for only a few.
  constexpr std::size_t kMostSamples = 32;
  std::vector<BlockingClient::Words> commands;
  commands.reserve(keys.size());
  for (const std::string_view key : keys) commands.push_back({"TYPE", key});
  const auto types = node.ask_as_is(db, commands);
  if (!types) return types.error();
  KeySizes sizes(keys.size());
  for (std::size_t first = 0; first < keys.size();) {
    commands.clear();
    std::vector<std::size_t> counts;  // The number of commands for each key.
    for (std::size_t samples = 0, i = first; i < keys.size() && samples < kMostSamples; ++i) {
      const auto own = choose_length_commands((*types)[i].text, keys[i]);
      commands.insert(commands.end(), own.begin(), own.end());
      samples += counts.emplace_back(own.size()) / 2;
    }
    // A key whose type has changed meanwhile gets an error and a wrong size, and is announced.
    const auto replies = node.ask_unchecked(db, commands);
    if (!replies) return replies.error();
    std::size_t at = 0;
    for (const std::size_t count : counts) {
      const std::string& type = (*types)[first].text;
      const auto length = static_cast<std::uint64_t>(count > 0 ? (*replies)[at].number : 0);
      if (type != "none")
        sizes[first] =
            keys[first].size() + length * (count == 2 ? average_element_bytes(type, (*replies)[at + 1]) : 1);
      at += count;
      ++first;
    }
  }
  return sizes;
}

}  // namespace skein::copy
