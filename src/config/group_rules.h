// The settings that `group-name` implies, and those that contradict a replica group or need one.
#pragma once

#include <skein/config/config.h>

#include <optional>
#include <string>
#include <string_view>

namespace skein {

// Returns the only value that `row` can have with `group-name`, or nullopt if the user may choose.
[[nodiscard]] std::optional<std::string_view> value_implied_by_group(const Directive& row);

struct Contradiction {
  std::string_view directive;
  std::string reason;
};

// Returns the first setting that does not fit the presence or absence of `group-name`.
[[nodiscard]] std::optional<Contradiction> find_group_contradiction(const Config& config);

}  // namespace skein
