// What Redis since 7.4 and Valkey since 9.0 have added to files and payloads, put together by hand. Files of
// the real servers are read by tests/integration/persistence/newer_files_test.py.
#include <bit>

#include <gmock/gmock.h>

#include <skein/keyspace/hash_entry.h>
#include <skein/keyspace/stream_entry.h>
#include <skein/persist/dump_payload.h>

#include "rdb_bed.h"

namespace skein {
namespace {

using namespace std::string_literals;
using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;

std::string byte_of(int value) { return {static_cast<char>(value)}; }

std::string module_id(std::string_view name) {
  constexpr std::string_view kAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  std::uint64_t id = 0;
  for (const char c : name) id = (id << 6) | kAlphabet.find(c);
  return "\x81" + little_endian(std::byteswap((id << 10) | 3), 8);
}
// One item of each kind, and the end.
const std::string kEveryItem = "\1\5\2\x40\x80\3four\4eight...\5"s + plain("text") + '\0';

std::string module_key(std::string_view key, std::string_view module = "TSDB-TYPE") {
  return "\7" + plain(key) + module_id(module) + kEveryItem;
}

std::string listpack_string(std::initializer_list<std::string_view> elements) {
  std::string bytes;
  for (const std::string_view element : elements) packed::append_element(bytes, element);
  return plain(packed::make_listpack(bytes, elements.size()));
}

std::string payload_of(std::string_view body, int version) {
  const std::string bytes = std::string(body) + little_endian(static_cast<std::uint64_t>(version), 2);
  return bytes + little_endian(crc64(0, bytes), 8);
}

std::string show_value(const Entry& entry) {
  std::map<std::string, std::string> parts;
  if (entry.encoding() == Encoding::kStream) {
    for (const auto& group : stream_of(entry).groups()) {
      group.second.pending().walk({}, [&](const PendingEntry& one) {
        parts[group.first + "/" + std::to_string(one.id.ms)] = one.consumer->name;
        return true;
      });
    }
  } else if (entry.encoding() == Encoding::kEmbstr) {
    return "string";
  } else {
    HashView(entry).each_with_expiry([&](std::string_view field, std::string_view value,
                                         std::optional<UnixMillis> expiry) {
      parts[std::string(field)] = std::string(value) + (expiry ? "@" + std::to_string(expiry->value) : "");
    });
  }
  std::string shown;
  for (const auto& [name, value] : parts) shown += name + "=" + value + " ";
  return shown;
}

struct Outcome {
  std::string error;
  bool cannot_hold = false;
  bool could_skip = false;
  std::string skipped;
  std::vector<std::string> remarks;
  Content keys;
  friend bool operator==(const Outcome&, const Outcome&) = default;
};

Outcome read_in_pieces(std::string_view file, std::size_t piece, bool skips, bool is_dry) {
  Keyspace keyspace{1, false, 5};
  RdbLoader loader(is_dry ? nullptr : &keyspace, {.now = kNow, .skips_unsupported = skips});
  for (; !file.empty(); file.remove_prefix(std::min(piece, file.size()))) {
    if (!loader.feed(std::string(file.substr(0, piece)))) break;
  }
  const auto finished = loader.finish();
  Outcome outcome{finished ? "" : finished.error().message(),
                  loader.cannot_hold(),
                  loader.could_skip(),
                  loader.skipped(),
                  finished ? loader.remarks() : std::vector<std::string>{},
                  {}};
  keyspace.db(0).for_each(
      [&](const Entry& entry) { outcome.keys[std::string(entry.key())] = show_value(entry); });
  return outcome;
}

// The same however the bytes arrive, and in a dry run.
Outcome read_records(std::string_view header, const std::string& records, bool skips = false) {
  const std::string file = rdb_file(records, header);
  Outcome whole = read_in_pieces(file, SIZE_MAX, skips, false);
  for (const std::size_t piece : {1, 2, 7})
    EXPECT_TRUE(read_in_pieces(file, piece, skips, false) == whole) << piece;
  Outcome dry = read_in_pieces(file, 3, skips, true);
  dry.keys = whole.keys;
  EXPECT_TRUE(dry == whole) << dry.error;
  return whole;
}

const Content kOnlyA{{"a", "string"}};
const Content kAAndB{{"a", "string"}, {"b", "string"}};

TEST(RdbUnsupported, TheFirstIsNamedAndAllAreCounted) {
  const std::string array = "\x1c" + plain("arr") + "\4\1\3\0\0\1x\1\1eight...\2\2eight...\3\3\1y"s;
  const std::string records = key_record("a", "x") + module_key("j1") + key_record("b", "x") + array +
                              module_key("v", "vectorset") + module_key("j2");
  const std::string all =
      "2 keys (the first is \"j1\") of type 7 (module value \"TSDB-TYPE\"); 1 key (\"arr\") of type 28 (array); "
      "1 key (\"v\") of type 7 (module value \"vectorset\")";
  const Outcome refused = read_records("REDIS0014", records);
  EXPECT_EQ(
      refused.error,
      "RDB file, at offset 14: key \"j1\" is of type 7 (module value \"TSDB-TYPE\"), which is not supported. "
      "All unsupported data: " +
          all);
  EXPECT_TRUE(refused.cannot_hold && refused.could_skip);
  EXPECT_EQ(refused.keys, kOnlyA);
  const Outcome skipped = read_records("REDIS0014", records, true);
  EXPECT_EQ(skipped.error, "");
  EXPECT_EQ(skipped.skipped, all);
  EXPECT_EQ(skipped.keys, kAAndB);
}

TEST(RdbUnsupported, EachKnownLayoutIsPassedOver) {
  const std::string time(8, '\1');
  const std::pair<const char*, std::string> values[] = {
      {"REDIS0017", "\x21\1k\x09" + plain("bits")},      {"REDIS0017", "\x22\1k" + time + plain("listpack")},
      {"REDIS0017", "\x23\1k" + time + "\2\0\1x\5\1y"s}, {"REDIS0017", "\x24\1k\x40\x80"},
      {"VALKEY081", "\x17\1k\2\1p\2\1x\1y\1z\1w\1q\0"s},
  };
  for (const auto& [header, value] : values) {
    const Outcome outcome = read_records(header, value + key_record("a", "x"), true);
    EXPECT_EQ(outcome.keys, kOnlyA) << outcome.error;
    EXPECT_THAT(outcome.skipped, HasSubstr("1 key (\"k\") of type " + std::to_string(value[0])));
  }
}

TEST(RdbUnsupported, WhatStandsInFrontOfOneGoesWithIt) {
  const std::string file =
      rdb_file("\xfc" + little_endian(kNow.value + 5, 8) + module_key("j") + key_record("a", "x"));
  EXPECT_EQ(load_rdb(file, {.options = {.now = kNow, .skips_unsupported = true}}).content,
            (Content{{"0 a", "x -1"}}));
}

TEST(RdbUnsupported, OneThatHasExpiredIsNoObstacle) {
  const Loaded loaded = load_rdb(rdb_file("\xfc" + little_endian(5, 8) + module_key("j")));
  EXPECT_EQ(loaded.error, "");
  EXPECT_EQ(loaded.expired, 1U);
}

TEST(RdbUnsupported, DamageInOrBehindOneIsDamage) {
  for (const std::string& records : {"\7\1j" + module_id("TSDB-TYPE") + "\6", module_key("j") + "\x64"}) {
    for (const bool skips : {false, true}) {
      const Outcome outcome = read_records("REDIS0014", records, skips);
      EXPECT_NE(outcome.error, "");
      EXPECT_FALSE(outcome.cannot_hold || outcome.could_skip);
    }
  }
}

TEST(RdbUnsupported, AnUnknownLayoutIsNeverSkipped) {
  const std::pair<const char*, const char*> records[] = {{"REDIS0009", "\6\1k"},
                                                         {"REDIS0017", "\x64\1k"},
                                                         {"VALKEY081", "\xf2"}};
  for (const auto& [header, record] : records) {
    const Outcome outcome = read_records(header, record, true);
    EXPECT_TRUE(outcome.cannot_hold) << header;
    EXPECT_FALSE(outcome.could_skip) << header;
  }
}

TEST(RdbUnsupported, AnyNumberOfModulesMakesAShortMessage) {
  std::string records;
  for (char c = 'a'; c <= 'z'; ++c) records += module_key(byte_of(c), std::string(9, c));
  EXPECT_THAT(read_records("REDIS0012", records).error, EndsWith("; 10 of other kinds"));
}

TEST(RdbModuleAux, NumbersAloneArePassedOverAndMoreIsUnsupported) {
  const Outcome idle =
      read_records("REDIS0012", "\xf7" + module_id("scdtype00") + "\2\1\2\0\0"s + key_record("a", "x"));
  EXPECT_EQ(idle.keys, kOnlyA);
  EXPECT_THAT(idle.remarks, ElementsAre(EndsWith("data of the module type \"scdtype00\"")));
  const std::string index = "\xf7" + module_id("ft_index0") + "\2\1" + kEveryItem + key_record("a", "x");
  EXPECT_THAT(read_records("REDIS0012", index).error,
              HasSubstr(
                  "at offset 9: there is data of the module type \"ft_index0\", which is not supported"));
  EXPECT_EQ(read_records("REDIS0012", index, true).keys, kOnlyA);
}

const std::string kTwoClassesOfMetadata = "\xf3\2name" + kEveryItem + "next\0"s;

TEST(RdbLineages, MetadataAndBlessingAreDroppedWithAWord) {
  const std::string records = "\xfc" + little_endian(kNow.value + 5, 8) + kTwoClassesOfMetadata +
                              key_record("a", "x") + "\xf1" + key_record("b", "x");
  EXPECT_THAT(read_records("REDIS0017", records).remarks,
              ElementsAre("1 key (\"a\"): key metadata from modules is dropped",
                          "1 key (\"b\"): the protection from eviction (BLESS) is dropped"));
  EXPECT_EQ(load_rdb(rdb_file(records, "REDIS0017")).content,
            (Content{{"0 a", "x 1700000000005"}, {"0 b", "x -1"}}));
  EXPECT_THAT(read_records("VALKEY080", "\xf1").error, HasSubstr("241 is neither a type nor an opcode"));
  EXPECT_THAT(read_records("VALKEY080", "\x1b").error, HasSubstr("27 is neither a type nor an opcode"));
}

TEST(RdbLineages, KeysOfSlotsThatValkeyStillImportsAreNotServed) {
  // "b" is in slot 3300, "a" in 15495.
  const auto importing = [](std::string_view range) {
    return "\xf3" + plain("job") + "\1" + std::string(range) + key_record("a", "x") + key_record("b", "x");
  };
  EXPECT_THAT(read_records("VALKEY080", importing("\x4c\xe4\x4c\xe4")).error,
              HasSubstr("an unfinished slot import"));
  EXPECT_EQ(read_records("VALKEY080", importing("\x4c\xe4\x4c\xe4"), true).keys, kOnlyA);
  EXPECT_EQ(read_records("VALKEY080", importing("\x4c\xe5\x7c\x86"), true).keys, kAAndB);
  EXPECT_EQ(read_records("VALKEY080", importing("\0\x7f\xff"s), true).keys, Content{});
  EXPECT_THAT(read_records("VALKEY080", importing("\2\1"), true).error, EndsWith("a slot range is invalid"));
}

std::string raw_id(int ms) { return std::string(7, '\0') + static_cast<char>(ms) + std::string(8, '\0'); }

// Without entries; in its group 1-0 and 2-0 are pending, the first with the consumer.
std::string stream_with(std::string_view consumer, const std::string& nacks, const std::string& producers) {
  const std::string time(8, '\0');
  return "\0\0\2\0\0\0\0\0\2\1\1g\2\0\2\2"s + raw_id(1) + time + "\1" + raw_id(2) + time + "\1\1" +
         plain(consumer) + time + time + "\1" + raw_id(1) + nacks + "\x40\x64\x40\x64" + producers + "\0\0"s;
}

TEST(RdbNewerStreams, EntriesThatWereGivenBackStayPending) {
  const Outcome outcome =
      read_records("REDIS0014", "\x1b\1s" + stream_with("c", "\1" + raw_id(2), "\1\1p\1\2id\1\0"s));
  EXPECT_EQ(outcome.keys, (Content{{"s", "g/1=c g/2= "}}));
  EXPECT_THAT(outcome.remarks, ElementsAre(HasSubstr("XADD IDMP")));
  const Outcome unnamed =
      read_records("REDIS0014", "\x1b\1s" + stream_with("", "\1" + raw_id(2), byte_of(0)));
  EXPECT_EQ(unnamed.keys, (Content{{"s", "g/1= g/2= "}}));
  EXPECT_THAT(unnamed.remarks, ElementsAre());
}

TEST(RdbNewerStreams, EachPendingEntryIsOwnedOrGivenBackOnce) {
  for (const std::string& nacks :
       {byte_of(0), "\1" + raw_id(1), "\1" + raw_id(3), "\2" + raw_id(2) + raw_id(2)})
    EXPECT_THAT(read_records("REDIS0014", "\x1b\1s" + stream_with("c", nacks, byte_of(0))).error,
                HasSubstr("of type 27"));
}

TEST(RdbSharedNames, AllFormsBecomeHashes) {
  const std::string names = listpack_string({"x", "7"});
  const std::string values = listpack_string({"1", "p", "12"});
  const Outcome outcome =
      read_records("REDIS0015", "\xf2\0\1\1o\xf2\1\2\1x\xc0\7"s + "\x1d\1a\0"s + names + values +
                                    "\x1d\1b\1\2\1x\xc0\7" + values + "\x1e\1c" + values + "\x1f\1d\0"s +
                                    names + "\1p\xc0\x0c" + "\x1f\1e\1\2\1x\xc0\7\1p\xc0\x0c" +
                                    "\x20\1f\1\1p\xc0\x0c" + "\x20\1g\0\1v"s);
  EXPECT_EQ(outcome.error, "");
  const std::string same = "7=12 x=p ";
  EXPECT_EQ(
      outcome.keys,
      (Content{{"a", same}, {"b", same}, {"c", same}, {"d", same}, {"e", same}, {"f", same}, {"g", "o=v "}}));
}

TEST(RdbSharedNames, NamesComeFirstAndMatchTheValues) {
  const std::string list = "\xf2\0\1\1o"s;
  EXPECT_THAT(read_records("REDIS0015", "\x1e\1c" + listpack_string({"0", "v"}) + list).error,
              EndsWith("an undefined template"));
  EXPECT_THAT(read_records("REDIS0015", list + "\x20\1c\1\1v").error, EndsWith("an undefined template"));
  EXPECT_THAT(read_records("REDIS0015", list + "\x1e\1c" + listpack_string({"0", "v", "w"})).error,
              EndsWith("field and value counts differ"));
  EXPECT_THAT(read_records("REDIS0015", "\x1f\1c\2").error, EndsWith("have an unknown encoding"));
}

TEST(RdbSharedNames, TemplateIdsMayHaveGapsAndAnyOrderButMustNotRepeat) {
  const std::string huge_id = "\x80\x7f\xff\xff\xff";
  const std::string templates = "\xf2" + huge_id + "\1\1x\xf2\3\1\1y";
  const std::string keys = "\x20\1a" + huge_id + "\1v\x1e\1b" + listpack_string({"3", "w"});
  EXPECT_EQ(read_records("REDIS0015", templates + keys).keys, (Content{{"a", "x=v "}, {"b", "y=w "}}));
  EXPECT_THAT(read_records("REDIS0015", templates + "\x20\1a\1\1v").error, EndsWith("an undefined template"));
  EXPECT_THAT(read_records("REDIS0015", templates + "\xf2\3\1\1z").error, HasSubstr("the same ID"));
}

std::string restored(const std::string& body, int version) {
  const auto entry = restore_value(payload_of(body, version), "k", std::nullopt, {});
  return entry ? show_value(**entry) : entry.error().message();
}

TEST(NewerPayloads, TheNumberTellsTheLineage) {
  const std::string stream = "\x1b" + stream_with("c", "\1" + raw_id(2), byte_of(0));
  EXPECT_EQ(restored(stream, 14), "g/1=c g/2= ");
  EXPECT_EQ(restored(stream, 11), "unknown value type 27");
  EXPECT_EQ(restored(stream, 80), "unknown value type 27");
  EXPECT_EQ(restored("\x17\0"s, 81), "type 23 (path hash) is not supported");
  EXPECT_THAT(restored("\x20\0\1v"s, 15), EndsWith("an undefined template"));
  EXPECT_THAT(restored("\x1f\1\2\1x\1x\1v\1w", 15), EndsWith("duplicate field"));
}

TEST(NewerPayloads, ANewerTypeBehindAnOldNumberIsNotForAllReplicas) {
  EXPECT_TRUE(is_payload_for_all(payload_of("\x13", 6), PeerAge::kRedis70));
  EXPECT_FALSE(is_payload_for_all(payload_of("\x14", 6), PeerAge::kRedis70));
  EXPECT_TRUE(is_payload_for_all(payload_of("\x0f", 6), PeerAge::kRedis62));
  EXPECT_FALSE(is_payload_for_all(payload_of("\x10", 6), PeerAge::kRedis62));
  EXPECT_TRUE(is_payload_for_all(dump_libraries({"#!lua"}, false), PeerAge::kRedis70));
}

std::string time_of(std::int64_t millis) { return little_endian(static_cast<std::uint64_t>(millis), 8); }

TEST(RdbExpiringHashes, EachFormGivesTheSameFieldsAlsoThoseThatHaveExpired) {
  const std::string triples = listpack_string({"x", "1", "50", "7", "v", "60", "z", "w", "0"});
  const std::tuple<const char*, int, std::string> forms[] = {
      {"REDIS0012", 12, "\x16\3\x32\1x\xc0\1\x3c\xc0\7\1v\0\1z\1w"s},
      {"REDIS0012", 12, "\x17" + triples},
      {"REDIS0012", 12, "\x18" + time_of(50) + "\3\1\1x\xc0\1\x0b\xc0\7\1v\0\1z\1w"s},
      {"REDIS0012", 12, "\x19" + time_of(50) + triples},
      {"VALKEY080", 80, "\x16\3\1x\xc0\1" + time_of(50) + "\xc0\7\1v" + time_of(60) + "\1z\1w" + time_of(-1)},
  };
  const std::string fields = "7=v@60 x=1@50 z=w ";
  for (const auto& [header, version, body] : forms) {
    const auto record = [&, &value = body](std::string_view key) {
      return value[0] + plain(key) + value.substr(1);
    };
    EXPECT_EQ(read_records(header, record("h") + record("i")).keys, (Content{{"h", fields}, {"i", fields}}));
    EXPECT_EQ(restored(body, version), fields);
    EXPECT_NE(restored(body, version == 12 ? 80 : 12), fields);
  }
}

TEST(RdbExpiringHashes, WhatIsNoTimeIsDamage) {
  const std::string largest = "\x81" + std::string(8, '\xff');
  const std::pair<int, std::string> bodies[] = {
      {12, "\x16\1" + largest + "\1x\1v"},
      {12, "\x17" + listpack_string({"x", "v", "-5"})},
      {12, "\x17" + listpack_string({"x", "v", "soon"})},
      {12, "\x18" + time_of(INT64_MAX) + "\1\2\1x\1v"},
      {12, "\x18" + time_of(5) + "\1" + largest + "\1x\1v"},
      {80, "\x16\1\1x\1v" + time_of(-2)},
  };
  for (const auto& [version, body] : bodies)
    EXPECT_THAT(restored(body, version), EndsWith("has an invalid expiry"));
  EXPECT_THAT(restored("\x17" + listpack_string({"x", "v"}), 12), EndsWith("no value or no expiry"));
  EXPECT_THAT(restored("\x17" + listpack_string({"x", "v", "5", "x", "w", "0"}), 12),
              EndsWith("duplicate field"));
  EXPECT_THAT(restored("\x16\0"s, 80), EndsWith("the value is empty"));
}

TEST(RdbExpiringHashes, ValkeysTimesBeyondThoseOfRedisBecomeTheLatest) {
  EXPECT_EQ(restored("\x16\1\1x\1v" + time_of(INT64_MAX), 80),
            "x=v@" + std::to_string(kLatestFieldExpiry.value) + " ");
}

TEST(NewerPayloads, MetadataMayStandInFront) {
  EXPECT_EQ(restored(kTwoClassesOfMetadata + "\0\1v"s, 13), "string");
  EXPECT_EQ(restored(kTwoClassesOfMetadata + "\0\1v"s, 80), "unknown value type 243");
  EXPECT_EQ(restored(kTwoClassesOfMetadata, 13), "the payload holds no value");
  for (std::size_t size = 1; size < kTwoClassesOfMetadata.size(); ++size)
    EXPECT_THAT(restored(kTwoClassesOfMetadata.substr(0, size), 13), HasSubstr("the key's metadata"));
}

TEST(NewerPayloads, NothingIsUnpackedBeyondWhatWasMeasured) {
  const std::string large = "\xc3\x40\x64\x60\x00"s + std::string(100, 'x');  // says 8,192 bytes
  EXPECT_GE(unpacked_size(payload_of(kTwoClassesOfMetadata + '\0' + large, 13)), 8192U);
  EXPECT_GE(unpacked_size(payload_of("\x1f\1\1\1x" + large, 15)), 8192U);
  // It would not unpack.
  EXPECT_EQ(restored("\xf3\1name\5" + large + "\0\0\1v"s, 13), "string");
}

}  // namespace
}  // namespace skein
