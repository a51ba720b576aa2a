// Decides what happens when a backup, restore or copy finds that data is missing, and records for the exit
// status whether any data was missing.
#pragma once

#include <string>

#include <skein/base/result.h>

#include "progress.h"

namespace skein {

class Completeness {
 public:
  explicit Completeness(bool allows_incomplete) : allows_incomplete_(allows_incomplete) {}

  // Returns `what` as an error, or prints it as a warning with --allow-incomplete.
  Result<void> note_missing(const std::string& what) {
    is_complete_ = false;
    if (!allows_incomplete_) return Error(what + ". To continue without that data, add --allow-incomplete");
    print_warning(what);
    return {};
  }
  // Records a loss that does not stop the tool. The caller prints the warning.
  void mark_incomplete() { is_complete_ = false; }
  [[nodiscard]] bool allows_incomplete() const { return allows_incomplete_; }
  [[nodiscard]] bool is_complete() const { return is_complete_; }

 private:
  bool allows_incomplete_;
  bool is_complete_ = true;
};

}  // namespace skein
