#include <skein/keyspace/values/stream_node.h>

#include <algorithm>

#include <skein/base/memory.h>

namespace skein {

namespace {

// The size of shared_ptr's control block, which is part of the same allocation.
constexpr std::size_t kControlBlockBytes = 16;
constexpr std::size_t kMinBlockNodes = 8;
constexpr std::size_t kMaxBlockNodes = 32;
constexpr std::size_t kMaxBlockBytes =
    256UL * 1024;  // This limit bounds the time spent copying nodes in one call.
// A stream needs at least this many nodes to use shared blocks. Shorter streams are often trimmed regularly,
// and trimming frees a block only when all of its nodes are gone.
constexpr std::size_t kLongStream = 1024;

}  // namespace

std::size_t StreamNode::memory() const {
  const auto* own = std::get_if<std::string>(&bytes_);
  return own != nullptr ? allocation_size(own->capacity() + 1) : std::get<SharedRange>(bytes_).size;
}

void StreamNode::pack_last_nodes(Ring<StreamNode>& nodes, std::size_t& memory) {
  if (nodes.size() < kLongStream) return;
  std::size_t size = 0;
  std::size_t count = 0;
  const auto fills_block = [&] {
    const std::size_t wanted = size + kControlBlockBytes;
    return count >= kMinBlockNodes && allocation_size(wanted) - wanted <= wanted / 128;
  };
  while (!fills_block()) {
    const StreamNode& next = nodes[nodes.size() - 1 - count];
    if (count == kMaxBlockNodes || next.is_in_shared_block() || size + next.bytes().size() > kMaxBlockBytes)
      return;
    size += next.bytes().size();
    ++count;
  }
  const auto block = std::make_shared_for_overwrite<char[]>(size);
  std::uint32_t at = 0;
  for (std::size_t i = nodes.size() - count; i < nodes.size(); ++i) {
    StreamNode& node = nodes[i];
    const std::string_view bytes = node.bytes();
    bytes.copy(block.get() + at, bytes.size());
    memory -= node.memory() - bytes.size();
    node.bytes_ = SharedRange{block, at, static_cast<std::uint32_t>(bytes.size())};
    at += std::get<SharedRange>(node.bytes_).size;
  }
}

}  // namespace skein
