// A call that runs long on a whole node: who is served meanwhile, and what waits for its end.
#include <skein/command/spec.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/dispatch/nested_calls.h>

#include "../../net/free_port.h"
#include "rooms_fixture.h"

namespace skein {
namespace {

// The test lets the work end.
bool toil_may_end = false;
int toil_slices = 0;

// TOIL key slices [killable]: sets the key to "begun" in its first slice and to "done" in its last.
class Toil final : public LongWork {
 public:
  explicit Toil(Call& call) : slices_(*call.integer(2)), is_killable_(call.size() > 3) {}

  bool go_on(Call& call) override {
    ++toil_slices;
    if (std::exchange(is_first_, false) && !is_killable_) set(call, "begun");
    if (is_killed_) {
      call.reply.error("ERR killed");
      return true;
    }
    if (!toil_may_end && --slices_ != 0) return false;
    if (!is_killable_) set(call, "done");
    call.reply.ok();
    return true;
  }
  [[nodiscard]] std::string_view refusal() const override { return "BUSY toiling"; }
  bool kill() override { return is_killed_ = is_killable_; }

 private:
  static void set(Call& call, std::string_view value) {
    Services& services = services_of(call);
    const std::string_view words[] = {"SET", call.arg(1), value};
    NestedCalls(services.dispatcher, call).run(*services.commands.resolve(words), words);
  }

  std::int64_t slices_;
  bool is_killable_;
  bool is_first_ = true;
  bool is_killed_ = false;
};

void toil(Call& call) { services_of(call).long_calls->run(call, std::make_unique<Toil>(call)); }
void end_toil(Call& call) {
  LongWork* const work = services_of(call).long_calls->work();
  call.reply.integer(work != nullptr && work->kill() ? 1 : 0);
}

constexpr CommandSpec kToil{.name = "TOIL",
                            .arity = -3,
                            .flags = flag::kMayReplicate,
                            .keys = {key_at(1, key_use::kOverwrite)},
                            .handler = toil};
constexpr CommandSpec kEndToil{.name = "ENDTOIL", .arity = 1, .flags = flag::kAllowBusy, .handler = end_toil};

class ALongCall : public RoomsTest {
 protected:
  ALongCall() : specs_(commands_.begin(), commands_.end()) {
    specs_.insert(specs_.end(), {&kToil, &kEndToil});
    commands_ = specs_;
    toil_may_end = false;
    toil_slices = 0;
  }
  ~ALongCall() override { stop(); }

  // The reply of the nested SET is taken here.
  Caller& begin_toil(std::string_view request = "TOIL k 0") {
    Caller& worker = connect();
    worker(request);
    EXPECT_TRUE(node_->turn.is_held());
    return worker;
  }
  void let_it_end() {
    toil_may_end = true;
    run_until([&] { return !node_->turn.is_held(); });
    run_ready();
  }
  void run_for(milliseconds time) {
    const MonoTime until = read_boot_clock() + time;
    run_until([&] { return read_boot_clock() >= until; });
  }

  std::vector<const CommandSpec*> specs_;
};

TEST_F(ALongCall, ThatEndsInItsFirstSliceHoldsNobody) {
  ASSERT_TRUE(start());
  EXPECT_EQ(ask("TOIL k 1\nGET k"), "+OK\r\n+OK\r\n+OK\r\n$4\r\ndone\r\n");
  EXPECT_EQ(toil_slices, 1);
}

TEST_F(ALongCall, IsSeenByOthersOnlyAsAWhole) {
  ASSERT_TRUE(start());
  Caller& worker = begin_toil("TOIL k 0\nPING");
  Caller& reader = connect();
  EXPECT_EQ(reader("GET k"), "");
  let_it_end();
  EXPECT_EQ(reader.await(), "$4\r\ndone\r\n");
  EXPECT_EQ(worker.take(), "+OK\r\n+OK\r\n+PONG\r\n");
}

TEST_F(ALongCall, KeepsOutTheRestOfItsOwnBatch) {
  ASSERT_TRUE(start());
  Caller& worker = connect();
  Caller& reader = connect();
  run_ready();  // the two sockets are all that is ready then, in the order of their sends
  worker.send("*3\r\n$4\r\nTOIL\r\n$1\r\nk\r\n$1\r\n0");
  reader.send("*2\r\n$3\r\nGET\r\n$1\r\nk");
  EXPECT_EQ(reader.take(), "");
  let_it_end();
  EXPECT_EQ(reader.await(), "$4\r\ndone\r\n");
}

TEST_F(ALongCall, HasOthersRefusedFromTheThresholdOn) {
  ASSERT_TRUE(start({{"busy-reply-threshold", "30"}}));
  begin_toil();
  Caller& other = connect();
  other.send("GET k");
  EXPECT_EQ(other.await(), "-BUSY toiling\r\n");
  EXPECT_EQ(other("MULTI\nPING\nEXEC"),
            "+OK\r\n-BUSY toiling\r\n-EXECABORT Transaction discarded because of: BUSY toiling\r\n");
  let_it_end();
  EXPECT_EQ(other("PING"), "+PONG\r\n");
}

TEST_F(ALongCall, IsKilledByAnotherClientAndCountsAsFailed) {
  ASSERT_TRUE(start());
  Caller& worker = begin_toil("TOIL k 0 killable");
  EXPECT_EQ(ask("ENDTOIL"), ":1\r\n");
  EXPECT_EQ(worker.await(), "-ERR killed\r\n");
  EXPECT_EQ(ask("ENDTOIL"), ":0\r\n");
  EXPECT_THAT(ask("INFO commandstats"), testing::ContainsRegex("cmdstat_toil:calls=1,[^\r]*failed_calls=1"));
}

TEST_F(ALongCall, ThatHasWrittenEndsThoughItsClientHasGone) {
  ASSERT_TRUE(start());
  Caller& worker = connect();
  worker.send("TOIL k 0");
  run_ready();
  worker.hang_up();  // with a reply unread: the connection is broken, and not only ended
  run_ready();
  EXPECT_EQ(ask("ENDTOIL"), ":0\r\n");
  let_it_end();
  EXPECT_EQ(ask("GET k"), "$4\r\ndone\r\n");
  EXPECT_THAT(ask("CLIENT LIST"), Not(HasSubstr("cmd=toil")));
}

TEST_F(ALongCall, InATransactionRunsToItsEndAtOnce) {
  ASSERT_TRUE(start());
  EXPECT_THAT(ask("MULTI\nTOIL k 50\nGET k\nEXEC"), testing::EndsWith("$4\r\ndone\r\n"));
  EXPECT_EQ(toil_slices, 50);
}

TEST_F(ALongCall, LeavesItsEffectsInTheFileAsOneUnitWhenItEnds) {
  ASSERT_TRUE(start({{"appendonly", "yes"}, {"appendfsync", "always"}}));
  Caller& first = connect();
  first.send("SET a 1");
  ASSERT_EQ(first.await(), "+OK\r\n");
  const ReplOffset before = node_->replication.offset();
  Caller& worker = begin_toil();
  EXPECT_EQ(node_->replication.offset(), before);
  let_it_end();
  EXPECT_EQ(worker.await(), "+OK\r\n+OK\r\n");
  EXPECT_THAT(read_file(folder_ / "appendonlydir/appendonly.aof.1.incr.aof"),
              testing::ContainsRegex("MULTI.*begun.*done.*EXEC"));
}

TEST_F(ALongCall, KeepsExpirySnapshotsAndEvictionAway) {
  ASSERT_TRUE(start({{"hz", "500"}, {"maxmemory-policy", "allkeys-random"}}));
  node_->cron.start();
  begin_toil("SET brief 1 PX 200\nTOIL k 0");
  const UnixMillis now = node_->keyspace.context().now;
  run_for(milliseconds{220});
  EXPECT_EQ(node_->keyspace.context().now, now);
  EXPECT_EQ(node_->keyspace.total_keys(), 2U);
  EXPECT_FALSE(node_->snapshots.may_fork());
  EXPECT_FALSE(node_->memory_owner.may_evict());
  let_it_end();
  run_until([&] { return node_->keyspace.total_keys() == 1; });
  EXPECT_TRUE(node_->snapshots.may_fork());
}

TEST_F(ALongCall, IsNotCutShortByShutdown) {
  ASSERT_TRUE(start());
  begin_toil();
  EXPECT_THAT(ask("SHUTDOWN SAVE"), StartsWith("-BUSY"));
  EXPECT_FALSE(std::filesystem::exists(folder_ / "dump.rdb"));
}

TEST_F(ALongCall, PostponesWorkOfOtherRoomsUntilItsEnd) {
  ASSERT_TRUE(start());
  begin_toil();
  int runs = 0;
  node_->turn.postpone([&] { runs += node_->turn.is_held() ? 100 : 1; });
  run_ready();
  EXPECT_EQ(runs, 0);
  let_it_end();
  EXPECT_EQ(runs, 1);
}

// A second member in this process, without clients: the test tells its member what an operator would.
class ALongCallInACluster : public ALongCall {
 protected:
  struct Quiet final : skein::ProcessEvents {
    void on_settings_changed(const Settings&) override {}
    void on_ready() override {}
    void on_given_up(std::string_view) override {}
  };

  void SetUp() override {
    const std::string bus = std::to_string(free_port());
    ASSERT_TRUE(
        start({{"cluster-enabled", "yes"}, {"bind", "127.0.0.1"}, {"port", "1"}, {"cluster-port", bus}}));
    ASSERT_TRUE(node_->add_cluster_member());
    ASSERT_EQ(ask("CLUSTER ADDSLOTSRANGE 0 16383"), "+OK\r\n");
    LoadedConfig loaded;
    const std::string other_bus = std::to_string(free_port());
    for (const auto& [name, value] : Directives{{"cluster-enabled", "yes"},
                                                {"cluster-config-file", "other.conf"},
                                                {"bind", "127.0.0.1"},
                                                {"port", "2"},
                                                {"cluster-port", other_bus}})
      ASSERT_TRUE(loaded.config.set(name, value));
    other_.emplace(std::move(loaded), ProcessFacts{}, quiet_, log_, commands_);
    ASSERT_TRUE(other_->add_cluster_member());
    ASSERT_EQ(ask("CLUSTER MEET 127.0.0.1 2 " + other_bus), "+OK\r\n");
    run_both_until([&] {
      return node_->cluster->node().state() == ClusterState::kOk && !shuts(gate::kLease) &&
             other_->cluster->node().state() == ClusterState::kOk;
    });
  }
  void TearDown() override {
    if (other_) other_->shutdown.stop_serving();
  }
  template <typename Condition>
  void run_both_until(Condition&& holds) {
    run_until([&] {
      other_->loop.poll();
      return holds();
    });
  }
  std::string ask_other(std::initializer_list<std::string_view> words) {
    Session session(1, nullptr);
    Prepared request{.arguments = words};
    other_->turn.begin();
    other_->front.dispatcher.prepare(request, 0);
    other_->front.dispatcher.dispatch(session, request);
    other_->turn.end();
    return session.output().str();
  }

  Quiet quiet_;
  std::optional<Rooms> other_;
};

TEST_F(ALongCallInACluster, TheBusIsServedAndALostSlotKeepsItsKeysUntilTheEnd) {
  ASSERT_EQ(ask("SET {a}1 1"), "+OK\r\n");  // slot 15495
  const std::string own_id = ask("CLUSTER MYID").substr(5, 40);
  Caller& listener = connect();
  listener("SUBSCRIBE news");
  begin_toil("TOIL k 0 killable");
  ask_other({"PUBLISH", "news", "heard"});
  std::string heard;
  run_both_until([&] { return !(heard = listener.take()).empty(); });
  EXPECT_THAT(heard, HasSubstr("heard"));

  const std::string id = ask_other({"CLUSTER", "MYID"}).substr(5, 40);
  const std::uint64_t revision = node_->cluster->node().topology().slots_revision();
  ASSERT_EQ(ask_other({"CLUSTER", "SETSLOT", "15495", "IMPORTING", own_id}), "+OK\r\n");
  // A member that has only just joined lets the call wait.
  run_both_until([&] { return ask_other({"CLUSTER", "SETSLOT", "15495", "NODE", id}) == "+OK\r\n"; });
  run_both_until([&] { return node_->cluster->node().topology().slots_revision() != revision; });
  EXPECT_EQ(node_->keyspace.total_keys(), 1U);
  let_it_end();
  EXPECT_EQ(node_->keyspace.total_keys(), 0U);
  EXPECT_THAT(ask("GET {a}1"), StartsWith("-MOVED 15495"));
}

}  // namespace
}  // namespace skein
