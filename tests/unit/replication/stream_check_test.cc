#include <skein/replication/stream_check.h>

#include <gtest/gtest.h>

#include <skein/resp/request_text.h>

namespace skein {
namespace {

using CheckedWords = std::vector<std::string_view>;

constexpr RdbAudience kReader62{PeerAge::kRedis62};
constexpr RdbAudience kReader70{PeerAge::kRedis70};
constexpr RdbAudience kReader74{PeerAge::kRedis74};
constexpr RdbAudience kReader8{};
constexpr RdbAudience kReaderValkey{PeerAge::kCurrent, RdbFamily::kValkey};

// Behind other commands, and the same in pieces of every size.
std::string unknown_to(RdbAudience reader, std::initializer_list<std::string_view> words) {
  std::string bytes = "\n";
  request_text::append(bytes, {"SET", "", "*1\r\n$10\r\nHPEXPIREAT\r\n"});
  request_text::append(bytes, {"XADD", "s", "MAXLEN", "=", "5", "1-1", "f", "v"});
  request_text::append(bytes, words);
  request_text::append(bytes, {"PING"});
  StreamCheck whole(reader);
  whole.take(bytes);
  for (std::size_t size = 1; size < bytes.size(); ++size) {
    StreamCheck check(reader);
    for (std::size_t at = 0; at < bytes.size(); at += size)
      check.take(std::string_view(bytes).substr(at, size));
    EXPECT_EQ(check.unknown(), whole.unknown()) << size;
  }
  return whole.unknown();
}

std::string payload_of_version(char version) { return std::string(40, 'x') + version + std::string(9, '\0'); }

TEST(StreamCheck, CommandsByTheReadersAgeAndFamily) {
  EXPECT_EQ(unknown_to(kReader70, {"hpexpireat", "h", "1", "FIELDS", "1", "f"}), "HPEXPIREAT");
  EXPECT_EQ(unknown_to(kReader74, {"HPEXPIREAT", "h", "1", "FIELDS", "1", "f"}), "");
  EXPECT_EQ(unknown_to(kReader74, {"HSETEX", "h", "FIELDS", "1", "f", "v"}), "HSETEX");
  EXPECT_EQ(unknown_to(kReaderValkey, {"HSETEX", "h", "FIELDS", "1", "f", "v"}), "");
  EXPECT_EQ(unknown_to(kReaderValkey, {"XDELEX", "s", "IDS", "1", "1-1"}), "XDELEX");
  EXPECT_EQ(unknown_to(kReader8, {"XDELEX", "s", "IDS", "1", "1-1"}), "");
}

TEST(StreamCheck, Options) {
  EXPECT_EQ(unknown_to(kReader70, {"SET", "k", "v", "ifeq", "w"}), "SET with IFEQ");
  EXPECT_EQ(unknown_to(kReader70, {"XADD", "s", "MINID", "=", "1-0", "ACKED", "2-0", "f", "v"}),
            "XADD with ACKED");
  EXPECT_EQ(unknown_to(kReader62, {"XGROUP", "SETID", "s", "g", "1-1", "ENTRIESREAD", "1"}),
            "XGROUP with ENTRIESREAD");
  EXPECT_EQ(unknown_to(kReader70, {"XGROUP", "SETID", "s", "g", "1-1", "ENTRIESREAD", "1"}), "");
}

TEST(StreamCheck, DataThatSpellsAnOptionIsNone) {
  EXPECT_EQ(unknown_to(kReader62, {"SET", "IFEQ", "IFEQ"}), "");
  EXPECT_EQ(unknown_to(kReader62, {"XADD", "ACKED", "1-1", "acked", "IDMP"}), "");
  EXPECT_EQ(unknown_to(kReader62, {"XADD", "s", "MAXLEN", "5", "LIMIT", "2", "1-1", "acked", "1"}), "");
  EXPECT_EQ(unknown_to(kReader62, {"XGROUP", "CREATECONSUMER", "s", "g", "ENTRIESREAD"}), "");
}

TEST(StreamCheck, PayloadsByTheirVersion) {
  EXPECT_EQ(unknown_to(kReader70, {"RESTORE", "k", "0", payload_of_version(10)}), "");
  EXPECT_EQ(unknown_to(kReader62, {"RESTORE", "k", "0", payload_of_version(10)}),
            "RESTORE with a payload of version 10");
  EXPECT_NE(unknown_to(kReader8, {"RESTORE-ASKING", "k", "0", payload_of_version(80), "REPLACE"}), "");
  EXPECT_EQ(unknown_to(kReaderValkey, {"RESTORE", "k", "0", payload_of_version(80)}), "");
  EXPECT_NE(unknown_to(kReaderValkey, {"RESTORE", "k", "0", payload_of_version(12)}), "");
}

TEST(StreamCheck, BytesThatAreNoCommandsEndIt) {
  for (const std::string_view bytes : {"ET\r\n", "$-1\r\n", "*1\r\n$99999999999999999999999999\r\n"}) {
    StreamCheck check(kReader70);
    check.take(bytes);
    check.take("*1\r\n$8\r\nHPERSIST\r\n");
    EXPECT_EQ(check.unknown(), "") << bytes;
  }
}

TEST(StreamCheck, EffectsFor62LoseTheCountersOfStreamsAlone) {
  const auto changed = [](const CheckedWords& words) { return for_redis_62(words); };
  EXPECT_EQ(changed({"xgroup", "CREATE", "s", "entriesread", "$", "entriesread", "3", "MKSTREAM"}),
            (CheckedWords{"xgroup", "CREATE", "s", "entriesread", "$", "MKSTREAM"}));
  EXPECT_EQ(changed({"XSETID", "s", "1-1", "ENTRIESADDED", "3", "MAXDELETEDID", "0-1"}),
            (CheckedWords{"XSETID", "s", "1-1"}));
  const CheckedWords push{"RPUSH", "l", "a", "b", "c", "ENTRIESREAD", "d"};
  EXPECT_EQ(changed(push), push);
}

}  // namespace
}  // namespace skein
