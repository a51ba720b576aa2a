// Ranges of sorted sets, by rank, score or name, as calls say them; and which ranks they come to.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include <skein/command/call.h>
#include <skein/command/handling/odd_numbers.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/zset_entry.h>

namespace skein {

enum class RangeBy : std::uint8_t { kRank, kScore, kName };

// Members side by side.
struct RankRange {
  std::size_t first = 0;
  std::size_t count = 0;
};

// Two ends of a range, both read before the key is looked at.
class ZsetBounds {
 public:
  // Arguments `low` and `high`. Nothing once they were refused.
  static std::optional<ZsetBounds> read(Call& call, RangeBy by, std::size_t low, std::size_t high);

  // Ranks are counted from the last member on `backwards`.
  [[nodiscard]] RankRange find(const ZsetView& set, bool backwards = false) const;
  [[nodiscard]] const OddNumbers& odd_numbers() const { return odd_; }

 private:
  struct End {
    enum class Kind : std::uint8_t { kValue, kBeforeAll, kBehindAll };
    Kind kind = Kind::kValue;
    bool excluded = false;
    std::int64_t rank = 0;
    double score = 0;
    std::string_view name;
  };
  static std::optional<End> read_score_end(std::string_view text);
  static std::optional<End> read_name_end(std::string_view text);
  // How many members come in front of the range's beginning or end.
  [[nodiscard]] std::size_t rank_of(const ZsetView& set, const End& end, bool behind) const;
  [[nodiscard]] RankRange find_ranks(std::size_t size, bool backwards) const;
  [[nodiscard]] RankRange find_packed_names(const ZsetView& set, bool backwards) const;

  RangeBy by_ = RangeBy::kRank;
  End low_;
  End high_;
  OddNumbers odd_;
};

}  // namespace skein
