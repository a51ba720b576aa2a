// Implements oom-score-adj, which controls how likely the kernel's OOM killer is to choose this process.
#pragma once

#include <optional>

#include <skein/base/result.h>
#include <skein/base/time.h>

namespace skein {

struct Settings;

class OomScore {
 public:
  enum class Role : std::uint8_t { kPrimary, kReplica };

  // Sets this process's OOM score. Call it whenever the role or configuration may have changed. Restores the
  // original score when oom-score-adj is turned off.
  [[nodiscard]] Result<void> apply(const Settings& settings, Role role);

 private:
  [[nodiscard]] int score_of(const Settings& settings, Role role) const;

  std::optional<int> original_;  // The original OOM score. It is set only while oom-score-adj is enabled.
  std::optional<int> current_;
};

}  // namespace skein
