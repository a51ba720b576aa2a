// The tree form of a document: a table of nodes, the first of which is the root.
#pragma once

#include <optional>
#include <vector>

#include <skein/keyspace/entry.h>
#include <skein/keyspace/values/value_object.h>

#include "node.h"

namespace skein::json {

class Tree final : public ValueObject {
 public:
  using NodeId = std::uint32_t;

  // Copies a packed container. Below the root, containers of more than `run_bytes` become nodes.
  Tree(const Value& root, std::uint64_t hash_seed, std::size_t run_bytes);
  Tree(const Tree& other);

  [[nodiscard]] Value view(NodeId id = 0) const { return nodes_[id].view(); }
  [[nodiscard]] std::size_t node_count() const { return nodes_.size(); }
  [[nodiscard]] NodeId id_of(const Value& node) const {
    return static_cast<NodeId>(&node.node() - nodes_.data());
  }

  // Replaces `removed` children from `position` on with those of a packed container. In an object, the
  // positions of the other members must not change.
  void splice(NodeId id, std::size_t position, std::size_t removed, const Value& added);
  // Removes a member other than the last, and moves the last one into its position.
  void erase_member(NodeId id, std::size_t position);
  // If the child has a run to itself, adds uninitialized bytes after it and returns their address. Otherwise
  // returns null.
  [[nodiscard]] char* extend(NodeId id, std::size_t position, std::size_t bytes);
  // Returns `address`, which lies inside the child at `position`, for writing.
  [[nodiscard]] char* writable_bytes(NodeId id, std::size_t position, const char* address) {
    RunList& runs = nodes_[id].runs;
    char* const start = runs.bytes_of(runs.find(position));
    return start + (address - start);
  }

  // Adds a node, which the caller must either refer to in a child of `parent`, or free.
  NodeId add_node(NodeId parent, const Value& packed);
  void free_node(NodeId id);
  // Appends the only child of a run, or replaces the member that has its name. A large child is not copied.
  void put(NodeId id, Run child);
  // Frees the spare capacity of a node, and for the root also that of the table of nodes.
  void shrink_to_fit(NodeId id);

  [[nodiscard]] std::unique_ptr<ValueObject> copy() const override { return std::make_unique<Tree>(*this); }
  [[nodiscard]] std::size_t memory() const override;
  [[nodiscard]] std::size_t allocations() const override { return runs_ + nodes_.size(); }
  bool defragment_step(DefragCursor& cursor, Relocator& relocator) override;
  [[nodiscard]] ValueObject* relocate(Relocator& relocator) override {
    return relocate_bytes(relocator, sizeof *this);
  }

  // The size of the document's text. Editor keeps it up to date, but only once it has been needed.
  mutable std::optional<std::size_t> text_size;

 private:
  template <typename Change>
  void change_node(NodeId id, Change&& change);
  void forget_children(NodeId id, std::size_t position, std::size_t count);

  std::vector<Node> nodes_;
  NodeId first_free_ = 0;  // Unused nodes form a list through `parent`, which ends with 0.
  std::uint64_t hash_seed_;
  std::size_t run_bytes_;
  std::size_t node_memory_ = 0;
  std::size_t runs_ = 0;
};

// These are store_document() for a document that already has its stored form. `own` is as in Entry::create().
[[nodiscard]] Entry* store_tree(std::string_view key, Entry* entry, std::unique_ptr<Tree> tree);
[[nodiscard]] Entry* store_packed(std::string_view key, Entry* entry, std::string_view bytes, OwnedBytes own);

}  // namespace skein::json
