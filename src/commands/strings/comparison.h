// Conditions on what a string holds: IFEQ, IFNE, IFDEQ and IFDNE, of SET and DELEX.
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

// Nothing where `word` is none of the four.
[[nodiscard]] std::optional<Comparison> parse_comparison(std::string_view word, std::string_view with);

// `entry` holds a string. Nothing once the call was refused, for a digest of another length.
[[nodiscard]] std::optional<bool> is_met(Call& call, const Comparison& comparison, const Entry& entry);

}  // namespace skein
