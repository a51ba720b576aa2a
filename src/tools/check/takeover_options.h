// Lists, for each version of Redis and Valkey, the command options that Skein rejects and the command-line
// options that Skein needs to replace that server.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace skein {

struct ReleaseNumber {
  std::uint64_t major = 0;
  std::uint64_t minor = 0;
  friend auto operator<=>(const ReleaseNumber&, const ReleaseNumber&) = default;
};
// Parses the start of a version such as "8.8.0". An invalid part is 0.
[[nodiscard]] ReleaseNumber parse_release_number(std::string_view version);

struct PeerRelease {
  bool is_valkey = false;
  ReleaseNumber number;
};

// A form of a supported command that Skein rejects. INFO commandstats does not count it separately.
struct UnsupportedOption {
  enum class Use : std::uint8_t {
    kByApplications,  // Any call of the command may have had the option.
    kByOperators,     // Applications do not depend on it.
    kShownByStreams,  // XINFO STREAM shows whether it was used.
  };
  std::string_view command;  // The name in INFO commandstats.
  std::string_view form;     // Completes "Skein rejects it".
  PeerRelease since;
  Use use;
};
[[nodiscard]] std::vector<UnsupportedOption> unsupported_options_of(const PeerRelease& peer);

// Returns the command-line options with which Skein replies like `peer` and writes files that it can load.
// Each is followed by its reason.
[[nodiscard]] std::vector<std::string> start_options_for(const PeerRelease& peer);

}  // namespace skein
