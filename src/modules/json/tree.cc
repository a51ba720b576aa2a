#include "tree.h"

#include <skein/modules/json/builder.h>

namespace skein::json {

Tree::Tree(const Value& root, std::uint64_t hash_seed, std::size_t run_bytes)
    : hash_seed_(hash_seed), run_bytes_(run_bytes) {
  add_node(0, root);
  nodes_.shrink_to_fit();
}

// NOLINTNEXTLINE(bugprone-copy-constructor-init): The base class has no state and cannot be copied.
Tree::Tree(const Tree& other)
    : ValueObject(),
      text_size(other.text_size),
      nodes_(other.nodes_),
      first_free_(other.first_free_),
      hash_seed_(other.hash_seed_),
      run_bytes_(other.run_bytes_),
      runs_(other.runs_) {
  for (const Node& node : nodes_) node_memory_ += node.memory();
}

// Applies a change to a node's runs or names, and updates all totals.
template <typename Change>
void Tree::change_node(NodeId id, Change&& change) {
  Node& node = nodes_[id];
  const std::size_t old_bytes = node.runs.bytes();
  node_memory_ -= node.memory();
  runs_ -= node.runs.size();
  change(node);
  node_memory_ += node.memory();
  runs_ += node.runs.size();
  for (;; id = nodes_[id].parent) {
    nodes_[id].bytes += node.runs.bytes() - old_bytes;
    if (id == 0) break;
  }
}

Tree::NodeId Tree::add_node(NodeId parent, const Value& packed) {
  NodeId id = first_free_;
  if (id != 0) {
    first_free_ = nodes_[id].parent;
  } else {
    id = static_cast<NodeId>(nodes_.size());
    nodes_.emplace_back();
  }
  nodes_[id] = {.names = NameIndex(hash_seed_), .parent = parent, .is_object = packed.is_object()};
  splice(id, 0, 0, packed);
  return id;
}

void Tree::free_node(NodeId id) {
  if (nodes_[id].bytes != nodes_[id].runs.bytes()) {
    for (const Child& child : view(id).children()) {
      if (child.value.form == Form::kNode) free_node(id_of(child.value));
    }
  }
  change_node(id, [](Node& node) { node = {.bytes = node.bytes, .parent = node.parent}; });
  nodes_[id].parent = std::exchange(first_free_, id);
}

// Frees the nodes and index entries of children that are about to be removed.
void Tree::forget_children(NodeId id, std::size_t position, std::size_t count) {
  if (count == 0) return;
  for (const Child& child : view(id).children(position)) {
    if (child.is_member())
      change_node(id, [&](Node& node) { node.names.erase(child.name.bytes(), child.position); });
    if (child.value.form == Form::kNode) free_node(id_of(child.value));
    if (--count == 0) break;
  }
}

void Tree::splice(NodeId id, std::size_t position, std::size_t removed, const Value& added) {
  forget_children(id, position, removed);
  // If some children become nodes, this gets a copy of `added` with references in their place.
  Buffer linked;
  const char* copied = added.data;
  for (const Child& child : added.children()) {
    const Value& value = child.value;
    if (!value.is_container() || value.size <= run_bytes_) continue;
    const auto reference = static_cast<NodeReference>(add_node(id, value) - id);
    linked.append({copied, value.data - header_size(value.form, value.size)});
    linked.end_at(write_header(linked.spare(kMaxHeader), Form::kNode, sizeof reference));
    linked.append({reinterpret_cast<const char*>(&reference), sizeof reference});
    copied = value.end();
  }
  const bool has_links = copied != added.data;
  if (has_links) linked.append({copied, added.end()});
  change_node(id, [&](Node& node) {
    node.runs.splice(position, removed, has_links ? Value::of(added.form, linked.view()) : added, run_bytes_);
    if (!node.is_object) return;
    for (const Child& member : added.children())
      node.names.insert(member.name.bytes(), position + member.position);
  });
}

void Tree::put(NodeId id, Run child) {
  const std::string_view name = Value::unpack(child.bytes.data()).bytes();
  const auto old = nodes_[id].is_object ? view(id).member(name) : std::nullopt;
  const std::size_t position = old ? old->position : view(id).count();
  const std::size_t removed = old ? 1 : 0;
  forget_children(id, position, removed);
  change_node(id, [&](Node& node) {
    if (node.is_object) node.names.insert(name, position);
    node.runs.splice(position, removed, Value::of(Form::kArray), run_bytes_, std::move(child));
  });
}

void Tree::shrink_to_fit(NodeId id) {
  change_node(id, [](Node& node) { node.runs.shrink_to_fit(); });
  if (id == 0) nodes_.shrink_to_fit();
}

void Tree::erase_member(NodeId id, std::size_t position) {
  forget_children(id, position, 1);
  change_node(id, [&](Node& node) {
    Run last = node.runs.pop_back();
    const std::string_view name = Value::unpack(last.bytes.data()).bytes();
    node.names.erase(name, node.runs.children());
    node.names.insert(name, position);
    node.runs.splice(position, 1, Value::of(Form::kObject), run_bytes_, std::move(last));
  });
}

char* Tree::extend(NodeId id, std::size_t position, std::size_t bytes) {
  char* added = nullptr;
  change_node(id, [&](Node& node) {
    const std::size_t run = node.runs.find(position);
    const std::size_t old_size = node.runs[run].bytes.size();
    if (node.runs[run].count == 1) added = node.runs.extend(run, bytes) + old_size;
  });
  return added;
}

std::size_t Tree::memory() const {
  return allocation_size(sizeof *this) + allocation_size(nodes_.capacity() * sizeof(Node)) + node_memory_;
}

// The cursor holds the numbers of a node and a run, so an edit can at worst make it skip or repeat a run.
bool Tree::defragment_step(DefragCursor& cursor, Relocator& relocator) {
  if (cursor.position == 0) relocator.relocate(nodes_);
  const std::uint64_t id = cursor.position >> 32;
  const std::size_t run = cursor.position & UINT32_MAX;
  if (id >= nodes_.size()) return false;
  if (run >= nodes_[id].runs.size()) {
    cursor.position = (id + 1) << 32;
    return true;
  }
  change_node(static_cast<NodeId>(id), [&](Node& node) {
    if (run == 0) node.names.defragment(relocator);
    node.runs.defragment(run, relocator);
  });
  ++cursor.position;
  return true;
}

}  // namespace skein::json
