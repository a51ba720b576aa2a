// Edits the node table: its entries, their addresses and their failure flags. The callers decide what to
// change. Roles, slots and epochs are edited by Roles, Owners and Epochs.
#pragma once

#include <skein/base/log_limiter.h>

#include "member_part.h"

namespace skein::member {

class NodeEditor final : public Editor {
 public:
  explicit NodeEditor(SharedState& shared) : Editor(shared) {}

  // Creates health and link entries for every node in the initial topology.
  void start(MonoTime now);
  // After a restart, clears this node's own failure flags, and treats FAIL flags from nodes.conf as set at
  // `now`.
  void resume(MonoTime now);

  // Returns nullopt if the node table is full.
  std::optional<NodeIndex> add(Node node, MonoTime now);
  // Removes only the table entry. Use Removal (removal.h), which also updates the other components.
  void remove(NodeIndex index);
  // Gives a handshake entry the real node ID and role from the peer's reply.
  void finish_handshake(NodeIndex met, const Packet& answer);
  void note_meet_sent(NodeIndex index);
  void rename_self(const NodeId& id);

  // Updates this node's entry with the configured ports, host name and flags, and with `host` unless it is
  // empty.
  void announce_self(std::string_view host);
  void set_own_ip(std::string_view ip);
  void set_address(NodeIndex index, const NodeAddress& address);
  void clear_address(NodeIndex index);
  void set_identity(NodeIndex index, const PublicIdentity& identity);
  void set_hostname(NodeIndex index, std::string_view hostname);
  void set_witness(NodeIndex index, bool on);
  void set_no_failover(NodeIndex index, bool on);

  void set_suspected(NodeIndex index, bool on);
  void mark_failed(NodeIndex index, MonoTime now);
  void clear_fail(NodeIndex index);

 private:
  LogLimiter no_room_pace_;
};

}  // namespace skein::member
