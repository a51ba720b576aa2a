// Unions, intersections and differences of sets and sorted sets. A member of a set has the score 1.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include <skein/base/string_arena.h>
#include <skein/keyspace/entry.h>
#include <skein/keyspace/values/scored_member.h>

namespace skein {

enum class SetOperation : std::uint8_t { kUnion, kInter, kDiff };
// The AGGREGATE option. kCount sums the weights and ignores the scores.
enum class Aggregate : std::uint8_t { kSum, kMin, kMax, kCount };

struct SetOperand {
  // `value` is a set, a sorted set, or null for a missing key.
  explicit SetOperand(const Entry* value);

  const Entry* entry;
  std::size_t size;
  double weight = 1;
};

class SetAlgebra {
 public:
  // There must be at least one operand.
  SetAlgebra(SetOperation operation, std::vector<SetOperand> operands, std::uint64_t hash_seed,
             Aggregate aggregate = Aggregate::kSum);

  // Returns the result. An intersection has the order of its smallest operand, and a difference that of its
  // first. The strings point into the operands and into this object.
  [[nodiscard]] std::vector<ScoredMember> members();
  // If all operands are intsets, returns the result in ascending order. An intersection stops at `limit`
  // members.
  [[nodiscard]] std::optional<std::vector<std::int64_t>> integers(std::size_t limit = SIZE_MAX) const;
  // Returns the size of an intersection, or `limit` if that is smaller.
  [[nodiscard]] std::size_t count(std::size_t limit);

 private:
  using TakeBatch = std::function<bool(std::span<ScoredMember>)>;

  [[nodiscard]] double weighted(const SetOperand& operand, double score) const;
  [[nodiscard]] double aggregated(double a, double b) const;
  // Passes the members and their weighted scores to `take` in batches, until it returns false. The first
  // batch has at most `wanted` members.
  void read(const SetOperand& operand, std::size_t wanted, const TakeBatch& take);
  // Like read() for the first operand, but keeps only members that all of `others` have, or, for a
  // difference, lack.
  void probe(std::span<const SetOperand> others, std::size_t wanted, const TakeBatch& take);
  [[nodiscard]] std::vector<ScoredMember> unite();
  // Returns the operands of a difference that are cheaper to iterate over than to probe. They are the last
  // ones.
  [[nodiscard]] std::span<const SetOperand> small_subtrahends() const;
  void subtract(std::span<const SetOperand> others, std::vector<ScoredMember>& from);

  SetOperation operation_;
  std::vector<SetOperand> operands_;  // The operands that affect the result, in the order of their use.
  std::uint64_t hash_seed_;
  Aggregate aggregate_;
  std::vector<ScoredMember> batch_;
  StringArena arena_;  // Holds the text of members that are stored as integers.
};

}  // namespace skein
