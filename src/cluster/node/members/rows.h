// The editor of the topology's rows: which nodes there are, their addresses and their failure flags.
//
// The callers decide whether a row is to change. Roles, slots and epochs have their editors in slots/.
#pragma once

#include <skein/base/log_pace.h>

#include "member_part.h"

namespace skein::member {

class Rows final : public Editor {
 public:
  explicit Rows(Knowledge& shared) : Editor(shared) {}

  // Health and links get a row for each node of the topology that the member starts with.
  void start(MonoTime now);
  // A member that has lived before suspects nothing of itself, and counts saved failures from now.
  void resume(MonoTime now);

  // No index when the table is full.
  std::optional<NodeIndex> add(Node node, MonoTime now);
  // The row alone: removal.h has the other parts forget the node first.
  void remove(NodeIndex index);
  // The node that was met gets the id and the role that its answer shows.
  void finish_handshake(NodeIndex met, const Packet& answer);
  void note_meet_sent(NodeIndex index);
  void rename_self(const NodeId& id);

  // This node's row gets the ports, host name and flags of the settings, and `host` unless that is empty.
  void announce_self(std::string_view host);
  void set_own_ip(std::string_view ip);
  void set_address(NodeIndex index, const NodeAddress& address);
  void clear_address(NodeIndex index);
  void set_hostname(NodeIndex index, std::string_view hostname);
  void set_no_failover(NodeIndex index, bool on);

  void set_suspected(NodeIndex index, bool on);
  void mark_failed(NodeIndex index, MonoTime now);
  void clear_fail(NodeIndex index);

 private:
  LogPace no_room_pace_;
};

}  // namespace skein::member
