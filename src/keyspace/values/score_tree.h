// The B+ tree that orders a large sorted set by score, and then by member. Leaves own the members and scores.
// Inner nodes store subtree sizes for rank queries.
//
// The tree cannot look up a member by name alone. MemberIndex does that, and is notified when a member moves
// to another leaf.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "paged_array.h"
#include "score_leaf.h"

namespace skein {

// An inner node of the tree. Its children are either all leaves or all inner nodes.
struct ScoreNode {
  static constexpr unsigned kMaxCount = 30;

  // The separator key after a child, which is an upper bound for that child's members. It is unused for the
  // last child. If score and prefix tie, a search compares with the child's last member.
  struct Separator {
    double score;
    std::uint64_t prefix;  // The member's first eight bytes, as a big-endian integer.
  };

  ScoreNode* parent;
  std::uint16_t count;
  std::uint16_t level;             // The height above the leaves. At level 1, the children are leaves.
  std::uint64_t sizes[kMaxCount];  // The number of members in each child's subtree.
  Separator separators[kMaxCount];
  void* children[kMaxCount];
};

class ScoreTree {
 public:
  struct Position {
    ScoreLeaf* leaf = nullptr;
    unsigned at = 0;
    explicit operator bool() const { return leaf != nullptr; }
  };
  // An observer that is notified whenever a member moves to another leaf.
  struct MoveObserver {
    virtual ~MoveObserver() = default;
    virtual void on_moved(std::string_view member, std::uint32_t from, std::uint32_t to) = 0;
  };

  // An observer that is notified before a leaf's members or scores change, and before a leaf is removed.
  struct EditObserver {
    virtual ~EditObserver() = default;
    virtual void before_edit(const ScoreLeaf& leaf) = 0;
    virtual void before_remove(const ScoreLeaf& leaf) = 0;
  };

  explicit ScoreTree(MoveObserver& observer) : observer_(&observer) {}
  ScoreTree(const ScoreTree&) = delete;
  ScoreTree& operator=(const ScoreTree&) = delete;
  ~ScoreTree();

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] ScoreLeaf* leaf(std::uint32_t id) const { return leaves_[id]; }
  [[nodiscard]] std::size_t leaf_count() const { return leaf_count_; }
  // All leaf IDs are below this.
  [[nodiscard]] std::size_t leaf_ids() const { return leaves_.size(); }
  [[nodiscard]] std::span<const std::uint32_t> unused_leaf_ids() const { return free_ids_; }

  void set_edit_observer(EditObserver* observer) { edit_observer_ = observer; }
  // Returns a leaf that is about to change. The tree's own functions call it themselves.
  ScoreLeaf& edit(ScoreLeaf& leaf) {
    if (edit_observer_ != nullptr) [[unlikely]]
      edit_observer_->before_edit(leaf);
    return leaf;
  }

  // Inserts a (score, member) pair that is not in the tree yet. `record` comes from ScoreLeaf::write_record,
  // and the tree takes ownership of a long member's allocation.
  Position insert(double score, std::uint8_t tag, std::string_view record, std::string_view member);
  // Removes `count` members of one leaf, without freeing the allocations of long members. Call rebalance() on
  // the leaf afterwards.
  void erase(Position first, unsigned count = 1);
  // Removes the leaf if it is empty, or merges it with a sibling if it is small. Invalidates all positions.
  void rebalance(ScoreLeaf* leaf);

  // at_rank(), next() and previous() return an empty Position if the result would be out of range.
  [[nodiscard]] Position at_rank(std::size_t rank) const;
  [[nodiscard]] std::size_t rank_of(Position position) const;
  // The member must be in the tree with this score.
  [[nodiscard]] Position find(double score, std::string_view member) const;
  static Position next(Position position) {
    if (position.at + 1 < position.leaf->count) return {position.leaf, position.at + 1};
    return position.leaf->next != nullptr ? Position{position.leaf->next, 0} : Position{};
  }
  static Position previous(Position position) {
    if (position.at > 0) return {position.leaf, position.at - 1};
    ScoreLeaf* before = position.leaf->previous;
    return before != nullptr ? Position{before, before->count - 1U} : Position{};
  }

  // Returns the number of members whose score is less than `score`, or less than or equal if `inclusive` is
  // set.
  [[nodiscard]] std::size_t rank_of_score(double score, bool inclusive) const;
  // Like rank_of_score, but compares members lexicographically. Assumes that all scores are equal. `member`
  // need not exist.
  [[nodiscard]] std::size_t rank_of_member(std::string_view member, bool inclusive) const;

  // Defragments the leaf with this ID, and each inner node whose subtree starts with that leaf. Returns false
  // if `id` is higher than all IDs assigned so far.
  bool defragment_step(std::uint64_t id, Relocator& relocator);
  void set_observer(MoveObserver& observer) { observer_ = &observer; }

  [[nodiscard]] std::size_t memory() const;
  [[nodiscard]] std::size_t allocations() const { return leaf_count_ + node_count_; }

 private:
  struct Key {
    double score;
    std::uint64_t prefix;
    std::string_view member;
  };
  [[nodiscard]] static Key key_of(double score, std::string_view member);
  [[nodiscard]] static bool is_after(const Key& key, const ScoreNode& node, unsigned child);
  [[nodiscard]] static const ScoreLeaf* last_leaf(const ScoreNode& node, unsigned child);
  [[nodiscard]] Position descend(const Key& key) const;
  // The fast path of insert() for a member that sorts last and fits in the last leaf. Returns an empty
  // Position for any other member.
  Position append(double score, std::uint8_t tag, std::string_view record, std::string_view member);
  template <typename EndsBefore, typename IsBefore>
  [[nodiscard]] std::size_t count_before(EndsBefore&& ends_before, IsBefore&& is_before) const;

  [[nodiscard]] static unsigned child_index(const ScoreNode& node, const void* child);
  void add_size(const ScoreLeaf& leaf, std::int64_t change);

  ScoreLeaf* create_leaf(std::size_t bytes = ScoreLeaf::kBytes);
  ScoreLeaf* enlarge_only_leaf();
  void remove(ScoreLeaf* leaf);
  void make_room(Position position);
  // Redistributes the members of two adjacent sibling leaves, so that `left` has the first `keep`. Requires
  // keep > 0.
  void redistribute(ScoreLeaf& left, ScoreLeaf& right, unsigned keep);
  void split(ScoreLeaf& leaf, unsigned keep);

  void split(ScoreNode& node);
  void remove_child(ScoreNode& node, unsigned at);
  void lower_root();
  static void insert_child(ScoreNode& node, unsigned at, void* child, std::uint64_t size);
  static void move_children(ScoreNode& from, unsigned first, ScoreNode& to);
  static void adopt(ScoreNode& node, unsigned at);
  static void set_separator(ScoreNode& node, unsigned child);
  // Replaces the pointer to a child that has moved. `parent` is null for the root.
  void replace_child(ScoreNode* parent, const void* before, void* after);
  ScoreNode* create_node(std::uint16_t level);
  void destroy_node(ScoreNode* node);
  void destroy_below(ScoreNode* node);

  MoveObserver* observer_;
  EditObserver* edit_observer_ = nullptr;
  void* root_ = nullptr;  // A ScoreLeaf if level_ is 0, and otherwise a ScoreNode.
  std::uint16_t level_ = 0;
  ScoreLeaf* first_ = nullptr;
  std::size_t size_ = 0;
  std::size_t leaf_count_ = 0;
  std::size_t node_count_ = 0;
  PagedArray<ScoreLeaf*, 8> leaves_;  // Indexed by leaf ID. Unused IDs are null.
  std::vector<std::uint32_t> free_ids_;
};

}  // namespace skein
