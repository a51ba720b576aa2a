// The errors that several CLUSTER subcommands share.
#pragma once

#include <fmt/format.h>

#include <skein/base/result.h>
#include <skein/cluster/topology/topology.h>

namespace skein::member {

template <typename... Parts>
Error refusal(fmt::format_string<Parts...> text, Parts&&... parts) {
  return Error("ERR " + fmt::format(text, std::forward<Parts>(parts)...));
}

inline Error witness_refusal(const Node& witness) {
  return refusal("Node {} is a witness, which holds no slots or data", witness.id.view());
}

// Returns the node with this ID, or an error that begins with `unknown`.
inline Result<NodeIndex> find_named(const Topology& topology, std::string_view text,
                                    std::string_view unknown) {
  const auto id = NodeId::parse(text);
  const NodeIndex index = id ? topology.find(*id) : kNoNode;
  if (index.is_none()) return refusal("{} {}", unknown, text);
  return index;
}

}  // namespace skein::member
