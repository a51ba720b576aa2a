// Runs every write command, and checks that the ChangeObserver sees each key before it changes and that a key
// event follows. Synchronous replication and `appendfsync always` find uncommitted keys through those events.
#include <map>
#include <set>

#include <skein/base/text.h>
#include <skein/persist/dump_payload.h>

#include "fixture.h"

namespace skein {
namespace {

using namespace std::literals;

constexpr std::string_view kData[] = {
    "SET n 10",
    "SET s text",
    "SET t text EX 100",
    "RPUSH l 3 1 2 5 4",
    "SADD set 1 2 3 4 5",
    "SADD set2 4 5 6",
    "HSET h a 1 b 2 c 3 d 4",
    "HEXPIRE h 50 FIELDS 1 d",
    "ZADD z 0 a 0 b 0 c 0 d",
    "GEOADD geo 13 38 a 15 37 b",
    "PFADD hll a b c",
    "XADD x 1-0 f v",
    "XADD x 2-0 f v",
    "XADD x 3-0 f v",
    "XADD x 4-0 f v",
    "XGROUP CREATE x g 0",
    "XREADGROUP GROUP g c COUNT 3 STREAMS x >",
    "XDEL x 3-0",
    "XGROUP CREATE x idle $",
    "BF.ADD bloom a",
    R"(JSON.SET j $ '{"n":1,"b":true,"s":"a","a":[1,2,3],"o":{"k":1}}')",
};

// Each line must change at least one key.
// clang-format off
constexpr std::string_view kWrites[] = {
    "APPEND s more", "APPEND new text", "DECR n", "DECRBY n 2", "GETDEL s", "GETEX s EX 10", "GETEX t PERSIST",
    "GETSET s x", "INCR n", "INCR new", "INCRBY n 2", "INCRBYFLOAT n 0.5", "INCREX n", "MSET s x new y",
    "MSETEX 1 s x EX 10", "MSETNX new x", "PSETEX s 9000 x", "SET s x", "SET l x", "SETEX s 9 x", "SETNX new x",
    "SETRANGE s 1 x", "DELEX s IFEQ text", "DELIFEQ s text",
    "BITFIELD s SET u8 0 1", "BITOP NOT n s", "SETBIT s 0 1",
    "COPY s new", "COPY l s REPLACE", "COPY s s DB 1", "DEL s l", "UNLINK h", "EXPIRE s 9", "EXPIRE s -1",
    "EXPIREAT s 4000000000", "PEXPIRE s 9000", "PEXPIREAT s 4000000000000", "PERSIST t", "MOVE s 1",
    "RENAME s l", "RENAMENX s new", "SORT l STORE new", "SORT missing STORE s", "RESTORE s 0 <dump> REPLACE",
    "RESTORE new 0 <dump>", "RESTORE-ASKING new 0 <dump>", "FLUSHALL", "FLUSHDB", "SWAPDB 0 1",
    "BLMOVE l new LEFT LEFT 0", "BLMPOP 0 1 l LEFT", "BLPOP l 0", "BRPOP l 0", "BRPOPLPUSH l new 0",
    "LINSERT l BEFORE 1 x", "LMOVE l l LEFT RIGHT", "LMPOP 1 l LEFT COUNT 9", "LPOP l", "LPUSH l x",
    "LPUSHX l x", "LREM l 0 1", "LSET l 0 x", "LTRIM l 1 2", "RPOP l", "RPOPLPUSH l new", "RPUSH l x", "RPUSHX l x",
    "SADD set x", "SDIFFSTORE s set set2", "SINTERSTORE set set set2", "SMOVE set set2 1", "SPOP set",
    "SPOP set 9", "SREM set 1", "SUNIONSTORE new set set2",
    "HDEL h a", "HEXPIRE h 9 FIELDS 1 a", "HEXPIREAT h 4000000000 FIELDS 1 a", "HGETDEL h FIELDS 1 a",
    "HGETEX h EX 9 FIELDS 1 a", "HINCRBY h a 1", "HINCRBYFLOAT h a 0.5", "HMSET h a x", "HPERSIST h FIELDS 1 d",
    "HPEXPIRE h 9000 FIELDS 1 a", "HPEXPIREAT h 1 FIELDS 1 a", "HSET h e x", "HSETEX h EX 9 FIELDS 1 a x",
    "HSETNX h e x",
    "BZMPOP 0 1 z MIN", "BZPOPMAX z 0", "BZPOPMIN z 0", "ZADD z 1 a", "ZDIFFSTORE new 1 z", "ZINCRBY z 1 a",
    "ZINTERSTORE new 1 z", "ZMPOP 1 z MIN", "ZPOPMAX z", "ZPOPMIN z", "ZRANGESTORE z z 0 1", "ZREM z a",
    "ZREMRANGEBYLEX z - [b", "ZREMRANGEBYRANK z 0 0", "ZREMRANGEBYSCORE z 0 1", "ZUNIONSTORE s 1 z",
    "GEOADD geo 14 38 c", "GEORADIUS geo 13 38 9 km STORE new", "GEORADIUSBYMEMBER geo a 9 km STOREDIST new",
    "GEOSEARCHSTORE new geo FROMMEMBER a BYRADIUS 9 km",
    "PFADD hll d", "PFCOUNT hll", "PFDEBUG TODENSE hll", "PFMERGE new hll",
    "XACK x g 1-0", "XACKDEL x g ACKED IDS 1 3-0", "XACKDEL x g IDS 1 1-0", "XADD x * f v",
    "XADD x DELREF MAXLEN 1 * f v", "XAUTOCLAIM x g d 0 0", "XCLAIM x g d 0 1-0", "XCLAIM x g c 0 3-0",
    "XCLAIM x g c 0 9-0 LASTID 4-0", "XDEL x 1-0", "XDELEX x DELREF IDS 1 3-0", "XGROUP CREATE new g $ MKSTREAM",
    "XGROUP CREATECONSUMER x g d", "XGROUP DELCONSUMER x g c", "XGROUP DESTROY x g", "XGROUP SETID x g 0",
    "XNACK x g FAIL IDS 1 1-0", "XREADGROUP GROUP g c STREAMS x >", "XREADGROUP GROUP g c STREAMS x 0",
    "XREADGROUP GROUP g d COUNT 1 CLAIM 0 STREAMS x >", "XREADGROUP GROUP g c NOACK STREAMS x >", "XSETID x 9-0",
    "XTRIM x MAXLEN 1", "XTRIM x MAXLEN 1 DELREF",
    "BF.ADD bloom b", "BF.INSERT new ITEMS a", "BF.LOADCHUNK bloom 9 xxxxxxxx", "BF.MADD bloom b c",
    "BF.RESERVE new 0.01 10",
    "JSON.ARRAPPEND j $.a 4", "JSON.ARRINSERT j $.a 0 4", "JSON.ARRPOP j $.a", "JSON.ARRTRIM j $.a 0 0",
    "JSON.CLEAR j $.o", "JSON.DEL j $.n", "JSON.FORGET j $", "JSON.MERGE j $.n 2", "JSON.MSET j $.n 2 new $ 1",
    "JSON.NUMINCRBY j $.n 1", "JSON.NUMMULTBY j $.n 2", "JSON.SET j $.o.k 2", R"(JSON.STRAPPEND j $.s '"b"')",
    "JSON.TOGGLE j $.b", "JSON.NUMPOWBY j $.a[1] 2",
};
// clang-format on

// A blocked command, and the command that wakes it.
constexpr std::pair<std::string_view, std::string_view> kWoken[] = {
    {"BLMOVE new l LEFT LEFT 0", "RPUSH new a b"},
    {"BLMPOP 0 1 new LEFT", "RPUSH new a b"},
    {"BLPOP new 0", "RPUSH new a b"},
    {"BRPOP new 0", "RPUSH new a b"},
    {"BRPOPLPUSH new l 0", "RPUSH new a b"},
    {"BZMPOP 0 1 new MIN", "ZADD new 1 a 2 b"},
    {"BZPOPMAX new 0", "ZADD new 1 a 2 b"},
    {"BZPOPMIN new 0", "ZADD new 1 a 2 b"},
    {"XREADGROUP GROUP idle c BLOCK 0 STREAMS x >", "XADD x * f v"},
    {"XREADGROUP GROUP idle c BLOCK 0 CLAIM 1000 STREAMS x >", "XCLAIM x idle d 0 1-0 FORCE TIME 1"},
};

// Records what the observer and the listeners learn, and compares that with the changes to the keys.
class ChangeRecorder final : private ChangeObserver, private KeyListener {
 public:
  explicit ChangeRecorder(Keyspace& keyspace) : keyspace_(keyspace), before_(contents()) {
    keyspace.context().observer = this;
    keyspace.context().events.listen(*this);
  }
  ~ChangeRecorder() override {
    keyspace_.context().observer = nullptr;
    keyspace_.context().events.stop(*this);
  }

  // Returns the number of keys that have changed.
  std::size_t check() {
    Contents after = contents();
    for (const auto& [key, value] : before_) after.try_emplace(key);
    std::size_t changed = 0;
    for (const auto& [key, value] : after) {
      if (value == before_[key]) continue;
      ++changed;
      if (replaced_.contains(key.first)) continue;
      EXPECT_TRUE(announced_.contains(key)) << key.second << " has changed without the guard";
      EXPECT_TRUE(reported_.contains(key)) << key.second << " has changed without an event";
    }
    return changed;
  }

 private:
  using Key = std::pair<int, std::string>;
  using Contents = std::map<Key, std::string>;

  static std::string describe(const Entry* entry) {
    if (entry == nullptr) return {};
    return fmt::format("{} {}", entry->expiry().value, ValueDumper(false).dump(*entry));
  }
  [[nodiscard]] Contents contents() const {
    Contents all;
    for (int db = 0; db < keyspace_.count(); ++db)
      keyspace_.db(db).walk([&](const Entry& entry) {
        all[{db, std::string(entry.key())}] = describe(&entry);
      });
    return all;
  }

  void before_key_changes(int db, const KeyRef& key) override {
    const Key name{db, std::string(key.bytes)};
    if (!announced_.insert(name).second) return;
    EXPECT_EQ(describe(keyspace_.db(db).peek(key)), before_[name])
        << key.bytes << " has changed before the guard";
  }
  void before_database_changes(int db) override {
    EXPECT_TRUE(replaced_.insert(db).second) << "database " << db << " was announced twice";
    const auto is_in_db = [db](const auto& item) { return item.first.first == db; };
    EXPECT_EQ(keyspace_.db(db).size(), std::ranges::count_if(before_, is_in_db));
  }
  void on_changed(const KeyChange& change) override { reported_.emplace(change.db, change.key.bytes); }
  void on_flushed(int /*db*/) override {}

  Keyspace& keyspace_;
  Contents before_;
  std::set<Key> announced_;
  std::set<Key> reported_;
  std::set<int> replaced_;
};

// With `is_large`, collections use the encodings of large values.
void load_data(CommandBed& bed, bool is_large) {
  if (is_large) {
    ValueRules& rules = bed.keyspace.context().rules.values;
    rules.hash_entries = rules.set_integers = rules.zset_entries = 1;
    rules.list_bytes = 8;
    rules.stream_entries = 2;
  }
  for (const std::string_view line : kData) ASSERT_NE(bed.line(line).at(0), '-') << line;
  ASSERT_EQ(bed.run("JSON.SET", "j", "$.pad", '"' + std::string(is_large ? 20000 : 1, 'x') + '"'), ok());
  bed.advance(1ms);
}

std::vector<std::string> words_of(CommandBed& bed, std::string_view line) {
  std::vector<std::string> words = split_words(line).value();
  std::ranges::replace(words, std::string("<dump>"), texts_of(bed.run("DUMP", "l")).at(0));
  return words;
}

class ChangeGuard : public testing::TestWithParam<bool> {};

TEST_P(ChangeGuard, SeesEachWriteOfAClientOrAScript) {
  for (const bool is_scripted : {false, true}) {
    for (const std::string_view line : kWrites) {
      SCOPED_TRACE(fmt::format("{}{}", line, is_scripted ? ", from a script" : ""));
      CommandBed bed;
      load_data(bed, GetParam());
      std::vector<std::string> words = words_of(bed, line);
      if (is_scripted) words.insert(words.begin(), {"EVAL", "return redis.call(unpack(ARGV))", "0"});
      ChangeRecorder recorder(bed.keyspace);
      const std::string reply = bed.run(words);
      EXPECT_GT(recorder.check(), 0U) << reply;
    }
  }
}

// Starts a recorder when the waking command is propagated, which is before the blocked client is served.
class LateStart final : public EffectSink {
 public:
  explicit LateStart(Keyspace& keyspace) : keyspace_(keyspace) {}
  void add(int /*db*/, std::span<const std::string_view> /*arguments*/) override {}
  void begin_unit() override {}
  void end_unit() override {
    if (!recorder) recorder.emplace(keyspace_);
  }

  std::optional<ChangeRecorder> recorder;

 private:
  Keyspace& keyspace_;
};

TEST_P(ChangeGuard, SeesEachWriteOfAWokenClient) {
  for (const auto& [blocked, waking] : kWoken) {
    SCOPED_TRACE(blocked);
    CommandBed bed;
    load_data(bed, GetParam());
    BedClient& waiter = bed.connect();
    ASSERT_EQ(waiter.line(blocked), "");
    LateStart start(bed.keyspace);
    bed.dispatcher.set_effects(&start);
    for (const std::string_view line : {"MULTI"sv, "SET other 1"sv, waking, "EXEC"sv}) bed.line(line);
    bed.dispatcher.set_effects(nullptr);
    ASSERT_FALSE(waiter.suspended());
    ASSERT_TRUE(start.recorder);
    EXPECT_GT(start.recorder->check(), 0U);
  }
}

TEST_P(ChangeGuard, SeesRemovalsWithoutACommand) {
  const std::pair<const char*, void (*)(CommandBed&, Database&)> removals[] = {
      {"lazy expiry", [](CommandBed& bed, Database&) { bed.run("GET", "t"); }},
      {"active expiry", [](CommandBed&, Database& db) { db.expire_some(100000); }},
      {"lazy field expiry", [](CommandBed& bed, Database&) { bed.run("HLEN", "h"); }},
      {"active field expiry", [](CommandBed&, Database& db) { db.expire_some_fields(); }},
      {"eviction", [](CommandBed&, Database& db) { db.evict(db.ref("l")); }},
      {"a whole slot", [](CommandBed&, Database& db) { db.erase_slot(db.ref("l").slot); }},
      {"part of a slot",
       [](CommandBed&, Database& db) {
         std::uint64_t cursor = 0;
         db.erase_some_in_slot(db.ref("l").slot, cursor, 10);
       }},
  };
  for (const auto& [name, remove] : removals) {
    SCOPED_TRACE(name);
    CommandBed bed({.cluster_mode = true});
    load_data(bed, GetParam());
    bed.advance(200s);
    ChangeRecorder recorder(bed.keyspace);
    remove(bed, bed.keyspace.db(0));
    EXPECT_EQ(recorder.check(), 1U);
  }
}

INSTANTIATE_TEST_SUITE_P(SmallAndLarge, ChangeGuard, testing::Bool());

TEST(ChangeGuardExamples, CoverEveryWriteCommand) {
  CommandBed bed;
  const auto command_of = [&](std::string_view line) {
    const std::vector<std::string> words = split_words(line).value();
    return bed.commands.resolve(std::vector<std::string_view>(words.begin(), words.end()));
  };
  std::set<const Command*> written;
  std::set<const Command*> woken;
  for (const std::string_view line : kWrites) written.insert(command_of(line));
  for (const auto& [blocked, waking] : kWoken) woken.insert(command_of(blocked));
  for (const auto& item : bed.commands.all()) {
    const Command& command = *item;
    // FUNCTION and the commands of Redis 8 primaries change no key. MIGRATE deletes with Database::erase().
    if (!command.is(flag::kWrite) || (command.categories & category::kScripting) != 0 ||
        command.traits.replication_only || command.name == "migrate")
      continue;
    EXPECT_TRUE(written.contains(&command)) << command.name << " has no example";
    EXPECT_TRUE(!command.is(flag::kBlocking) || woken.contains(&command))
        << command.name << " is never woken";
  }
}

}  // namespace
}  // namespace skein
