// A large container in the tree form.
#pragma once

#include "name_index.h"
#include "run_list.h"

namespace skein::json {

// The payload of a child that is a node: its distance from its parent in the tree's table of nodes. It stays
// valid when the table is moved or copied. Only a node's own children can be references, not values nested in
// them.
using NodeReference = std::int32_t;

struct Node {
  RunList runs;
  NameIndex names{0};
  std::size_t bytes = 0;  // The size of the runs of this node and of all nodes below it.
  std::uint32_t parent = 0;
  bool is_object = false;

  [[nodiscard]] Value view() const { return {reinterpret_cast<const char*>(this), bytes, Form::kNode}; }
  [[nodiscard]] std::size_t memory() const { return runs.memory() + names.memory(); }
};

}  // namespace skein::json
