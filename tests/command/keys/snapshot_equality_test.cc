// A background snapshot must equal a SAVE taken at its start, apart from order and access clocks.
//
// A seed steps the encoder and the writer, with tiny thresholds, between random writes of every kind.
// SKEIN_SNAPSHOT_SEEDS and SKEIN_SNAPSHOT_FIRST_SEED select the seeds. omitted_hooks.py checks that this test
// fails without any one hook.
#include <cstdlib>
#include <map>
#include <optional>
#include <set>

#include <skein/append_only/aof_parser.h>
#include <skein/append_only/base_writer.h>
#include <skein/append_only/key_commands.h>
#include <skein/base/checksums.h>
#include <skein/keyspace/hash_entry.h>
#include <skein/keyspace/list_entry.h>
#include <skein/keyspace/set_entry.h>
#include <skein/keyspace/zset_entry.h>
#include <skein/persist/dump_payload.h>
#include <skein/persist/rdb_loader.h>
#include <skein/persist/snapshot_encoder.h>
#include <skein/resp/request_text.h>

#include "random_writer.h"

namespace skein {
namespace {

using Dataset = std::map<std::pair<int, std::string>, std::string>;

// The description does not depend on a collection's encoding. A stream's includes its consumer groups.
std::string describe_value(const Entry& entry) {
  std::vector<std::string> parts;
  if (entry.type() == ValueType::kHash) {
    HashView(entry).each_with_expiry(
        [&](std::string_view field, std::string_view value, std::optional<UnixMillis> expiry) {
          parts.push_back(fmt::format("{}={}@{}", field, value, expiry.value_or(UnixMillis{}).value));
        });
  } else if (entry.type() == ValueType::kSet) {
    SetView(entry).each([&](std::string_view member) { parts.emplace_back(member); });
  } else if (entry.type() == ValueType::kZset) {
    ZsetView(entry).each(
        [&](std::string_view member, double score) { parts.push_back(fmt::format("{}={}", member, score)); });
  } else if (entry.type() == ValueType::kList) {
    ListView(entry).each([&](std::string_view element) { parts.emplace_back(element); });
  } else {
    parts.emplace_back(ValueDumper(false).dump(entry));
  }
  if (entry.type() != ValueType::kList) std::ranges::sort(parts);
  std::uint64_t sum = 0;
  for (const std::string& part : parts)
    sum = crc64(crc64(sum + 1, part.substr(0, 1)), part) + crc32c(0, part);
  return fmt::format("{} with {} parts, sum {:x}, expiry {}", name_of(entry.type()), parts.size(), sum,
                     entry.expiry().value);
}

Dataset dataset_of(const Keyspace& keyspace) {
  Dataset all;
  for (int db = 0; db < keyspace.count(); ++db)
    keyspace.db(db).walk(
        [&](const Entry& entry) { all[{db, std::string(entry.key())}] = describe_value(entry); });
  return all;
}

struct BytesSink final : ByteSink, append_only::CommandSink {
  Result<void> write(std::string_view piece) override {
    bytes += piece;
    return {};
  }
  void write_command(std::span<const std::string_view> arguments) override {
    request_text::append_head(bytes, '*', arguments.size());
    for (const std::string_view argument : arguments) request_text::append_word(bytes, argument);
  }
  std::string bytes;
};

enum class SnapshotKind : std::uint8_t { kRdb, kBase, kMigration };

// One snapshot of a bed, with the foreground save that it must equal.
class SteppedSnapshot {
 public:
  SteppedSnapshot(Keyspace& keyspace, SnapshotKind kind, RdbWriteOptions options, SnapshotSizes sizes)
      : kind_(kind) {
    const RdbFacts facts;
    SnapshotFormat format;
    if (kind == SnapshotKind::kRdb) {
      EXPECT_TRUE(write_rdb(keyspace, facts, options, saved_));
      format = make_rdb_format(keyspace, facts, options);
    } else if (kind == SnapshotKind::kBase) {
      EXPECT_TRUE(append_only::write_base(keyspace, facts, {.audience = options.audience}, saved_));
      format = append_only::make_base_format(facts, {.audience = options.audience});
    } else {
      for (const Slot slot : options.slots)
        keyspace.db(0).walk_slot(slot, [&](const Entry& entry) {
          append_only::write_key_commands(entry, {}, saved_);
        });
      format = append_only::make_migration_format();
    }
    writer_ = std::move(format.writer);
    writer_->begin(written_);
    encoder = std::make_unique<SnapshotEncoder>(keyspace, std::move(format.keys), options.slots, sizes);
  }

  void write_chunks(bool may_compress) {
    for (const SnapshotChunk& chunk : encoder->take_chunks())
      EXPECT_TRUE(writer_->write(chunk, may_compress));
  }

  void finish_and_compare(CommandBed& replay) {
    while (!encoder->is_done()) encoder->step();
    ASSERT_TRUE(encoder->status()) << encoder->status().error().message();
    write_chunks(true);
    ASSERT_TRUE(writer_->finish());
    (void)encoder->release_flushed();
    EXPECT_EQ(encoder->memory() + encoder->flushed_bytes(), 0U);
    EXPECT_EQ(decode(written_.bytes, replay), decode(saved_.bytes, replay));
  }

  [[nodiscard]] const std::string& written() const { return written_.bytes; }
  [[nodiscard]] const std::string& saved() const { return saved_.bytes; }

  std::unique_ptr<SnapshotEncoder> encoder;

 private:
  // The clock of `replay` stands at the start of the test, so nothing has expired there.
  Dataset decode(std::string_view bytes, CommandBed& replay) const {
    (void)replay.keyspace.flush(-1);
    replay.run("SELECT", "0");
    if (kind_ == SnapshotKind::kRdb) {
      RdbLoader loader(&replay.keyspace, {.drop_expired = false, .seed = 1, .tell = {}});
      Result<void> loaded = loader.feed(bytes);
      if (loaded) loaded = loader.finish();
      EXPECT_TRUE(loaded) << loaded.error().message();
    } else {
      append_only::AofParser parser;
      const auto execute = [&](const Arguments& command) {
        const std::string reply =
            replay.run(std::span<const std::string_view>(command.begin(), command.end()));
        EXPECT_NE(reply.at(0), '-') << command[0] << ": " << reply;
        replay.effects.lines.clear();
      };
      EXPECT_EQ(parser.read(bytes, execute), bytes.size()) << parser.trouble();
      EXPECT_EQ(parser.ends_with_record(), kind_ == SnapshotKind::kBase);
    }
    return dataset_of(replay.keyspace);
  }

  SnapshotKind kind_;
  BytesSink saved_;
  BytesSink written_;
  std::unique_ptr<ChunkWriter> writer_;
};

void run_seed(std::uint64_t seed, CommandBed& replay) {
  Random random(seed);
  const bool is_cluster = random.below(4) == 0;
  CommandBed bed({.cluster_mode = is_cluster, .databases = 3, .seed = seed});
  RandomWriter writer(bed, random);
  for (int round = 0; round < 3 && !testing::Test::HasFailure(); ++round) {
    SCOPED_TRACE(fmt::format("seed {}, round {}", seed, round));
    writer.fill();
    writer.choose_focus();
    const auto kind = static_cast<SnapshotKind>(random.below(is_cluster ? 3 : 2));
    std::vector<Slot> slots;
    if (kind == SnapshotKind::kMigration) {
      std::set<std::uint16_t> chosen{0};
      bed.keyspace.db(0).walk([&](const Entry& entry) {
        if (random.below(4) > 0) chosen.insert(slot_of_key(entry.key()).value);
      });
      for (const std::uint16_t slot : chosen) slots.push_back(Slot{slot});
    }
    const RdbAudience audience{.age = random.below(8) == 0 ? PeerAge::kRedis62 : PeerAge::kCurrent,
                               .family = random.below(2) == 0 ? RdbFamily::kValkey : RdbFamily::kRedis};
    SteppedSnapshot snapshot(bed.keyspace, kind, {.audience = audience, .slots = slots},
                             {.large_value = random.below(2) * 2000,
                              .step = 1 + random.below(2) * 1000,
                              .chunk = 500});
    const std::uint64_t steps_per_write = 1UL << random.below(6);
    bool is_cancelled = false;
    for (int writes = 0; writes < 120 && !snapshot.encoder->is_done(); ++writes) {
      for (std::uint64_t steps = random.below(steps_per_write + 1); steps > 0; --steps)
        snapshot.encoder->step();
      writer.write();
      if (random.below(3) == 0) snapshot.write_chunks(random.below(2) == 0);
      (void)snapshot.encoder->release_flushed();
      if (random.below(500) != 0) continue;
      snapshot.encoder->cancel();
      is_cancelled = true;
    }
    if (!is_cancelled) snapshot.finish_and_compare(replay);
  }
}

std::uint64_t number_in_environment(const char* name, std::uint64_t otherwise) {
  const char* const text = std::getenv(name);
  return text != nullptr ? std::stoull(text) : otherwise;
}

TEST(SnapshotEquality, HoldsUnderRandomWrites) {
  CommandBed replay({.databases = 3});
  const std::uint64_t first = number_in_environment("SKEIN_SNAPSHOT_FIRST_SEED", 1);
  const std::uint64_t end = first + number_in_environment("SKEIN_SNAPSHOT_SEEDS", 150);
  for (std::uint64_t seed = first; seed < end && !HasFailure(); ++seed) run_seed(seed, replay);
}

// Strings of several chunks are compressed in blocks, and the checksum records of a base file go around them.
TEST(SnapshotEquality, HoldsForLongStrings) {
  constexpr std::size_t kMiB = std::size_t{1} << 20;
  Random random(1);
  const auto noise = [&](std::size_t size) {
    std::string bytes(size, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random.next());
    return bytes;
  };
  CommandBed bed;
  CommandBed replay;
  bed.run("SET", "zeros", std::string(6 * kMiB + 1, '\0'));
  bed.run("SET", "noise", noise(5 * kMiB));
  bed.run("SET", "short noise", noise(100'000));
  bed.run("SET", "mixed", noise(kMiB) + std::string(4 * kMiB, 'x'));
  for (const SnapshotKind kind : {SnapshotKind::kRdb, SnapshotKind::kBase}) {
    SteppedSnapshot snapshot(bed.keyspace, kind, {}, {});
    for (const char* key : {"zeros", "noise", "mixed"}) bed.run("SETRANGE", key, "4000000", noise(1000));
    snapshot.finish_and_compare(replay);
    EXPECT_LT(snapshot.written().size(), snapshot.saved().size() * 102 / 100);
  }
}

// A long element is copied in several steps, unless its value changes meanwhile.
TEST(SnapshotEquality, HoldsForLongElements) {
  const std::string element = std::string(300'000, 'a') + std::string(300'000, 'b');
  const std::pair<std::vector<std::string>, std::vector<std::string>> cases[] = {
      {{"HSET", "k", element, element, "f", "v"}, {"HSET", "k", element, std::string(element.size(), 'c')}},
      {{"SADD", "k", element, "m"}, {"SREM", "k", element}},
      {{"ZADD", "k", "1", element, "2", "m"}, {"ZREM", "k", element}},
      {{"RPUSH", "k", element, "e", element}, {"LSET", "k", "0", std::string(element.size(), 'c')}},
      {{"XADD", "k", "1-1", "f", element}, {"XTRIM", "k", "MAXLEN", "0"}},
      {{"JSON.SET", "k", "$", '"' + element + '"'}, {"JSON.SET", "k", "$", "1"}},
  };
  CommandBed bed;
  CommandBed replay;
  for (const auto& [fill, change] : cases) {
    for (const SnapshotKind kind : {SnapshotKind::kRdb, SnapshotKind::kBase}) {
      for (const int steps_before : {0, 3, 5}) {
        SCOPED_TRACE(fmt::format("{} after {} steps", change[0], steps_before));
        bed.run("DEL", "k");
        bed.run(fill);
        SteppedSnapshot snapshot(bed.keyspace, kind, {}, {});
        for (int step = 0; step < steps_before; ++step) {
          snapshot.encoder->step();
          EXPECT_TRUE(snapshot.encoder->memory() < 200'000 || fill[0] == "JSON.SET");
          snapshot.write_chunks(true);
        }
        bed.run(change);
        bed.run("SET", "reuses the memory", std::string(element.size(), 'd'));
        snapshot.finish_and_compare(replay);
        bed.run("DEL", "reuses the memory");
      }
    }
  }
}

TEST(SnapshotMemory, ACommandThatFindsNoRoomCancelsTheSnapshot) {
  CommandBed bed;
  CommandBed replay;
  std::vector<std::string> command{"DEL"};
  for (int i = 0; i < 1000; ++i)
    bed.run("SET", command.emplace_back(std::to_string(i)), std::string(4000, 'v'));
  bed.run("SET", "stays", "v");
  {
    const SteppedSnapshot cancelled(bed.keyspace, SnapshotKind::kRdb, {}, {});
    cancelled.encoder->limit_memory([](std::size_t /*bytes*/) { return false; });
    EXPECT_EQ(bed.run(command), integer(1000));
    EXPECT_TRUE(cancelled.encoder->lacks_memory());
    EXPECT_EQ(cancelled.encoder->memory(), 0U);
  }
  SteppedSnapshot(bed.keyspace, SnapshotKind::kRdb, {}, {}).finish_and_compare(replay);
}

TEST(SnapshotEquality, IsTheSameFileWithoutWrites) {
  CommandBed bed;
  CommandBed replay;
  for (int i = 0; i < 5000; ++i)
    bed.run("ZADD", "z", std::to_string(i * 7 % 5000), "member" + std::to_string(i));
  SteppedSnapshot snapshot(bed.keyspace, SnapshotKind::kRdb, {}, {});
  snapshot.finish_and_compare(replay);
  EXPECT_TRUE(snapshot.written() == snapshot.saved());
}

TEST(SnapshotChecks, AMissedChangeFailsTheSnapshotAndTheNextOneIsClean) {
  struct Deaf final : ChangeObserver {
    void before_key_changes(int /*db*/, const KeyRef& /*key*/) override {}
    void on_missed_change(std::string_view key) override { snapshot->on_missed_change(key); }
    ChangeObserver* snapshot = nullptr;
  };
  for (const std::string_view line : {"DEL victim", "EXPIRE victim 100"}) {
    CommandBed bed;
    CommandBed replay;
    bed.line("MSET victim 1 other 2");
    {
      const SteppedSnapshot failed(bed.keyspace, SnapshotKind::kRdb, {}, {});
      Deaf deaf;
      deaf.snapshot = std::exchange(bed.keyspace.context().observer, &deaf);
      bed.line(line);
      bed.keyspace.context().observer = deaf.snapshot;
      ASSERT_FALSE(failed.encoder->status());
      EXPECT_THAT(failed.encoder->status().error().message(), testing::HasSubstr("victim"));
    }
    SteppedSnapshot(bed.keyspace, SnapshotKind::kRdb, {}, {}).finish_and_compare(replay);
  }
}

// The caller of a flush may free the tables on another thread.
TEST(SnapshotChecks, AFlushDoesNotReturnTablesWithFrozenValues) {
  CommandBed bed;
  CommandBed replay;
  bed.line("SETRANGE k 20000 x");
  SteppedSnapshot snapshot(bed.keyspace, SnapshotKind::kRdb, {}, {});
  bed.line("APPEND k y");
  EXPECT_TRUE(bed.keyspace.flush(-1).empty());
  EXPECT_TRUE(snapshot.encoder->release_flushed().empty());
  snapshot.finish_and_compare(replay);
}

TEST(SnapshotMemory, ChangesOfALargeValueKeepOnlyTheirParts) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"HSET k {0} a-value-of-some-length-{0}", "HSET k 7 new"},
      {"ZADD k {0} member{0}", "ZADD k 1 member7000"},
      {"RPUSH k element{0}", "LSET k 7000 new"},
      {"XADD k * field value{0}", "XADD k MAXLEN 19990 * f v"},
      {"SETBIT k {0}000 1", "SETBIT k 7001 1"},
      {"BF.INSERT k CAPACITY 1000000 ITEMS {0}", "BF.ADD k new"},
  };
  for (const auto& [fill, change] : cases) {
    SCOPED_TRACE(change);
    CommandBed bed;
    CommandBed replay;
    for (int i = 0; i < 20'000; ++i) bed.line(fmt::format(fmt::runtime(fill), i));
    SteppedSnapshot snapshot(bed.keyspace, SnapshotKind::kRdb, {}, {});
    bed.line(change);
    EXPECT_LT(snapshot.encoder->memory(), 20'000U);
    bed.line("DEL k");
    EXPECT_GT(snapshot.encoder->memory(), 200'000U);
    snapshot.finish_and_compare(replay);
  }
}

}  // namespace
}  // namespace skein
