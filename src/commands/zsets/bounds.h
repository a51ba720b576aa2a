// Parses the rank, score and lexicographic ranges of sorted set commands, and converts them to ranks.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include <skein/base/text.h>
#include <skein/command/call.h>
#include <skein/command/handling/nonstandard_floats.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/zset_entry.h>

namespace skein {

enum class RangeBy : std::uint8_t { kRank, kScore, kLex };

struct RankRange {
  std::size_t first = 0;
  std::size_t count = 0;

  // Return the bounds as the arguments of a range by rank. The range must not be empty.
  [[nodiscard]] Digits start() const { return Digits{static_cast<std::int64_t>(first)}; }
  [[nodiscard]] Digits stop() const { return Digits{static_cast<std::int64_t>(first + count - 1)}; }
};

// The minimum and maximum of a sorted set range. They are parsed before the key is looked up.
class ZsetBounds {
 public:
  // Parses the bounds at the argument indexes `low` and `high`. Replies with an error and returns nullopt if
  // they are invalid.
  static std::optional<ZsetBounds> read(Call& call, RangeBy by, std::size_t low, std::size_t high);

  // Returns the ascending ranks of the members in the range. With `backwards`, rank bounds count from the
  // highest score, as in ZREVRANGE.
  [[nodiscard]] RankRange find(const ZsetView& set, bool backwards = false) const;
  // Returns whether this is a lexicographic range and the scores differ. The result of find() then depends on
  // the set's layout in memory, so a write must propagate the ranks instead of the bounds.
  [[nodiscard]] bool is_unspecified_for(const ZsetView& set) const;
  [[nodiscard]] const NonstandardFloats& odd_numbers() const { return odd_; }

 private:
  struct End {
    enum class Kind : std::uint8_t { kValue, kBeforeAll, kAfterAll };
    Kind kind = Kind::kValue;
    bool excluded = false;
    std::int64_t rank = 0;
    double score = 0;
    std::string_view name;
  };
  static std::optional<End> read_score_end(std::string_view text);
  static std::optional<End> read_lex_end(std::string_view text);
  // Returns the number of members below the bound. With `inclusive`, members equal to the bound are also
  // counted.
  [[nodiscard]] std::size_t rank_of(const ZsetView& set, const End& end, bool inclusive) const;
  [[nodiscard]] RankRange find_ranks(std::size_t size, bool backwards) const;
  [[nodiscard]] RankRange find_packed_lex_range(const ZsetView& set, bool backwards) const;

  RangeBy by_ = RangeBy::kRank;
  End low_;
  End high_;
  NonstandardFloats odd_;
};

}  // namespace skein
