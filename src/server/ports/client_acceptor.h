// Listens on the client ports and turns new connections into clients. It runs the TLS handshake and enforces
// maxclients and protected-mode.
#pragma once

#include <asio/io_context.hpp>

#include <skein/base/time.h>
#include <skein/net/listeners.h>
#include <optional>
#include <span>

namespace skein {

class Access;
class ClientTurns;
class Config;
class Log;
class Role;
class Tls;
struct InfoFacts;
struct NodeFacts;
struct Settings;

class ClientAcceptor {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Log& log;
    const Role& role;
    const NodeFacts& facts;
    Access& access;
    ClientTurns& turns;
    Tls& tls;
  };
  explicit ClientAcceptor(Parts parts);

  // Opens the configured ports and the Unix socket, also after stop_listening(). A returned error is a
  // complete log line.
  [[nodiscard]] Result<void> listen();
  // Reopens the TCP ports after `bind` or a port has changed. On failure, it restores the ports of `before`.
  [[nodiscard]] Result<void> reopen_ports(const Settings& before);
  // Closes the ports. Connections that are still in their TLS handshake are dropped when it completes.
  void stop_listening();
  [[nodiscard]] Listeners& listeners() { return listeners_; }

  // Returns how many connections protected-mode has refused.
  [[nodiscard]] std::uint64_t protected_refusals() const { return protected_refusals_; }
  // Returns whether accept() has failed, and has not succeeded since.
  [[nodiscard]] bool is_failing() const;
  // Returns true if maxclients allows one more client from another host.
  [[nodiscard]] bool has_capacity() const;
  // Fills in the connection and TLS handshake counters of INFO.
  void fill(InfoFacts& to);
  void reset_statistics();

 private:
  [[nodiscard]] Result<void> listen_as(const Settings& settings);
  void accept(Accepted accepted);
  void admit(Accepted accepted, bool is_discovery, std::span<const std::string> certificate_names = {});
  // Returns whether a connection beyond maxclients is admitted, because it may be a missing replica.
  [[nodiscard]] bool take_reserve();
  // Returns the number of cluster bus connections, which also count towards maxclients.
  [[nodiscard]] std::size_t bus_links() const;

  Parts parts_;
  Listeners listeners_;
  bool has_stopped_ = false;
  std::optional<MonoTime> failed_at_;
  std::size_t reserve_used_ = 0;
  std::uint64_t connections_received_ = 0;
  std::uint64_t connections_rejected_ = 0;
  std::uint64_t protected_refusals_ = 0;  // These are also counted in `connections_rejected_`.
};

}  // namespace skein
