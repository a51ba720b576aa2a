// A data set as commands: what is written for each type, and how it is sealed.
#include <skein/append_only/base_writer.h>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <skein/append_only/aof_parser.h>
#include <skein/keyspace/hash_entry.h>
#include <skein/keyspace/list_entry.h>
#include <skein/keyspace/set_entry.h>
#include <skein/keyspace/stream_entry.h>
#include <skein/keyspace/strings.h>
#include <skein/keyspace/zset_entry.h>

namespace skein::append_only {
namespace {

using testing::ElementsAre;
using testing::StartsWith;

constexpr UnixMillis kWrittenAt{1'700'000'000'000};
const ValueRules kRules;

struct TextSink final : ByteSink {
  std::string bytes;
  std::size_t most = SIZE_MAX;
  Result<void> write(std::string_view piece) override {
    if (bytes.size() + piece.size() > most) return Error("No space left on device");
    bytes += piece;
    return {};
  }
};

struct Data : testing::Test {
  Data() { keyspace.context().now = kWrittenAt; }

  template <typename Editor, typename Fill>
  void make(std::string_view key, Fill&& fill) {
    Editor editor(key, nullptr, kRules);
    fill(editor);
    Database& db = keyspace.db(0);
    db.adopt(db.ref(key), OwnedEntry(editor.entry()), KeyEvent::kRestore);
  }
  std::string write(const BaseOptions& options = {}) {
    TextSink sink;
    EXPECT_TRUE(write_base(keyspace, facts, options, sink));
    return sink.bytes;
  }
  // As a loader gets them.
  std::vector<std::string> commands() {
    const std::string file = write();
    std::vector<std::string> all;
    AofParser reader;
    const std::size_t used = reader.read(file, [&](const Arguments& words) {
      all.push_back(fmt::format("{}", fmt::join(words, " ")));
    });
    EXPECT_EQ(used, file.size()) << reader.trouble();
    EXPECT_TRUE(reader.ends_with_record());
    return all;
  }

  Keyspace keyspace{16, false, 5};
  RdbFacts facts{.created = kWrittenAt};
};

TEST_F(Data, EachTypeInItsOwnCommands) {
  set_string_until(keyspace.db(3), keyspace.db(3).ref("s"), "text", UnixMillis{kWrittenAt.value + 5});
  EXPECT_THAT(commands(),
              ElementsAre("SELECT 3", "SET s text", fmt::format("PEXPIREAT s {}", kWrittenAt.value + 5)));
  (void)keyspace.flush(-1);

  const auto only = [&] {
    auto all = commands();
    (void)keyspace.flush(-1);
    all.erase(all.begin());
    return all;
  };
  make<ListEditor>("l", [](ListEditor& list) {
    for (const char* element : {"b", "a", "1"}) list.push(List::End::kTail, element);
  });
  EXPECT_THAT(only(), ElementsAre("RPUSH l b a 1"));
  make<SetEditor>("n", [](SetEditor& set) { (void)(set.put("2") && set.put("-1")); });
  EXPECT_THAT(only(), ElementsAre("SADD n -1 2"));
  make<HashEditor>("h", [](HashEditor& hash) { hash.put("field", "value"); });
  EXPECT_THAT(only(), ElementsAre("HSET h field value"));
  make<ZsetEditor>("z", [](ZsetEditor& set) {
    (void)set.put("m", 0.1);
    (void)set.put("far", std::numeric_limits<double>::infinity());
  });
  EXPECT_THAT(only(), ElementsAre("ZADD z 0.1 m inf far"));
}

TEST_F(Data, AStreamWithItsGroups) {
  const auto fill = [](StreamEditor& editor) {
    Stream& stream = editor.make();
    const std::string_view pairs[] = {"f", "v"};
    stream.append({5, 1}, pairs, editor.limits());
    stream.append({6, 0}, pairs, editor.limits());
    StreamGroup& group = stream.groups()["g"];
    group.last_id = {5, 1};
    group.add_pending({.id = {5, 1},
                       .consumer = group.add_consumer("c", kWrittenAt),
                       .delivered = kWrittenAt,
                       .deliveries = 2});
  };
  make<StreamEditor>("x", fill);
  EXPECT_THAT(commands(), ElementsAre("SELECT 0", "XADD x 5-1 f v", "XADD x 6-0 f v",
                                      "XSETID x 6-0 ENTRIESADDED 2 MAXDELETEDID 0-0",
                                      "XGROUP CREATE x g 5-1 ENTRIESREAD -1", "XGROUP CREATECONSUMER x g c",
                                      fmt::format("XCLAIM x g c 0 5-1 TIME {} RETRYCOUNT 2 JUSTID FORCE",
                                                  kWrittenAt.value)));
  // XCLAIM would not bring back what waits for an entry that has gone.
  make<StreamEditor>("x", [&](StreamEditor& editor) {
    fill(editor);
    editor.stream()->erase({5, 1});
  });
  EXPECT_THAT(commands(), ElementsAre("SELECT 0", StartsWith("RESTORE x 0 "), "XADD x 6-0 f v",
                                      "XSETID x 6-0 ENTRIESADDED 2 MAXDELETEDID 5-1"));
  make<StreamEditor>("x", [](StreamEditor& editor) { editor.make(); });
  EXPECT_THAT(commands(), ElementsAre("SELECT 0", "XADD x MAXLEN 0 0-1 - -",
                                      "XSETID x 0-0 ENTRIESADDED 0 MAXDELETEDID 0-0"));
}

TEST_F(Data, LargeValuesGoInSteps) {
  make<ListEditor>("l", [](ListEditor& list) {
    for (int i = 0; i < 130; ++i) list.push(List::End::kTail, "x");
  });
  set_string(keyspace.db(1), keyspace.db(1).ref("s"), std::string(3'000'000, 'y'));
  set_string(keyspace.db(2), keyspace.db(2).ref("s"), "behind");
  const auto all = commands();
  ASSERT_EQ(all.size(), 8U);
  EXPECT_EQ(all[1].size(), all[2].size());
  EXPECT_EQ(all[3], "RPUSH l x x");
  EXPECT_EQ(all[5].size(), 3'000'006U);
  EXPECT_EQ(all[7], "SET s behind");
}

TEST_F(Data, IsSealedWithWhereItStands) {
  facts.replication = {.id = *ReplicationId::parse("0123456789abcdef0123456789abcdef01234567"),
                       .offset = ReplOffset{77}};
  set_string(keyspace.db(0), keyspace.db(0).ref("s"), "text");
  const std::string file = write({.with_time = true});
  EXPECT_THAT(file, testing::ContainsRegex("^#SKEIN:begin [0-9a-f]+\r\n#TS:1700000000\r\n.2\r\n"));
  const auto is_sound = [](const std::string& bytes) {
    AofParser reader;
    const std::size_t used = reader.read(bytes, [](const Arguments&) {});
    return !reader.is_damaged(std::string_view(bytes).substr(used)) && reader.ends_with_record() &&
           reader.last_record()->offset == ReplOffset{77};
  };
  EXPECT_TRUE(is_sound(file));
  for (std::size_t at = file.find('\n') + 1; at < file.size(); ++at) {
    std::string changed = file;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    EXPECT_FALSE(is_sound(changed)) << at;
  }
}

TEST_F(Data, AFullDiskEndsIt) {
  for (int i = 0; i < 20'000; ++i) set_string(keyspace.db(0), keyspace.db(0).ref(std::to_string(i)), "text");
  const std::size_t whole = write().size();
  for (const std::size_t most : {std::size_t{0}, whole / 2, whole - 1}) {
    TextSink sink;
    sink.most = most;
    const auto written = write_base(keyspace, facts, {}, sink);
    ASSERT_FALSE(written);
    EXPECT_EQ(written.error().message(), "No space left on device");
  }
}

}  // namespace
}  // namespace skein::append_only
