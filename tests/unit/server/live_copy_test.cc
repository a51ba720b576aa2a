// Tests the decisions of --copy that need no server.
#include <gtest/gtest.h>

#include <skein/cluster/topology/slot_ranges.h>

#include "copy/command_kinds.h"
#include "copy/cutover_request.h"
#include "copy/marker.h"
#include "copy/node_status.h"
#include "copy/plan.h"
#include "copy/selection.h"
#include "copy/worker_signs.h"

namespace skein::copy {
namespace {

NodeStatus status_with(const std::string& lines) {
  return *parse_node_status("run_id:a\r\nrole:master\r\nmaster_replid:r\r\n# Commandstats\r\n" + lines);
}

TEST(CopyStatus, IsParsedFromInfo) {
  const NodeStatus status = status_with(
      "cmdstat_xgroup|create:calls=3,usec=1,rejected_calls=7,failed_calls=1\r\ndb2:keys=5,expires=2\r\n"
      "db3:keys=0,expires=0\r\nmaxmemory:100\r\nused_memory:120\r\nblocked_clients:1\r\ntotal_blocking_keys:0\r\n");
  EXPECT_EQ(status.count_calls(changes_stream_silently), 3U);
  EXPECT_EQ(status.commands.at("xgroup|create").failed, 1U);
  ASSERT_EQ(status.databases.size(), 1U);
  EXPECT_EQ(status.databases.at(2).expiring, 2U);
  EXPECT_EQ(status.free_memory, 0U);
  EXPECT_FALSE(status.has_blocked_clients) << "the client is in WAIT";
  EXPECT_FALSE(parse_node_status("run_id:a\r\nrole:master\r\n")) << "rule 6 needs the counters";
}

TEST(CopyStatus, EventsThatNeedARescan) {
  const NodeStatus before = status_with("cmdstat_get:calls=5\r\n");
  EXPECT_EQ(find_discontinuity(before, status_with("cmdstat_get:calls=6\r\n")), "");
  for (const char* const change : {"run_id:b", "role:slave", "master_replid:s", "cmdstat_get:calls=4"})
    EXPECT_NE(find_discontinuity(before, status_with(std::string("cmdstat_get:calls=5\r\n") + change)), "")
        << change;
  EXPECT_EQ(find_bulk_change(before, status_with("cmdstat_swapdb:calls=1")), "it has run SWAPDB");
}

TEST(CopyStatus, QuietTimeRestartsWithEachChange) {
  QuietTime time;
  const MonoTime start{};
  time.observe(0, false, start);
  EXPECT_TRUE(time.has_lasted(seconds{5}));
  time.observe(0, true, start + seconds{1});
  time.observe(1, false, start + seconds{2});
  time.observe(1, false, start + seconds{6});
  EXPECT_FALSE(time.has_lasted(seconds{5}));
  time.observe(1, false, start + seconds{7});
  EXPECT_TRUE(time.has_lasted(seconds{5}));
}

TEST(CopyCommands, AreClassifiedByTheirSpecs) {
  const CommandKinds kinds;
  for (const char* const name : {"function|load", "xgroup", "xnack", "json.set", "bf.add", "hsetex"})
    EXPECT_TRUE(kinds.knows(name) && kinds[name].is_write) << name;
  EXPECT_FALSE(kinds["eval"].is_write) << "the commands that it calls are counted";
  EXPECT_TRUE(kinds["brpop"].is_blocking);
  EXPECT_TRUE(kinds["unheard.of"].is_write);
  EXPECT_TRUE(kinds["rename"].has_several_keys && !kinds["set"].has_several_keys);
}

TEST(CopyMarker, RemembersTheSourceAndTheFence) {
  const SlotBitmap low = *parse_slot_ranges("0-99");
  const SlotBitmap high = *parse_slot_ranges("100-16383");
  const Marker written{{{"a", 100, low}, {"b", 9000, high}}, {{"a", {"1", "0"}}}, "--match \"a 1 2\""};
  const Marker marker = Marker::parse(written.text() + "unfenced c 1 2 3\nsource\n\xff");
  EXPECT_EQ(marker.text(), written.text());
  EXPECT_EQ(marker.find_lost_keys({{"a", 0, low}, {"b", 9000, high}}), "") << "a flush is copied";
  EXPECT_EQ(marker.find_lost_keys({{"c", 50, low}, {"b", 9000, high}}), "");
  EXPECT_NE(marker.find_lost_keys({{"c", 49, low}, {"b", 9000, high}}), "");
  EXPECT_EQ(marker.find_lost_keys({{"b", 9100, low | high}}), "") << "a shard was removed";
}

TEST(CopyStatus, OnlyRedis6LetsScriptsPassTheFence) {
  EXPECT_FALSE(status_with("redis_version:6.2.6\r\n").has_unfenced_scripts());
  for (const std::string sign : {"cmdstat_evalsha:calls=1\r\n", "number_of_cached_scripts:1\r\n"}) {
    EXPECT_TRUE(status_with(sign + "redis_version:6.2.6\r\n").has_unfenced_scripts());
    EXPECT_FALSE(status_with(sign + "redis_version:7.0.0\r\n").has_unfenced_scripts());
  }
  EXPECT_TRUE(status_with("redis_version:6.0.16\r\n").is_before(6, 2));
  EXPECT_FALSE(status_with("redis_version:10.0.0\r\n").is_before(7, 0));
}

TEST(CopySelection, ExcludesWinOverMatches) {
  CopyOptions options;
  const Selection selection(options);
  EXPECT_EQ(selection.text(), "all keys");
  EXPECT_EQ(selection.target_db(3), 3);
  options.matches = {"*"};
  EXPECT_TRUE(selection.has_key(""));
  options.source_dbs = {5, 2};
  options.matches = {"b*", "a*"};
  options.excludes = {"*\n"};
  EXPECT_TRUE(selection.has_key("a1") && selection.has_key("b") &&
              selection.has_key("skein:copy-in-progress"));
  EXPECT_FALSE(selection.has_key("c") || selection.has_key("a\n") || selection.has_database(0));
  EXPECT_EQ(selection.target_db(5), 0);
  EXPECT_EQ(selection.text(), R"(--source-db 2,5 --match "a*" --match "b*" --exclude "*\n")");
}

TEST(CopyRequest, LapsesTogetherWithItsOverride) {
  const MonoTime start{};
  CutoverRequest request(false);
  request.on_signal(start);
  EXPECT_TRUE(request.is_pending() && !request.is_forced());
  request.on_held_by_workers();
  EXPECT_FALSE(request.lapse(start + seconds{59}));
  EXPECT_TRUE(request.lapse(start + seconds{60}));
  EXPECT_FALSE(request.is_pending());
  request.on_signal(start + seconds{70});
  EXPECT_FALSE(request.is_forced()) << "this is the first signal of a new request";
  request.on_signal(start + seconds{71});
  EXPECT_TRUE(request.is_forced());
  EXPECT_TRUE(request.lapse(start + seconds{200}));
  EXPECT_FALSE(request.is_forced());
}

TEST(CopyRequest, OfTheCommandLineNeverLapses) {
  CutoverRequest request(true);
  EXPECT_FALSE(request.lapse(MonoTime{} + seconds{999}) || request.wants_input());
  request.on_held_by_workers();
  EXPECT_TRUE(request.wants_input());
  request.on_signal({});
  EXPECT_TRUE(request.is_forced());
}

TEST(CopyRequest, AsksAboutWorkersAtATerminal) {
  CutoverRequest request(false);
  for (const char* const line :
       {"", "force", "yes", "cutover now", "cutover", "", "cutover", "cutover", "yes"}) {
    static_cast<void>(request.on_line(line, true, {}));
    EXPECT_FALSE(request.is_pending()) << line;
  }
  EXPECT_TRUE(request.on_line(" Cutover ", true, {}).contains("workers stopped?"));
  EXPECT_EQ(request.on_line("yes", true, {}), "");
  EXPECT_NE(request.on_line("cutover", true, {}), "");
  EXPECT_TRUE(request.is_pending() && !request.is_forced());
  EXPECT_EQ(request.on_line("force", true, {}), "");
  EXPECT_TRUE(request.is_forced());
}

TEST(CopyWorkers, ShowInClientList) {
  std::vector<std::string> workers;
  for (const ClientConnection& connection :
       parse_client_list("id=1 addr=a:1 laddr=x:1 name= flags=N db=2 cmd=brpop\n"
                         "id=2 addr=a:2 name=bull:cQ== flags=N db=0 cmd=client\n"
                         "id=3 addr=a:3 name= flags=b db=0 cmd=xread\n"
                         "id=4 addr=a:4 name= flags=b db=0 cmd=wait\n"
                         "id=5 addr=a:5 name= flags=M db=0 cmd=lpop\n"
                         "id=6 addr=a:6 name= flags=N db=0 cmd=client|list\n"))
    workers.push_back(describe_worker(connection));
  EXPECT_EQ(workers, (std::vector<std::string>{"a:1 (last command BRPOP)",
                                               R"(a:2 (name "bull:cQ==", last command CLIENT))",
                                               "a:3 (last command XREAD)", ""}));
}

TEST(CopyWorkers, EachSignHoldsUpTheCutover) {
  using Observation = WorkerSigns::Observation;
  const MonoTime start{};
  for (const Observation& sign :
       {Observation{.pops = {{"rpoplpush", 1}}}, Observation{.has_blocked_clients = true},
        Observation{.connections = {"a:1"}}, Observation{.heartbeats = {"host:1"}}}) {
    WorkerSigns workers;
    workers.observe({}, start);
    EXPECT_TRUE(workers.have_stopped());
    workers.observe(sign, start + seconds{1});
    EXPECT_FALSE(workers.have_stopped());
    EXPECT_NE(workers.describe(), "");
    workers.observe({.pops = sign.pops}, start + seconds{6});
    EXPECT_TRUE(workers.have_stopped());
  }
}

TEST(CopyWriters, AnUnchangedValueWasWrittenInAnotherDatabase) {
  const MonoTime start{};
  WriterSigns writers;
  writers.on_announced("shared", 1, start);
  writers.on_announced("shared", 1, start + seconds{1});
  writers.observe({}, start + seconds{2});
  EXPECT_TRUE(writers.have_stopped());
  writers.on_announced("shared", 2, start + seconds{2});
  writers.observe({{"xgroup|create", 1}}, start + seconds{3});
  EXPECT_FALSE(writers.have_stopped());
  EXPECT_EQ(writers.take_description(),
            R"(These keys keep changing: "shared". These write commands keep running: XGROUP CREATE)");
}

TEST(CopyPlan, AdvisesDowntimeOnlyIfThatSuffices) {
  Plan plan;
  EXPECT_TRUE(plan.verdict());
  plan.add_obstacle("Allow tracking", "stop the writers");
  EXPECT_EQ(plan.verdict().error().message(), "Allow tracking, or stop the writers");
  plan.add_obstacle("the target has keys.");
  EXPECT_EQ(plan.verdict().error().message(),
            "there are 2 obstacles:\n  - Allow tracking\n  - the target has keys");
}

TEST(CopyPlan, RefusesOnlyKeysThatCannotFit) {
  const std::vector<Capacity> shards{{100, 8192}, {300, 8192}};
  EXPECT_EQ(decide_fit(200, 0, shards), Fit::kFits);
  EXPECT_EQ(decide_fit(900, 400, shards), Fit::kMayNotFit);
  EXPECT_EQ(decide_fit(900, 401, shards), Fit::kDoesNotFit);
  EXPECT_EQ(decide_fit(900, 900, {{100, 8192}, {UINT64_MAX, 8192}}), Fit::kMayNotFit);
  EXPECT_EQ(decide_fit(900, 900, {{UINT64_MAX, 16384}}), Fit::kNoLimit);
}

}  // namespace
}  // namespace skein::copy
