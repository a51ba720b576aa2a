#include <skein/session/client_totals.h>

#include <deque>

#include <gtest/gtest.h>

#include <skein/session/session.h>

namespace skein {
namespace {

TEST(ClientTotals, CountsIdleSessionsWithoutVisitingThem) {
  ClientTotals totals;
  std::deque<Session> sessions;
  for (std::uint64_t id = 0; id < 100; ++id) totals.add(sessions.emplace_back(id, nullptr));
  sessions[7].writer().ok();
  sessions[8].watched.push_back({0, "key"});
  const std::size_t memory = totals.count().memory;
  EXPECT_EQ(totals.active(), 100U);

  totals.begin_turn();
  EXPECT_EQ(totals.count().max_output, sessions[7].output().memory());
  EXPECT_EQ(totals.active(), 1U);
  EXPECT_EQ(totals.count().memory, memory);

  totals.touch(sessions[8]);
  EXPECT_EQ(totals.count().watchers, 1U);
  sessions[8].watched.clear();
  EXPECT_EQ(totals.count().watchers, 0U);

  for (Session& session : sessions) totals.remove(session);
  totals.touch(sessions[0]);
  EXPECT_EQ(totals.count().memory, 0U);
}

}  // namespace
}  // namespace skein
