#include <skein/keyspace/zset_entry.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <memory>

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
  std::array<char, 32> text;
  const auto end = std::to_chars(text.begin(), text.end(), score).ptr;
  packed::append_element(to, std::string_view(text.data(), static_cast<std::size_t>(end - text.data())));
}

namespace {

bool is_before(double score, std::string_view member, double other_score, std::string_view other) {
  return score < other_score || (score == other_score && member < other);
}

// Counts the leading members of a listpack for which `is_before(member, score)` is true.
template <typename IsBefore>
std::size_t count_first(const Listpack& list, IsBefore&& is_before) {
  std::size_t rank = 0;
  packed::Element::Scratch scratch;
  for (std::size_t at = list.begin(); at != list.end(); ++rank) {
    const std::size_t score = list.next(at);
    if (!is_before(list.at(at).bytes(scratch), read_score(list.at(score)))) break;
    at = list.next(score);
  }
  return rank;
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
  return count_first(list_,
                     [&](std::string_view, double s) { return s < score || (inclusive && s == score); });
}

std::size_t ZsetView::rank_of_member(std::string_view member, bool inclusive) const {
  if (tree_ != nullptr) return tree_->rank_of_member(member, inclusive);
  return count_first(list_,
                     [&](std::string_view m, double) { return m < member || (inclusive && m == member); });
}

void ZsetEditor::unpack() {
  auto tree = std::make_unique<SortedSet>(rules_.hash_seed);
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

  const auto before = ZsetView(*entry_).score(member);
  if (before == score) return SortedSet::Put::kSame;
  if (!before && size() >= rules_.zset_entries) {
    unpack();
    return tree()->put(member, score);
  }
  if (before) erase(member);
  const Listpack list(packed_bytes(*entry_));
  const std::size_t rank =
      count_first(list, [&](std::string_view m, double s) { return is_before(s, m, score, member); });
  packed_.clear();
  packed::append_element(packed_, member);
  append_score(packed_, score);
  entry_ = splice(entry_,
                  {.at = list.seek(static_cast<std::int64_t>(2 * rank)), .inserted = packed_, .elements = 2});
  return before ? SortedSet::Put::kChanged : SortedSet::Put::kAdded;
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
  if (members.size() <= rules.zset_entries) {
    std::sort(members.begin(), members.end(), [](const ScoredMember& a, const ScoredMember& b) {
      return is_before(a.score, a.member, b.score, b.member);
    });
    Packing packing(rules);
    for (const ScoredMember& one : members) packing.add(one.member, one.score);
    if (packing.fits()) return Entry::create(key, Encoding::kPackedZset, packing.listpack(), std::nullopt);
  }
  auto tree = std::make_unique<SortedSet>(rules.hash_seed);
  for (const ScoredMember& one : members) tree->put(one.member, one.score);
  return Entry::create_object(key, Encoding::kZsetTree, std::move(tree), std::nullopt);
}

Entry* create_zset(std::string_view key, std::string_view listpack, std::optional<UnixMillis> expiry,
                   const ValueRules& rules) {
  Entry* entry = Entry::create(key, Encoding::kPackedZset, listpack, expiry);
  bool fits = true;
  const ZsetView set(*entry);
  set.each([&](std::string_view member, double) { fits = fits && member.size() <= rules.zset_value; });
  if (fits && set.size() <= rules.zset_entries) return entry;
  auto tree = std::make_unique<SortedSet>(rules.hash_seed);
  set.each([&](std::string_view member, double score) { tree->put(member, score); });
  return Entry::assign_object(entry, Encoding::kZsetTree, std::move(tree), true);
}

void digest_zset(const Entry& entry, ValueDigest& digest) {
  ZsetView(entry).each([&](std::string_view member, double score) {
    std::array<char, kMaxDoubleText> text{};
    digest.add_element({member, format_double(text, score, digest.score_format())});
  });
}

}  // namespace skein
