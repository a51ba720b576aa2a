// Reads and edits sorted set values. A small one is an ordered listpack of alternating members and scores,
// and a large one is a SortedSet (values/sorted_set.h).
//
// The editor changes only the Entry. The caller stores it in the database and sends notifications (see
// Database::alter).
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include <skein/base/random.h>
#include <skein/keyspace/entry.h>
#include <skein/keyspace/packed_entry.h>
#include <skein/keyspace/value_rules.h>
#include <skein/keyspace/values/sorted_set.h>

namespace skein {

// Decode and encode a score in a listpack, where it is stored as the shortest string that round-trips.
// read_score is declared pure, so that a walk whose visitor ignores the scores does not parse them.
[[nodiscard, gnu::pure]] double read_score(const packed::Element& element);
void append_score(std::string& to, double score);

// Read-only access to a sorted set in either encoding.
class ZsetView {
 public:
  using Visited = std::tuple<std::string_view, double>;  // The arguments that visitors receive.

  explicit ZsetView(const Entry& entry)
      : tree_(static_cast<const SortedSet*>(entry.object())), list_(packed_bytes(entry)) {}

  [[nodiscard]] bool is_packed() const { return tree_ == nullptr; }
  // Returns the listpack of alternating members and scores. Requires is_packed().
  [[nodiscard]] const packed::Listpack& listpack() const { return list_; }
  [[nodiscard]] std::size_t size() const { return tree_ != nullptr ? tree_->size() : list_.count() / 2; }
  [[nodiscard]] std::optional<double> score(std::string_view member) const;
  [[nodiscard]] std::optional<std::size_t> rank(std::string_view member) const;
  // Return the number of members that sort before the given score or member. With `inclusive`, equal ones
  // count too.
  [[nodiscard]] std::size_t rank_of_score(double score, bool inclusive) const;
  [[nodiscard]] std::size_t rank_of_member(std::string_view member, bool inclusive) const;

  // Calls `visit(member, score)` for up to `count` members, starting at `rank` and moving forwards or
  // backwards. If is_packed(), the string is valid only during the call.
  template <typename Visit>
  void walk(std::size_t rank, std::size_t count, bool backwards, Visit&& visit) const {
    if (tree_ != nullptr) {
      tree_->walk(rank, count, backwards, [&](const ScoredMember& m) { visit(m.member, m.score); });
      return;
    }
    if (rank >= size()) return;
    for (std::size_t at = list_.seek(static_cast<std::int64_t>(2 * rank)); count > 0; --count) {
      visit_at(at, visit);
      if (backwards) {
        if (at == list_.begin()) return;
        at = list_.previous(list_.previous(at));
      } else {
        at = list_.next(list_.next(at));
        if (at == list_.end()) return;
      }
    }
  }
  template <typename Visit>
  void each(Visit&& visit) const {
    walk(0, size(), false, visit);
  }
  // Runs one ZSCAN step, and returns the next cursor, or 0 at the end. A listpack is visited completely in
  // one step.
  template <typename Visit>
  std::uint64_t scan(std::uint64_t cursor, std::size_t count, Visit&& visit) const {
    if (tree_ == nullptr) {
      each(visit);
      return 0;
    }
    std::size_t seen = 0;
    do {
      cursor = tree_->scan(cursor, [&](const ScoredMember& m) {
        ++seen;
        visit(m.member, m.score);
      });
    } while (cursor != 0 && seen < count);
    return cursor;
  }
  template <typename Visit>
  void pick(Random& random, Visit&& visit) const {
    walk(random.below(size()), 1, false, visit);
  }

 private:
  template <typename Visit>
  void visit_at(std::size_t at, Visit& visit) const {
    packed::Element::Scratch scratch;
    visit(list_.at(at).bytes(scratch), read_score(list_.at(list_.next(at))));
  }

  const SortedSet* tree_;  // Null if the sorted set is a listpack.
  packed::Listpack list_;
};

// Modifies a sorted set. If `entry` is null, the first insertion creates it.
class ZsetEditor {
 public:
  ZsetEditor(std::string_view key, Entry* entry, const ValueRules& rules)
      : key_(key), rules_(rules), entry_(entry) {}

  // Returns the current entry, which an edit may have created or reallocated.
  [[nodiscard]] Entry* entry() const { return entry_; }
  [[nodiscard]] std::size_t size() const { return entry_ != nullptr ? ZsetView(*entry_).size() : 0; }
  [[nodiscard]] bool empty() const { return is_abandoned_ || size() == 0; }
  // Makes empty() true without freeing any member. The caller then deletes the key, which frees a large set
  // in the background. No other edit may follow.
  void abandon() { is_abandoned_ = true; }
  [[nodiscard]] std::optional<double> score(std::string_view member) const {
    return entry_ != nullptr ? ZsetView(*entry_).score(member) : std::nullopt;
  }

  // Adds a member or updates its score. `score` must not be NaN, and `member` must not point into the set.
  SortedSet::Put put(std::string_view member, double score);
  // If `members` are many compared with the set, adds the new ones in one step and returns their number.
  // Leaves in `members` those that the caller must still put(), such as repeats. The result is the same as if
  // it had put() them all.
  std::size_t add_in_bulk(std::vector<ScoredMember>& members);
  // Returns the value for each_prefetched(), or null if there is no tree.
  [[nodiscard]] const ValueObject* object() const { return entry_ != nullptr ? tree() : nullptr; }
  // Returns false if the member did not exist.
  bool erase(std::string_view member);
  // Removes `count` members, starting at rank `first`.
  void erase_ranks(std::size_t first, std::size_t count);

  // Converts to the tree encoding regardless of size. Use it before a bulk insertion: an intermediate
  // listpack would turn a score of -0 into 0, whereas Redis keeps the sign. The index is allocated for at
  // least `expected` members.
  void unpack(std::size_t expected = 0);
  // Converts back to a listpack if the set is within the zset-max-listpack limits.
  void pack();

 private:
  [[nodiscard]] SortedSet* tree() const { return static_cast<SortedSet*>(entry_->object()); }

  std::string_view key_;
  const ValueRules& rules_;
  Entry* entry_;
  bool is_abandoned_ = false;
  std::string packed_;  // A reusable buffer for encoding listpack elements.
};

// Creates a sorted set from distinct members in any order. Returns null if there are none.
[[nodiscard]] Entry* create_zset(std::string_view key, std::vector<ScoredMember> members,
                                 const ValueRules& rules);

// Creates a sorted set from a valid, ordered listpack of members and scores. Converts it to a tree if it
// exceeds the limits in `rules`.
[[nodiscard]] Entry* create_zset(std::string_view key, std::string_view listpack,
                                 std::optional<UnixMillis> expiry, const ValueRules& rules);

}  // namespace skein
