// A member with its score, and the order of sorted sets.
#pragma once

#include <string_view>
#include <vector>

namespace skein {

struct ScoredMember {
  double score;  // Never NaN.
  std::string_view member;

  friend bool operator<(const ScoredMember& a, const ScoredMember& b) {
    return a.score < b.score || (a.score == b.score && a.member < b.member);
  }
};

// Sorts by score, and then by the members' bytes. It takes linear time for most inputs.
void sort_members(std::vector<ScoredMember>& members);

}  // namespace skein
