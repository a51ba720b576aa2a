// One listpack node of a stream, stored either in its own allocation or in a block shared with adjacent
// nodes.
//
// Allocator size classes waste about 4% of a full 4 KB listpack. Long streams avoid this by packing full
// nodes into a block that fills a larger size class almost exactly.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include <skein/base/relocator.h>
#include <skein/keyspace/values/ring.h>
#include <skein/keyspace/values/stream_id.h>

namespace skein {

class StreamNode {
 public:
  StreamNode(StreamId first_id, std::string bytes) : first(first_id), bytes_(std::move(bytes)) {}

  // The ID of the node's first entry, even if that entry was deleted. Entry IDs are stored as deltas from it.
  StreamId first;
  // The previous node's rank plus its live entries, at the time when this node was added.
  std::uint64_t rank = 1;

  [[nodiscard]] std::string_view bytes() const {
    if (const auto* own = std::get_if<std::string>(&bytes_)) return *own;
    const auto& range = std::get<SharedRange>(bytes_);
    return {range.block.get() + range.at, range.size};
  }
  // Returns the listpack for modification, first copying it out of a shared block if needed.
  [[nodiscard]] std::string& edit() {
    if (is_in_shared_block()) bytes_ = std::string(bytes());
    return std::get<std::string>(bytes_);
  }
  [[nodiscard]] bool is_in_shared_block() const { return !std::holds_alternative<std::string>(bytes_); }
  // Returns the bytes allocated for this node, or its part of a shared block.
  [[nodiscard]] std::size_t memory() const;
  void defragment(Relocator& relocator);

  // Packs the last nodes of a long stream into one shared block, if they closely fill an allocator size
  // class. The nodes should be full, so that they are unlikely to change. Updates `memory`, the sum of all
  // nodes' memory().
  static void pack_last_nodes(Ring<StreamNode>& nodes, std::size_t& memory);

 private:
  struct SharedRange {
    std::shared_ptr<const char[]> block;  // The block is freed when no node uses it any more.
    std::uint32_t at = 0;
    std::uint32_t size = 0;
  };
  std::variant<std::string, SharedRange> bytes_;
};

}  // namespace skein
