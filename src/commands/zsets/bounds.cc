#include "bounds.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <string>

#include <skein/base/text.h>

namespace skein {

// Parses a score bound with strtod(), as Redis does: an empty string is 0, and leading whitespace is allowed.
std::optional<ZsetBounds::End> ZsetBounds::read_score_end(std::string_view text) {
  End end;
  end.excluded = text.starts_with('(');
  if (end.excluded) text.remove_prefix(1);
  // parse_double is faster, but accepts fewer forms.
  if (const auto score = parse_double(text)) {
    end.score = *score;
    return end;
  }
  const std::string digits(text);
  char* rest = nullptr;
  end.score = std::strtod(digits.c_str(), &rest);
  if (*rest != '\0' || std::isnan(end.score)) return std::nullopt;
  return end;
}

std::optional<ZsetBounds::End> ZsetBounds::read_lex_end(std::string_view text) {
  End end;
  if (text == "-") {
    end.kind = End::Kind::kBeforeAll;
  } else if (text == "+") {
    end.kind = End::Kind::kAfterAll;
  } else if (text.starts_with('[') || text.starts_with('(')) {
    end.excluded = text[0] == '(';
    end.name = text.substr(1);
  } else {
    return std::nullopt;
  }
  return end;
}

std::optional<ZsetBounds> ZsetBounds::read(Call& call, RangeBy by, std::size_t low, std::size_t high) {
  ZsetBounds bounds;
  bounds.by_ = by;
  if (by == RangeBy::kRank) {
    const auto first = call.integer(low);
    const auto last = first ? call.integer(high) : std::nullopt;
    if (!last) return std::nullopt;
    bounds.low_.rank = *first;
    bounds.high_.rank = *last;
    return bounds;
  }
  const auto read_end = by == RangeBy::kScore ? read_score_end : read_lex_end;
  const auto from = read_end(call.arg(low));
  const auto to = read_end(call.arg(high));
  if (!from || !to) {
    call.reply.error(by == RangeBy::kScore ? "ERR min or max is not a float"
                                           : "ERR min or max not valid string range item");
    return std::nullopt;
  }
  bounds.low_ = *from;
  bounds.high_ = *to;
  if (by == RangeBy::kScore) {
    bounds.odd_.note(call, low);
    bounds.odd_.note(call, high);
  }
  return bounds;
}

std::size_t ZsetBounds::rank_of(const ZsetView& set, const End& end, bool inclusive) const {
  if (by_ == RangeBy::kScore) return set.rank_of_score(end.score, inclusive);
  switch (end.kind) {
    case End::Kind::kBeforeAll: return 0;
    case End::Kind::kAfterAll: return set.size();
    case End::Kind::kValue: break;
  }
  return set.rank_of_member(end.name, inclusive);
}

RankRange ZsetBounds::find_ranks(std::size_t size, bool backwards) const {
  const auto count = static_cast<std::int64_t>(size);
  const auto from_first = [&](std::int64_t rank) { return rank < 0 ? rank + count : rank; };
  const std::int64_t first = std::max<std::int64_t>(from_first(low_.rank), 0);
  const std::int64_t last = std::min(from_first(high_.rank), count - 1);
  if (first > last) return {};
  return {static_cast<std::size_t>(backwards ? count - 1 - last : first),
          static_cast<std::size_t>(last - first + 1)};
}

// Finds a lexicographic range in a listpack by scanning linearly from one end. If the scores differ, the
// members are not in lexicographic order, and only this scan gives the same result as Redis.
RankRange ZsetBounds::find_packed_lex_range(const ZsetView& set, bool backwards) const {
  const auto is_beyond = [](std::string_view member, const End& end, bool below) {
    if (end.kind != End::Kind::kValue) return (end.kind == End::Kind::kAfterAll) == below;
    const int order = below ? member.compare(end.name) : end.name.compare(member);
    return end.excluded ? order <= 0 : order < 0;
  };
  const End& near = backwards ? high_ : low_;
  const End& far = backwards ? low_ : high_;
  const std::size_t size = set.size();
  const packed::Listpack& list = set.listpack();
  const std::size_t tail = list.seek(-2);
  packed::Element::Scratch scratch;
  // Redis treats the range as empty if the last member in scan order is before the range's start.
  if (is_beyond(list.at(backwards ? list.begin() : tail).bytes(scratch), near, !backwards)) return {};
  std::size_t before = 0;
  RankRange found;
  for (std::size_t at = backwards ? tail : list.begin();;) {
    const std::string_view member = list.at(at).bytes(scratch);
    if (is_beyond(member, far, backwards)) break;
    ++(found.count == 0 && is_beyond(member, near, !backwards) ? before : found.count);
    if (before + found.count == size) break;
    at = backwards ? list.previous(list.previous(at)) : list.next(list.next(at));
  }
  found.first = backwards ? size - before - found.count : before;
  return found.count > 0 ? found : RankRange{};
}

RankRange ZsetBounds::find(const ZsetView& set, bool backwards) const {
  if (by_ == RangeBy::kRank) return find_ranks(set.size(), backwards);
  if (by_ == RangeBy::kLex && set.is_packed()) return find_packed_lex_range(set, backwards);
  const std::size_t first = rank_of(set, low_, low_.excluded);
  const std::size_t end = rank_of(set, high_, !high_.excluded);
  return first < end ? RankRange{first, end - first} : RankRange{};
}

bool ZsetBounds::is_unspecified_for(const ZsetView& set) const {
  if (by_ != RangeBy::kLex) return false;
  const auto score_at = [&](std::size_t rank) {
    double found = 0;
    set.walk(rank, 1, false, [&](std::string_view, double score) { found = score; });
    return found;
  };
  return score_at(0) != score_at(set.size() - 1);
}

}  // namespace skein
