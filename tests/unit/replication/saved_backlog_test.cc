#include <gtest/gtest.h>

#include <string>

#include <skein/replication/saved_backlog.h>
#include <skein/replication/sync_verdict.h>

namespace skein {

namespace {

ReplicationId backlog_id(char digit) {
  return ReplicationId::parse(std::string(ReplicationId::kSize, digit)).value_or(ReplicationId{});
}

SavedBacklog example_backlog() {
  return {backlog_id('c'),
          ReplOffset{100'000},
          {{backlog_id('a'), ReplOffset{70'000}}, {backlog_id('b'), ReplOffset{80'000}}},
          "first\n" + std::string(39'994, 'x')};
}

TEST(SavedBacklog, ReplicasContinueAfterARestart) {
  const auto saved = parse_backlog_file(encode_backlog_file(example_backlog()));
  ASSERT_TRUE(saved);
  History history{.id = backlog_id('c'), .former = std::nullopt};
  ReplicationLog log(1024);
  log.restart(ReplOffset{100'000});
  log.open();
  ASSERT_TRUE(restore_backlog(*saved, history, log));

  EXPECT_EQ(judge_sync(backlog_id('a').view(), 60'001, history, log), SyncVerdict::kContinue);
  EXPECT_EQ(judge_sync(backlog_id('a').view(), 60'000, history, log), SyncVerdict::kTooOld);
  EXPECT_EQ(judge_sync(backlog_id('b').view(), 80'002, history, log), SyncVerdict::kBeyondFormer);
  EXPECT_EQ(log.end(), ReplOffset{100'000});
  EXPECT_FALSE(log.has_client_writes());
  EXPECT_EQ(copy_backlog(history, log), example_backlog());
}

TEST(SavedBacklog, IncludesTheUncommittedWritesUpToALimit) {
  ReplicationLog log(1024);
  log.open();
  log.keep_from(ReplOffset{0});
  const std::string megabyte(std::size_t{1} << 20, 'x');
  for (int i = 0; i < 64; ++i) log.append(megabyte);
  EXPECT_TRUE(log.holds(ReplOffset{0}));
  log.append(megabyte);
  EXPECT_FALSE(log.holds(ReplOffset{0}));
  EXPECT_EQ(copy_backlog({}, log).value_or(SavedBacklog{}).bytes.size(), SavedBacklog::kMaxBytes);
}

TEST(SavedBacklog, OtherDataDoesNotGetIt) {
  for (const auto& [digit, offset] : {std::pair('d', 100'000), std::pair('c', 99'999)}) {
    History history{.id = backlog_id(digit), .former = std::nullopt};
    ReplicationLog log(1024);
    log.restart(ReplOffset{offset});
    log.open();
    EXPECT_FALSE(restore_backlog(example_backlog(), history, log));
    EXPECT_EQ(log.backlog_length(), 0U);
    EXPECT_FALSE(history.former);
  }
}

TEST(SavedBacklog, ADamagedFileIsRejected) {
  const std::string file = encode_backlog_file({backlog_id('c'), ReplOffset{10}, {}, "stream"});
  for (std::size_t i = 0; i < file.size(); ++i) {
    std::string changed = file;
    changed[i] ^= 1;
    EXPECT_FALSE(parse_backlog_file(changed)) << i;
    EXPECT_FALSE(parse_backlog_file(file.substr(0, i))) << i;
  }
  EXPECT_FALSE(parse_backlog_file(encode_backlog_file({backlog_id('c'), ReplOffset{5}, {}, "stream"})));
}

}  // namespace

}  // namespace skein
