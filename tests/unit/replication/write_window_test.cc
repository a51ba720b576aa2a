// tests/sim/runs/window_scenarios.cc runs the window against slow members.
#include <skein/replication/commit/write_window.h>

#include <gtest/gtest.h>

namespace skein {
namespace {

TEST(WriteWindowLimit, ClosesForASlowMemberButNotForThePrimarysOwnDisk) {
  const CommitProgress progress{.committed = ReplOffset{100}, .end = ReplOffset{200}};
  const MonoTime later = MonoTime{} + seconds{1};
  WriteWindow window;
  window.update(progress, progress.committed, 0, {}, MonoTime{});
  window.update(progress, progress.committed, 0, {}, later);
  EXPECT_EQ(window.limit(), progress.committed);
  window.update(progress, progress.end, 0, {}, later);
  EXPECT_EQ(window.limit(), progress.committed + WriteWindow::kMinBytes);
}

}  // namespace
}  // namespace skein
