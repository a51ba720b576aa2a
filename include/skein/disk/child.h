// Runs a function in a forked copy of the server. Only SCRIPT DEBUG YES uses it.
//
// The child has none of its parent's threads, signal handlers or descriptors, except the standard three and
// the one that it is given. Other threads may have held any lock at the fork, so the child must not log, run
// the event loop or wait for a mutex. It may allocate.
#pragma once

#include <functional>
#include <memory>

#include <sys/types.h>

#include <skein/base/result.h>

namespace skein {

class Child {
 public:
  // Returns in the parent only. The child exits after `work`, without running any destructors.
  static Result<std::unique_ptr<Child>> start(int kept_descriptor, const std::function<void()>& work);
  // Kills the child if it still runs, and reaps it.
  ~Child();
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  [[nodiscard]] pid_t pid() const { return pid_; }

 private:
  explicit Child(pid_t pid) : pid_(pid) {}

  pid_t pid_;
};

}  // namespace skein
