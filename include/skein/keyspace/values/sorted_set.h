// A large sorted set: members in the order of their scores, found by rank, by score and by name.
//
// Members and scores lie in the leaves of a tree that counts (score_tree.h); an index of five bytes a member
// leads from a member to its leaf (member_index.h). Small ones are packed bytes in their entry.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include <skein/keyspace/values/value_object.h>

namespace skein {

struct ScoreLeaf;

struct ScoredMember {
  double score;
  std::string_view member;  // good until the set changes
};

class SortedSet final : public ValueObject {
 public:
  explicit SortedSet(std::uint64_t hash_seed);
  ~SortedSet() override;

  [[nodiscard]] std::size_t size() const;
  [[nodiscard]] std::optional<double> score(std::string_view member) const;
  [[nodiscard]] std::optional<std::size_t> rank(std::string_view member) const;

  enum class Put : std::uint8_t { kAdded, kChanged, kSame };
  // `score` is a number.
  Put put(std::string_view member, double score);
  // False when it was not there.
  bool erase(std::string_view member);
  // Members from `first` on, by rank.
  void erase_ranks(std::size_t first, std::size_t count);

  // How many come in front of everything at this score, or with `behind` of everything above it: the rank of
  // who comes there.
  [[nodiscard]] std::size_t rank_of_score(double score, bool behind) const;
  // The same for a member's place among equal scores, whether it is there or not.
  [[nodiscard]] std::size_t rank_of_member(std::string_view member, bool behind) const;

  // Hands out `count` members from `rank` on, forwards or backwards. Any count; the set must not change
  // meanwhile.
  template <typename Take>
  void walk(std::size_t rank, std::size_t count, bool backwards, Take&& take) const {
    for (Place at = place(rank); count > 0 && at.leaf != nullptr; --count) {
      take(member_at(at));
      at = backwards ? previous(at) : next(at);
    }
  }
  // One step of a scan with SCAN's guarantee; returns the next cursor, 0 at the end.
  [[nodiscard]] std::uint64_t scan(std::uint64_t cursor,
                                   const std::function<void(const ScoredMember&)>& visit) const;

  [[nodiscard]] std::unique_ptr<ValueObject> copy() const override;
  [[nodiscard]] std::size_t memory() const override;
  [[nodiscard]] std::size_t allocations() const override;
  std::uint64_t defragment_step(std::uint64_t cursor, Relocator& relocator) override;
  [[nodiscard]] std::size_t relocatable_size() const override { return sizeof *this; }
  // Members come last, behind a score.
  bool fetch_part(std::span<const std::string_view> words, int step) const override;

 private:
  struct State;
  struct Place {
    ScoreLeaf* leaf;
    unsigned at;
  };
  [[nodiscard]] Place place(std::size_t rank) const;
  [[nodiscard]] static Place next(Place at);
  [[nodiscard]] static Place previous(Place at);
  [[nodiscard]] static ScoredMember member_at(Place at);

  std::unique_ptr<State> state_;
};

}  // namespace skein
