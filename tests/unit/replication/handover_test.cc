#include <gtest/gtest.h>

#include <skein/replication/handover.h>

namespace skein {
namespace handover_test {

using namespace std::chrono_literals;

const MonoTime kNow{1000s};

HandoverCandidate replica(std::uint16_t port, std::int64_t offset, bool has_data = true) {
  return {.host = "10.0.0.1", .port = port, .has_data_set = has_data, .acknowledged = {offset}};
}

TEST(Handover, WaitsForOneThatHasEverything) {
  Handover handover;
  handover.begin({}, kNow);
  const HandoverCandidate behind[] = {replica(1, 90), replica(2, 99)};
  EXPECT_EQ(handover.judge(behind, {100}, kNow + 1h), FailoverCommandVerdict::kWait);
  EXPECT_EQ(handover.state(), Handover::State::kWaitingForSync);
  const HandoverCandidate level[] = {replica(1, 90), replica(2, 100)};
  EXPECT_EQ(handover.judge(level, {100}, kNow + 1h), FailoverCommandVerdict::kGo);
  EXPECT_EQ(handover.target().port, 2);
  EXPECT_EQ(name_of(handover.state()), "failover-in-progress");
}

TEST(Handover, TakesOnlyTheOneThatWasNamed) {
  Handover handover;
  handover.begin({.host = "10.0.0.1", .port = 1}, kNow);
  const HandoverCandidate replicas[] = {replica(1, 99), replica(2, 100)};
  EXPECT_EQ(handover.judge(replicas, {100}, kNow), FailoverCommandVerdict::kWait);
}

TEST(Handover, OneWithoutAWholeDataSetIsNoTarget) {
  Handover handover;
  handover.begin({}, kNow);
  const HandoverCandidate replicas[] = {replica(1, 100, false)};
  EXPECT_EQ(handover.judge(replicas, {100}, kNow), FailoverCommandVerdict::kWait);
}

TEST(Handover, FORCELosesNoWholeDataSet) {
  const HandoverCandidate replicas[] = {replica(1, 0, false)};
  Handover forced;
  forced.begin({.host = "10.0.0.1", .port = 1, .force = true, .timeout = 500ms}, kNow);
  EXPECT_EQ(forced.judge(replicas, {100}, kNow + 500ms), FailoverCommandVerdict::kTimedOut);
}

TEST(Handover, EndsWithTimeUnlessForced) {
  const HandoverCandidate replicas[] = {replica(1, 99)};
  Handover patient;
  patient.begin({.timeout = 500ms}, kNow);
  EXPECT_EQ(patient.judge(replicas, {100}, kNow + 499ms), FailoverCommandVerdict::kWait);
  EXPECT_EQ(patient.judge(replicas, {100}, kNow + 500ms), FailoverCommandVerdict::kTimedOut);
  Handover forced;
  forced.begin({.host = "10.0.0.1", .port = 1, .force = true, .timeout = 500ms}, kNow);
  EXPECT_EQ(forced.judge(replicas, {100}, kNow + 500ms), FailoverCommandVerdict::kGo);
  EXPECT_EQ(forced.target().port, 1);
}

}  // namespace handover_test
}  // namespace skein
