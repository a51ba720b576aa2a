#include "rdb_types.h"

#include <array>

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

constexpr std::array kRows{
    TypeRow{kStringByte, "string", make_string},
    TypeRow{1, "list", nullptr, kStrings, make_list_builder},
    TypeRow{kSetByte, "set", nullptr, kStrings, make_set_builder},
    TypeRow{3, "sorted set, scores as text", nullptr, kTextScores, make_old_zset_builder},
    TypeRow{kHashByte, "hash", nullptr, kPairs, make_hash_builder},
    TypeRow{kZsetByte, "sorted set", nullptr, kBinaryScores, make_zset_builder},
    TypeRow{6, "module value, before Redis 4.0"},
    TypeRow{7, "module value"},
    TypeRow{9, "hash as a zipmap", make_hash_of_zipmap},
    TypeRow{10, "list as a ziplist", make_list_of_ziplist},
    TypeRow{kIntsetByte, "set as an intset", make_set},
    TypeRow{12, "sorted set as a ziplist", make_zset_of_ziplist},
    TypeRow{13, "hash as a ziplist", make_hash_of_ziplist},
    TypeRow{14, "list of ziplists", nullptr, kStrings, make_list_of_ziplists_builder},
    TypeRow{kStreamByteBefore7, "stream, before Redis 7.0", nullptr, StreamShape<kStreamByteBefore7>::kParts,
            make_stream_builder<kStreamByteBefore7>},
    TypeRow{kPackedHashByte, "hash as a listpack", make_hash},
    TypeRow{kPackedZsetByte, "sorted set as a listpack", make_zset},
    TypeRow{kListByte, "list of listpacks", nullptr, kMarkedStrings, make_list_of_listpacks_builder},
    TypeRow{kStreamByte, "stream", nullptr, StreamShape<kStreamByte>::kParts,
            make_stream_builder<kStreamByte>},
    TypeRow{20, "set as a listpack", make_set_of_listpack},
    TypeRow{kStreamByteSince72, "stream, since Redis 7.2", nullptr, StreamShape<kStreamByteSince72>::kParts,
            make_stream_builder<kStreamByteSince72>},
};

constexpr std::uint8_t kNoRow = 255;

// Row numbers by type byte, so that a key costs no search.
constexpr auto kRowOf = [] {
  std::array<std::uint8_t, kTypeBytes> rows{};
  rows.fill(kNoRow);
  for (std::size_t i = 0; i < kRows.size(); ++i) rows[kRows[i].type] = static_cast<std::uint8_t>(i);
  return rows;
}();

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
    WrittenRow{Encoding::kIntset, kIntsetByte, write_packed},
    WrittenRow{Encoding::kPackedSet, kSetByte, write_set},
    WrittenRow{Encoding::kSetTable, kSetByte, write_set},
    WrittenRow{Encoding::kPackedZset, kPackedZsetByte, write_packed},
    WrittenRow{Encoding::kZsetTree, kZsetByte, write_zset},
    WrittenRow{Encoding::kPackedList, kListByte, write_list},
    WrittenRow{Encoding::kListBuffers, kListByte, write_list},
    WrittenRow{Encoding::kStream, kStreamByte, write_stream},
};
static_assert([] {
  for (std::size_t i = 0; i < kWritten.size(); ++i) {
    if (static_cast<std::size_t>(kWritten[i].encoding) != i) return false;
    // A type that is written can be read.
    if (kRowOf[kWritten[i].type] == kNoRow) return false;
  }
  return kWritten.size() == kEncodings.size();
}());

const WrittenRow& written(const Entry& entry) { return kWritten[static_cast<std::size_t>(entry.encoding())]; }

}  // namespace

const TypeRow* find_type(std::uint8_t type) {
  if (type >= kRowOf.size() || kRowOf[type] == kNoRow) return nullptr;
  return &kRows[kRowOf[type]];
}

std::uint8_t type_of(const Entry& entry) { return written(entry).type; }

void encode_value(Encoder& encoder, const Entry& entry) { written(entry).write(encoder, entry); }

}  // namespace skein::rdb
