#include "rdb_types.h"

#include <array>

#include <skein/base/module_id.h>

#include "value_foreign.h"
#include "value_hash_expiring.h"
#include "value_hash_shared.h"
#include "value_stream.h"

namespace skein::rdb {

namespace {

using Kind = Part::Kind;

constexpr std::uint8_t kStringByte = 0;
constexpr std::uint8_t kSetByte = 2;
constexpr std::uint8_t kHashByte = 4;
constexpr std::uint8_t kZsetByte = 5;
constexpr std::uint8_t kIntsetByte = 11;
constexpr std::uint8_t kPackedHashByte = 16;
constexpr std::uint8_t kPackedZsetByte = 17;
constexpr std::uint8_t kListByte = 18;

constexpr std::array kStrings{Part{Kind::kRepeated, 1}, Part{Kind::kString}};
constexpr std::array kMarkedStrings{Part{Kind::kRepeated, 2}, Part{Kind::kLength}, Part{Kind::kString}};
constexpr std::array kTextScores{Part{Kind::kRepeated, 2}, Part{Kind::kString}, Part{Kind::kScore}};
constexpr std::array kBinaryScores{Part{Kind::kRepeated, 2}, Part{Kind::kString}, Part{Kind::kBytes, 8}};
constexpr std::array kPairs{Part{Kind::kRepeated, 2}, Part{Kind::kString}, Part{Kind::kString}};

constexpr std::array kTime{Part{Kind::kBytes, 8}};
constexpr std::array kOneString{Part{Kind::kString}};
constexpr std::array kOneLength{Part{Kind::kLength}};
constexpr auto kBitmap = joined(kOneLength, kOneString);
constexpr auto kTimeAndString = joined(kTime, kOneString);
constexpr auto kTimeAndMarkedStrings = joined(kTime, kMarkedStrings);
constexpr auto kPathsWithPairs = joined(std::array{Part{Kind::kRepeated, 4}, Part{Kind::kString}}, kPairs);

constexpr TypeRow not_held(std::uint8_t type, std::string_view name, Shape shape = {},
                           std::unique_ptr<ValueBuilder> (*make_reading)() = make_plain_skipper) {
  return {type, name, nullptr, shape, shape.empty() ? nullptr : make_reading, false};
}

template <std::uint8_t kType>
constexpr TypeRow stream_row(std::string_view name) {
  return {kType, name, nullptr, StreamShape<kType>::kParts, make_stream_builder<kType>};
}

constexpr std::array kSharedRows{
    TypeRow{kStringByte, "string", make_string},
    TypeRow{1, "list", nullptr, kStrings, make_list_builder},
    TypeRow{kSetByte, "set", nullptr, kStrings, make_set_builder},
    TypeRow{3, "sorted set, scores as text", nullptr, kTextScores, make_old_zset_builder},
    TypeRow{kHashByte, "hash", nullptr, kPairs, make_hash_builder},
    TypeRow{kZsetByte, "sorted set", nullptr, kBinaryScores, make_zset_builder},
    not_held(6, "module value, before Redis 4.0"),
    TypeRow{kModuleValueByte, "module value", nullptr, kModuleData, make_module_builder},
    TypeRow{9, "hash as a zipmap", make_hash_of_zipmap},
    TypeRow{10, "list as a ziplist", make_list_of_ziplist},
    TypeRow{kIntsetByte, "set as an intset", make_set},
    TypeRow{12, "sorted set as a ziplist", make_zset_of_ziplist},
    TypeRow{13, "hash as a ziplist", make_hash_of_ziplist},
    TypeRow{14, "list of ziplists", nullptr, kStrings, make_list_of_ziplists_builder},
    stream_row<kStreamByteBefore7>("stream, before Redis 7.0"),
    TypeRow{kPackedHashByte, "hash as a listpack", make_hash},
    TypeRow{kPackedZsetByte, "sorted set as a listpack", make_zset},
    TypeRow{kListByte, "list of listpacks", nullptr, kMarkedStrings, make_list_of_listpacks_builder},
    stream_row<kStreamByte>("stream"),
    TypeRow{20, "set as a listpack", make_set_of_listpack},
    stream_row<kStreamByteSince72>("stream, since Redis 7.2"),
};

constexpr std::array kRedisRows{
    TypeRow{22, "hash with expiries, before Redis 7.4", nullptr, kAbsoluteTtlFields,
            make_absolute_ttl_builder},
    TypeRow{23, "hash with expiries as a listpack, before Redis 7.4", nullptr, kTriples,
            make_triples_builder},
    TypeRow{24, "hash with expiries", nullptr, kRelativeTtlFields, make_relative_ttl_builder},
    TypeRow{25, "hash with expiries as a listpack", nullptr, kTriplesWithMinExpiry,
            make_triples_with_min_expiry_builder},
    stream_row<kStreamByteSince86>("stream, since Redis 8.6"),
    stream_row<kStreamByteSince88>("stream, since Redis 8.8"),
    not_held(28, "array", kArrayParts, make_array_skipper),
    TypeRow{29, "hash as names and a listpack", nullptr, kOwnNamesPacked, make_own_names_packed_builder},
    TypeRow{30, "hash with shared names as a listpack", nullptr, kPackedValues,
            make_shared_names_packed_builder},
    TypeRow{31, "hash as names and values", nullptr, kOwnNamesSingle, make_own_names_single_builder},
    TypeRow{32, "hash with shared names", nullptr, kSharedNamesSingle, make_shared_names_single_builder},
    not_held(33, "roaring bitmap", kBitmap),
    not_held(34, "set with expiries as a listpack", kTimeAndString),
    not_held(35, "set with expiries", kTimeAndMarkedStrings),
    not_held(36, "rate limiter", kOneLength),
};

constexpr std::array kValkeyRows{
    TypeRow{22, "hash with expiries", nullptr, kValkeyTtlFields, make_valkey_ttl_builder},
    not_held(23, "path hash", kPathsWithPairs),
};

using RowsByType = std::array<const TypeRow*, kTypeBytes>;

constexpr RowsByType index_rows(std::span<const TypeRow> own) {
  RowsByType rows{};
  for (const TypeRow& row : kSharedRows) rows[row.type] = &row;
  for (const TypeRow& row : own) rows[row.type] = &row;
  return rows;
}

// By Lineage and type byte, so that a key costs no search.
constexpr std::array kRowOf{index_rows({}), index_rows(kRedisRows), index_rows(kValkeyRows)};

struct WrittenRow {
  Encoding encoding;
  std::uint8_t type;
  void (*write)(Encoder& encoder, const Entry& entry);
};
constexpr std::array kWritten{
    WrittenRow{Encoding::kInt, kStringByte, write_string},
    WrittenRow{Encoding::kEmbstr, kStringByte, write_string},
    WrittenRow{Encoding::kRaw, kStringByte, write_string},
    WrittenRow{Encoding::kPackedHash, kPackedHashByte, write_packed},
    WrittenRow{Encoding::kHashTable, kHashByte, write_hash},
    WrittenRow{Encoding::kWideHash, kHashByte, write_hash},
    WrittenRow{Encoding::kIntset, kIntsetByte, write_packed},
    WrittenRow{Encoding::kPackedSet, kSetByte, write_set},
    WrittenRow{Encoding::kSetTable, kSetByte, write_set},
    WrittenRow{Encoding::kPackedZset, kPackedZsetByte, write_packed},
    WrittenRow{Encoding::kZsetTree, kZsetByte, write_zset},
    WrittenRow{Encoding::kPackedList, kListByte, write_list},
    WrittenRow{Encoding::kListBuffers, kListByte, write_list},
    WrittenRow{Encoding::kStream, kStreamByte, write_stream},
    WrittenRow{Encoding::kExpiringPackedHash, kHashByte, write_hash},
    WrittenRow{Encoding::kExpiringHashTable, kHashByte, write_hash},
    WrittenRow{Encoding::kCodedPackedHash, kPackedHashByte, write_coded_hash},
    WrittenRow{Encoding::kCodedWideHash, kHashByte, write_hash},
    WrittenRow{Encoding::kCodedExpiringPackedHash, kHashByte, write_hash},
};
static_assert([] {
  for (std::size_t i = 0; i < kWritten.size(); ++i) {
    if (kWritten[i].encoding != kEncodings[i].encoding) return false;
    // A type that is written can be read.
    const auto is_it = [&](const TypeRow& row) { return row.type == kWritten[i].type; };
    if (std::ranges::none_of(kSharedRows, is_it) && std::ranges::none_of(kRedisRows, is_it)) return false;
  }
  return kWritten.size() == kEncodings.size();
}());

const WrittenRow& written(const Entry& entry) {
  static constexpr WrittenRow kModuleValue{{}, kModuleValueByte, write_module_value};
  return is_module_type(entry.type())
             ? kModuleValue
             : kWritten[kEncodingIndexes[static_cast<std::size_t>(entry.encoding())]];
}

}  // namespace

const TypeRow* find_type(Lineage lineage, std::uint8_t type) {
  return type < kTypeBytes ? kRowOf[static_cast<std::size_t>(lineage)][type] : nullptr;
}

std::uint8_t type_of(const Entry& entry) { return written(entry).type; }

void encode_value(Encoder& encoder, const Entry& entry) { written(entry).write(encoder, entry); }

}  // namespace skein::rdb
