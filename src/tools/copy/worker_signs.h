// Decides whether job workers still use the source. An idle worker blocks on its queue, but a busy one shows
// only in the counters of plain pops, in CLIENT LIST or in its heartbeat. Does no I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "activity.h"

namespace skein::copy {

// A line of CLIENT LIST.
struct ClientConnection {
  std::string address;
  std::string name;
  std::string last_command;
  int db = 0;
  bool is_blocked = false;
};

// Omits replication links, subscribers, and the connection that has asked.
[[nodiscard]] std::vector<ClientConnection> parse_client_list(std::string_view text);
// Returns an empty string if the connection does not look like a worker's.
[[nodiscard]] std::string describe_worker(const ClientConnection& connection);
// Returns whether a worker may take a job with this command.
[[nodiscard]] bool is_pop(const std::string& command);

class WorkerSigns {
 public:
  static constexpr seconds kQuietTime{5};

  struct Observation {
    CallCounts pops{};
    bool has_blocked_clients = false;
    // The counters and the number of blocked clients may be due to applications that stay at the source.
    bool ignores_totals = false;
    std::vector<std::string> connections{};  // The results of describe_worker().
    std::vector<std::string> heartbeats{};   // The Sidekiq processes that are alive.
  };

  void observe(Observation observation, MonoTime now);

  [[nodiscard]] bool have_stopped() const;
  // Names the signs that have_stopped() has found.
  [[nodiscard]] std::string describe() const;

 private:
  Observation last_;
  CommandActivity pops_;
  QuietTime blocked_;
  QuietTime connections_;
};

}  // namespace skein::copy
