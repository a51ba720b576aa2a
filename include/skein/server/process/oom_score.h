// How soon the kernel ends this process when memory runs out: oom-score-adj.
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

  // Of this process, whenever its role or the configuration may be another. What it was before is put back
  // when it is no longer ours to say.
  [[nodiscard]] Result<void> apply(const Settings& settings, Role role);
  // Sets the score of a child that has just been forked. The score is raised even with `oom-score-adj no`,
  // because the server is always a little larger than its child and the kernel would kill it first.
  [[nodiscard]] Result<void> apply_to_child(const Settings& settings, pid_t child) const;

 private:
  [[nodiscard]] int score_of(const Settings& settings, Role role) const;

  std::optional<int> before_;  // we came; set while it is ours
  std::optional<int> current_;
};

}  // namespace skein
