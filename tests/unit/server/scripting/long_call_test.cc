// A call that runs long on a whole node: who is served meanwhile, and what waits for its end.
#include <skein/command/table/spec.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/dispatch/nested_calls.h>

#include "peers/cluster_fixture.h"

namespace skein {
namespace {

// The test lets the work end.
bool toil_may_end = false;
int toil_slices = 0;

// TOIL key slices [killable]: sets the key to "begun" in its first slice and to "done" in its last.
void toil_on(Call& call) {
  Services& services = services_of(call);
  const bool is_killable = call.size() > 3;
  std::int64_t slices = *call.integer(2);
  RunningScript work{.call = call, .name = "toil", .has_written = !is_killable};
  {
    NestedCalls nested(services.dispatcher, call);
    const auto set = [&](std::string_view value) {
      Output unheard;
      ReplyWriter reply(unheard);
      const std::string_view words[] = {"SET", call.arg(1), value};
      if (!is_killable) nested.run(*services.commands.find("SET"), words, reply, nested.effects());
    };
    set("begun");
    for (++toil_slices; !toil_may_end && !work.is_killed && --slices != 0; ++toil_slices) {
      if (!services.long_calls->yield_and_wait(work)) break;
    }
    set("done");
  }
  work.is_killed ? call.reply.error("ERR killed") : call.reply.ok();
}

void toil(Call& call) { services_of(call).long_calls->run(call, toil_on); }
void end_toil(Call& call) {
  RunningScript* const work = services_of(call).long_calls->work();
  call.reply.integer(work != nullptr && (work->is_killed = !work->has_written) ? 1 : 0);
}

constexpr CommandSpec kToil{.name = "TOIL", .arity = -3, .traits = {.compiles = true}, .handler = toil};
constexpr CommandSpec kEndToil{.name = "ENDTOIL", .arity = 1, .flags = flag::kAllowBusy, .handler = end_toil};

class ALongCall : public MemberTest {
 protected:
  ALongCall() : specs_(commands_.begin(), commands_.end()) {
    specs_.insert(specs_.end(), {&kToil, &kEndToil});
    commands_ = specs_;
    toil_may_end = false;
    toil_slices = 0;
  }

  Wire& begin_toil(std::string_view request = "TOIL k 0") {
    Wire& worker = client();
    worker.send(request);
    wait_for([&] { return node_->turn.is_held(); });
    return worker;
  }
  void let_it_end() {
    toil_may_end = true;
    wait_for([&] { return !node_->turn.is_held(); });
    run_ready();
  }
  [[nodiscard]] std::uint64_t keys() const { return node_->keyspace.total_keys(); }

  std::vector<const CommandSpec*> specs_;
};

TEST_F(ALongCall, ThatEndsInItsFirstSliceHoldsNobody) {
  boot();
  EXPECT_EQ(run("TOIL k 1; GET k"), "+OK; done");
  EXPECT_EQ(toil_slices, 1);
}

TEST_F(ALongCall, IsSeenByOthersOnlyAsAWhole) {
  boot();
  Wire& worker = begin_toil("TOIL k 0; PING");
  Wire& reader = waiting_client("GET k");
  let_it_end();
  EXPECT_EQ(reader.next(), "done");
  EXPECT_EQ(worker.next(2), "+OK; +PONG");
}

TEST_F(ALongCall, KeepsOutTheRestOfItsOwnBatch) {
  boot();
  Wire& worker = client();
  Wire& reader = client();
  run_ready();  // the two sockets are all that is ready then, in the order of their sends
  worker.send("TOIL k 0");
  reader.send("GET k");
  EXPECT_TRUE(reader.is_quiet());
  let_it_end();
  EXPECT_EQ(reader.next(), "done");
}

TEST_F(ALongCall, HasOthersRefusedFromTheThresholdOn) {
  boot({{"busy-reply-threshold", "30"}});
  begin_toil();
  const std::string busy =
      "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.";
  EXPECT_EQ(run("GET k"), "-" + busy);
  EXPECT_EQ(run("MULTI; PING; EXEC"),
            "+OK; -" + busy + "; -EXECABORT Transaction discarded because of: " + busy);
  let_it_end();
  EXPECT_EQ(run("PING"), "+PONG");
}

TEST_F(ALongCall, IsKilledByAnotherClientAndCountsAsFailed) {
  boot();
  Wire& worker = begin_toil("TOIL k 0 killable");
  EXPECT_EQ(run("ENDTOIL"), ":1");
  EXPECT_EQ(worker.next(), "-ERR killed");
  EXPECT_EQ(run("ENDTOIL"), ":0");
  EXPECT_THAT(field_of(run("INFO commandstats"), "cmdstat_toil"), testing::EndsWith("failed_calls=1"));
}

TEST_F(ALongCall, ThatHasWrittenEndsThoughItsClientHasGone) {
  boot();
  // With a reply unread the connection is broken, and not only ended.
  begin_toil("PING; TOIL k 0").hang_up();
  EXPECT_EQ(run("ENDTOIL"), ":0");
  let_it_end();
  EXPECT_EQ(run("GET k"), "done");
  EXPECT_EQ(info("connected_clients"), "1");
}

TEST_F(ALongCall, InATransactionPausesWithAllOfIt) {
  boot();
  Wire& worker = begin_toil("MULTI; TOIL k 0; SET k behind; EXEC");
  Wire& reader = waiting_client("GET k");
  let_it_end();
  EXPECT_EQ(reader.next(), "behind");
  EXPECT_EQ(worker.next(4), "+OK; +QUEUED; +QUEUED; +OK +OK");
}

TEST_F(ALongCall, ReachesAReplicaAsOneUnitWhenItEnds) {
  boot();
  Wire& replica = online_replica();
  begin_toil();
  EXPECT_TRUE(replica.is_quiet());
  let_it_end();
  EXPECT_EQ(replica.next(5), "SELECT 0; MULTI; SET k begun; SET k done; EXEC");
}

TEST_F(ALongCall, LetsAWaitAskReplicasMeanwhile) {
  boot();
  Wire& replica = online_replica();
  Wire& writer = client();
  Wire& worker = client();
  run_ready();  // the two sockets are all that is ready then, in the order of their sends
  writer.send("SET a 1; WAIT 1 0");
  worker.send("TOIL k 0 killable");
  wait_for([&] { return node_->turn.is_held(); });
  EXPECT_EQ(replica.next(3), "SELECT 0; SET a 1; REPLCONF GETACK *");
}

TEST_F(ALongCall, LetsPostponedWorkGoBeforeTheNextOne) {
  boot();
  begin_toil("TOIL k 0 killable");
  waiting_client("TOIL k 0 killable");
  std::optional<bool> was_held;
  node_->turn.postpone([&] { was_held = node_->turn.is_held(); });
  ASSERT_EQ(run("ENDTOIL"), ":1");
  wait_for([&] { return was_held.has_value() && node_->turn.is_held(); });
  EXPECT_EQ(was_held, false);
}

TEST_F(ALongCall, KeepsExpirySnapshotsAndEvictionAway) {
  boot({{"hz", "500"}, {"maxmemory-policy", "allkeys-random"}});
  begin_toil("SET brief 1 PX 1; TOIL k 0");
  const UnixMillis began = node_->keyspace.context().now;
  node_->cron.start();
  wait_for([&] { return read_wall_clock() > began + milliseconds{20}; });
  EXPECT_EQ(node_->keyspace.context().now, began);
  EXPECT_EQ(keys(), 2U);
  EXPECT_FALSE(node_->snapshots.may_start());
  EXPECT_FALSE(node_->memory_owner->may_evict());
  let_it_end();
  wait_for([&] { return keys() == 1; });
  EXPECT_TRUE(node_->snapshots.may_start());
}

TEST_F(ALongCall, LetsAClientThatWaitsForAKeyBeServedOnlyAfterIt) {
  boot();
  Wire& waiter = waiting_client("BLPOP list 0");
  Wire& worker = begin_toil("TOIL k 0 killable");
  const std::string_view push[] = {"RPUSH", "list", "a"};
  Prepared request{.arguments = push};
  node_->dispatcher.prepare(request, 0);
  Session script(0, nullptr);
  node_->dispatcher.apply(script, request);
  EXPECT_EQ(run("HELLO 9"), "-NOPROTO unsupported protocol version");
  EXPECT_TRUE(waiter.is_quiet());
  let_it_end();
  EXPECT_EQ(worker.next(), "+OK");
  EXPECT_EQ(waiter.next(), "list a");
}

TEST_F(ALongCall, IsNotSavedHalfwayByShutdown) {
  boot({{"busy-reply-threshold", "1"}});
  begin_toil();
  EXPECT_EQ(code_of(run("SHUTDOWN SAVE")), "-BUSY");
  EXPECT_FALSE(std::filesystem::exists("dump.rdb"));
}

TEST_F(ALongCall, OnAReplicaHoldsThePrimarysStream) {
  boot();
  Wire& link = be_primary();
  Wire& worker = begin_toil("TOIL k 0 killable");
  link.send("DEL theirs");
  EXPECT_TRUE(worker.is_quiet());
  EXPECT_EQ(keys(), 1U);
  let_it_end();
  wait_for([&] { return keys() == 0; });
}

TEST_F(ALongCall, KeepsAKeyThatMigrateHasBroughtOver) {
  boot();
  const OwnPort port;
  ASSERT_EQ(run("SET a 1"), "+OK");
  Wire& mover = waiting_client("MIGRATE " + port.words() + " a 0 100000");
  Wire& target = accept(port);
  target.next(2);
  begin_toil("TOIL k 0 killable");
  target.write("+OK\r\n+OK\r\n");
  EXPECT_TRUE(mover.is_quiet());
  EXPECT_EQ(keys(), 1U);
  let_it_end();
  EXPECT_EQ(mover.next(), "+OK");
  EXPECT_EQ(keys(), 0U);
}

TEST_F(ALongCall, LetsTheBusBeServedAndALostSlotKeepItsKeysUntilTheEnd) {
  boot_two_primaries();
  ASSERT_EQ(run("SET b 1"), "+OK");  // slot 3300
  Wire& listener = client();
  listener.call("SUBSCRIBE news");
  begin_toil("TOIL k 0 killable");
  run_there("PUBLISH news heard");
  EXPECT_EQ(listener.next(), "message news heard");

  const std::uint64_t revision = node_->cluster->node().topology().slots_revision();
  ASSERT_EQ(run_there("CLUSTER SETSLOT 3300 IMPORTING " + ours_.id), "+OK");
  ASSERT_EQ(run_there("CLUSTER SETSLOT 3300 NODE " + theirs_.id), "+OK");
  wait_for([&] { return node_->cluster->node().topology().slots_revision() != revision; });
  EXPECT_EQ(keys(), 1U);
  let_it_end();
  EXPECT_EQ(keys(), 0U);
  EXPECT_EQ(code_of(run("GET b")), "-MOVED");
}

}  // namespace
}  // namespace skein
