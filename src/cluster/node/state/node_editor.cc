#include <fmt/format.h>

#include "node_editor.h"

namespace skein::member {

void NodeEditor::start(MonoTime now) {
  topology_.for_each_node([&](NodeIndex index, const Node&) { health_.on_added(index, now); });
  tables_.links.resize(topology_.index_limit());
}

void NodeEditor::resume(MonoTime now) {
  each_other([&](NodeIndex index) {
    if (topology_.node(index).has_failed()) health(index).failed_at = now;
  });
  edited_topology_.edit(kSelf, [](Node& node) {
    node.flags.clear(NodeFlag::kPfail | NodeFlag::kFail | NodeFlag::kNoAddress);
  });
}

std::optional<NodeIndex> NodeEditor::add(Node node, MonoTime now) {
  const auto index = edited_topology_.add(std::move(node));
  if (!index) {
    if (no_room_pace_.next(now))
      log(EventLevel::kWarning, fmt::format("Cannot add a node: the limit is {} nodes", kMaxNodes));
    return std::nullopt;
  }
  health_.on_added(*index, now);
  if (tables_.links.size() <= index->value) tables_.links.resize(std::size_t{index->value} + 1);
  tables_.links[index->value] = {};
  return index;
}

void NodeEditor::remove(NodeIndex index) {
  edited_topology_.remove(index);
  health_.on_removed(index);
  tables_.links[index.value] = {};
}

void NodeEditor::finish_handshake(NodeIndex met, const Packet& answer) {
  edited_topology_.rename(met, answer.sender);
  edited_topology_.edit(met, [&](Node& node) {
    node.flags.clear(NodeFlag::kHandshake | NodeFlag::kMeet);
    node.flags.set(answer.flags.has(NodeFlag::kPrimary) ? NodeFlag::kPrimary : NodeFlag::kReplica);
  });
}

void NodeEditor::note_meet_sent(NodeIndex index) {
  edited_topology_.edit(index, [](Node& node) { node.flags.clear(NodeFlag::kMeet); });
}

void NodeEditor::rename_self(const NodeId& id) { edited_topology_.rename(kSelf, id); }

void NodeEditor::announce_self(std::string_view host) {
  set_identity(kSelf, settings_.identity);
  set_witness(kSelf, settings_.is_witness);
  Node next = self();
  const std::string ip(host.empty() ? std::string_view(next.address.ip) : host);
  next.address = settings_.announced_ports();
  next.address.ip = ip;
  next.hostname = settings_.announce_hostname;
  settings_.replica_no_failover ? next.flags.set(NodeFlag::kNoFailover)
                                : next.flags.clear(NodeFlag::kNoFailover);
  if (next.address == self().address && next.hostname == self().hostname && next.flags == self().flags)
    return;
  edited_topology_.edit(kSelf, [&](Node& node) { node = next; });
  save_lazily();
}

void NodeEditor::set_own_ip(std::string_view ip) {
  edited_topology_.edit(kSelf, [&](Node& node) { node.address.ip = ip; });
}

void NodeEditor::set_address(NodeIndex index, const NodeAddress& address) {
  edited_topology_.edit(index, [&](Node& node) {
    node.address = address;
    node.flags.clear(NodeFlag::kNoAddress);
  });
  save_lazily();
}

void NodeEditor::clear_address(NodeIndex index) {
  edited_topology_.edit(index, [](Node& node) {
    node.flags.set(NodeFlag::kNoAddress);
    node.address = {};
  });
  save_lazily();
}

void NodeEditor::set_identity(NodeIndex index, const PublicIdentity& identity) {
  if (identity != topology_.node(index).identity)
    edited_topology_.edit(index, [&](Node& node) { node.identity = identity; });
}

void NodeEditor::set_hostname(NodeIndex index, std::string_view hostname) {
  if (hostname == topology_.node(index).hostname) return;
  edited_topology_.edit(index, [&](Node& node) { node.hostname = hostname; });
  save_lazily();
}

void NodeEditor::set_witness(NodeIndex index, bool on) {
  if (topology_.node(index).is_witness == on) return;
  edited_topology_.edit(index, [&](Node& node) { node.is_witness = on; });
  save_lazily();
}

void NodeEditor::set_no_failover(NodeIndex index, bool on) {
  if (topology_.node(index).flags.has(NodeFlag::kNoFailover) == on) return;
  edited_topology_.edit(index, [&](Node& node) {
    on ? node.flags.set(NodeFlag::kNoFailover) : node.flags.clear(NodeFlag::kNoFailover);
  });
}

void NodeEditor::set_suspected(NodeIndex index, bool on) {
  edited_topology_.edit(index, [&](Node& node) {
    on ? node.flags.set(NodeFlag::kPfail) : node.flags.clear(NodeFlag::kPfail);
  });
}

void NodeEditor::mark_failed(NodeIndex index, MonoTime now) {
  edited_topology_.edit(index, [](Node& node) { node.flags.clear(NodeFlag::kPfail).set(NodeFlag::kFail); });
  health(index).failed_at = now;
  save_lazily();
}

void NodeEditor::clear_fail(NodeIndex index) {
  edited_topology_.edit(index, [](Node& node) { node.flags.clear(NodeFlag::kFail); });
  save_lazily();
}

}  // namespace skein::member
