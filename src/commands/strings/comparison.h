// The IFEQ, IFNE, IFDEQ and IFDNE conditions of SET and DELEX, which compare a string's value or digest.
#pragma once

#include <optional>
#include <string_view>

#include <skein/command/call.h>
#include <skein/command/table/grammar.h>

namespace skein {

inline constexpr ArgSpec kComparisons[] = {text_arg("ifeq-value", "IFEQ"), text_arg("ifne-value", "IFNE"),
                                           text_arg("ifdeq-digest", "IFDEQ"),
                                           text_arg("ifdne-digest", "IFDNE")};

struct Comparison {
  bool wants_equal = true;
  bool by_digest = false;
  std::string_view with;
};

// Returns nullopt unless `word` is IFEQ, IFNE, IFDEQ or IFDNE.
[[nodiscard]] std::optional<Comparison> parse_comparison(std::string_view word, std::string_view with);

// Returns whether the string in `entry` meets the condition. Replies with an error and returns nullopt if the
// given digest has the wrong length.
[[nodiscard]] std::optional<bool> is_met(Call& call, const Comparison& comparison, const Entry& entry);

}  // namespace skein
