// What a primary that is about to end asks of a Sentinel, and what it makes of the answers.
#include <skein/sentinel/failover_requester.h>

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace skein::sentinel {
namespace {

using Words = std::vector<std::string>;

Reply said(Reply::Kind kind, std::string text) { return {kind, std::move(text), 0, {}}; }
Reply ok() { return said(Reply::Kind::kStatus, "OK"); }
Reply error(std::string text) { return said(Reply::Kind::kError, std::move(text)); }

Reply list(const Words& words) {
  Reply reply = said(Reply::Kind::kList, "");
  for (const auto& word : words) reply.parts.push_back(said(Reply::Kind::kText, word));
  return reply;
}

Reply facts(const std::string& run_id, const std::string& flags = "master") {
  return list({"ip", "10.0.0.1", "port", "6379", "runid", run_id, "flags", flags});
}

// The facts of a replica that has everything, and of another one.
Reply replicas(Words other = {"flags", "slave,s_down"}) {
  Reply reply = list({});
  other.insert(other.end(), {"ip", "10.0.0.3", "port", "6380"});
  reply.parts = {list({"ip", "10.0.0.2", "port", "6380", "flags", "slave"}), list(other)};
  return reply;
}

// Its next answer is that to SENTINEL SLAVES.
FailoverRequester begun() {
  FailoverRequester wish("shop", {"own", "", {{"10.0.0.2", {}, 6380}}});
  EXPECT_EQ(wish.begin().request, (Words{"SENTINEL", "MASTER", "shop"}));
  EXPECT_EQ(wish.on_reply(facts("own")).request, (Words{"SENTINEL", "CKQUORUM", "shop"}));
  EXPECT_EQ(wish.on_reply(ok()).request, (Words{"SENTINEL", "SLAVES", "shop"}));
  EXPECT_FALSE(wish.may_be_granted());
  return wish;
}

// Its next answer is that to SENTINEL FAILOVER.
FailoverRequester uttered() {
  FailoverRequester wish = begun();
  EXPECT_EQ(wish.on_reply(replicas()).request, (Words{"SENTINEL", "FAILOVER", "shop"}));
  EXPECT_TRUE(wish.may_be_granted());
  return wish;
}

TEST(FailoverRequester, IsNotMadeWhereAReplicaThatLacksDataMightBeChosen) {
  EXPECT_FALSE(begun().on_reply(replicas({"flags", "slave"})).refusal.empty());
  EXPECT_EQ(begun().on_reply(replicas({"slave-priority", "0"})).request.at(1), "FAILOVER");
  EXPECT_EQ(begun().on_reply(replicas({"last-ok-ping-reply", "3000"})).request.at(1), "SLAVES");
  EXPECT_EQ(begun().on_reply(replicas({"last-ok-ping-reply", "5001"})).request.at(1), "FAILOVER");
}

FailoverRequester waiting_for_odown() {
  FailoverRequester wish("shop", {"own", "", {}});
  EXPECT_EQ(wish.begin().request.at(1), "MASTER");
  EXPECT_EQ(wish.on_reply(facts("own", "s_down,master")).request.at(1), "CKQUORUM");
  EXPECT_EQ(wish.on_reply(ok()).request.at(1), "MASTER");
  EXPECT_FALSE(wish.may_be_granted());
  return wish;
}

TEST(FailoverRequester, ChecksTheReplicasOnceAQuorumCountsThePrimaryAsDown) {
  EXPECT_EQ(waiting_for_odown().on_reply(facts("own", "s_down,o_down,master")).request.at(1), "SLAVES");
  EXPECT_FALSE(waiting_for_odown().on_reply(facts("another")).refusal.empty());
}

TEST(FailoverRequester, ProceedsIfNoQuorumAgrees) {
  FailoverRequester wish = waiting_for_odown();
  for (int poll = 1; poll < 25; ++poll) EXPECT_TRUE(wish.on_reply(facts("own", "s_down,master")).is_repeated);
  EXPECT_EQ(wish.on_reply(facts("own", "s_down,master")).request.at(1), "SLAVES");
}

TEST(FailoverRequester, EndsWithTheAddressOfTheHeir) {
  for (const Reply& answer : {ok(), error("INPROG Failover already in progress")}) {
    FailoverRequester wish = uttered();
    EXPECT_FALSE(wish.on_reply(answer).is_repeated);
    EXPECT_FALSE(wish.on_reply(list({"10.0.0.1", "6379"})).promoted);
    EXPECT_TRUE(wish.on_reply(facts("own", "master,failover_in_progress")).is_repeated);
    const auto last = wish.on_reply(list({"10.0.0.2", "6380"}));
    EXPECT_TRUE(last.request.empty());
    EXPECT_EQ(last.promoted.value_or(Address{}).port, 6380);
  }
}

TEST(FailoverRequester, EndsWhenTheSentinelGivesUp) {
  FailoverRequester wish = uttered();
  EXPECT_FALSE(wish.on_reply(ok()).request.empty());
  EXPECT_FALSE(wish.on_reply(list({"10.0.0.1", "6379"})).request.empty());
  EXPECT_FALSE(wish.on_reply(facts("own")).refusal.empty());
  EXPECT_TRUE(wish.may_be_granted()) << "it may have given way to another";
  wish = uttered();
  EXPECT_FALSE(wish.on_reply(error("NOGOODSLAVE")).refusal.empty());
  EXPECT_FALSE(wish.may_be_granted());
}

TEST(FailoverRequester, IsNotMadeForAnotherServer) {
  FailoverRequester wish("shop", {"own", "", {{"10.0.0.2", {}, 6380}}});
  EXPECT_FALSE(wish.begin().request.empty());
  EXPECT_TRUE(wish.on_reply(facts("another")).request.empty());
}

TEST(FailoverRequester, IsNotMadeToASentinelThatIsCutOff) {
  FailoverRequester wish("shop", {"own", "secret", {}});
  EXPECT_EQ(wish.begin().request, (Words{"AUTH", "secret"}));
  EXPECT_FALSE(wish.on_reply(error("ERR no password is set")).request.empty());
  EXPECT_FALSE(wish.on_reply(facts("own")).request.empty());
  EXPECT_EQ(wish.on_reply(error("NOQUORUM 1 usable Sentinels")).refusal, "NOQUORUM 1 usable Sentinels");
  EXPECT_FALSE(wish.may_be_granted());
}

TEST(KnownSentinels, AreFewAndHeardLately) {
  KnownSentinels watchers;
  const MonoTime now{seconds{1000}};
  for (int port = 1; port <= 100; ++port) {
    for (int again = 0; again < 2; ++again)
      watchers.on_hello(fmt::format("10.0.0.9,{0},{0:040},1,shop,10.0.0.1,6379,1", port), now);
  }
  watchers.on_hello("no hello", now);
  const auto recent = watchers.recent(now + seconds{1});
  ASSERT_EQ(recent.size(), 16U);
  EXPECT_EQ(recent[0].port, 100);
  EXPECT_EQ(recent[1].port, 99);
  EXPECT_TRUE(watchers.recent(now + seconds{60}).empty());
}

}  // namespace
}  // namespace skein::sentinel
