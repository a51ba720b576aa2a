#include <skein/cluster/node/shard_record/seal.h>

#include <charconv>

#include <fmt/format.h>

#include <skein/base/checksums.h>

namespace skein::insync {

namespace {

constexpr std::string_view kSealMagic = "skein-seal ";
constexpr std::size_t kSealNumberDigits = 16;
constexpr std::size_t kSealGenerationDigits = 24;

std::string seal_line(const Seal& seal) {
  const std::string fields = fmt::format("{}{:016x} {} {:016x} ", kSealMagic, seal.incarnation,
                                         seal.version.generation.text(), seal.version.offset.value);
  return fmt::format("{}{:016x}\n", fields, crc64(0, fields));
}

}  // namespace

std::optional<DataVersion> version_to_seal(const DataStamp& position) {
  const auto id = VersionedId::decode(position.id);
  return id ? std::optional(DataVersion{id->generation, position.offset}) : std::nullopt;
}

std::string encode_seal_file(const std::optional<Seal>& seal) {
  std::string bytes = seal ? seal_line(*seal) : std::string();
  bytes.resize(kSealFileSize, '\0');
  return bytes;
}

Result<std::optional<Seal>> parse_seal_file(std::string_view bytes) {
  if (bytes.find_first_not_of('\0') == std::string_view::npos) return std::optional<Seal>();
  if (bytes.size() < kSealFileSize) return Error("it is truncated");
  const char* const incarnation = bytes.data() + kSealMagic.size();
  const char* const generation = incarnation + kSealNumberDigits + 1;
  const char* const offset = generation + kSealGenerationDigits + 1;
  Seal seal;
  std::from_chars(incarnation, incarnation + kSealNumberDigits, seal.incarnation, 16);
  std::from_chars(offset, offset + kSealNumberDigits, seal.version.offset.value, 16);
  seal.version.generation = Generation::parse({generation, kSealGenerationDigits}).value_or(Generation{});
  // Encoding the fields again checks both their syntax and the checksum.
  if (!bytes.starts_with(seal_line(seal))) return Error("its checksum does not match");
  return std::optional(seal);
}

}  // namespace skein::insync
