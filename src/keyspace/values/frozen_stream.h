// The FrozenValue of a stream's entries. It reads the original nodes in the order of their first IDs.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include <skein/keyspace/values/frozen_value.h>
#include <skein/keyspace/values/stream.h>

namespace skein {

class Stream::Frozen final : public FrozenValue {
 public:
  Frozen(Stream& stream, std::size_t& total)
      : FrozenValue(&stream, total), nodes_(stream.nodes_), left_(stream.nodes_.size()) {}

  [[nodiscard]] bool is_read() const override { return left_ == 0; }

  void read_some(std::size_t /*range_bytes*/, VisitPart visit) override {
    --left_;
    if (!saved_.empty() && saved_.begin()->first == last_read_)
      count_freed(saved_.extract(saved_.begin()).mapped().memory());
    const auto nodes = nodes_.items();
    const auto live =
        std::ranges::partition_point(nodes, [&](const Node& node) { return node.first <= last_read_; });
    const bool has_live = live != nodes.end() && is_original(*live);
    if (!saved_.empty() && (!has_live || saved_.begin()->first <= (*live).first)) {
      read(saved_.begin()->second, visit);
    } else if (has_live) {
      read(*live, visit);
    }
  }

  [[nodiscard]] bool needs(const Node& node) const {
    return node.first > last_read_ && is_original(node) && !saved_.contains(node.first);
  }
  void save(Node node) {
    const StreamId first = node.first;
    count_kept(saved_.emplace(first, std::move(node)).first->second.memory());
  }
  // After XSETID, a new node can have a lower ID than an original one that has been deleted.
  void on_node_added(StreamId first) { first_new_ = std::min(first, first_new_.value_or(first)); }

 private:
  [[nodiscard]] bool is_original(const Node& node) const { return !first_new_ || node.first < *first_new_; }
  void read(const Node& node, VisitPart visit) {
    last_read_ = node.first;
    visit({.bytes = node.bytes(), .first_id = node.first});
  }

  const Ring<Node>& nodes_;
  std::size_t left_;
  std::optional<StreamId> last_read_;  // An empty optional is less than any ID.
  std::optional<StreamId> first_new_;
  std::map<StreamId, Node> saved_;
};

}  // namespace skein
