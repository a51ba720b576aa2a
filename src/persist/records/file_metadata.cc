#include "file_metadata.h"

#include <algorithm>
#include <cctype>

#include <skein/base/text.h>

namespace skein::rdb {

namespace {

constexpr std::size_t kLongestVersion = 32;
// Larger replication offsets are ignored, because they could overflow as replication continues.
constexpr std::int64_t kMaxOffset = std::int64_t{1} << 62;

std::optional<std::int64_t> offset_of(std::string_view text) {
  const auto offset = parse_int64(text);
  return offset && *offset >= 0 && *offset <= kMaxOffset ? offset : std::nullopt;
}

// Parses entries up to the first malformed one. Without them, a node merely keeps a copy more often.
std::vector<DatasetPosition::Ancestor> parse_ancestry(std::string_view text) {
  constexpr std::size_t kMaxEntries = 64;
  constexpr std::size_t kIdSize = ReplicationId::kSize;
  std::vector<DatasetPosition::Ancestor> ancestry;
  while (ancestry.size() < kMaxEntries) {
    const std::size_t end = text.find(',', kIdSize + 1);
    if (end == std::string_view::npos) break;
    const auto id = ReplicationId::parse(text.substr(0, kIdSize));
    const auto until = offset_of(text.substr(kIdSize + 1, end - kIdSize - 1));
    if (!id || !until) break;
    ancestry.push_back({*id, ReplOffset{*until}, text[kIdSize] == '>'});
    text.remove_prefix(end + 1);
  }
  return ancestry;
}

}  // namespace

void FileMetadata::take_aux(std::string_view name, std::string_view value, std::uint64_t databases) {
  if (name == "repl-id") {
    replication_id_ = ReplicationId::parse(value);
  } else if (name == "repl-offset") {
    replication_offset_ = offset_of(value);
  } else if (name == "repl-former-id") {
    former_id_ = ReplicationId::parse(value);
  } else if (name == "repl-former-offset") {
    former_offset_ = offset_of(value);
  } else if (name == "repl-stream-db") {
    stream_db_ = parse_int64(value).value_or(0);
  } else if (name == "redis-ver") {
    // Keep only the first printable word, because the version appears in messages.
    const auto* const end =
        std::find_if(value.begin(), value.end(), [](unsigned char c) { return std::isgraph(c) == 0; });
    facts_.writer.assign(value.begin(),
                         std::min(end, value.begin() + std::min(value.size(), kLongestVersion)));
  } else if (name == "ctime") {
    const std::int64_t created = parse_int64(value).value_or(0);
    if (created >= 0 && created < INT64_MAX / 1000) facts_.created = {created * 1000};
  } else if (name == "used-mem") {
    facts_.used_memory = parse_uint64(value).value_or(0);
  } else if (name == "aof-base") {
    facts_.aof_base = value == "1";
  } else if (name == "skein-position") {
    const auto id = ReplicationId::parse(value.substr(0, ReplicationId::kSize));
    const auto offset = id ? offset_of(value.substr(ReplicationId::kSize)) : std::nullopt;
    if (id && offset) facts_.unsealed_end = RdbFacts::Replication{*id, ReplOffset{*offset}};
  } else if (name == "skein-recoveries") {
    facts_.recovery_points = value;
  } else if (name == "skein-ancestry") {
    facts_.ancestry = parse_ancestry(value);
  } else if (name == "skein-last-write") {
    if (const auto offset = offset_of(value)) facts_.last_write = ReplOffset{*offset};
  } else if (name == "skein-slots") {
    facts_.saved_slots = value;
  } else if (name == "skein-slot-migration") {
    facts_.slot_migration = value;
  }
  if (replication_id_ && replication_offset_) {
    const bool is_db = stream_db_ >= 0 && static_cast<std::uint64_t>(stream_db_) < databases;
    facts_.replication = RdbFacts::Replication{*replication_id_, ReplOffset{*replication_offset_},
                                               is_db ? static_cast<int>(stream_db_) : 0};
    if (former_id_ && former_offset_) {
      facts_.replication->former_id = *former_id_;
      facts_.replication->former_until = ReplOffset{*former_offset_};
    }
  }
}

}  // namespace skein::rdb
