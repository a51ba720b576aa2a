#include <skein/keyspace/values/sorted_set.h>

#include <algorithm>
#include <array>
#include <vector>

#include <skein/base/hash.h>

#include "frozen_score_tree.h"
#include "member_index.h"
#include "score_tree.h"

namespace skein {

struct SortedSet::State final : ScoreTree::MoveObserver {
  explicit State(std::uint64_t hash_seed) : seed(hash_seed) {}
  // Defragmentation moves the state bytewise, so nothing but the tree's observer may point into it.
  static void* operator new(std::size_t size) { return allocate(size); }
  static void operator delete(void* memory, std::size_t size) { release(memory, size); }

  void on_moved(std::string_view member, std::uint32_t from, std::uint32_t to) override {
    index.move(hash_key(member, seed), from, to);
  }

  [[nodiscard]] ScoreTree::Position find(std::uint64_t hash, std::string_view member) const {
    ScoreTree::Position found;
    index.find(hash, [&](std::uint32_t id) {
      ScoreLeaf* leaf = tree.leaf(id);
      const unsigned at = leaf->find(MemberIndex::tag_of(hash), member);
      if (at == leaf->count) return false;
      found = {leaf, at};
      return true;
    });
    return found;
  }

  // Resolves a MemberIndex slot to its member. Returns the index and hash of the leaf's nth member that has
  // this tag and whose hash satisfies `is_wanted`.
  template <typename IsWanted>
  [[nodiscard]] std::pair<unsigned, std::uint64_t> find_nth(const ScoreLeaf& leaf, std::uint8_t tag,
                                                            IsWanted&& is_wanted, unsigned nth) const {
    for (unsigned i = leaf.find_tag(tag, 0); i < leaf.count; i = leaf.find_tag(tag, i + 1)) {
      const std::uint64_t hash = hash_key(leaf.member(i), seed);
      if (is_wanted(hash) && nth-- == 0) return {i, hash};
    }
    SKEIN_ASSERT(false);
    return {};
  }

  void add(std::uint64_t hash, std::string_view member, double score) {
    std::array<char, 256> record;
    const std::size_t size = ScoreLeaf::record_size(member);
    ScoreLeaf::write_record(record.data(), member);
    long_bytes += ScoreLeaf::long_size({record.data(), size});
    const auto at = tree.insert(score, MemberIndex::tag_of(hash), {record.data(), size}, member);
    index.insert(
        hash, at.leaf->id,
        [this](std::uint32_t id, std::uint8_t tag, const auto& is_wanted, unsigned nth) {
          return find_nth(*tree.leaf(id), tag, is_wanted, nth).second;
        },
        [this](std::uint32_t id) { return tree.leaf(id); });
  }

  void move(std::uint64_t hash, ScoreTree::Position at, double score) {
    // If the new score does not change the order, update it in place.
    const std::string_view member = at.leaf->member(at.at);
    const auto is_before = [](const ScoreLeaf& leaf, unsigned i, double s, std::string_view m) {
      return leaf.score(i) < s || (leaf.score(i) == s && leaf.member(i) < m);
    };
    if (at.at > 0 && at.at + 1U < at.leaf->count && is_before(*at.leaf, at.at - 1, score, member) &&
        !is_before(*at.leaf, at.at + 1, score, member)) {
      tree.edit(*at.leaf).set_score(at.at, score);
      return;
    }
    // Insert the member with its new score before erasing the old record. Erasing first could leave an empty
    // leaf, which a search cannot handle. The insertion may move the old record, so it is looked up again.
    const double before = at.leaf->score(at.at);
    const std::uint32_t id = at.leaf->id;
    std::array<char, 256> record;
    const std::string_view bytes = at.leaf->record(at.at);
    std::memcpy(record.data(), bytes.data(), bytes.size());
    const std::string_view copy{record.data(), bytes.size()};
    const ScoreLeaf* to =
        tree.insert(score, MemberIndex::tag_of(hash), copy, ScoreLeaf::member_of(copy)).leaf;
    const auto old = find_again(id, at.at, before, ScoreLeaf::member_of(copy));
    tree.erase(old);
    if (old.leaf != to) index.move(hash, old.leaf->id, to->id);
    tree.rebalance(old.leaf);
  }

  // Finds a member after an insertion may have moved it. Tries its former index `i` in leaf `id` and the next
  // index, before searching the tree.
  [[nodiscard]] ScoreTree::Position find_again(std::uint32_t id, unsigned i, double score,
                                               std::string_view member) const {
    ScoreLeaf* leaf = tree.leaf(id);
    for (const unsigned end = std::min<unsigned>(i + 2, leaf->count); i < end; ++i) {
      if (leaf->score(i) == score && leaf->member(i) == member) return {leaf, i};
    }
    return tree.find(score, member);
  }

  // Removes consecutive members of one leaf, given their hashes.
  void erase(std::span<const std::uint64_t> hashes, ScoreTree::Position first) {
    // The long members are freed before the tree erases them.
    tree.edit(*first.leaf);
    for (unsigned i = 0; i < hashes.size(); ++i) {
      const std::string_view record = first.leaf->record(first.at + i);
      long_bytes -= ScoreLeaf::long_size(record);
      ScoreLeaf::free_long(record);
      index.erase(hashes[i], first.leaf->id);
    }
    tree.erase(first, static_cast<unsigned>(hashes.size()));
    tree.rebalance(first.leaf);
  }

  [[nodiscard]] std::uint64_t hash_and_prefetch(std::string_view member) const {
    const std::uint64_t hash = hash_key(member, seed);
    index.prefetch(hash);
    return hash;
  }

  std::uint64_t seed;
  std::size_t long_bytes = 0;
  MemberIndex index;
  ScoreTree tree{*this};
};

SortedSet::SortedSet(std::uint64_t hash_seed, std::size_t expected)
    : state_(std::make_unique<State>(hash_seed)) {
  state_->index.reserve(expected);
}
SortedSet::~SortedSet() = default;

std::size_t SortedSet::size() const { return state_->tree.size(); }

std::optional<double> SortedSet::score(std::string_view member) const {
  const auto at = state_->find(hash_key(member, state_->seed), member);
  if (!at) return std::nullopt;
  return at.leaf->score(at.at);
}

std::optional<std::size_t> SortedSet::rank(std::string_view member) const {
  const auto at = state_->find(hash_key(member, state_->seed), member);
  if (!at) return std::nullopt;
  return state_->tree.rank_of(at);
}

bool SortedSet::fetch_part(std::span<const std::string_view> args, int step) const {
  const std::uint64_t hash = hash_key(args.back(), state_->seed);
  if (step == 0) {
    state_->index.prefetch(hash);
    return true;
  }
  const ScoreLeaf* leaf = nullptr;
  state_->index.find(hash, [&](std::uint32_t id) { return leaf = state_->tree.leaf(id), true; });
  if (leaf == nullptr) return false;
  leaf->prefetch(MemberIndex::tag_of(hash), step - 1);
  return step < ScoreLeaf::kPrefetchSteps;
}

bool SortedSet::exceeds_cache() const { return state_->index.exceeds_cache(); }

void SortedSet::add_new(std::span<const ScoredMember> members) {
  std::array<std::uint64_t, 16> hashes;
  while (!members.empty()) {
    const std::size_t count = std::min(members.size(), hashes.size());
    for (std::size_t i = 0; i < count; ++i) hashes[i] = state_->hash_and_prefetch(members[i].member);
    for (std::size_t i = 0; i < count; ++i) state_->add(hashes[i], members[i].member, members[i].score);
    members = members.subspan(count);
  }
}

SortedSet::Put SortedSet::put(std::string_view member, double score) {
  const std::uint64_t hash = hash_key(member, state_->seed);
  const auto at = state_->find(hash, member);
  if (!at) {
    state_->add(hash, member, score);
    return Put::kAdded;
  }
  if (at.leaf->score(at.at) == score) return Put::kSame;
  state_->move(hash, at, score);
  return Put::kChanged;
}

bool SortedSet::erase(std::string_view member) {
  const std::uint64_t hash = hash_key(member, state_->seed);
  const auto at = state_->find(hash, member);
  if (!at) return false;
  state_->erase({&hash, 1}, at);
  return true;
}

void SortedSet::erase_ranks(std::size_t first, std::size_t count) {
  if (first == 0 && count >= size()) {
    auto old = std::make_unique<SortedSet>(state_->seed);
    state_.swap(old->state_);
    if (frozen() != nullptr) static_cast<FrozenScoreTree*>(frozen())->inherit_tree(std::move(old));
    return;
  }
  std::array<std::uint64_t, ScoreLeaf::kCountBound> hashes;
  while (count > 0 && first < size()) {
    const auto at = state_->tree.at_rank(first);
    const std::size_t in_leaf = std::min<std::size_t>(count, at.leaf->count - at.at);
    for (unsigned i = 0; i < in_leaf; ++i) hashes[i] = state_->hash_and_prefetch(at.leaf->member(at.at + i));
    state_->erase({hashes.data(), in_leaf}, at);
    count -= in_leaf;
  }
}

std::size_t SortedSet::rank_of_score(double score, bool inclusive) const {
  return state_->tree.rank_of_score(score, inclusive);
}
std::size_t SortedSet::rank_of_member(std::string_view member, bool inclusive) const {
  return state_->tree.rank_of_member(member, inclusive);
}

std::uint64_t SortedSet::scan(std::uint64_t cursor,
                              const std::function<void(const ScoredMember&)>& visit) const {
  const auto leaf_at = [this](std::uint32_t id) { return state_->tree.leaf(id); };
  const auto visit_slot = [&](std::uint32_t id, std::uint8_t tag, const auto& is_wanted, unsigned nth) {
    const ScoreLeaf& leaf = *leaf_at(id);
    const unsigned i = state_->find_nth(leaf, tag, is_wanted, nth).first;
    visit({leaf.score(i), leaf.member(i)});
  };
  return state_->index.scan_step(cursor, visit_slot, leaf_at);
}

std::unique_ptr<ValueObject> SortedSet::copy() const {
  auto other = std::make_unique<SortedSet>(state_->seed, size());
  std::array<ScoredMember, ScoreLeaf::kCountBound> members{};
  for (const ScoreLeaf* leaf = at_rank(0).leaf; leaf != nullptr; leaf = leaf->next) {
    for (unsigned i = 0; i < leaf->count; ++i) members[i] = {leaf->score(i), leaf->member(i)};
    other->add_new({members.data(), leaf->count});
  }
  return other;
}

void SortedSet::visit_parts(VisitPart visit) const {
  walk(0, size(), false, [&](const ScoredMember& one) { visit({.name = one.member, .score = one.score}); });
}

std::unique_ptr<FrozenValue> SortedSet::freeze(std::size_t& memory) {
  return std::make_unique<FrozenScoreTree>(*this, state_->tree, memory);
}

bool SortedSet::defragment_step(DefragCursor& cursor, Relocator& relocator) {
  const std::uint64_t step = cursor.position++;
  if (step == 0) {
    State* state = state_.release();
    if (relocator.relocate(state, sizeof(State))) state->tree.set_observer(*state);
    state_.reset(state);
  }
  const bool in_tree = state_->tree.defragment_step(step, relocator);
  const bool in_index = state_->index.defragment_step(step, relocator);
  return in_tree || in_index;
}

std::size_t SortedSet::memory() const {
  return allocation_size(sizeof(SortedSet)) + allocation_size(sizeof(State)) + state_->long_bytes +
         state_->index.memory() + state_->tree.memory();
}
std::size_t SortedSet::allocations() const {
  return state_->index.allocations() + state_->tree.allocations();
}

SortedSet::Position SortedSet::at_rank(std::size_t rank) const {
  const auto at = state_->tree.at_rank(rank);
  return {at.leaf, at.at};
}

[[gnu::flatten]] ScoredMember SortedSet::advance(Position& at, bool backwards) {
  const ScoreTree::Position here{at.leaf, at.at};
  const auto there = backwards ? ScoreTree::previous(here) : ScoreTree::next(here);
  at = {there.leaf, there.at};
  return {here.leaf->score(here.at), here.leaf->member(here.at)};
}

}  // namespace skein
