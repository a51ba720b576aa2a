#include "cluster_cursor.h"

#include <algorithm>
#include <array>
#include <vector>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/sha256.h>
#include <skein/base/text.h>

namespace skein {

namespace {

// Returns, for each slot, the shortest alphanumeric hash tag that maps to it. Ties are broken by ASCII order.
std::vector<std::array<char, 4>> find_slot_tags() {
  constexpr std::string_view kLetters = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  std::vector<std::array<char, 4>> tags(kSlotCount);
  for (std::size_t number = 1, missing = kSlotCount; missing > 0; ++number) {
    std::string tag;
    for (std::size_t rest = number; rest > 0; rest = (rest - 1) / kLetters.size())
      tag.insert(tag.begin(), kLetters[(rest - 1) % kLetters.size()]);
    auto& known = tags[slot_of_key(tag).value];
    if (known[0] != '\0') continue;
    tag.copy(known.data(), known.size());
    --missing;
  }
  return tags;
}

}  // namespace

std::optional<ClusterCursor> ClusterCursor::parse(std::string_view text) {
  const std::size_t first = text.find('-');
  const std::size_t second = first == std::string_view::npos ? first : text.find('-', first + 1);
  const auto position =
      second != std::string_view::npos ? parse_uint64(text.substr(second + 1)) : std::nullopt;
  if (!position) return std::nullopt;
  std::string_view fingerprints = text.substr(0, first);
  const std::uint64_t fingerprint = parse_uint64(take_until('.', fingerprints)).value_or(0);
  return ClusterCursor{fingerprint, slot_of_key(text), *position, parse_uint64(fingerprints).value_or(0)};
}

std::string ClusterCursor::text() const {
  static const auto tags = find_slot_tags();
  const auto& tag = tags[slot.value];
  return fmt::format("{}{}-{{{}}}-{}", fingerprint,
                     scanned_source != 0 ? fmt::format(".{}", scanned_source) : "",
                     std::string_view(tag.begin(), std::ranges::find(tag, '\0')), position);
}

std::uint64_t ClusterCursor::fingerprint_of(std::uint64_t hash_seed) {
  return std::uint64_t{crc32c(0, sha256_hex(std::to_string(hash_seed)))} + 1;
}

std::optional<Slot> slot_of_pattern(std::string_view pattern) {
  const std::string_view literal = pattern.substr(0, pattern.find_first_of("*?[\\"));
  if (literal.size() == pattern.size() || hash_tag(literal).size() < literal.size())
    return slot_of_key(literal);
  return std::nullopt;
}

}  // namespace skein
