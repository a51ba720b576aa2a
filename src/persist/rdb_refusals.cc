#include "rdb_refusals.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/text.h>

#include "rdb_format.h"

namespace skein::rdb {

namespace {

std::string refuse_unreadable(const Framer& framer, std::string_view record, std::uint64_t offset) {
  Scratch scratch;
  Reader reader(record.substr(1, framer.extent().at - 1), scratch);
  const auto key = reader.text();
  return fmt::format("RDB file, at offset {}: key {} is {}, which is not supported", offset,
                     key ? show_key(*key) : "(unreadable)", show_type(*framer.type()));
}

}  // namespace

Result<int> judge_header(std::string_view header) {
  const bool valkey = header.starts_with(kValkeyMagic);
  if (header.starts_with(kEnvelopeMagic)) {
    return Error(
        "RDB file, at offset 0: Valkey 9.2's whole-file compression is not supported. Save the file again with that compression disabled");
  }
  if (!valkey && !header.starts_with(kMagic)) {
    return Error("RDB file, at offset 0: it does not begin with REDIS or VALKEY and a version");
  }
  int version = 0;
  const std::size_t digits_at = valkey ? kValkeyMagic.size() : kMagic.size();
  for (const char digit : header.substr(digits_at)) {
    if (digit < '0' || digit > '9') {
      return Error(fmt::format("RDB file, at offset {}: the version number is invalid", digits_at));
    }
    version = version * 10 + (digit - '0');
  }
  const VersionSpan read = valkey ? kValkeyVersions : VersionSpan{kSharedVersions.first, kRedisVersions.last};
  if (!read.has(version)) {
    return Error(fmt::format("RDB file, at offset {}: version {}{} is not supported; Skein reads {} to {}",
                             digits_at, valkey ? "of Valkey " : "", version, read.first, read.last));
  }
  return version;
}

bool names_a_version(std::string_view header) {
  if (header.starts_with(kEnvelopeMagic)) return true;
  std::string_view digits;
  for (const std::string_view magic : {kValkeyMagic, std::string_view(kMagic)}) {
    if (header.starts_with(magic)) digits = header.substr(magic.size());
  }
  return !digits.empty() &&
         std::all_of(digits.begin(), digits.end(), [](char c) { return c >= '0' && c <= '9'; });
}

std::string show_key(std::string_view key) {
  constexpr std::size_t kShown = 128;
  return quote(key.substr(0, kShown)) + (key.size() > kShown ? "..." : "");
}

std::string show_text(std::string_view text) {
  const std::string shown = show_key(text);
  return shown.substr(1, shown.rfind('"') - 1) + shown.substr(shown.rfind('"') + 1);
}

std::string refuse_record(Lineage lineage, const Framer& framer, Framer::Look look, std::string_view record,
                          std::uint64_t offset) {
  const auto code = static_cast<std::uint8_t>(record[0]);
  switch (look) {
    case Framer::Look::kUnknown:
      return fmt::format("RDB file, at offset {}: {} is neither a type nor an opcode that is supported",
                         offset, code);
    case Framer::Look::kUnreadable: return refuse_unreadable(framer, record, offset);
    default: break;
  }
  const TypeRow* type = framer.type();
  return fmt::format("RDB file, at offset {}: damaged, in {} that begins at {}", offset + framer.extent().at,
                     type != nullptr ? fmt::format("a key of type {} ({})", type->type, type->name)
                                     : fmt::format("{}", opcode_name(lineage, code)),
                     offset);
}

std::string refuse_value(const TypeRow& type, std::string_view key, std::string_view problem) {
  return fmt::format("key {} of type {} ({}): {}", show_key(key), type.type, type.name, problem);
}

std::string show_type(const TypeRow& type, std::string_view module) {
  return fmt::format("of type {} ({}{})", type.type, type.name, module.empty() ? "" : " " + quote(module));
}

}  // namespace skein::rdb
