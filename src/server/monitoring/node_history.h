// Keeps what the dashboard shows of the recent past: this node's load, and the failovers that it has seen.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/stats/rates.h>

namespace skein {

class CommandStats;
class Topology;

class NodeHistory {
 public:
  static constexpr seconds kSampleInterval{5};
  static constexpr std::size_t kMaxSamples = 60;
  static constexpr std::size_t kMaxFailovers = 10;

  struct Sample {
    std::uint64_t requests_per_second = 0;
    std::uint64_t memory = 0;
  };
  struct Failover {
    UnixMillis at;
    // The address of the promoted replica. `former` is the address of the primary that it replaced.
    std::string primary;
    std::string former;
  };

  explicit NodeHistory(const CommandStats& stats) : stats_(stats) {}

  // `sample` records the load at most once per kSampleInterval, and `watch_roles` records any new failovers.
  // Both may be called at any rate. Requests are those of clients, without replication.
  void sample(MonoTime now);
  void watch_roles(const Topology& topology);

  // Returns the average over the last 16 calls of `sample`.
  [[nodiscard]] double requests_per_second() const { return request_rate_.per_second(); }
  // The oldest entry comes first.
  [[nodiscard]] const std::deque<Sample>& samples() const { return samples_; }
  [[nodiscard]] const std::deque<Failover>& failovers() const { return failovers_; }

 private:
  const CommandStats& stats_;
  std::optional<MonoTime> sampled_at_;
  std::uint64_t calls_ = 0;
  Rate request_rate_;
  std::deque<Sample> samples_;
  std::uint64_t revision_ = 0;
  std::map<NodeId, std::string> primary_of_;  // Maps each replica's ID to its primary's address.
  std::deque<Failover> failovers_;
};

}  // namespace skein
