// Selects seeds from a survey, and lists them for use in a message.
#pragma once

#include <span>
#include <string>

#include <fmt/format.h>

#include <skein/cluster/forming/survey.h>

namespace skein::forming {

inline std::string describe_seed(const SeedView& view) {
  if (view.ip.empty() || view.ip == view.seed.host) return view.seed.text();
  return fmt::format("{} ({})", view.seed.text(), view.ip);
}

// Counts the seeds that match a predicate, and lists them for use in a message.
class SeedList {
 public:
  template <typename Wanted>
  SeedList(std::span<const SeedView> survey, Wanted&& wanted) {
    constexpr std::size_t kShown = 6;
    for (std::size_t i = 0; i < survey.size(); ++i) {
      if (!wanted(survey[i])) continue;
      if (count == 0) first = i;
      if (count++ < kShown) text += (text.empty() ? "" : ", ") + describe_seed(survey[i]);
    }
    if (count > kShown) text += fmt::format(" and {} more", count - kShown);
  }
  explicit operator bool() const { return count > 0; }

  std::size_t count = 0;
  std::size_t first = 0;
  std::string text;
};

template <typename Wanted>
SeedList whose_answer(std::span<const SeedView> survey, Wanted&& wanted) {
  return {survey, [&](const SeedView& view) {
            return view.reply && view.reply->answer && wanted(*view.reply->answer);
          }};
}

}  // namespace skein::forming
