// A second stack on the same thread: work that runs on it can pause at any depth and go on later.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

namespace skein {

class Fiber {
 public:
  // Null where the system has no memory for the stack, which takes some only as far as it is used. `work` is
  // what each run does.
  [[nodiscard]] static std::unique_ptr<Fiber> make(std::size_t stack_size, std::function<void()> work);
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;
  // Not while a run is paused: its objects would never be destroyed.
  ~Fiber();

  // Begins a run, or goes on with the one that has paused. True when it has ended.
  [[nodiscard]] bool run();
  // From inside the work, and neither from a catch block nor while an exception is under way: the thread
  // knows of those, and not the stack.
  void pause();

 private:
  struct State;
  explicit Fiber(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace skein
