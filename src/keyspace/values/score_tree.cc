#include "score_tree.h"

#include <algorithm>
#include <bit>
#include <initializer_list>

#include <skein/base/assert.h>

namespace skein {

namespace {

// If a sibling has at least this many free bytes, a full leaf moves members to it instead of splitting.
constexpr std::size_t kWorthMoving = ScoreLeaf::kBytes / 4;
constexpr std::size_t kLeafPayloadBytes = ScoreLeaf::kBytes - sizeof(ScoreLeaf);

// Returns how many members the left leaf should get, so that the bytes of `leaves` are divided as evenly as
// possible. Both halves fit if the leaves had kWorthMoving free bytes.
unsigned half_of(std::initializer_list<const ScoreLeaf*> leaves) {
  std::size_t left = 0;
  for (const ScoreLeaf* leaf : leaves) left += leaf->used();
  left /= 2;
  unsigned keep = 0;  // Each side gets at least one member.
  for (const ScoreLeaf* leaf : leaves) {
    for (unsigned i = 0; i < leaf->count; ++i, ++keep) {
      const std::size_t size = leaf->record(i).size() + ScoreLeaf::kArrays;
      if (size > left) return std::max(size - left < left ? keep + 1 : keep, 1U);
      left -= size;
    }
  }
  return keep;
}

// Returns the first child for which `ends_before` is false, or else the last child.
template <typename EndsBefore>
unsigned choose_child(const ScoreNode& node, EndsBefore&& ends_before) {
  unsigned first = 0;
  for (unsigned count = node.count; count > 1; count -= count / 2)
    first += count / 2 * static_cast<unsigned>(ends_before(first + count / 2 - 1));
  return first;
}

}  // namespace

ScoreTree::~ScoreTree() {
  for (ScoreLeaf* leaf = first_; leaf != nullptr;) {
    for (unsigned i = 0; i < leaf->count; ++i) ScoreLeaf::free_long(leaf->record(i));
    ScoreLeaf* next = leaf->next;
    ScoreLeaf::destroy(leaf);
    leaf = next;
  }
  if (level_ > 0) destroy_below(static_cast<ScoreNode*>(root_));
}

void ScoreTree::destroy_below(ScoreNode* node) {
  if (node->level > 1) {
    for (unsigned i = 0; i < node->count; ++i) destroy_below(static_cast<ScoreNode*>(node->children[i]));
  }
  destroy_node(node);
}

ScoreTree::Key ScoreTree::key_of(double score, std::string_view member) {
  std::uint64_t prefix = 0;
  std::memcpy(&prefix, member.data(), std::min<std::size_t>(member.size(), sizeof prefix));
  return {score, std::byteswap(prefix), member};
}

const ScoreLeaf* ScoreTree::last_leaf(const ScoreNode& node, unsigned child) {
  const void* at = node.children[child];
  for (unsigned level = node.level; level > 1; --level) {
    const auto* below = static_cast<const ScoreNode*>(at);
    at = below->children[below->count - 1];
  }
  return static_cast<const ScoreLeaf*>(at);
}

bool ScoreTree::is_after(const Key& key, const ScoreNode& node, unsigned child) {
  const ScoreNode::Separator& separator = node.separators[child];
  if (key.score != separator.score) return key.score > separator.score;
  if (key.prefix != separator.prefix) return key.prefix > separator.prefix;
  // Score and prefix tie, so compare with the child's last member. Its score can be lower than the
  // separator's, if the member that the separator came from was deleted.
  const ScoreLeaf* leaf = last_leaf(node, child);
  const double last = leaf->score(leaf->count - 1U);
  return last < key.score || leaf->member(leaf->count - 1U) < key.member;
}

ScoreTree::Position ScoreTree::descend(const Key& key) const {
  const void* at = root_;
  for (unsigned level = level_; level > 0; --level) {
    const auto* node = static_cast<const ScoreNode*>(at);
    at = node->children[choose_child(*node, [&](unsigned i) { return is_after(key, *node, i); })];
  }
  auto* leaf = static_cast<ScoreLeaf*>(const_cast<void*>(at));
  return {leaf, leaf->lower(key.score, key.member)};
}

unsigned ScoreTree::child_index(const ScoreNode& node, const void* child) {
  unsigned i = 0;
  while (node.children[i] != child) ++i;
  return i;
}

void ScoreTree::add_size(const ScoreLeaf& leaf, std::int64_t change) {
  const void* child = &leaf;
  for (ScoreNode* node = leaf.parent; node != nullptr; node = node->parent) {
    node->sizes[child_index(*node, child)] += static_cast<std::uint64_t>(change);
    child = node;
  }
  size_ += static_cast<std::size_t>(change);
}

ScoreTree::Position ScoreTree::append(double score, std::uint8_t tag, std::string_view record,
                                      std::string_view member) {
  void* at = root_;
  for (unsigned level = level_; level > 0; --level) {
    const auto* node = static_cast<const ScoreNode*>(at);
    if (node->count > 1 && score < node->separators[node->count - 2].score) return {};
    at = node->children[node->count - 1];
  }
  auto* leaf = static_cast<ScoreLeaf*>(at);
  const unsigned end = leaf->count;
  if (end == 0 || !leaf->fits(record.size())) return {};
  const double last = leaf->score(end - 1);
  if (score < last || (score == last && member < leaf->member(end - 1))) return {};
  std::memcpy(edit(*leaf).insert(end, score, tag, record.size()), record.data(), record.size());
  for (ScoreNode* node = leaf->parent; node != nullptr; node = node->parent) ++node->sizes[node->count - 1];
  ++size_;
  return {leaf, end};
}

ScoreTree::Position ScoreTree::insert(double score, std::uint8_t tag, std::string_view record,
                                      std::string_view member) {
  if (root_ == nullptr) root_ = first_ = create_leaf(ScoreLeaf::kFirstBytes);
  if (const Position last = append(score, tag, record, member)) return last;
  const Key key = key_of(score, member);
  Position position = descend(key);
  while (!position.leaf->fits(record.size()) && position.leaf->capacity() < ScoreLeaf::kBytes) [[unlikely]]
    position.leaf = enlarge_only_leaf();
  if (!position.leaf->fits(record.size())) [[unlikely]] {
    make_room(position);
    position = descend(key);
    // Moving members to a sibling may not free enough space for a large record, but a split always does.
    if (!position.leaf->fits(record.size())) {
      split(*position.leaf, half_of({position.leaf}));
      position = descend(key);
    }
  }
  std::memcpy(edit(*position.leaf).insert(position.at, score, tag, record.size()), record.data(),
              record.size());
  add_size(*position.leaf, 1);
  return position;
}

ScoreLeaf* ScoreTree::enlarge_only_leaf() {
  ScoreLeaf* old = first_;
  ScoreLeaf* fresh = ScoreLeaf::create(old->id, 2 * old->capacity());
  fresh->append(*old, 0, old->count);
  ScoreLeaf::destroy(old);
  root_ = first_ = leaves_[fresh->id] = fresh;
  return fresh;
}

void ScoreTree::erase(Position first, unsigned count) {
  edit(*first.leaf).erase(first.at, count);
  add_size(*first.leaf, -std::int64_t{count});
}

void ScoreTree::make_room(Position position) {
  ScoreLeaf& leaf = *position.leaf;
  // Split unevenly at either end of the tree, so that inserting in sorted order leaves full leaves.
  if (leaf.next == nullptr && position.at == leaf.count) return split(leaf, leaf.count);
  if (leaf.previous == nullptr && position.at == 0) return split(leaf, 1);
  if (ScoreNode* node = leaf.parent; node != nullptr) {
    const unsigned at = child_index(*node, &leaf);
    const auto has_room = [](const ScoreLeaf& other) {
      return kLeafPayloadBytes - other.used() >= kWorthMoving;
    };
    if (at > 0 && has_room(*leaf.previous)) {
      return redistribute(*leaf.previous, leaf, half_of({leaf.previous, &leaf}));
    }
    if (at + 1U < node->count && has_room(*leaf.next))
      return redistribute(leaf, *leaf.next, half_of({&leaf, leaf.next}));
  }
  split(leaf, half_of({&leaf}));
}

void ScoreTree::redistribute(ScoreLeaf& left, ScoreLeaf& right, unsigned keep) {
  alignas(ScoreLeaf) char copies[2][ScoreLeaf::kBytes];
  std::memcpy(copies[0], &left, ScoreLeaf::kBytes);
  std::memcpy(copies[1], &right, ScoreLeaf::kBytes);
  edit(left).clear();
  edit(right).clear();
  const auto take = [&](ScoreLeaf& to, const ScoreLeaf& from, unsigned first, unsigned end) {
    to.append(from, first, end);
    for (unsigned i = first; to.id != from.id && i < end; ++i)
      observer_->on_moved(from.member(i), from.id, to.id);
  };
  for (const auto& copy : copies) {
    const auto& from = *reinterpret_cast<const ScoreLeaf*>(copy);
    const unsigned to_left = std::min<unsigned>(keep - left.count, from.count);
    take(left, from, 0, to_left);
    take(right, from, to_left, from.count);
  }
  ScoreNode& node = *left.parent;
  const unsigned at = child_index(node, &left);
  node.sizes[at] = left.count;
  node.sizes[at + 1] = right.count;
  set_separator(node, at);
}

// Moves all members after the first `keep` to a new right sibling.
void ScoreTree::split(ScoreLeaf& leaf, unsigned keep) {
  if (leaf.parent == nullptr) {
    root_ = leaf.parent = create_node(1);
    level_ = 1;
    insert_child(*leaf.parent, 0, &leaf, leaf.count);
  }
  if (leaf.parent->count == ScoreNode::kMaxCount) split(*leaf.parent);
  ScoreLeaf* fresh = create_leaf();
  fresh->previous = &leaf;
  fresh->next = leaf.next;
  if (leaf.next != nullptr) leaf.next->previous = fresh;
  leaf.next = fresh;
  insert_child(*leaf.parent, child_index(*leaf.parent, &leaf) + 1, fresh, 0);
  if (keep == leaf.count) return set_separator(*leaf.parent, child_index(*leaf.parent, &leaf));
  redistribute(leaf, *fresh, keep);
}

void ScoreTree::split(ScoreNode& node) {
  if (node.parent == nullptr) {
    root_ = node.parent = create_node(++level_);
    insert_child(*node.parent, 0, &node, size_);
  }
  if (node.parent->count == ScoreNode::kMaxCount) split(*node.parent);
  ScoreNode* fresh = create_node(node.level);
  const unsigned keep = node.count / 2U;
  std::uint64_t moved = 0;
  for (unsigned i = keep; i < node.count; ++i) moved += node.sizes[i];
  move_children(node, keep, *fresh);
  ScoreNode& parent = *node.parent;
  const unsigned at = child_index(parent, &node);
  parent.sizes[at] -= moved;
  insert_child(parent, at + 1, fresh, moved);
  set_separator(parent, at);
}

void ScoreTree::set_separator(ScoreNode& node, unsigned child) {
  const ScoreLeaf* leaf = last_leaf(node, child);
  const Key key = key_of(leaf->score(leaf->count - 1U), leaf->member(leaf->count - 1U));
  node.separators[child] = {key.score, key.prefix};
}

// Inserts `child` at index `at`, and gives it the separator key of its left sibling. The caller must then
// update that sibling's separator key.
void ScoreTree::insert_child(ScoreNode& node, unsigned at, void* child, std::uint64_t size) {
  const unsigned after = node.count - at;
  std::memmove(node.children + at + 1, node.children + at, after * sizeof(void*));
  std::memmove(node.sizes + at + 1, node.sizes + at, after * sizeof(std::uint64_t));
  std::memmove(node.separators + at + 1, node.separators + at, after * sizeof(ScoreNode::Separator));
  if (at > 0) node.separators[at] = node.separators[at - 1];
  node.children[at] = child;
  node.sizes[at] = size;
  ++node.count;
  adopt(node, at);
}

void ScoreTree::adopt(ScoreNode& node, unsigned at) {
  if (node.level == 1) {
    static_cast<ScoreLeaf*>(node.children[at])->parent = &node;
  } else {
    static_cast<ScoreNode*>(node.children[at])->parent = &node;
  }
}

// Moves the children of `from`, starting at index `first`, to the end of `to`.
void ScoreTree::move_children(ScoreNode& from, unsigned first, ScoreNode& to) {
  const unsigned count = from.count - first;
  std::memcpy(to.children + to.count, from.children + first, count * sizeof(void*));
  std::memcpy(to.sizes + to.count, from.sizes + first, count * sizeof(std::uint64_t));
  std::memcpy(to.separators + to.count, from.separators + first, count * sizeof(ScoreNode::Separator));
  from.count = static_cast<std::uint16_t>(first);
  for (unsigned i = 0; i < count; ++i) adopt(to, to.count++);
}

void ScoreTree::remove_child(ScoreNode& node, unsigned at) {
  const unsigned after = node.count - at - 1U;
  std::memmove(node.children + at, node.children + at + 1, after * sizeof(void*));
  std::memmove(node.sizes + at, node.sizes + at + 1, after * sizeof(std::uint64_t));
  std::memmove(node.separators + at, node.separators + at + 1, after * sizeof(ScoreNode::Separator));
  --node.count;
  if (node.parent == nullptr) return lower_root();
  ScoreNode& parent = *node.parent;
  const unsigned position = child_index(parent, &node);
  if (node.count == 0) {
    destroy_node(&node);
    return remove_child(parent, position);
  }
  // Merge a node that is at most a quarter full with a sibling.
  if (node.count > ScoreNode::kMaxCount / 4) return;
  const unsigned left = position > 0 ? position - 1 : position;
  if (left + 1U >= parent.count) return;
  auto& first = *static_cast<ScoreNode*>(parent.children[left]);
  auto& second = *static_cast<ScoreNode*>(parent.children[left + 1]);
  if (first.count + second.count > ScoreNode::kMaxCount * 3 / 4) return;
  // The last child's separator was unused, but is needed once more children follow it.
  first.separators[first.count - 1] = parent.separators[left];
  move_children(second, 0, first);
  parent.sizes[left] += parent.sizes[left + 1];
  parent.separators[left] = parent.separators[left + 1];
  destroy_node(&second);
  remove_child(parent, left + 1);
}

void ScoreTree::lower_root() {
  while (level_ > 0) {
    auto* node = static_cast<ScoreNode*>(root_);
    if (node->count > 1) return;
    SKEIN_ASSERT(node->count == 1);
    root_ = node->children[0];
    if (--level_ == 0) {
      static_cast<ScoreLeaf*>(root_)->parent = nullptr;
    } else {
      static_cast<ScoreNode*>(root_)->parent = nullptr;
    }
    destroy_node(node);
  }
}

void ScoreTree::rebalance(ScoreLeaf* leaf) {
  if (leaf->count == 0) return remove(leaf);
  if (leaf->parent == nullptr || leaf->used() > kLeafPayloadBytes / 2) return;
  // Merge only if the result is at most 90% full, because a full leaf would soon split again.
  const auto fit = [](const ScoreLeaf& a, const ScoreLeaf& b) {
    return a.used() + b.used() <= kLeafPayloadBytes * 9 / 10 && a.count + b.count <= ScoreLeaf::kMaxCount;
  };
  const unsigned at = child_index(*leaf->parent, leaf);
  ScoreLeaf* left = at > 0 && fit(*leaf->previous, *leaf) ? leaf->previous : leaf;
  if (left == leaf && (at + 1U == leaf->parent->count || !fit(*leaf, *leaf->next))) return;
  ScoreLeaf* right = left->next;
  redistribute(*left, *right, left->count + right->count);
  remove(right);
}

void ScoreTree::remove(ScoreLeaf* leaf) {
  if (edit_observer_ != nullptr) edit_observer_->before_remove(*leaf);
  if (leaf->previous != nullptr) leaf->previous->next = leaf->next;
  if (leaf->next != nullptr) leaf->next->previous = leaf->previous;
  if (leaf == first_) first_ = leaf->next;
  if (leaf->parent == nullptr) {
    root_ = nullptr;
  } else {
    remove_child(*leaf->parent, child_index(*leaf->parent, leaf));
  }
  free_ids_.push_back(leaf->id);
  leaves_[leaf->id] = nullptr;
  ScoreLeaf::destroy(leaf);
  --leaf_count_;
}

ScoreLeaf* ScoreTree::create_leaf(std::size_t bytes) {
  std::uint32_t id;
  if (free_ids_.empty()) {
    id = static_cast<std::uint32_t>(leaves_.size());
    leaves_.push();
  } else {
    id = free_ids_.back();
    free_ids_.pop_back();
  }
  ++leaf_count_;
  return leaves_[id] = ScoreLeaf::create(id, bytes);
}

ScoreNode* ScoreTree::create_node(std::uint16_t level) {
  auto* node = static_cast<ScoreNode*>(allocate(sizeof(ScoreNode)));
  node->parent = nullptr;
  node->count = 0;
  node->level = level;
  ++node_count_;
  return node;
}

void ScoreTree::destroy_node(ScoreNode* node) {
  release(node, sizeof(ScoreNode));
  --node_count_;
}

ScoreTree::Position ScoreTree::at_rank(std::size_t rank) const {
  if (rank >= size_) return {};
  void* at = root_;
  for (unsigned level = level_; level > 0; --level) {
    const auto* node = static_cast<const ScoreNode*>(at);
    unsigned i = 0;
    for (; rank >= node->sizes[i]; ++i) rank -= node->sizes[i];
    at = node->children[i];
  }
  return {static_cast<ScoreLeaf*>(at), static_cast<unsigned>(rank)};
}

std::size_t ScoreTree::rank_of(Position position) const {
  std::size_t rank = position.at;
  const void* child = position.leaf;
  for (const ScoreNode* node = position.leaf->parent; node != nullptr; node = node->parent) {
    for (unsigned i = 0; node->children[i] != child; ++i) rank += node->sizes[i];
    child = node;
  }
  return rank;
}

ScoreTree::Position ScoreTree::find(double score, std::string_view member) const {
  return descend(key_of(score, member));
}

// Computes a rank by descending the tree and summing the sizes of the subtrees that end before the target.
template <typename EndsBefore, typename IsBefore>
std::size_t ScoreTree::count_before(EndsBefore&& ends_before, IsBefore&& is_before) const {
  if (size_ == 0) return 0;
  std::size_t rank = 0;
  const void* at = root_;
  for (unsigned level = level_; level > 0; --level) {
    const auto* node = static_cast<const ScoreNode*>(at);
    const unsigned child = choose_child(*node, [&](unsigned i) { return ends_before(*node, i); });
    for (unsigned i = 0; i < child; ++i) rank += node->sizes[i];
    at = node->children[child];
  }
  const auto* leaf = static_cast<const ScoreLeaf*>(at);
  return rank + leaf->partition([&](unsigned i) { return is_before(*leaf, i); });
}

std::size_t ScoreTree::rank_of_score(double score, bool inclusive) const {
  const auto is_before = [=](double there) { return there < score || (inclusive && there == score); };
  return count_before([&](const ScoreNode& node, unsigned i) { return is_before(node.separators[i].score); },
                      [&](const ScoreLeaf& leaf, unsigned i) { return is_before(leaf.score(i)); });
}

std::size_t ScoreTree::rank_of_member(std::string_view member, bool inclusive) const {
  const auto is_before = [=](const ScoreLeaf& leaf, unsigned i) {
    const std::string_view there = leaf.member(i);
    return inclusive ? there <= member : there < member;
  };
  return count_before(
      [&](const ScoreNode& node, unsigned i) {
        const ScoreLeaf* last = last_leaf(node, i);
        return is_before(*last, last->count - 1U);
      },
      is_before);
}

void ScoreTree::replace_child(ScoreNode* parent, const void* before, void* after) {
  (parent != nullptr ? parent->children[child_index(*parent, before)] : root_) = after;
}

bool ScoreTree::defragment_step(std::uint64_t id, Relocator& relocator) {
  if (id >= leaves_.size()) return false;
  if (id == 0) relocator.relocate(free_ids_);
  leaves_.defragment_at(id, relocator);
  ScoreLeaf*& leaf = leaves_[id];
  if (leaf == nullptr) return true;
  leaf->defragment_long_members(relocator);
  if (const void* const before = leaf; relocator.relocate(leaf, leaf->capacity())) {
    (leaf->previous != nullptr ? leaf->previous->next : first_) = leaf;
    if (leaf->next != nullptr) leaf->next->previous = leaf;
    replace_child(leaf->parent, before, leaf);
  }
  const void* child = leaf;
  for (ScoreNode* node = leaf->parent; node != nullptr && node->children[0] == child; node = node->parent) {
    if (const void* const before = node; relocator.relocate(node, sizeof(ScoreNode))) {
      for (unsigned i = 0; i < node->count; ++i) adopt(*node, i);
      replace_child(node->parent, before, node);
    }
    child = node;
  }
  return true;
}

std::size_t ScoreTree::memory() const {
  const std::size_t each = level_ == 0 && first_ != nullptr ? first_->capacity() : ScoreLeaf::kBytes;
  return leaf_count_ * allocation_size(each) + node_count_ * allocation_size(sizeof(ScoreNode)) +
         leaves_.memory() + free_ids_.capacity() * sizeof(std::uint32_t);
}

}  // namespace skein
