// A stackful coroutine: runs a function on its own stack in the calling thread, so that it can pause at any
// call depth and resume later.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

namespace skein {

class Fiber {
 public:
  // Creates a fiber that calls `work` once per run. Returns null if the stack cannot be mapped. Stack pages
  // use memory only once they are touched.
  [[nodiscard]] static std::unique_ptr<Fiber> make(std::size_t stack_size, std::function<void()> work);
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;
  // The fiber must not be paused, because the objects on its stack would never be destroyed.
  ~Fiber();

  // Starts `work`, or resumes it if it is paused. Returns true if it finished, and false if it paused.
  [[nodiscard]] bool run();
  // Called from inside `work` to return control to the caller of run(). Must not be called in a catch block
  // or during stack unwinding, because exception state is per thread and is not switched with the stack.
  void pause();

 private:
  struct State;
  explicit Fiber(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace skein
