// Tests the decisions of --copy that need no server.
#include <gtest/gtest.h>

#include <skein/cluster/topology/slot_ranges.h>

#include "copy/command_kinds.h"
#include "copy/marker.h"
#include "copy/node_status.h"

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
  for (const char* const name : {"function|load", "xnack", "json.set", "bf.add", "hsetex"})
    EXPECT_TRUE(kinds.knows(name) && kinds[name].is_write) << name;
  EXPECT_FALSE(kinds["eval"].is_write) << "the commands that it calls are counted";
  EXPECT_TRUE(kinds["brpop"].is_blocking);
  EXPECT_TRUE(kinds["unheard.of"].is_write);
  EXPECT_TRUE(kinds["rename"].has_several_keys && !kinds["set"].has_several_keys);
}

TEST(CopyMarker, RemembersTheSourceAndTheFence) {
  const SlotBitmap low = *parse_slot_ranges("0-99");
  const SlotBitmap high = *parse_slot_ranges("100-16383");
  const Marker written{{{"a", 100, low}, {"b", 9000, high}}, {{"a", {"1", "0"}}}};
  const Marker marker = Marker::parse(written.text() + "unfenced c 1 2 3\nsource\n\xff");
  EXPECT_EQ(marker.text(), written.text());
  EXPECT_EQ(marker.find_lost_keys({{"a", 0, low}, {"b", 9000, high}}), "") << "a flush is copied";
  EXPECT_EQ(marker.find_lost_keys({{"c", 50, low}, {"b", 9000, high}}), "");
  EXPECT_NE(marker.find_lost_keys({{"c", 49, low}, {"b", 9000, high}}), "");
  EXPECT_EQ(marker.find_lost_keys({{"b", 9100, low | high}}), "") << "a shard was removed";
}

}  // namespace
}  // namespace skein::copy
