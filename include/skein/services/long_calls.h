// Calls that may run for seconds, as scripts do. Such a call runs in slices and has the data to itself until
// it ends. Between its slices the node serves the cluster bus and the commands that are allowed while it is
// busy; other calls wait, and are refused from busy-reply-threshold on.
#pragma once

#include <memory>
#include <string_view>

namespace skein {

struct Call;

class LongWork {
 public:
  virtual ~LongWork() = default;
  // One slice, of some milliseconds. Effects are given by Call::propagate or by nested calls, and leave as
  // one unit. True once the work has ended; only that slice writes a reply.
  virtual bool go_on(Call& call) = 0;
  // The error for other clients, which names the way to end the work.
  [[nodiscard]] virtual std::string_view refusal() const = 0;
  // The next slice is to be the last. False where the work cannot end halfway.
  virtual bool kill() = 0;
};

class LongCalls {
 public:
  virtual ~LongCalls() = default;
  // All that a handler has to do. A nested call, one of the primary's stream, and one on a node that is
  // loading, syncing or holding its writers runs to its end at once.
  virtual void run(Call& call, std::unique_ptr<LongWork> work) = 0;
  // The work under way, for a command that kills it; null: there is none.
  [[nodiscard]] virtual LongWork* work() = 0;
};

}  // namespace skein
