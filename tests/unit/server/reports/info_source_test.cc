// The figures of INFO that only a running node knows.
#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <string>

#include <fmt/format.h>

#include <skein/base/memory.h>

#include "peers/cluster_fixture.h"

namespace skein {
namespace {

class InfoOfNode : public WiredTest {
 protected:
  InfoOfNode() { count_this_thread(); }

  static double seconds_in(const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  }
  static rusage usage_of(int who) {
    rusage usage{};
    ::getrusage(who, &usage);
    return usage;
  }

  OwnPort port_{OwnPort::kReserved};
};

TEST_F(InfoOfNode, NamesTheProgramItsConfigurationAndItsSupervisor) {
  boot();
  node_->process.executable = "/opt/skein/skein-server";
  node_->process.config_file = "/etc/skein.conf";
  node_->process.supervised = "systemd";
  EXPECT_EQ(info("executable"), "/opt/skein/skein-server");
  EXPECT_EQ(info("config_file"), "/etc/skein.conf");
  EXPECT_EQ(info("process_supervised"), "systemd");
  EXPECT_EQ(figure("process_id"), ::getpid());
}

TEST_F(InfoOfNode, NamesTheBuild) {
  boot();
  node_->process.build = {.commit = "0123abcd", .modified = true, .time = "2024-05-06T07:08:09Z"};
  EXPECT_EQ(info("redis_git_sha1"), "0123abcd");
  EXPECT_EQ(info("redis_git_dirty"), "1");
  EXPECT_EQ(info("skein_commit_time"), "2024-05-06T07:08:09Z");
  EXPECT_EQ(info("redis_build_id"), build_id(node_->process.build));
  EXPECT_EQ(info("mem_allocator"), allocator_name());
}

TEST_F(InfoOfNode, NamesTheMachine) {
  boot();
  utsname name{};
  ASSERT_EQ(::uname(&name), 0);
  EXPECT_EQ(info("os"), fmt::format("{} {} {}", name.sysname, name.release, name.machine));
  EXPECT_EQ(info("multiplexing_api"), "epoll");
  EXPECT_EQ(figure("total_system_memory"), ::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
}

// Sentinels tell a restart by it.
TEST_F(InfoOfNode, TheRunIdStaysUntilTheNextStart) {
  boot();
  const std::string first = info("run_id");
  EXPECT_EQ(first.size(), 40U);
  EXPECT_EQ(first.find_first_not_of("0123456789abcdef"), std::string::npos);
  EXPECT_EQ(run("CONFIG RESETSTAT; DEBUG CHANGE-REPL-ID"), "+OK; +OK");
  EXPECT_EQ(info("run_id"), first);
  boot();
  EXPECT_NE(info("run_id"), first);
}

TEST_F(InfoOfNode, TheTimeIsTheWallClocksAndTheUptimeBeginsWithTheNode) {
  const MonoTime before_start = read_boot_clock();
  boot();
  const std::int64_t before = read_wall_micros();
  const InfoFacts facts = node_->actions->info_facts();
  EXPECT_GE(facts.wall_micros, before);
  EXPECT_LE(facts.wall_micros, read_wall_micros());
  EXPECT_GE(facts.uptime_seconds, 0);
  EXPECT_LE(seconds{facts.uptime_seconds}, read_boot_clock() - before_start);
}

TEST_F(InfoOfNode, ListsWhereTheNodeListens) {
  boot({{"bind", "127.0.0.1"}, {"port", port_.text()}, {"unixsocket", "node.sock"}});
  ASSERT_TRUE(node_->acceptor.listen());
  EXPECT_EQ(info("listener0"), "name=tcp,bind=127.0.0.1,port=" + port_.text());
  EXPECT_EQ(info("listener1"), "name=unix,bind=node.sock");
  EXPECT_EQ(info("listener2"), "(none)");
}

TEST_F(InfoOfNode, CountsConnectionsThatWereTakenAndRefused) {
  boot({{"bind", "127.0.0.1"}, {"port", port_.text()}, {"maxclients", "2"}});
  ASSERT_TRUE(node_->acceptor.listen());
  Wire& first = wire(port_.dial());
  EXPECT_EQ(first.call("PING"), "+PONG");
  EXPECT_EQ(wire(port_.dial()).call("PING"), "+PONG");
  EXPECT_EQ(wire(port_.dial()).next(), "-ERR max number of clients reached");
  const std::string stats = first.call("INFO stats");
  EXPECT_EQ(field_of(stats, "total_connections_received"), "2");
  EXPECT_EQ(field_of(stats, "rejected_connections"), "1");
  EXPECT_EQ(first.call("CONFIG RESETSTAT"), "+OK");
  EXPECT_EQ(node_->actions->info_facts().connections_received, 0U);
  EXPECT_EQ(node_->actions->info_facts().connections_rejected, 0U);
}

TEST_F(InfoOfNode, CountsTheBytesOfClientsInEachDirection) {
  boot();
  EXPECT_EQ(run("SET key value"), "+OK");
  EXPECT_EQ(run("GET key"), "value");
  const InfoFacts facts = node_->actions->info_facts();
  EXPECT_EQ(facts.net_input_bytes, Wire::encode("SET key value; GET key").size());
  EXPECT_EQ(facts.net_output_bytes, std::string("+OK\r\n$5\r\nvalue\r\n").size());
  EXPECT_EQ(facts.writes, 2U);
  node_->actions->reset_statistics();
  EXPECT_EQ(node_->actions->info_facts().net_input_bytes, 0U);
  EXPECT_EQ(node_->actions->info_facts().net_output_bytes, 0U);
}

TEST_F(InfoOfNode, UsedMemoryFollowsTheDataAndThePeakStays) {
  constexpr std::int64_t kMegabyte = 1'000'000;
  boot();
  const std::int64_t empty = figure("used_memory");
  ASSERT_EQ(run("DEBUG POPULATE 400 key 10000"), "+OK");
  const std::int64_t full = figure("used_memory");
  EXPECT_GT(full, empty + 3 * kMegabyte);
  ASSERT_EQ(run("FLUSHALL SYNC"), "+OK");
  EXPECT_LT(figure("used_memory"), empty + kMegabyte);
  EXPECT_GE(figure("used_memory_peak"), full);
}

TEST_F(InfoOfNode, MemoryAtTheStartAndResidentMemoryAreBytes) {
  boot();
  node_->process.startup_memory = 123'456;
  EXPECT_EQ(info("used_memory_startup"), "123456");
  const std::int64_t resident = figure("used_memory_rss");
  EXPECT_GT(resident, 1'000'000);
  EXPECT_EQ(resident % ::sysconf(_SC_PAGESIZE), 0);
}

TEST_F(InfoOfNode, RepliesThatNobodyReadsAreShownAsNotCountedForEviction) {
  boot();
  ASSERT_EQ(run("DEBUG POPULATE 1 key 10000"), "+OK");
  EXPECT_LT(figure("mem_not_counted_for_evict"), 500'000);
  Wire& deaf = client();
  for (int i = 0; i < 200; ++i) deaf.send("GET key:0");
  EXPECT_TRUE(wait_for([&] { return figure("mem_not_counted_for_evict") > 1'000'000; }));
  deaf.hang_up();
  EXPECT_TRUE(wait_for([&] { return figure("mem_not_counted_for_evict") < 500'000; }));
}

TEST_F(InfoOfNode, ProcessorTimeIsTheSystemsFigureInSeconds) {
  boot();
  const rusage before = usage_of(RUSAGE_SELF);
  const rusage thread_before = usage_of(RUSAGE_THREAD);
  const InfoFacts facts = node_->actions->info_facts();
  EXPECT_GE(facts.cpu_user, seconds_in(before.ru_utime));
  EXPECT_LE(facts.cpu_user, seconds_in(usage_of(RUSAGE_SELF).ru_utime));
  EXPECT_GE(facts.cpu_system, seconds_in(before.ru_stime));
  EXPECT_LE(facts.cpu_system, seconds_in(usage_of(RUSAGE_SELF).ru_stime));
  EXPECT_GE(facts.cpu_user_main_thread, seconds_in(thread_before.ru_utime));
  EXPECT_LE(facts.cpu_user_main_thread, seconds_in(usage_of(RUSAGE_THREAD).ru_utime));
  EXPECT_DOUBLE_EQ(facts.cpu_user_children, seconds_in(usage_of(RUSAGE_CHILDREN).ru_utime));
  EXPECT_DOUBLE_EQ(facts.cpu_system_children, seconds_in(usage_of(RUSAGE_CHILDREN).ru_stime));
}

TEST_F(InfoOfNode, AShutdownThatWaitsShowsItsTimeLeftInMilliseconds) {
  boot({{"shutdown-timeout", "1000"}});
  online_replica();
  ASSERT_EQ(run("SET a 1"), "+OK");
  EXPECT_EQ(info("shutdown_in_milliseconds"), "(none)");
  waiting_client("SHUTDOWN");
  EXPECT_GT(figure("shutdown_in_milliseconds"), 500'000);
  EXPECT_LE(figure("shutdown_in_milliseconds"), 1'000'000);
  ASSERT_EQ(run("SHUTDOWN ABORT"), "+OK");
  EXPECT_EQ(info("shutdown_in_milliseconds"), "(none)");
}

TEST_F(InfoOfNode, AResignedPrimaryShowsASecondAtLeastWhileItRefusesWrites) {
  boot();
  EXPECT_EQ(info("master_resigned_seconds_left"), "(none)");
  WriteFence& write_fence = node_->sentinels.write_fence();
  write_fence.take_effect(read_boot_clock() + seconds{1000});
  EXPECT_GT(figure("master_resigned_seconds_left"), 500);
  EXPECT_LE(figure("master_resigned_seconds_left"), 1030);
  write_fence.take_effect(read_boot_clock() - WriteFence::kRefusesFor - seconds{5});
  EXPECT_EQ(info("master_resigned_seconds_left"), "1");
}

TEST_F(InfoOfNode, ResetstatForgetsSyncsAndKeepsTheReplicas) {
  boot();
  online_replica();
  EXPECT_EQ(info("sync_full"), "1");
  EXPECT_GT(figure("total_net_repl_output_bytes"), 0);
  EXPECT_EQ(info("total_forks"), "1");
  ASSERT_EQ(run("CONFIG RESETSTAT"), "+OK");
  EXPECT_EQ(info("sync_full"), "0");
  EXPECT_EQ(info("total_net_repl_output_bytes"), "0");
  EXPECT_EQ(info("total_forks"), "0");
  EXPECT_EQ(info("connected_slaves"), "1");
}

using InfoOfMember = MemberTest;

TEST_F(InfoOfMember, CountsTheLinksOfTheBusApartFromClients) {
  boot_member();
  EXPECT_EQ(info("redis_mode"), "cluster");
  EXPECT_EQ(info("cluster_connections"), "0");
  EXPECT_EQ(info("mem_cluster_links"), "0");
  Wire& link = wire(ours_.bus.dial());
  ASSERT_TRUE(wait_for([&] { return info("cluster_connections") == "1"; }));
  EXPECT_GT(figure("mem_cluster_links"), 0);
  EXPECT_EQ(info("connected_clients"), "1");
  link.hang_up();
  EXPECT_TRUE(wait_for([&] { return info("cluster_connections") == "0"; }));
}

}  // namespace
}  // namespace skein
