// What CLUSTER asks of whoever runs the member: carrying out what it has decided, and the state of the bus.
#pragma once

#include <cstdint>
#include <string_view>

#include <skein/cluster/node/types/effects.h>

namespace skein {

class Session;

class ClusterActions {
 public:
  virtual ~ClusterActions() = default;

  // The member decided something on a command's behalf: it is done, and what must be saved is saved, when
  // this returns.
  virtual void carry_out_command() = 0;
  // Returns whether a replica group, or a pending adoption into one, forbids REPLICAOF and FAILOVER.
  [[nodiscard]] virtual bool locks_role() const { return false; }
  // The same for SETSLOT, of which a move needs many: what it said survives the process at once, and the
  // machine soon.
  virtual void carry_out_slot_move() = 0;
  // False while the last state could not be saved; it goes on being tried.
  [[nodiscard]] virtual bool is_saved() const = 0;

  // A message of a client here, for those who listen elsewhere: on all members, or on those of this shard.
  // While another node falls behind with the messages, the publisher's further commands wait.
  virtual void publish(Session& publisher, std::string_view channel, std::string_view message,
                       bool to_shard) = 0;

  // Those that were too much for a link, or for one turn.
  [[nodiscard]] virtual std::uint64_t messages_dropped() const = 0;

  // For tests: packets of this type are taken as if they had never come; below zero all are heard.
  virtual void ignore_packets_of(std::int64_t) {}

  // The sockets of the cluster bus, for CLUSTER LINKS and INFO.
  struct LinkFigures {
    bool readable = false;  // what the link waits for
    bool writable = false;
    std::uint64_t send_buffer_allocated = 0;
    std::uint64_t send_buffer_used = 0;
  };
  [[nodiscard]] virtual LinkFigures link_figures(LinkId link) const = 0;
  [[nodiscard]] virtual std::uint64_t links_over_limit() const = 0;
};

}  // namespace skein
