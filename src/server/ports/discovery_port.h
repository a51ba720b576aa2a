// Serves `group-discovery-port`, where Sentinel clients find the primary of a replica group.
//
// Its connections are ordinary clients, but gate::kDiscovery diverts all their requests to `run`. That uses
// a separate dispatcher, with its own command table and channels and an empty keyspace. It cannot reach the
// data, and it answers while the node is paused, loading or busy with a script.
#pragma once

#include <array>
#include <memory>
#include <span>
#include <string_view>

namespace skein {

class ClientTurns;
class Log;
class Role;
class Services;
class Session;
struct NodeFacts;

class DiscoveryPort {
 public:
  struct Parts {
    Log& log;
    const Role& role;
    NodeFacts& facts;
    ClientTurns& turns;
    Services& services;
  };
  explicit DiscoveryPort(Parts parts);
  ~DiscoveryPort();

  void run(Session& session, std::span<const std::string_view> arguments);
  // Updates NodeFacts::discovery. Publishes the group's changes, or closes all connections if this node may
  // not know the primary. Call it when the topology or the settings change, and periodically.
  void update();
  void on_closed(Session& session);

 private:
  class Responder;

  void update_state();

  Parts parts_;
  // IPv4 and IPv6 clients can be given different addresses. Each entry is null until its first request.
  std::array<std::unique_ptr<Responder>, 2> responders_;
  bool uses_tls_ = false;
};

}  // namespace skein
