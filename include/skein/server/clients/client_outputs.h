// Sends clients what they are owed, unless it may not leave yet (reply_gate.h), and cuts who is owed too
// much.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include <skein/command/node_facts.h>
#include <skein/config/settings.h>
#include <skein/server/clients/clients.h>
#include <skein/server/clients/output_room.h>

namespace skein {

class ClientOutputs {
 public:
  // Logs an event that clients can bring about: its cause in a few words, and the line.
  using LogOfClients = std::function<void(std::string_view cause, LogLevel level, std::string_view line)>;
  // Sends a session that is a replica what it is owed; its output is not the connection's.
  using FlushReplica = std::function<void(Session&)>;
  // All must outlive it.
  ClientOutputs(Clients& clients, const Settings& settings, const NodeFacts& facts, const LogOfClients& log)
      : clients_(clients), settings_(settings), facts_(facts), log_(log) {}

  void flush_replicas_by(FlushReplica flush_replica) { flush_replica_ = std::move(flush_replica); }

  // Of several clients that are to be flushed: what they are owed leaves with one call for all, where it may
  // leave and that pays. `flush` does the rest for each.
  void expect_flush(Client& client);
  void send_expected();
  // Sends as much as the client's socket takes. False when the client is closed.
  bool flush(Client& client);
  // A reply of a batch is there, and is large: it leaves while it is in the cache, if that is worth a send.
  // `is_served`: it is the last that the client has asked for.
  void flush_early(Client& client, bool is_served);
  [[nodiscard]] OutputRoom room_of(const Session& session) const;
  void cut_if_over_limit(Client& client) {
    const bool has_output = !client.session.output().empty() || client.connection.backlog() != 0;
    if (has_output && is_over_limit(client.session)) cut(client);
  }

  // Recomputes the hard limit of normal clients that have none, from the free memory of the container.
  void update_default_limit();

  // Cut for their limits, replicas among them.
  [[nodiscard]] std::uint64_t disconnections() const { return disconnections_; }
  void note_disconnection() { ++disconnections_; }
  void reset_statistics() { disconnections_ = 0; }

  // Replies that are large enough to be sent in the middle of a turn that only reads.
  static constexpr std::size_t kLarge = 32 * 1024;

 private:
  // Sent early in any case: more is not in the cache any more when the turn ends.
  static constexpr std::size_t kVeryLarge = 512 * 1024;
  // The bytes a client may be owed before its further requests wait. They wait until it is owed half of that.
  static constexpr std::size_t kThrottleAbove = 32 * 1024 * 1024;

  [[nodiscard]] OutputLimit limit_of(const Session& session) const;
  [[nodiscard]] bool has_default_limit(const Session& session) const;
  void throttle(Client& client) const;
  [[nodiscard]] bool is_over_limit(Session& session) const;
  void cut(Client& client);

  Clients& clients_;
  const Settings& settings_;
  const NodeFacts& facts_;
  const LogOfClients& log_;
  FlushReplica flush_replica_;
  std::uint64_t default_limit_ = 0;  // This is 0 outside a container.
  std::uint64_t disconnections_ = 0;
  std::vector<ClientNet::Owed> expected_;
};

}  // namespace skein
