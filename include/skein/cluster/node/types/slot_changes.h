// A text format for the slot changes made since nodes.conf was saved. Recording a few changes takes
// microseconds, whereas the whole file takes hundreds of microseconds.
//
// Each slot has one line, "<slot> <owner> <migrating to> <importing from>", with "-" for no node.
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

// Returns one list of slot changes that produces `state`, whichever of the `saved` states it is applied to.
// Returns nullopt if nodes, roles, epochs or too many slots have changed.
[[nodiscard]] std::optional<std::string> encode_slot_changes(const UnsavedState& state,
                                                             std::span<const UnsavedState* const> saved);

// Returns the contents of nodes.conf with `changes` applied.
[[nodiscard]] Result<std::string> apply_slot_changes(std::string_view nodes_conf, std::string_view changes);

}  // namespace skein
