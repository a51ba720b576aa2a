// The FrozenValue of a sorted set. It follows the chain of leaves, so that the members come in ascending
// order, which loads fastest. Only the members of leaves that have changed come out of order.
#pragma once

#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <skein/keyspace/values/frozen_value.h>

#include "score_tree.h"

namespace skein {

class FrozenScoreTree final : public FrozenValue, private ScoreTree::EditObserver {
 public:
  FrozenScoreTree(ValueObject& set, ScoreTree& tree, std::size_t& total)
      : FrozenValue(&set, total),
        tree_(tree),
        is_pending_(tree.leaf_ids(), true),
        pending_(tree.leaf_count()),
        next_(id_of(tree.at_rank(0).leaf)) {
    for (const std::uint32_t id : tree.unused_leaf_ids()) is_pending_[id] = false;
    tree.set_edit_observer(this);
  }

  [[nodiscard]] bool is_read() const override { return saved_.empty() && (pending_ == 0 || !next_); }

  void read_some(std::size_t /*range_bytes*/, VisitPart visit) override {
    if (!last_saved_.empty()) count_freed(memory_of(std::exchange(last_saved_, {})));
    if (!saved_.empty()) return read_saved(visit);
    const ScoreLeaf& leaf = *tree_.leaf(next_.value_or(0));
    next_ = id_of(leaf.next);
    if (!take(leaf)) return;
    for (unsigned i = 0; i < leaf.count; ++i) visit({.name = leaf.member(i), .score = leaf.score(i)});
  }

  // Inherits the tree, which its set has moved to `holder`. That set is then no longer frozen.
  void inherit_tree(std::unique_ptr<ValueObject> holder) {
    FrozenValue::disconnect();
    connect(holder.get());
    inherit(std::move(holder));
  }

 private:
  // A saved leaf has this before each member.
  struct Header {
    double score;
    std::size_t size;
  };

  static std::optional<std::uint32_t> id_of(const ScoreLeaf* leaf) {
    return leaf != nullptr ? std::optional(leaf->id) : std::nullopt;
  }

  static std::size_t memory_of(const std::string& copy) {
    return sizeof(std::string) + allocation_size(copy.capacity() + 1);
  }

  // Returns whether the leaf was pending.
  bool take(const ScoreLeaf& leaf) {
    if (leaf.id >= is_pending_.size() || !is_pending_[leaf.id]) return false;
    is_pending_[leaf.id] = false;
    --pending_;
    return true;
  }

  void before_edit(const ScoreLeaf& leaf) override {
    if (!take(leaf)) return;
    std::size_t size = 0;
    for (unsigned i = 0; i < leaf.count; ++i) size += sizeof(Header) + leaf.member(i).size();
    std::string& copy = saved_.emplace_back();
    copy.reserve(size);
    for (unsigned i = 0; i < leaf.count; ++i) {
      const Header header{leaf.score(i), leaf.member(i).size()};
      copy.append(reinterpret_cast<const char*>(&header), sizeof header).append(leaf.member(i));
    }
    count_kept(memory_of(copy));
  }
  void before_remove(const ScoreLeaf& leaf) override {
    if (next_ == leaf.id) next_ = id_of(leaf.next);
  }

  void read_saved(VisitPart visit) {
    last_saved_ = std::move(saved_.back());
    saved_.pop_back();
    for (std::string_view rest = last_saved_; !rest.empty();) {
      Header header{};
      std::memcpy(&header, rest.data(), sizeof header);
      visit({.name = rest.substr(sizeof header, header.size), .score = header.score});
      rest.remove_prefix(sizeof header + header.size);
    }
  }

  void disconnect() override {
    tree_.set_edit_observer(nullptr);
    FrozenValue::disconnect();
  }

  ScoreTree& tree_;
  std::vector<bool> is_pending_;  // Indexed by leaf ID.
  std::size_t pending_;
  std::optional<std::uint32_t> next_;  // The ID of the next leaf in the chain.
  std::vector<std::string> saved_;
  std::string last_saved_;  // It has been read.
};

}  // namespace skein
