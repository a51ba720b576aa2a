// Runs every write command, and checks that the ChangeObserver sees each key before it changes and that a key
// event follows. Synchronous replication and `appendfsync always` find uncommitted keys through those events.
#include <map>
#include <set>

#include <skein/base/text.h>
#include <skein/persist/dump_payload.h>

#include "fixture.h"
#include "write_examples.h"

namespace skein {
namespace {

using namespace std::literals;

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
      if (replaced_.contains(key.first) || replaced_.contains(-1)) continue;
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
      keyspace_.db(db).walk(
          [&](const Entry& entry) { all[{db, std::string(entry.key())}] = describe(&entry); });
    return all;
  }

  void before_key_changes(int db, const KeyRef& key) override {
    const Key name{db, std::string(key.bytes)};
    if (!announced_.insert(name).second) return;
    EXPECT_EQ(describe(keyspace_.db(db).peek(key)), before_[name])
        << key.bytes << " has changed before the guard";
  }
  void on_changed(const KeyChange& change) override { reported_.emplace(change.db, change.key.bytes); }
  void on_flushed(int db) override { replaced_.insert(db); }
  // The examples swap only these two.
  void on_databases_swapped() override { replaced_.insert({0, 1}); }

  Keyspace& keyspace_;
  Contents before_;
  std::set<Key> announced_;
  std::set<Key> reported_;
  std::set<int> replaced_;  // -1 stands for all databases.
};

// With `is_large`, collections use the encodings of large values.
void load_data(CommandBed& bed, bool is_large) {
  if (is_large) {
    ValueRules& rules = bed.keyspace.context().rules.values;
    rules.hash_entries = rules.set_integers = rules.zset_entries = 1;
    rules.list_bytes = 8;
    rules.stream_entries = 2;
  }
  for (const std::string_view line : kExampleData) ASSERT_NE(bed.line(line).at(0), '-') << line;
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
    for (const std::string_view line : kExampleWrites) {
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
  for (const std::string_view line : kExampleWrites) written.insert(command_of(line));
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
