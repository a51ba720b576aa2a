// Decides which of the given files a restore uses, and whether they are complete. Does no I/O.
// src/tools/README.md#the-restore-plan gives the rules.
#pragma once

#include <span>

#include "found_file.h"

namespace skein {

struct RestorePlan {
  struct Step {
    bool is_used = false;
    SlotBitmap slots = backup::every_slot();  // Only the keys in these slots are restored.
    std::optional<std::size_t> superseded_by{};
    bool is_duplicate = false;  // The superseding file has the same data.
  };

  std::vector<Step> steps;  // One for each file.
  std::vector<std::string> warnings;
  std::vector<std::string> losses;  // The reasons why the result may be incomplete.
};

// Compares the content of two files. It is slow, so it is called only if their headers do not decide.
using HaveSameData = std::function<bool(std::size_t, std::size_t)>;

// The files' sources must have been verified.
[[nodiscard]] RestorePlan plan_restore(std::span<const FoundFile> files, const HaveSameData& have_same_data,
                                       const SlotBitmap& wanted = backup::every_slot());

}  // namespace skein
