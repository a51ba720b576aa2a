// The helper thread: where and in which order jobs run, and what they hold.
#include <skein/server/process/job_thread.h>

#include <pthread.h>

#include <csignal>
#include <future>
#include <memory>
#include <string>
#include <thread>

#include <gtest/gtest.h>

namespace skein {
namespace {

TEST(JobThreads, JobsRunInOrderAndAllBeforeTheThreadEnds) {
  asio::io_context loop;
  std::string ran;
  {
    JobThread jobs(loop);
    for (char name = 'a'; name <= 'z'; ++name) jobs.submit([&ran, name] { ran += name; });
  }
  EXPECT_EQ(ran, "abcdefghijklmnopqrstuvwxyz");
}

TEST(JobThreads, WorkRunsElsewhereAndItsEndIsToldOnTheLoop) {
  asio::io_context loop;
  std::thread::id worked;
  std::thread::id told;
  JobThread(loop).submit([&] { worked = std::this_thread::get_id(); },
                         [&] { told = std::this_thread::get_id(); });
  EXPECT_NE(worked, std::thread::id());
  EXPECT_NE(worked, std::this_thread::get_id());
  EXPECT_EQ(told, std::thread::id());
  EXPECT_EQ(loop.poll(), 1U);
  EXPECT_EQ(told, std::this_thread::get_id());
}

TEST(JobThreads, ARunningJobKeepsNobodyFromSubmittingAndCountsAsPending) {
  asio::io_context loop;
  std::promise<void> has_begun;
  std::promise<void> may_end;
  std::promise<std::size_t> seen_by_last;
  JobThread jobs(loop);
  jobs.submit([&] {
    has_begun.set_value();
    may_end.get_future().wait();
  });
  has_begun.get_future().wait();
  jobs.submit([&] { seen_by_last.set_value(jobs.pending()); });
  EXPECT_EQ(jobs.pending(), 2U);
  may_end.set_value();
  EXPECT_EQ(seen_by_last.get_future().get(), 1U);
}

TEST(JobThreads, WhatAJobHoldsIsFreedOnTheHelperThread) {
  asio::io_context loop;
  std::thread::id freed_by;
  std::thread::id worked;
  std::shared_ptr<void> value(nullptr, [&](void*) { freed_by = std::this_thread::get_id(); });
  JobThread(loop).submit([&worked, held = std::move(value)] { worked = std::this_thread::get_id(); }, [] {});
  EXPECT_EQ(freed_by, worked);
}

TEST(JobThreads, AnOperatorsSignalsAreLeftToTheNodeThread) {
  asio::io_context loop;
  sigset_t there;
  sigset_t here;
  JobThread(loop).submit([&] { ::pthread_sigmask(SIG_SETMASK, nullptr, &there); });
  ::pthread_sigmask(SIG_SETMASK, nullptr, &here);
  for (const int signal : {SIGTERM, SIGINT, SIGHUP}) {
    EXPECT_EQ(sigismember(&there, signal), 1) << signal;
    EXPECT_EQ(sigismember(&here, signal), 0) << signal;
  }
}

}  // namespace
}  // namespace skein
