// The changes to a few slots since nodes.conf was saved, as text: a note of them takes microseconds, where
// the whole file takes hundreds. A line for each slot: "<slot> <owner> <leaves for> <arrives from>", with "-"
// for nobody.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <skein/base/ids.h>
#include <skein/base/result.h>
#include <skein/base/time.h>

namespace skein {

struct UnsavedState;

// The text that makes `state` of any of `saved`. Nothing where more has changed than some slots: members,
// roles, epochs.
[[nodiscard]] std::optional<std::string> encode_slot_changes(const UnsavedState& state,
                                                             std::span<const UnsavedState* const> saved);

// The text of nodes.conf with the changes in it.
[[nodiscard]] Result<std::string> apply_slot_changes(std::string_view nodes_conf, std::string_view changes);

}  // namespace skein
