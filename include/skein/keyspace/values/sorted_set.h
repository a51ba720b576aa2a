// The encoding of large sorted sets, with lookup by rank, score and member.
//
// A B+ tree with subtree counts stores the members and scores (score_tree.h), and a compact hash index maps
// each member to its leaf (member_index.h).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include <skein/keyspace/values/prefetch.h>
#include <skein/keyspace/values/scored_member.h>
#include <skein/keyspace/values/value_object.h>

namespace skein {

struct ScoreLeaf;

class SortedSet final : public ValueObject {
 public:
  // Allocates the index for `expected` members. They are fastest to add in ascending order.
  explicit SortedSet(std::uint64_t hash_seed, std::size_t expected = 0);
  ~SortedSet() override;

  [[nodiscard]] std::size_t size() const;
  [[nodiscard]] std::optional<double> score(std::string_view member) const;
  [[nodiscard]] std::optional<std::size_t> rank(std::string_view member) const;

  enum class Put : std::uint8_t { kAdded, kChanged, kSame };
  // Adds a member or updates its score. `score` must not be NaN.
  Put put(std::string_view member, double score);
  // Adds distinct members that are not in the set yet.
  void add_new(std::span<const ScoredMember> members);
  // Returns false if the member did not exist.
  bool erase(std::string_view member);
  // Removes `count` members, starting at rank `first`.
  void erase_ranks(std::size_t first, std::size_t count);

  // Returns the number of members whose score is less than `score`, or less than or equal if `inclusive` is
  // set.
  [[nodiscard]] std::size_t rank_of_score(double score, bool inclusive) const;
  // Like rank_of_score, but compares members lexicographically. Assumes that all scores are equal. `member`
  // need not exist.
  [[nodiscard]] std::size_t rank_of_member(std::string_view member, bool inclusive) const;

  // Calls `take` for up to `count` members, starting at `rank` and moving forwards or backwards. `take` must
  // not modify the set. The strings are valid until the set changes.
  template <typename Take>
  void walk(std::size_t rank, std::size_t count, bool backwards, Take&& take) const {
    for (Position at = at_rank(rank); count > 0 && at.leaf != nullptr; --count) take(advance(at, backwards));
  }
  // Runs one scan step with the same guarantees as SCAN. Returns the next cursor, or 0 at the end.
  [[nodiscard]] std::uint64_t scan(std::uint64_t cursor,
                                   const std::function<void(const ScoredMember&)>& visit) const;

  [[nodiscard]] std::unique_ptr<ValueObject> copy() const override;
  [[nodiscard]] std::size_t memory() const override;
  [[nodiscard]] std::size_t allocations() const override;
  void visit_parts(VisitPart visit) const override;
  [[nodiscard]] std::unique_ptr<FrozenValue> freeze(std::size_t& memory) override;
  bool defragment_step(DefragCursor& cursor, Relocator& relocator) override;
  [[nodiscard]] ValueObject* relocate(Relocator& relocator) override {
    return relocate_bytes(relocator, sizeof *this);
  }
  // Prefetches the member that a command will access. It uses the last of `args`, because the first may be a
  // score.
  bool fetch_part(std::span<const std::string_view> args, int step) const override;
  [[nodiscard]] bool exceeds_cache() const override;

 private:
  struct State;
  struct Position {
    ScoreLeaf* leaf;
    unsigned at;
  };
  [[nodiscard]] Position at_rank(std::size_t rank) const;
  // Returns the member at `at`, and moves `at` to its neighbor.
  [[nodiscard]] static ScoredMember advance(Position& at, bool backwards);

  std::unique_ptr<State> state_;
};

}  // namespace skein
