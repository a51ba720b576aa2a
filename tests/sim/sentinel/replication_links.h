// The TCP connections between servers. A partition or a paused receiver delays their data.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "machines/event_queue.h"
#include "machines/replication_node.h"

namespace skein::sim {

class SentinelWorld;

// Each connection has two ends, with consecutive numbers.
class ReplicationLinks {
 public:
  ReplicationLinks(SentinelWorld& world, EventQueue& queue) : world_(world), queue_(queue) {}

  ConnectionNumber connect(std::size_t server, const std::string& ip);
  void send(ConnectionNumber from, std::string_view bytes);
  void close(ConnectionNumber end);
  // Closes the server's connections, and drops what it has not transmitted.
  void on_killed(std::size_t server);

 private:
  struct Packet {
    enum class Kind : std::uint8_t { kConnect, kAccept, kData, kClose };
    Kind kind = Kind::kData;
    std::string bytes{};
  };
  struct End {
    std::size_t server = 0;
    std::size_t peer = 0;
    bool is_scheduled = false;
    std::deque<Packet> inbound{};
  };

  void post(ConnectionNumber to, Packet packet);
  void deliver(ConnectionNumber to);

  SentinelWorld& world_;
  EventQueue& queue_;
  std::map<ConnectionNumber, End> ends_;
  ConnectionNumber next_ = 2;
};

}  // namespace skein::sim
