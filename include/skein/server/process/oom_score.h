// Implements oom-score-adj, which controls how likely the kernel's OOM killer is to choose this process.
#pragma once

#include <sys/types.h>

#include <optional>

#include <skein/base/result.h>
#include <skein/base/time.h>

namespace skein {

struct Settings;

class OomScore {
 public:
  enum class Role : std::uint8_t { kPrimary, kReplica, kChild };

  // Sets this process's OOM score. Call it whenever the role or configuration may have changed. Restores the
  // original score when oom-score-adj is turned off.
  [[nodiscard]] Result<void> apply(const Settings& settings, Role role);
  // Sets the OOM score of a child that has just been forked. The score is raised even with `oom-score-adj
  // no`. Otherwise the OOM killer would choose the parent, because the parent is always a little larger than
  // the child.
  [[nodiscard]] Result<void> apply_to_child(const Settings& settings, pid_t child) const;

 private:
  [[nodiscard]] int score_of(const Settings& settings, Role role) const;

  std::optional<int> original_;  // The original OOM score. It is set only while oom-score-adj is enabled.
  std::optional<int> current_;
};

}  // namespace skein
