// Replication over many seeds: nodes that write, follow, change roles, stop and come back,
// over links that are late, cut and damaged. A replica's data is always a prefix of one history
// of its primary, and once faults end all are equal.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "machines/event_queue.h"
#include "replication_node.h"
#include "runs/seed_run.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

constexpr nanoseconds kTick = 50ms;
constexpr nanoseconds kFaultsFor = 60s;
constexpr nanoseconds kCalm = 120s;

class ReplicationWorld final : public ReplicationNet {
 public:
  explicit ReplicationWorld(std::uint64_t seed) : random_(seed) {
    const std::size_t count = 2 + random_.below(5);
    for (std::uint32_t number = 0; number < count; ++number) {
      backlogs_.push_back(16 * 1024 << random_.below(4));
      nodes_.push_back(make(number));
      saved_.push_back(nodes_.back()->saved());
    }
    for (std::uint32_t number = 1; number < count; ++number) nodes_[number]->follow(parent_of(number), now());
    tick();
  }

  // Something wrong, or nothing.
  std::string run() {
    while (queue_.now().time_since_epoch() < kFaultsFor && !broken()) step(true);
    calm_ = true;
    if (nodes_[0] == nullptr) come_back(0);
    nodes_[0]->promote();
    for (std::uint32_t number = 0; number < nodes_.size(); ++number) {
      if (nodes_[number] == nullptr) come_back(number);
      if (number != 0) nodes_[number]->follow(parent_of(number), now());
    }
    while (queue_.now().time_since_epoch() < kFaultsFor + kCalm && !broken() && !all_equal()) step(false);
    if (const auto wrong = broken()) return *wrong;
    return all_equal() ? "" : "not all equal once faults have ended";
  }

  [[nodiscard]] ReplicationNode::Tally tally() const { return tally_; }

  void connect(std::uint32_t from, std::uint32_t to) override {
    const ConnectionNumber number = next_connection_++;
    queue_.after(delay(), [this, from, to, number, life = lives_[from]] {
      if (nodes_[from] == nullptr || lives_[from] != life || nodes_[from]->primary() != to) return;
      if (nodes_[to] == nullptr || (!calm_ && random_.one_in(8))) {
        nodes_[from]->on_link_lost(now());
        return;
      }
      pipes_[number] = {.ends = {from, to}, .latest = {}};
      nodes_[from]->on_link_up(number, now());
    });
  }

  void close(std::uint32_t node, ConnectionNumber connection) override {
    const auto found = pipes_.find(connection);
    if (found == pipes_.end()) return;
    const Pipe pipe = found->second;
    pipes_.erase(found);
    tell_lost(connection, pipe, pipe.ends[0] == node ? 1 : 0);
  }

  void send(std::uint32_t node, ConnectionNumber connection, std::string bytes) override {
    const auto found = pipes_.find(connection);
    if (found == pipes_.end()) return;
    Pipe& pipe = found->second;
    const int side = pipe.ends[0] == node ? 0 : 1;
    // In order: none arrives before what was sent before it.
    pipe.latest[side] = std::max(pipe.latest[side], queue_.now() + delay());
    // No valid byte of the stream is this one, so damage never looks like another write.
    if (!calm_ && side == 1 && random_.one_in(200)) bytes[random_.below(bytes.size())] = '\x01';
    queue_.at(pipe.latest[side],
              [this, connection, side, data = std::move(bytes)] { deliver(connection, side, data); });
  }

 private:
  struct Pipe {
    std::uint32_t ends[2];  // who connected, who was connected to
    WorldTime latest[2];
  };

  [[nodiscard]] MonoTime now() const { return MonoTime{queue_.now().time_since_epoch() + 1000s}; }
  nanoseconds delay() {
    return draw_between(random_, 100us, calm_ || !random_.one_in(50) ? 20ms : nanoseconds{2s});
  }
  // A tree: the first node at the top, chains below.
  std::uint32_t parent_of(std::uint32_t number) { return static_cast<std::uint32_t>(random_.below(number)); }
  std::unique_ptr<ReplicationNode> make(std::uint32_t number) {
    if (lives_.size() <= number) lives_.push_back(0);
    return std::make_unique<ReplicationNode>(number, *this, witness_, random_, backlogs_[number]);
  }

  void deliver(ConnectionNumber connection, int side, const std::string& data) {
    const auto found = pipes_.find(connection);
    if (found == pipes_.end()) return;
    const std::uint32_t to = found->second.ends[1 - side];
    if (nodes_[to] == nullptr) return;
    if (side == 0) {
      nodes_[to]->on_guest_bytes(connection, data);
    } else if (nodes_[to]->link_connection() == connection) {
      nodes_[to]->on_link_bytes(data, now());
    }
  }

  void tell_lost(ConnectionNumber connection, const Pipe& pipe, int side) {
    queue_.after(delay(), [this, connection, side, who = pipe.ends[side]] {
      if (nodes_[who] == nullptr) return;
      if (side == 1) {
        nodes_[who]->on_guest_lost(connection);
      } else if (nodes_[who]->link_connection() == connection) {
        nodes_[who]->on_link_lost(now());
      }
    });
  }

  void cut(ConnectionNumber connection) {
    const Pipe pipe = pipes_.at(connection);
    pipes_.erase(connection);
    tell_lost(connection, pipe, 0);
    tell_lost(connection, pipe, 1);
  }

  void tick() {
    // Rarely enough that one has reached the end of the longest chain before the next.
    const bool pings = ++ticks_ % 40 == 0;
    for (const auto& node : nodes_) {
      if (node == nullptr) continue;
      node->tick(now());
      if (pings) node->ping();
    }
    queue_.after(kTick, [this] { tick(); });
  }

  void step(bool faults) {
    queue_.step();
    if (faults && random_.one_in(6)) write_somewhere();
    if (faults && random_.one_in(80)) befall();
  }

  void write_somewhere() {
    const auto& node = nodes_[random_.below(nodes_.size())];
    if (node == nullptr || node->is_replica()) return;
    const std::size_t count = random_.one_in(3) ? 1 + random_.below(5) : 1;
    node->write(next_write_, count);
    next_write_ += count;
  }

  void befall() {
    const auto who = static_cast<std::uint32_t>(random_.below(nodes_.size()));
    switch (random_.below(6)) {
      case 0:
      case 1:
        if (!pipes_.empty())
          cut(std::next(pipes_.begin(), static_cast<std::ptrdiff_t>(random_.below(pipes_.size())))->first);
        break;
      case 2:
        if (nodes_[who] == nullptr) {
          come_back(who);
        } else {
          go_away(who);
        }
        break;
      case 3:
        if (nodes_[who] != nullptr) saved_[who] = nodes_[who]->saved();
        break;
      case 4:
        if (nodes_[who] != nullptr && nodes_[who]->is_replica()) nodes_[who]->promote();
        break;
      default: point_elsewhere(who);
    }
  }

  // Never below itself: who follows its own follower has no primary.
  void point_elsewhere(std::uint32_t who) {
    const auto target = static_cast<std::uint32_t>(random_.below(nodes_.size()));
    if (nodes_[who] == nullptr) return;
    std::optional<std::uint32_t> at = target;
    for (std::size_t steps = 0; at && steps <= nodes_.size(); ++steps) {
      if (*at == who) return;
      at = nodes_[*at] != nullptr ? nodes_[*at]->primary() : std::optional<std::uint32_t>{};
    }
    nodes_[who]->follow(target, now());
  }

  // By a clean end, or by a crash that leaves what was saved last.
  void go_away(std::uint32_t who) {
    if (random_.one_in(2)) saved_[who] = nodes_[who]->saved();
    count(*nodes_[who]);
    nodes_[who].reset();
    ++lives_[who];
    std::vector<ConnectionNumber> gone;
    for (const auto& [connection, pipe] : pipes_) {
      if (pipe.ends[0] == who || pipe.ends[1] == who) gone.push_back(connection);
    }
    for (const ConnectionNumber connection : gone) cut(connection);
  }

  void come_back(std::uint32_t who) {
    nodes_[who] = make(who);
    const bool as_replica = random_.one_in(2) && who != 0;
    nodes_[who]->start_with(saved_[who], as_replica);
    if (as_replica) nodes_[who]->follow(parent_of(who), now());
  }

  void count(const ReplicationNode& node) {
    tally_.full_syncs += node.tally().full_syncs;
    tally_.partial_syncs += node.tally().partial_syncs;
    tally_.failed_syncs += node.tally().failed_syncs;
    tally_.damaged_streams += node.tally().damaged_streams;
    if (node.broken() && !broken_) broken_ = node.broken();
  }

  std::optional<std::string> broken() {
    for (const auto& node : nodes_) {
      if (node != nullptr && node->broken()) return node->broken();
    }
    return broken_;
  }

  [[nodiscard]] bool all_equal() const {
    const ReplicationNode& top = *nodes_[0];
    return std::all_of(nodes_.begin(), nodes_.end(), [&](const auto& node) {
      return node->history().id == top.history().id && node->end() == top.end() && node->data() == top.data();
    });
  }

  Random random_;
  EventQueue queue_;
  HistoryWitness witness_;
  std::vector<std::size_t> backlogs_;
  std::vector<std::unique_ptr<ReplicationNode>> nodes_;  // none: it is not up
  std::vector<std::uint64_t> lives_;
  std::vector<ReplicationNode::Saved> saved_;
  std::map<ConnectionNumber, Pipe> pipes_;
  ConnectionNumber next_connection_ = 1;
  Write next_write_ = 1;
  std::uint64_t ticks_ = 0;
  bool calm_ = false;
  std::optional<std::string> broken_;
  ReplicationNode::Tally tally_;

 public:
  // Those who are up are counted when the run is over.
  void count_all() {
    for (const auto& node : nodes_) {
      if (node != nullptr) count(*node);
    }
  }
};

#ifdef SKEIN_SANITIZED
constexpr std::uint64_t kHistoriesInCi = 150;
#else
constexpr std::uint64_t kHistoriesInCi = 2000;
#endif

TEST(ReplicationSeeds, DataIsAPrefixOfOneHistoryAndAllAreEqualOnceFaultsEnd) {
  ReplicationNode::Tally sum;
  const std::uint64_t first = first_seed(1);
  const std::uint64_t count = seeds_wanted(kHistoriesInCi);
  int failures = 0;
  for (std::uint64_t seed = first; seed < first + count && failures < 10; ++seed) {
    ReplicationWorld world(seed);
    const std::string wrong = world.run();
    world.count_all();
    if (!wrong.empty()) {
      ++failures;
      ADD_FAILURE() << "seed " << seed << ": " << wrong;
    }
    sum.full_syncs += world.tally().full_syncs;
    sum.partial_syncs += world.tally().partial_syncs;
    sum.failed_syncs += world.tally().failed_syncs;
    sum.damaged_streams += world.tally().damaged_streams;
  }
  fmt::print("{} seeds from {}: {} full syncs, {} partial, {} that failed, {} damaged streams\n", count,
             first, sum.full_syncs, sum.partial_syncs, sum.failed_syncs, sum.damaged_streams);
  EXPECT_GT(sum.partial_syncs, count);
  EXPECT_GT(sum.full_syncs, count);
}

}  // namespace

}  // namespace skein::sim
