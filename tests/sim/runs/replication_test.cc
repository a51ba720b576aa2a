// Standalone servers that write, follow each other, change roles and restart, over connections that are slow,
// fragmented, cut and corrupted. A server's data is always a prefix of one history, and all are equal once
// the faults end.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <vector>

#include "machines/event_queue.h"
#include "machines/replication_node.h"
#include "runs/seed_run.h"
#include "runs/seed_settings.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

struct SyncTally : ReplicationNode::Counters {
  std::uint64_t full_syncs = 0;
  std::uint64_t partial_syncs = 0;
};

class ReplicationWorld {
 public:
  ReplicationWorld(std::uint64_t seed, SyncTally& tally) : random_(seed), tally_(tally) {
    for (auto count = 2 + random_.below(5); count > 0; --count)
      start(servers_.emplace_back(*this, static_cast<std::uint16_t>(servers_.size())), true);
    tick();
  }

  // Returns the first violation, or an empty string.
  std::string run() {
    while (queue_.now() < WorldTime{60s} && broken_.empty()) {
      queue_.step();
      if (random_.one_in(6)) write(any_server());
      if (random_.one_in(80)) strike(any_server());
    }
    is_calm_ = true;
    for (Process& server : servers_) server.node ? take_role(server, true) : start(server, true);
    // The longest backoff after corrupt data is five minutes.
    while (queue_.now() < WorldTime{420s} && broken_.empty() && !are_all_equal()) queue_.step();
    if (!are_all_equal()) report("the servers differ after the faults have ended");
    for (Process& server : servers_) stop(server);
    return broken_;
  }

 private:
  static constexpr int kDatabases = 3;

  // A server's port is its index.
  struct Process final : ReplicationNode::Owner {
    Process(ReplicationWorld& parent, std::uint16_t index) : world(parent), port(index) {}

    [[nodiscard]] MonoTime now() const override {
      return MonoTime{world.queue_.now().time_since_epoch() + 1000s};
    }
    ConnectionNumber connect(const ReplicationNode::Source& source) override {
      return world.connect(*this, world.servers_[source.port]);
    }
    void close(ConnectionNumber connection) override { world.cut(connection); }
    void send(ConnectionNumber connection, std::string_view bytes) override {
      world.send(*this, connection, bytes);
    }
    void on_synced(const ReplicationNode::Source& /*source*/, const SyncMetadata& /*metadata*/,
                   bool is_full) override {
      ++(is_full ? world.tally_.full_syncs : world.tally_.partial_syncs);
      world.check_position(*this);
    }
    void on_applied(std::span<const Change> changes) override {
      for (const Change& change : changes) {
        if (world.previous_[change.value] != std::exchange(checked, change.value))
          world.report("a replica skips or repeats a write");
      }
      world.check_position(*this);
    }

    ReplicationWorld& world;
    std::uint16_t port;
    Dataset data;
    Dataset file;
    KeyValue checked = 0;  // The newest write at the last check.
    std::optional<ReplicationNode> node;
  };
  struct Pipe {
    Process* replica;
    Process* primary;
    WorldTime last_arrival[2] = {};
  };

  static KeyValue newest_write(const Dataset& data) {
    KeyValue newest = 0;
    for (const auto& [slot, keys] : data.slots()) newest = std::max(newest, keys.begin()->second);
    return newest;
  }

  void report(const std::string& what) {
    if (broken_.empty()) broken_ = what;
  }
  Process& any_server() { return servers_[random_.below(servers_.size())]; }
  nanoseconds draw_delay() {
    return draw_between(random_, 100us, is_calm_ || !random_.one_in(50) ? 20ms : nanoseconds{2s});
  }

  ConnectionNumber connect(Process& replica, Process& primary) {
    const ConnectionNumber connection = ++last_connection_;
    pipes_.emplace(connection, Pipe{&replica, &primary});
    queue_.after(draw_delay(), [this, &replica, &primary, connection] {
      if (!primary.node || (!is_calm_ && random_.one_in(8))) cut(connection);
      if (pipes_.contains(connection)) replica.node->on_connected(connection);
    });
    return connection;
  }

  void cut(ConnectionNumber connection) {
    const auto pipe = pipes_.extract(connection);
    if (pipe.empty()) return;
    for (Process* server : {pipe.mapped().replica, pipe.mapped().primary}) {
      queue_.after(draw_delay(), [server, connection] {
        if (server->node) server->node->on_lost(connection);
      });
    }
  }

  void send(const Process& sender, ConnectionNumber connection, std::string_view bytes) {
    if (!pipes_.contains(connection)) return;
    Pipe& pipe = pipes_.at(connection);
    const bool is_downstream = pipe.primary == &sender;
    Process* const receiver = is_downstream ? pipe.replica : pipe.primary;
    WorldTime& arrival = pipe.last_arrival[is_downstream ? 1 : 0];
    while (!bytes.empty()) {
      const bool splits = is_downstream && random_.one_in(3);
      std::string part(bytes.substr(0, splits ? 1 + random_.below(bytes.size()) : bytes.size()));
      bytes.remove_prefix(part.size());
      // The stream never has this byte, so corruption cannot look like another write.
      if (!is_calm_ && is_downstream && random_.one_in(200)) part[random_.below(part.size())] = '\x01';
      arrival = std::max(arrival, queue_.now() + draw_delay());
      queue_.at(arrival, [this, receiver, connection, data = std::move(part)] {
        if (pipes_.contains(connection)) receiver->node->on_bytes(connection, data);
      });
    }
  }

  void tick() {
    for (Process& server : servers_) {
      if (!server.node) continue;
      server.node->tick();
      record_position(server);
    }
    queue_.after(100ms, [this] { tick(); });
  }

  void write(Process& server) {
    if (!server.node || server.node->is_replica()) return;
    std::vector<Change> changes(random_.one_in(3) ? 1 + random_.below(5) : 1);
    KeyValue newest = newest_write(server.data);
    for (Change& change : changes) {
      previous_.push_back(std::exchange(newest, previous_.size()));
      change = {newest, 0, Slot{static_cast<std::uint16_t>(newest / 4 % kDatabases)}};
    }
    server.node->write(changes);
    record_position(server);
  }

  // A new history inherits the positions of the one that it continues.
  void record_position(const Process& server) {
    if (server.node->is_replica()) return;
    const auto [history, is_new] = histories_.try_emplace(server.data.history());
    if (const auto& former = server.data.ids().former; is_new && former) {
      auto& inherited = histories_[former->id];
      history->second.insert(inherited.begin(), inherited.upper_bound(former->until));
      history->second.try_emplace(former->until, newest_write(server.data));
    }
    history->second[server.data.offset()] = newest_write(server.data);
  }

  void check_position(Process& server) {
    server.checked = newest_write(server.data);
    const auto& positions = histories_[server.data.history()];
    const auto next = positions.upper_bound(server.data.offset());
    if (next == positions.begin() || server.data.offset() > positions.rbegin()->first ||
        std::prev(next)->second != server.checked)
      report(fmt::format("server {} has other data than its history had at offset {}", server.port,
                         server.data.offset().value));
  }

  void strike(Process& server) {
    if (!server.node) return start(server, random_.one_in(2));
    switch (random_.below(6)) {
      case 0:
      case 1:
        if (!pipes_.empty())
          cut(std::next(pipes_.begin(), static_cast<std::ptrdiff_t>(random_.below(pipes_.size())))->first);
        return;
      case 2:
        if (random_.one_in(2)) server.file = server.data.to_file();
        return stop(server);
      case 3: server.file = server.data.to_file(); return;
      case 4: return take_role(server, false);
      default:
        if (const Process& target = any_server(); &target != &server)
          server.node->follow({"host", target.port});
    }
  }

  // Replicas form a tree below the first server.
  void take_role(Process& server, bool as_replica) {
    if (as_replica && server.port != 0)
      return server.node->follow({"host", static_cast<std::uint16_t>(random_.below(server.port))});
    server.node->promote();
    record_position(server);
  }

  void start(Process& server, bool as_replica) {
    ReplicationSettings settings = draw_replication_settings(random_);
    settings.databases = kDatabases;
    settings.ping_period = 2s;
    settings.timeout = 5s;
    server.data = server.file;
    server.node.emplace(server, server.data, random_, settings, "host", server.port,
                        ReplicationNode::Start{.role = {.is_replica = as_replica && server.port != 0}});
    take_role(server, as_replica);
  }

  void stop(Process& server) {
    const ReplicationNode::Counters& counters = server.node->counters();
    tally_.failed_syncs += counters.failed_syncs;
    tally_.damaged_streams += counters.damaged_streams;
    if (counters.wrong_databases > 0) report("a write arrives in the wrong database");
    server.node.reset();
    for (const auto& [connection, pipe] : std::map(pipes_)) {
      if (pipe.replica == &server || pipe.primary == &server) cut(connection);
    }
  }

  [[nodiscard]] bool are_all_equal() const {
    const Dataset& top = servers_.front().data;
    return std::ranges::all_of(servers_, [&](const Process& server) {
      return server.data.is_at_position_of(top) && !find_difference(server.data, top);
    });
  }

  Random random_;
  SyncTally& tally_;
  EventQueue queue_;
  std::deque<Process> servers_;
  std::map<ConnectionNumber, Pipe> pipes_;
  ConnectionNumber last_connection_ = 0;
  std::vector<KeyValue> previous_{0};  // For each write, the one that its primary had executed before it.
  std::map<ReplicationId, std::map<ReplOffset, KeyValue>> histories_;  // The newest write at each offset.
  bool is_calm_ = false;
  std::string broken_;
};

#ifdef SKEIN_SANITIZED
constexpr std::uint64_t kHistoriesInCi = 150;
#else
constexpr std::uint64_t kHistoriesInCi = 2000;
#endif

TEST(ReplicationSeeds, DataIsAPrefixOfOneHistoryAndAllAreEqualOnceFaultsEnd) {
  SyncTally sum;
  const std::uint64_t first = first_seed(1);
  const std::uint64_t count = seeds_wanted(kHistoriesInCi);
  for (std::uint64_t seed = first; seed < first + count; ++seed)
    ASSERT_EQ(ReplicationWorld(seed, sum).run(), "") << "seed " << seed;
  fmt::print("{} seeds from {}: {} full syncs, {} partial, {} that failed, {} damaged streams\n", count,
             first, sum.full_syncs, sum.partial_syncs, sum.failed_syncs, sum.damaged_streams);
  if (count < kHistoriesInCi) return;
  EXPECT_GT(sum.partial_syncs, count);
  EXPECT_GT(sum.full_syncs, count);
  EXPECT_GT(sum.failed_syncs, 0U);
  EXPECT_GT(sum.damaged_streams, 0U);
}

}  // namespace

}  // namespace skein::sim
