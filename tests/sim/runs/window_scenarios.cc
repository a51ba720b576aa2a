#include "window_scenarios.h"

#include <algorithm>
#include <array>
#include <deque>

#include <fmt/format.h>

#include <skein/base/random.h>
#include <skein/replication/commit/uncommitted_keys.h>
#include <skein/replication/commit/write_window.h>

namespace skein::sim {

namespace {

// The client always has another write to send. The primary executes them in iterations of a millisecond.
class WindowModel {
 public:
  static constexpr milliseconds kIteration{1};

  explicit WindowModel(const WindowScenario& scenario) : scenario_(scenario) { keys_.set_enabled(true); }

  void iterate(bool is_stalled) {
    nanoseconds work{};
    for (nanoseconds spent{}; spent < kIteration && end_ <= window_.limit(); spent += scenario_.on_primary) {
      const std::uint64_t key = scenario_.changes_new_keys ? random_.next() : 0;
      keys_.add(key);
      recent_keys_.emplace_back(end_ = end_ + scenario_.bytes, key);
      work += scenario_.on_replica;
    }
    keys_.assign_offset(end_);
    now_ = now_ + kIteration;
    if (work.count() > 0) {
      applied_at_ = std::max(applied_at_, now_ + (scenario_.round_trip / 2)) + work;
      acks_.push_back({end_, now_, applied_at_ + (scenario_.round_trip / 2)});
    }
    for (; !is_stalled && !acks_.empty() && acks_.front().arrival <= now_; acks_.pop_front()) {
      committed_ = acks_.front().offset;
      longest_wait_ = std::max(longest_wait_, now_ - acks_.front().written);
    }
    while (!recent_keys_.empty() && recent_keys_.front().first <= committed_) recent_keys_.pop_front();
    keys_.commit(committed_);
    window_.update({committed_, end_}, committed_, keys_.changes(), scenario_.round_trip, now_);
  }

  [[nodiscard]] nanoseconds longest_wait() const { return longest_wait_; }
  [[nodiscard]] std::int64_t committed_writes() const { return committed_.value / scenario_.bytes; }
  [[nodiscard]] bool hides_uncommitted_keys() const {
    return std::ranges::all_of(recent_keys_, [&](const auto& change) { return keys_.has(change.second); });
  }
  // Returns how many of 1,000 keys that were never written count as uncommitted.
  [[nodiscard]] int count_blocked_reads() {
    int blocked = 0;
    for (int read = 0; read < 1000; ++read) blocked += keys_.has(random_.next()) ? 1 : 0;
    return blocked;
  }

 private:
  struct Ack {
    ReplOffset offset;
    MonoTime written;
    MonoTime arrival;
  };

  WindowScenario scenario_;
  Random random_{1};
  UncommittedKeys keys_;
  WriteWindow window_;
  MonoTime now_;
  MonoTime applied_at_;
  ReplOffset end_;
  ReplOffset committed_;
  nanoseconds longest_wait_{};
  std::deque<Ack> acks_;
  std::deque<std::pair<ReplOffset, std::uint64_t>> recent_keys_;  // These changes are uncommitted.
};

}  // namespace

std::optional<std::string> WindowScenario::run() const {
  constexpr seconds kDuration{10};
  constexpr std::int64_t kIterations = kDuration / WindowModel::kIteration;
  WindowModel model(*this);
  for (std::int64_t iteration = 0; iteration < kIterations; ++iteration)
    model.iterate(replica_stalls && iteration > kIterations / 2);

  if (!model.hides_uncommitted_keys()) return "a changed key counts as committed";
  if (const int blocked = model.count_blocked_reads(); blocked > 60)
    return fmt::format("{} of 1000 reads of other keys wait", blocked);
  if (model.longest_wait() > milliseconds{500} + round_trip)
    return fmt::format("a write has waited for {} ms", model.longest_wait() / milliseconds{1});
  const std::int64_t percent =
      100 * model.committed_writes() / (kDuration / std::max(on_primary, on_replica));
  if (!replica_stalls && percent < 80)
    return fmt::format("the load gets {} % of the slower node's rate", percent);
  return std::nullopt;
}

std::span<const WindowScenario> window_scenarios() {
  static constexpr auto kScenarios = std::to_array<WindowScenario>({
      {.name = "fast_replica",
       .bytes = 1000,
       .on_primary = microseconds{2},
       .on_replica = microseconds{2},
       .changes_new_keys = true},
      {.name = "slower_replica",
       .bytes = 60,
       .on_primary = microseconds{500},
       .on_replica = microseconds{1500}},
      {.name = "slow_link", .bytes = 1000, .on_primary = microseconds{2}, .on_replica = microseconds{400}},
      {.name = "distant_replica",
       .bytes = 100,
       .on_primary = microseconds{10},
       .on_replica = microseconds{10},
       .round_trip = milliseconds{200}},
      {.name = "stalled_replica",
       .bytes = 30,
       .on_primary = microseconds{1},
       .on_replica = microseconds{1},
       .changes_new_keys = true,
       .replica_stalls = true},
  });
  return kScenarios;
}

}  // namespace skein::sim
