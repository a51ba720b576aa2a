// A whole node with what stands around one in use: clients that wait for their replies, replicas, a primary,
// background saves, a disk that fails. Paths are relative to the node's folder.
#pragma once

#include <unistd.h>

#include <cstdint>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>

#include "components_fixture.h"
#include "files/test_folder.h"
#include "life/far_end.h"

namespace skein::test_files {

class DrivenNode : public ComponentsTest {
 protected:
  static constexpr const char* kOk = "+OK\r\n";
  static constexpr const char* kManifest = "appendonlydir/appendonly.aof.manifest";
  static constexpr const char* kFirstBase = "appendonlydir/appendonly.aof.1.base.rdb";
  static constexpr const char* kFirstIncrement = "appendonlydir/appendonly.aof.1.incr.aof";
  static constexpr const char* kSecondIncrement = "appendonlydir/appendonly.aof.2.incr.aof";
  static constexpr const char* kPrimarysId = "1111111111111111111111111111111111111111";

  ~DrivenNode() override {
    size_limit_.reset();
    stop();
  }

  Result<void> start_appending() { return start({{"appendonly", "yes"}}); }

  // All replies to these lines, however long the node takes.
  std::string say(const std::string& lines) {
    constexpr std::string_view kLast = "$8\r\nthat-all\r\n";
    Caller& caller = connect();
    caller.send(lines + "\nECHO that-all");
    std::string replies;
    run_until([&] { return (replies += caller.take()).ends_with(kLast) || caller.is_closed(); });
    caller.hang_up();
    if (replies.ends_with(kLast)) replies.resize(replies.size() - kLast.size());
    return replies;
  }
  // The values of these keys with blanks between them, "-" for one that is not there.
  std::string values(const std::string& keys) {
    std::istringstream lines(say("MGET " + keys));
    std::string all;
    for (std::string line; lines >> line;) {
      if (line == "$-1") line = "-";
      if (line[0] != '*' && line[0] != '$') all.append(all.empty() ? "" : " ").append(line);
    }
    return all;
  }
  std::string info(const std::string& field) {
    const std::string text = ask("INFO");
    const std::size_t name = text.find("\n" + field + ":");
    if (name == std::string::npos) return "(no such field)";
    const std::size_t value = name + field.size() + 2;
    return text.substr(value, text.find('\r', value) - value);
  }
  [[nodiscard]] testing::AssertionResult has_logged(const std::string& part) const {
    return holds(logged(), part);
  }
  void await_log(const std::string& part) {
    run_until([&] { return static_cast<bool>(has_logged(part)); });
  }
  void await_end() {
    run_until([&] { return has_ended(); });
  }
  // SHUTDOWN with these words; whether the node has ended at once.
  bool shut_down(const std::string& how = "") {
    ask("SHUTDOWN " + how);
    return has_ended();
  }

  // The snapshot has ended, and so has what other threads do with its file.
  void await_files() {
    run_until([&] {
      const AofStatus facts = node_->append_only.aof_status();
      return !node_->snapshots.is_running() && !facts.is_rewriting_without_snapshot && !facts.syncing &&
             node_->jobs.pending() == 0;
    });
    run_ready();
  }
  // What the cron does for the files, as if it were so much later.
  void tick_files(seconds later = seconds{0}) {
    node_->turn.begin();
    node_->snapshots.on_cron(read_boot_clock() + later);
    node_->append_only.on_cron(read_boot_clock() + later);
  }
  // A snapshot that is begun from now on, with a key to write, does not come to its end.
  void stall_snapshots() { ASSERT_EQ(say("CONFIG SET rdb-key-save-delay 100000000"), kOk); }
  // SAVE and the last save fail, and the dump stays as it is.
  static void obstruct_saves() { obstruct("temp-" + std::to_string(::getpid()) + ".rdb"); }
  // The increment takes no more; the log does, and so does a base that is compressed.
  void fill_disk() {
    ASSERT_EQ(say("SET ballast " + std::string(60'000, 'x')), kOk);
    size_limit_.emplace(50'000);
  }
  // The bytes of a dump with what these lines write. No node runs afterwards, and no dump is left.
  std::string dump_of(const std::string& lines) {
    EXPECT_TRUE(start({{"dbfilename", "made.rdb"}}));
    EXPECT_TRUE(say(lines + "\nSAVE").ends_with(kOk));
    stop();
    std::string bytes = read_file("made.rdb");
    fs::remove("made.rdb");
    return bytes;
  }

  [[nodiscard]] std::int64_t offset() const { return node_->replication.offset().value; }
  static void acknowledge(Caller& replica, std::int64_t offset) {
    replica.send("REPLCONF ACK " + std::to_string(offset));
  }
  // A replica that has all that was written so far, and says no more until the test does.
  Caller& attach_replica(const HeldPort& at) {
    EXPECT_EQ(say("CONFIG SET repl-diskless-sync-delay 0"), kOk);
    Caller& replica = connect();
    EXPECT_EQ(replica("REPLCONF capa eof version 7.2.4 listening-port " + at.port()), kOk);
    const ReplicationFacts facts = node_->replication.replication_facts();
    replica.send("PSYNC " + std::string(facts.id.view()) + " " + std::to_string(offset() + 1));
    run_until([&] {
      replica.take();
      acknowledge(replica, offset());
      const auto replicas = node_->replication.replication_facts().replicas;
      return replicas.size() > facts.replicas.size() && replicas.back().has_data_set &&
             !node_->snapshots.is_running();
    });
    replica.take();
    return replica;
  }

  std::string next_request(FarEnd& end) {
    std::optional<std::string> request;
    run_until([&] { return (request = end.take_request()).has_value(); });
    return request.value_or("");
  }
  // Answers the handshake of the node, which follows `primary_`. Returns its PSYNC.
  std::string await_psync() {
    for (;;) {
      const std::string request = next_request(primary_);
      if (request.empty() || request.starts_with("PSYNC")) return request;
      primary_.send(request == "PING" ? "+PONG\r\n" : kOk);
    }
  }
  void follow_primary() { ASSERT_EQ(say("REPLICAOF 127.0.0.1 " + primary_.port()), kOk); }
  // The node gets this data set from `primary_`, as of offset 100.
  void copy_from_primary(const std::string& dump) {
    await_psync();
    primary_.send(std::string("+FULLRESYNC ") + kPrimarysId + " 100\r\n$" + std::to_string(dump.size()) +
                  "\r\n" + dump);
    run_until([&] { return node_->replication.is_link_up(); });
  }

  FarEnd primary_;
  FarEnd replica_;  // where a replica says that it listens
  std::optional<SizeLimit> size_limit_;
};

}  // namespace skein::test_files
