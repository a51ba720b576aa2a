// The order of a sorted set: a B+ tree whose leaves own members and scores, and whose nodes count what is
// below them.
//
// Order is by score, then by the member's bytes. Knows no hashes: it tells whoever finds members by them
// which have moved to another leaf.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "paged_array.h"
#include "score_leaf.h"

namespace skein {

// Up to kMost leaves, or nodes of the level below.
struct ScoreNode {
  static constexpr unsigned kMost = 30;

  // Where a child ends and the next begins: no member of the child is greater, all behind it are. The last
  // child's means nothing. Where score and first bytes do not decide, the child's last member does.
  struct Edge {
    double score;
    std::uint64_t prefix;  // of the member, highest byte first
  };

  ScoreNode* parent;
  std::uint16_t count;
  std::uint16_t level;         // 1: its children are leaves
  std::uint64_t sizes[kMost];  // members below each child
  Edge edges[kMost];
  void* children[kMost];
};

class ScoreTree {
 public:
  struct Place {
    ScoreLeaf* leaf = nullptr;
    unsigned at = 0;
    explicit operator bool() const { return leaf != nullptr; }
  };
  // Who finds members by their leaf is told of each that has moved to another.
  struct Moves {
    virtual ~Moves() = default;
    virtual void on_moved(std::string_view member, std::uint32_t from, std::uint32_t to) = 0;
  };

  explicit ScoreTree(Moves& moves) : moves_(moves) {}
  ScoreTree(const ScoreTree&) = delete;
  ScoreTree& operator=(const ScoreTree&) = delete;
  ~ScoreTree();

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] ScoreLeaf* leaf(std::uint32_t id) const { return leaves_[id]; }

  // `record` is as ScoreLeaf::write_record makes it, and belongs to the tree. The member is not there yet.
  Place insert(double score, std::uint8_t tag, std::string_view record, std::string_view member);
  // The record's long bytes are the caller's afterwards. Leaves may be joined, which `tidy` does.
  void erase(Place place);
  // Joins a leaf that has become small with its neighbour. Other places are no longer good.
  void tidy(ScoreLeaf* leaf);

  // Nothing in front of the first and behind the last.
  [[nodiscard]] Place first() const;
  [[nodiscard]] Place at_rank(std::size_t rank) const;
  [[nodiscard]] std::size_t rank_of(Place place) const;
  // Of a member that is there, with its score.
  [[nodiscard]] Place find(double score, std::string_view member) const;
  static Place next(Place place) {
    if (place.at + 1 < place.leaf->count) return {place.leaf, place.at + 1};
    return place.leaf->next != nullptr ? Place{place.leaf->next, 0} : Place{};
  }
  static Place previous(Place place) {
    if (place.at > 0) return {place.leaf, place.at - 1};
    ScoreLeaf* before = place.leaf->previous;
    return before != nullptr ? Place{before, before->count - 1U} : Place{};
  }

  // How many come in front of everything at this score, or of everything above it.
  [[nodiscard]] std::size_t rank_of_score(double score, bool behind) const;
  // The same for a member, where all scores are equal.
  [[nodiscard]] std::size_t rank_of_member(std::string_view member, bool behind) const;

  // Defragments the leaf with this ID, and the nodes whose first leaf it is. Returns false if `id` is past
  // the end.
  bool defragment_step(std::uint64_t id, Relocator& relocator);

  [[nodiscard]] std::size_t memory() const;
  [[nodiscard]] std::size_t allocations() const { return leaf_count_ + node_count_; }

 private:
  struct Key {
    double score;
    std::uint64_t prefix;
    std::string_view member;
  };
  [[nodiscard]] static Key key_of(double score, std::string_view member);
  [[nodiscard]] static bool is_behind(const Key& key, const ScoreNode& node, unsigned child);
  [[nodiscard]] static const ScoreLeaf* last_leaf(const ScoreNode& node, unsigned child);
  [[nodiscard]] Place descend(const Key& key) const;
  template <typename EndsBefore, typename IsBefore>
  [[nodiscard]] std::size_t count_before(EndsBefore&& ends_before, IsBefore&& is_before) const;

  [[nodiscard]] static unsigned place_in(const ScoreNode& node, const void* child);
  void add_size(const ScoreLeaf& leaf, std::int64_t change);

  ScoreLeaf* create_leaf(std::size_t bytes = ScoreLeaf::kBytes);
  ScoreLeaf* enlarge_only_leaf();
  void remove(ScoreLeaf* leaf);
  void make_room(Place place);
  // Neighbours with one parent: `left` gets the first `keep` of both, which are some.
  void spread(ScoreLeaf& left, ScoreLeaf& right, unsigned keep);
  void split(ScoreLeaf& leaf, unsigned keep);

  void split(ScoreNode& node);
  void remove_child(ScoreNode& node, unsigned at);
  void lower_root();
  static void insert_child(ScoreNode& node, unsigned at, void* child, std::uint64_t size);
  static void move_children(ScoreNode& from, unsigned first, ScoreNode& to);
  static void adopt(ScoreNode& node, unsigned at);
  static void set_edge(ScoreNode& node, unsigned child);
  // Replaces the pointer to a child that has moved. `parent` is null for the root.
  void replace_child(ScoreNode* parent, const void* before, void* after);
  ScoreNode* create_node(std::uint16_t level);
  void destroy_node(ScoreNode* node);
  void destroy_below(ScoreNode* node);

  Moves& moves_;
  void* root_ = nullptr;  // a leaf while level_ is 0
  std::uint16_t level_ = 0;
  ScoreLeaf* first_ = nullptr;
  std::size_t size_ = 0;
  std::size_t leaf_count_ = 0;
  std::size_t node_count_ = 0;
  PagedArray<ScoreLeaf*, 8> leaves_;  // by id; null for a free id
  std::vector<std::uint32_t> free_ids_;
};

}  // namespace skein
