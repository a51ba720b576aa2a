// Each scenario gives the right answer with the product's DatasetHistory, and a wrong one with a bug that the
// server once had.
#include <gtest/gtest.h>

#include <skein/base/random.h>
#include <skein/cluster/node/rules/replacement.h>
#include <skein/replication/dataset_history.h>

#include "planted_bugs.h"

namespace skein::sim {
namespace {

// A standalone server whose files end at offset 100 of the stream `original`.
struct RestartedServer {
  Random random{1};
  ReplicationId original = make_unversioned_id(random);
  History history = History::begin(random);
  ReplicationLog log{1024};
  DatasetHistory dataset{
      {.history = history, .log = log, .random = random, .count_changes = [] { return 0; }}};

  void load(bool is_exact, bool is_replica) {
    log.restart({100});
    log.open();
    dataset.on_loaded({.id = original, .offset = {100}, .is_exact = is_exact}, {.is_replica = is_replica});
  }
  // Returns whether the server would keep a copy at a full sync from a replica that was promoted at offset
  // 100.
  bool keeps_copy() {
    const DataStamp promoted{make_unversioned_id(random), {500}, {500}};
    const IncomingData incoming{.position = DatasetPosition::of(promoted, {{original, {100}, true}}),
                                .keys = 1};
    return decide_replacement({.position = dataset.outgoing_position(), .keys = 1}, incoming) !=
           Replacement::kNoCopy;
  }
};

void expect_caught(std::string_view bug, bool (*is_right)(RestartedServer&)) {
  for (const bool is_planted : {false, true}) {
    planted.history_bug = is_planted ? bug : "";
    RestartedServer server;
    EXPECT_NE(is_right(server), is_planted)
        << bug << (is_planted ? " is not caught" : " appears without the bug");
  }
  planted.history_bug = {};
}

TEST(PlantedHistoryBugs, UnchangedDataKeepsItsLoadedPosition) {
  expect_caught("forget_loaded_position", [](RestartedServer& server) {
    server.load(false, false);
    return !server.keeps_copy();
  });
}

TEST(PlantedHistoryBugs, InfoNamesTheEndOfAnUnsealedAof) {
  expect_caught("forget_unsealed_origin", [](RestartedServer& server) {
    server.load(false, false);
    return server.dataset.info().origin == History::Former{server.original, {100}};
  });
}

TEST(PlantedHistoryBugs, PublishedMessagesAreNotLostWrites) {
  expect_caught("count_messages_as_writes", [](RestartedServer& server) {
    server.load(true, true);
    server.dataset.on_continued(server.original, {}, {});
    server.log.append("PUBLISH __sentinel__:hello text\r\n");
    return !server.keeps_copy();
  });
}

TEST(PlantedHistoryBugs, ASyncFromARestartedPrimaryBringsNoNewWrites) {
  expect_caught("ignore_restart_of_primary", [](RestartedServer& server) {
    server.dataset.on_replaced({.id = make_unversioned_id(server.random),
                                .offset = {140},
                                .last_write = ReplOffset{100},
                                .former = History::Former{server.original, {100}}},
                               false);
    server.log.restart({140});
    return !server.keeps_copy();
  });
}

}  // namespace
}  // namespace skein::sim
