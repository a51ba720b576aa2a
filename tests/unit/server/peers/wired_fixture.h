// A whole node, with the test in the parts of its clients, its replicas and its primary.
//
// No cron runs, so nothing is sent by time unless a test lets time pass.
#pragma once

#include <algorithm>
#include <functional>
#include <future>
#include <list>
#include <string>
#include <string_view>

#include "components_fixture.h"
#include "peers/wire.h"

namespace skein {

class WiredTest : public ComponentsTest {
 protected:
  // Keeps the node's helper thread busy, so that its work stays undone.
  class BusyThread {
   public:
    explicit BusyThread(JobThread& jobs) {
      jobs.submit([released = released_.get_future().share()] { released.wait(); });
    }
    void release() { released_ = {}; }

   private:
    std::promise<void> released_;
  };

  // The history of the primary that the test plays, and where its data set stands in it.
  inline static const std::string kTheirId = std::string(40, 'a');
  static constexpr std::int64_t kTheirOffset = 1000;

  // A node that makes snapshots for replicas at once, and does not ping them.
  void boot(
      Directives directives = {}, const std::function<void()>& while_loading = [] {}) {
    operator_ = nullptr;
    ASSERT_TRUE(start(directives, while_loading));
    ASSERT_TRUE(node_->config.set("repl-diskless-sync-delay", "0"));
    ASSERT_TRUE(node_->config.set("repl-ping-replica-period", "1000000"));
  }

  // A test that has failed waits no more: what it waits for next will hardly come.
  bool wait_for(const std::function<bool()>& holds) {
    const MonoTime deadline = read_boot_clock() + (HasFailure() ? milliseconds{100} : seconds{30});
    for (int round = 0; !holds(); ++round) {
      if (read_boot_clock() > deadline) {
        ADD_FAILURE() << "waited in vain; the log:\n" << logged();
        return false;
      }
      if (round > 3) node_->loop.run_one_for(milliseconds{1});
      poll();
      run_others();
    }
    return true;
  }
  virtual void run_others() {}

  Wire& wire(int descriptor) {
    return wires_.emplace_back([this](const std::function<bool()>& holds) { return wait_for(holds); },
                               descriptor);
  }
  // The socket holds little, so that a peer which does not read is soon behind.
  Wire& client_of(Components& node) {
    int both[2];
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, both), 0);
    const int room = 32 * 1024;
    ::setsockopt(both[0], SOL_SOCKET, SO_SNDBUF, &room, sizeof room);
    Client& adopted = node.turns.adopt(ByteStream(both[0]));
    adopted.session.address = "127.0.0.1:1";
    adopted.session.local = true;
    adopted.session.created = adopted.session.last_active = read_boot_clock();
    node.access.admit(adopted.session);
    node.turns.start(adopted);
    return wire(both[1]);
  }
  Wire& client() { return client_of(*node_); }
  // A client that has sent this and has not been answered.
  Wire& waiting_client(std::string_view command) {
    Wire& waiter = client();
    waiter.send(command);
    EXPECT_TRUE(waiter.is_quiet()) << command;
    return waiter;
  }
  Wire& accept(const OwnPort& port) {
    int descriptor = -1;
    wait_for([&] { return (descriptor = port.take_call()) >= 0; });
    return wire(descriptor);
  }

  // Always by the same client.
  std::string run(std::string_view commands) {
    if (operator_ == nullptr) operator_ = &client();
    return operator_->call(commands);
  }
  static std::string field_of(const std::string& text, const std::string& name) {
    const std::size_t at = text.find("\n" + name + ":");
    if (at == std::string::npos) return "(none)";
    const std::size_t from = at + name.size() + 2;
    return text.substr(from, text.find('\r', from) - from);
  }
  std::string info(const std::string& name) { return field_of(run("INFO"), name); }
  std::int64_t figure(const std::string& name) { return std::stoll(info(name)); }
  static std::string code_of(const std::string& reply) { return reply.substr(0, reply.find(' ')); }
  [[nodiscard]] testing::AssertionResult has_logged(std::string_view text) const {
    const std::string log = logged();
    return testing::AssertionResult(log.find(text) != std::string::npos) << log;
  }

  // Replication's rounds of the cron, one for each second of a clock that runs ahead of the real one.
  void pass(seconds span) {
    for (seconds gone{0}; gone < span; ++gone) leap(seconds{1});
  }
  // One round, as after the process has stood still.
  void leap(seconds span) {
    ahead_ = std::max(ahead_, read_boot_clock()) + span;
    node_->turn.begin();
    node_->replication.on_cron({ahead_, read_wall_clock()});
    node_->turn.end();
  }

  [[nodiscard]] std::string replid() const { return node_->replication.dataset().history().id.str(); }
  [[nodiscard]] std::int64_t offset() const { return node_->replication.offset().value; }
  static std::string place(const std::string& id, std::int64_t at) { return id + " " + std::to_string(at); }
  static std::int64_t size_of(std::string_view commands) { return std::ssize(Wire::encode(commands)); }

  // A replica that has said what it is before PSYNC, so that only FAILOVER calls its port.
  Wire& introduce_replica(const std::string& port = "7001") {
    Wire& replica = client();
    EXPECT_EQ(replica.call("REPLCONF listening-port " + port + " capa eof capa psync2 version 7.2.4"), "+OK");
    return replica;
  }
  Wire& ask_to_sync(const std::string& from = "? -1", const std::string& port = "7001") {
    Wire& replica = introduce_replica(port);
    replica.send("PSYNC " + from);
    return replica;
  }
  // In either of its two forms.
  static std::string read_snapshot(Wire& replica) {
    const std::string head = replica.line();
    if (head.starts_with("$EOF:")) return replica.until(head.substr(5));
    EXPECT_TRUE(head.starts_with('$')) << head;
    return head.starts_with('$') ? replica.bytes(std::stoul(head.substr(1))) : "";
  }
  // A replica that has the snapshot and has not said so yet.
  Wire& copying_replica(const std::string& port = "7001") {
    Wire& replica = ask_to_sync("? -1", port);
    EXPECT_EQ(code_of(replica.line()), "+FULLRESYNC");
    read_snapshot(replica);
    return replica;
  }
  Wire& online_replica(const std::string& port = "7001") {
    Wire& replica = copying_replica(port);
    acknowledge(replica, offset());
    return replica;
  }
  void acknowledge(Wire& replica, std::int64_t at) {
    replica.send("REPLCONF ACK " + std::to_string(at));
    run_ready();
  }
  void lose(Wire& replica) {
    const std::size_t before = node_->replication.replicas().count();
    replica.hang_up();
    wait_for([&] { return node_->replication.replicas().count() < before; });
  }

  // An RDB file with one short string in database 0. Its checksum is zero, which stands for none.
  static std::string dump_of(const std::string& key, const std::string& value) {
    using namespace std::string_literals;
    return "REDIS0010\xfe\0\0"s + static_cast<char>(key.size()) + key + static_cast<char>(value.size()) +
           value + "\xff" + std::string(8, '\0');
  }
  // Takes the node's call as its primary, and answers all that comes before PSYNC.
  Wire& greet(const OwnPort& port) {
    Wire& link = accept(port);
    EXPECT_EQ(link.next(), "PING");
    link.write("+PONG\r\n");
    link.next(3);
    link.write("+OK\r\n+OK\r\n+OK\r\n");
    return link;
  }
  // The link of a node that has been told to follow the test, and waits for the answer to its PSYNC.
  Wire& be_asked_to_sync() {
    EXPECT_EQ(run("REPLICAOF " + primary_port_.words()), "+OK");
    Wire& link = greet(primary_port_);
    EXPECT_EQ(code_of(link.next()), "PSYNC");
    return link;
  }
  static std::string full_sync_of(const std::string& dump, const std::string& id = kTheirId) {
    return "+FULLRESYNC " + place(id, kTheirOffset) + "\r\n$" + std::to_string(dump.size()) + "\r\n" + dump;
  }
  // The link of a node that follows the test and has its one key, "theirs".
  Wire& be_primary() {
    Wire& link = be_asked_to_sync();
    link.write(full_sync_of(dump_of("theirs", "1")));
    EXPECT_EQ(code_of(link.next()), "REPLCONF");
    return link;
  }
  // Returns when the node has executed them.
  void feed(Wire& link, std::string_view commands) {
    const std::int64_t end = offset() + size_of(commands);
    link.send(commands);
    wait_for([&] { return offset() >= end; });
  }
  void cut(Wire& link) {
    link.hang_up();
    wait_for([&] { return !node_->replication.is_link_up(); });
  }
  // The node's next call, up to PSYNC.
  Wire& greet_again() {
    pass(seconds{2});
    return greet(primary_port_);
  }

  OwnPort primary_port_;

 private:
  std::list<Wire> wires_;
  Wire* operator_ = nullptr;
  MonoTime ahead_{};
};

}  // namespace skein
