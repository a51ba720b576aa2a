#include "takeover_options.h"

#include <fmt/format.h>

#include <skein/base/text.h>

namespace skein {

namespace {

constexpr PeerRelease redis_release(ReleaseNumber number) { return {false, number}; }
constexpr PeerRelease valkey_release(ReleaseNumber number) { return {true, number}; }

using OptionUse = UnsupportedOption::Use;

// tests/integration/families/unsupported_options_test.py compares this list with the peers' COMMAND DOCS.
constexpr UnsupportedOption kUnsupportedOptions[] = {
    {"bitcount", "with a start but no end", valkey_release({8, 0}), OptionUse::kByApplications},
    {"geosearch", "with BYPOLYGON", valkey_release({9, 0}), OptionUse::kByApplications},
    {"geosearchstore", "with BYPOLYGON", valkey_release({9, 0}), OptionUse::kByApplications},
    {"cluster|replicate", "with NO ONE", valkey_release({9, 0}), OptionUse::kByOperators},
    {"sentinel|failover", "with COORDINATED", valkey_release({9, 0}), OptionUse::kByOperators},
    {"sentinel|config", "with several parameters", redis_release({7, 2}), OptionUse::kByOperators},
    {"sentinel|config", "with several parameters", valkey_release({7, 2}), OptionUse::kByOperators},
    {"script|debug", "with an engine name", valkey_release({9, 1}), OptionUse::kByOperators},
    {"xadd", "with IDMP or IDMPAUTO", redis_release({8, 6}), OptionUse::kShownByStreams},
};

bool is_release_since(const PeerRelease& peer, const PeerRelease& first) {
  return peer.is_valkey == first.is_valkey && peer.number >= first.number;
}

// Returns an empty string if the default is right.
std::string_view rdb_format_for_release(const PeerRelease& peer) {
  if (peer.is_valkey) return is_release_since(peer, valkey_release({9, 1})) ? "valkey-9.1" : "valkey";
  return is_release_since(peer, redis_release({8, 8})) ? "redis-8.8" : "";
}

}  // namespace

ReleaseNumber parse_release_number(std::string_view version) {
  const auto first_part = [](std::string_view text) {
    return parse_uint64(text.substr(0, text.find('.'))).value_or(0);
  };
  const std::size_t dot = version.find('.');
  return {first_part(version), dot == std::string_view::npos ? 0 : first_part(version.substr(dot + 1))};
}

std::vector<UnsupportedOption> unsupported_options_of(const PeerRelease& peer) {
  std::vector<UnsupportedOption> options;
  for (const UnsupportedOption& option : kUnsupportedOptions) {
    if (is_release_since(peer, option.since)) options.push_back(option);
  }
  return options;
}

std::vector<std::string> start_options_for(const PeerRelease& peer) {
  std::vector<std::string> options;
  if (peer.number < ReleaseNumber{7, 0})
    options.emplace_back("`--oldest-peer 6.2`, so that Skein writes only data that Redis 6.2 can load");
  // Most replies that differ between 7.0 and 7.4 changed in 7.2, from which Valkey was forked.
  if (peer.number >= ReleaseNumber{7, 2}) {
    options.emplace_back(
        "`--redis-compat-version 7.4`, because this server's replies are closer to those of Redis 7.4 than to "
        "Skein's default of 7.0");
  }
  if (const std::string_view format = rdb_format_for_release(peer); !format.empty()) {
    options.push_back(
        fmt::format("`--rdb-format {}`, so that this server can load Skein's files after a rollback",
                    format));
  }
  return options;
}

}  // namespace skein
