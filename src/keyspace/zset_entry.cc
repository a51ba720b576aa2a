#include <skein/keyspace/zset_entry.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <memory>

#include <skein/base/string_arena.h>

#include "distinct_members.h"

namespace skein {

using packed::Listpack;
using packed::SearchValue;

double read_score(const packed::Element& element) {
  if (element.is_number) return static_cast<double>(element.number);
  double score = 0;
  std::string_view text = element.text;
  if (text.starts_with('+')) text.remove_prefix(1);
  std::from_chars(text.data(), text.data() + text.size(), score);
  return score;
}

void append_score(std::string& to, double score) {
  // As in Redis, a listpack stores -0 as 0.
  if (score == 0) return packed::append_element(to, std::int64_t{0});
  // The shortest form of a whole number has an exponent only if the number ends in five zeros.
  if (std::abs(score) < 0x1p53) {
    const auto whole = static_cast<std::int64_t>(score);
    if (static_cast<double>(whole) == score && whole % 100000 != 0) return packed::append_element(to, whole);
  }
  std::array<char, 32> text;
  const auto end = std::to_chars(text.begin(), text.end(), score).ptr;
  packed::append_element(to, std::string_view(text.data(), static_cast<std::size_t>(end - text.data())));
}

namespace {

struct PackedRank {
  std::size_t rank;
  std::size_t offset;
};

// Finds the first member of a listpack for which `is_before(offset)` is false. Skipping a member is cheaper
// than parsing its score, so the search tests both ends, then every eighth, and only then each one.
template <typename IsBefore>
PackedRank find_partition(const Listpack& list, IsBefore&& is_before) {
  constexpr std::size_t kStride = 8;
  const std::size_t size = list.count() / 2;
  PackedRank found{0, list.begin()};
  if (size == 0 || !is_before(found.offset)) return found;
  if (is_before(list.previous(list.previous(list.end())))) return {size, list.end()};
  while (found.rank + kStride < size) {
    std::size_t ahead = found.offset;
    for (std::size_t i = 0; i < kStride; ++i) ahead = list.next(list.next(ahead));
    if (!is_before(ahead)) break;
    found = {found.rank + kStride, ahead};
  }
  do {
    found = {found.rank + 1, list.next(list.next(found.offset))};
  } while (is_before(found.offset));
  return found;
}

double score_after(const Listpack& list, std::size_t member) {
  return read_score(list.at(list.next(member)));
}

std::unique_ptr<SortedSet> build_score_tree(std::span<const ScoredMember> sorted, const ValueRules& rules) {
  auto tree = std::make_unique<SortedSet>(rules.hash_seed, sorted.size());
  tree->add_new(sorted);
  return tree;
}

// Builds a listpack from members added in sorted order. fits() becomes false once a listpack limit is
// exceeded.
class Packing {
 public:
  explicit Packing(const ValueRules& rules) : rules_(rules) {}
  void add(std::string_view member, double score) {
    // An upper bound for the score, the element headers and the backlens.
    constexpr std::size_t kOverhead = 64;
    fits_ = fits_ && ++count_ <= rules_.zset_entries && member.size() <= rules_.zset_value &&
            elements_.size() + member.size() + kOverhead <= packed::kMaxListpackBytes;
    if (!fits_) return;
    packed::append_element(elements_, member);
    append_score(elements_, score);
  }
  [[nodiscard]] bool fits() const { return fits_; }
  [[nodiscard]] std::string listpack() const { return packed::make_listpack(elements_, 2 * count_); }

 private:
  const ValueRules& rules_;
  std::string elements_;
  std::size_t count_ = 0;
  bool fits_ = true;
};

}  // namespace

std::optional<double> ZsetView::score(std::string_view member) const {
  if (tree_ != nullptr) return tree_->score(member);
  const std::size_t at = list_.find(list_.begin(), SearchValue(member), 2);
  return at != list_.end() ? std::optional(read_score(list_.at(list_.next(at)))) : std::nullopt;
}

std::optional<std::size_t> ZsetView::rank(std::string_view member) const {
  if (tree_ != nullptr) return tree_->rank(member);
  const SearchValue wanted(member);
  std::size_t rank = 0;
  for (std::size_t at = list_.begin(); at != list_.end(); at = list_.next(list_.next(at)), ++rank) {
    if (wanted.is(list_.at(at))) return rank;
  }
  return std::nullopt;
}

std::size_t ZsetView::rank_of_score(double score, bool inclusive) const {
  if (tree_ != nullptr) return tree_->rank_of_score(score, inclusive);
  const auto is_before = [&](std::size_t at) {
    const double there = score_after(list_, at);
    return there < score || (inclusive && there == score);
  };
  return find_partition(list_, is_before).rank;
}

std::size_t ZsetView::rank_of_member(std::string_view member, bool inclusive) const {
  if (tree_ != nullptr) return tree_->rank_of_member(member, inclusive);
  const auto is_before = [&](std::size_t at) {
    packed::Element::Scratch scratch;
    const std::string_view there = list_.at(at).bytes(scratch);
    return inclusive ? there <= member : there < member;
  };
  return find_partition(list_, is_before).rank;
}

void ZsetEditor::unpack(std::size_t expected) {
  auto tree = std::make_unique<SortedSet>(rules_.hash_seed, std::max(size(), expected));
  if (entry_ == nullptr) {
    entry_ = Entry::create_object(key_, Encoding::kZsetTree, std::move(tree), std::nullopt);
    return;
  }
  ZsetView(*entry_).each([&](std::string_view member, double score) { tree->put(member, score); });
  entry_ = Entry::assign_object(entry_, Encoding::kZsetTree, std::move(tree), true);
}

void ZsetEditor::pack() {
  if (entry_ == nullptr || tree() == nullptr || size() > rules_.zset_entries) return;
  Packing packing(rules_);
  ZsetView(*entry_).each([&](std::string_view member, double score) { packing.add(member, score); });
  if (packing.fits()) entry_ = Entry::assign(entry_, Encoding::kPackedZset, packing.listpack(), true);
}

SortedSet::Put ZsetEditor::put(std::string_view member, double score) {
  if (entry_ == nullptr)
    entry_ = Entry::create(key_, Encoding::kPackedZset, packed::empty_listpack(), std::nullopt);
  const bool is_short = member.size() <= rules_.zset_value;
  if (tree() == nullptr && !(is_short && listpack_can_grow(*entry_, member.size()))) unpack();
  if (tree() != nullptr) return tree()->put(member, score);

  const Listpack list(packed_bytes(*entry_));
  const std::size_t old = list.find(list.begin(), SearchValue(member), 2);
  const bool exists = old != list.end();
  if (exists && score_after(list, old) == score) return SortedSet::Put::kSame;
  if (!exists && list.count() / 2 >= rules_.zset_entries) {
    unpack();
    return tree()->put(member, score);
  }
  const auto is_before = [&](std::size_t at) {
    packed::Element::Scratch scratch;
    const double there = score_after(list, at);
    return there < score || (there == score && list.at(at).bytes(scratch) < member);
  };
  const std::size_t to = find_partition(list, is_before).offset;
  // An update rewrites everything between the old and the new position, so that it resizes the entry only
  // once.
  const std::size_t old_end = exists ? list.next(list.next(old)) : old;
  packed_.clear();
  if (to > old_end) packed_ += list.bytes().substr(old_end, to - old_end);
  packed::append_element(packed_, member);
  append_score(packed_, score);
  if (!exists) {
    entry_ = splice(entry_, {.at = to, .inserted = packed_, .elements = 2});
    return SortedSet::Put::kAdded;
  }
  if (to < old) packed_ += list.bytes().substr(to, old - to);
  const std::size_t from = std::min(to, old);
  entry_ = splice(entry_, {.at = from, .removed = std::max(to, old_end) - from, .inserted = packed_});
  return SortedSet::Put::kChanged;
}

std::size_t ZsetEditor::add_in_bulk(std::vector<ScoredMember>& members) {
  if (members.size() < 2) return 0;
  // An existing set is rebuilt only if that is cheaper, and if the result must be a tree.
  const std::size_t before = size();
  const auto can_build = [&](std::size_t total) {
    return entry_ == nullptr || total > std::max(2 * before, rules_.zset_entries);
  };
  // Whether -0 keeps its sign depends on the encoding at the time of its insertion.
  const auto is_minus_zero = [](const ScoredMember& one) {
    return one.score == 0 && std::signbit(one.score);
  };
  if (!can_build(before + members.size()) || std::any_of(members.begin(), members.end(), is_minus_zero))
    return 0;

  DistinctMembers distinct(rules_.hash_seed, before + members.size());
  StringArena arena;
  if (entry_ != nullptr) {
    const ZsetView set(*entry_);
    set.each([&](std::string_view member, double score) {
      distinct.add(set.is_packed() ? arena.add(member) : member, score);
    });
  }
  std::vector<ScoredMember> repeats;
  distinct.add_all(members, [&](const ScoredMember&, const ScoredMember& one) { repeats.push_back(one); });
  if (!can_build(distinct.size())) return 0;
  members = std::move(repeats);
  std::vector<ScoredMember> all = std::move(distinct).take();
  if (entry_ == nullptr) {
    entry_ = create_zset(key_, std::move(all), rules_);
  } else {
    sort_members(all);
    entry_ = Entry::assign_object(entry_, Encoding::kZsetTree, build_score_tree(all, rules_), true);
  }
  return size() - before;
}

bool ZsetEditor::erase(std::string_view member) {
  if (entry_ == nullptr) return false;
  if (tree() != nullptr) return tree()->erase(member);
  const Listpack list(packed_bytes(*entry_));
  const std::size_t at = list.find(list.begin(), SearchValue(member), 2);
  if (at == list.end()) return false;
  entry_ = splice(entry_, {.at = at, .removed = list.next(list.next(at)) - at, .elements = -2});
  return true;
}

void ZsetEditor::erase_ranks(std::size_t first, std::size_t count) {
  if (count == 0) return;
  if (tree() != nullptr) return tree()->erase_ranks(first, count);
  const Listpack list(packed_bytes(*entry_));
  const std::size_t at = list.seek(static_cast<std::int64_t>(2 * first));
  std::size_t end = at;
  for (std::size_t i = 0; i < count; ++i) end = list.next(list.next(end));
  entry_ = splice(entry_, {.at = at, .removed = end - at, .elements = -2 * static_cast<int>(count)});
}

Entry* create_zset(std::string_view key, std::vector<ScoredMember> members, const ValueRules& rules) {
  if (members.empty()) return nullptr;
  sort_members(members);
  if (members.size() <= rules.zset_entries) {
    Packing packing(rules);
    for (const ScoredMember& one : members) packing.add(one.member, one.score);
    if (packing.fits()) return Entry::create(key, Encoding::kPackedZset, packing.listpack(), std::nullopt);
  }
  return Entry::create_object(key, Encoding::kZsetTree, build_score_tree(members, rules), std::nullopt);
}

Entry* create_zset(std::string_view key, std::string_view listpack, std::optional<UnixMillis> expiry,
                   const ValueRules& rules) {
  Entry* entry = Entry::create(key, Encoding::kPackedZset, listpack, expiry);
  bool fits = true;
  const ZsetView set(*entry);
  set.each([&](std::string_view member, double) { fits = fits && member.size() <= rules.zset_value; });
  if (fits && set.size() <= rules.zset_entries) return entry;
  ZsetEditor editor(key, entry, rules);
  editor.unpack();
  return editor.entry();
}

void digest_zset(const Entry& entry, ValueDigest& digest) {
  ZsetView(entry).each([&](std::string_view member, double score) {
    std::array<char, kMaxDoubleText> text{};
    digest.add_element({member, format_double(text, score, digest.score_format())});
  });
}

}  // namespace skein
