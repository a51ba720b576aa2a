#include <skein/base/data_version.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include <skein/base/assert.h>
#include <skein/base/checksums.h>
#include <skein/base/random.h>

namespace skein {

namespace {

// A versioned ID consists of the marker, the shard hash, the generation and random digits.
constexpr std::string_view kVersionedIdMarker = "5ce1";
constexpr std::size_t kShardHashDigits = 6;
constexpr std::size_t kEpochDigits = 7;
constexpr std::size_t kSeriesDigits = 6;
constexpr std::size_t kFounderDigits = 4;
constexpr std::size_t kNumberDigits = 7;
constexpr std::size_t kGenerationDigits = kEpochDigits + kSeriesDigits + kFounderDigits + kNumberDigits;
constexpr std::array kGenerationFields{std::pair{&Generation::epoch, kEpochDigits},
                                       std::pair{&Generation::series, kSeriesDigits},
                                       std::pair{&Generation::founder, kFounderDigits},
                                       std::pair{&Generation::number, kNumberDigits}};

std::uint32_t clamp_to_digits(std::uint64_t value, std::size_t digits) {
  return static_cast<std::uint32_t>(std::min(value, (std::uint64_t{1} << (4 * digits)) - 1));
}

std::uint32_t leading_hex_digits(std::uint64_t value, std::size_t digits) {
  return static_cast<std::uint32_t>(value >> (64 - (4 * digits)));
}

// Parses and removes the first `digits` characters of `text`, which must have that many.
bool take_hex_field(std::string_view& text, std::size_t digits, std::uint32_t& value) {
  const char* const begin = &text.front();
  text.remove_prefix(digits);
  return std::from_chars(begin, begin + digits, value, 16).ptr == begin + digits;
}

ReplicationId complete_replication_id(const std::string& prefix, Random& random) {
  const auto id = ReplicationId::parse(prefix + random.hex(ReplicationId::kSize - prefix.size()));
  SKEIN_ASSERT(id.has_value());
  return *id;
}

}  // namespace

Generation Generation::of_record(std::uint64_t record_epoch, std::uint64_t record_series,
                                 std::uint64_t record_founder, std::uint64_t record_number) {
  return {clamp_to_digits(record_epoch, kEpochDigits), clamp_to_digits(record_series, kSeriesDigits),
          leading_hex_digits(record_founder, kFounderDigits) | 1U,
          clamp_to_digits(record_number, kNumberDigits)};
}

Generation Generation::next_series(Epoch config_epoch, Random& random) const {
  return {std::max(epoch, clamp_to_digits(config_epoch.value, kEpochDigits)),
          clamp_to_digits(std::uint64_t{series} + 1, kSeriesDigits),
          leading_hex_digits(random.next(), kFounderDigits) & ~1U, 0};
}

std::string Generation::text() const {
  std::string result;
  for (const auto& [field, width] : kGenerationFields)
    result += fmt::format("{:0{}x}", clamp_to_digits(this->*field, width), width);
  return result;
}

std::optional<Generation> Generation::parse(std::string_view digits) {
  if (digits.size() != kGenerationDigits) return std::nullopt;
  Generation result;
  for (const auto& [field, width] : kGenerationFields) {
    if (!take_hex_field(digits, width, result.*field)) return std::nullopt;
  }
  return result;
}

ReplicationId VersionedId::encode(Random& random) const {
  return complete_replication_id(fmt::format("{}{:0{}x}{}", kVersionedIdMarker, shard_hash, kShardHashDigits,
                                             generation.text()),
                                 random);
}

std::optional<VersionedId> VersionedId::decode(const ReplicationId& id) {
  if (!id.view().starts_with(kVersionedIdMarker)) return std::nullopt;
  std::string_view rest = id.view().substr(kVersionedIdMarker.size());
  std::uint32_t shard = 0;
  if (!take_hex_field(rest, kShardHashDigits, shard)) return std::nullopt;
  const auto parsed = Generation::parse(rest.substr(0, kGenerationDigits));
  return parsed ? std::optional(VersionedId{shard, *parsed}) : std::nullopt;
}

std::uint32_t hash_shard_id(const NodeId& shard_id) {
  return leading_hex_digits(crc64(0, shard_id.view()), kShardHashDigits);
}

ReplicationId make_unversioned_id(Random& random) {
  for (;;) {
    const ReplicationId id = complete_replication_id("", random);
    if (!id.view().starts_with(kVersionedIdMarker)) return id;
  }
}

}  // namespace skein
