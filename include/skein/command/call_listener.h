// An observer interface for executed commands, used by MONITOR and CLIENT TRACKING.
#pragma once

#include <vector>

namespace skein {

struct Call;
class Session;

class CallListener {
 public:
  virtual ~CallListener() = default;
  // Called after a command has written its reply, but before the reply is sent. The commands in a transaction
  // are reported before their EXEC.
  virtual void on_called(const Call& call) = 0;
  // Called when the cluster refuses a script's command, which can depend on whether its keys exist.
  virtual void on_redirected_in_script(const Session& /*session*/) {}
};

// The registered command observers. Each one slows down every command, so they register only while needed.
class CallListeners {
 public:
  // Registers `listener`. Registering it again adds no duplicate. The listener must outlive this object or
  // unregister with stop().
  void listen(CallListener& listener) {
    stop(listener);
    listeners_.push_back(&listener);
  }
  void stop(CallListener& listener) { std::erase(listeners_, &listener); }
  void tell(const Call& call) const {
    for (CallListener* const listener : listeners_) listener->on_called(call);
  }
  void tell_redirected(const Session& session) const {
    for (CallListener* const listener : listeners_) listener->on_redirected_in_script(session);
  }

 private:
  std::vector<CallListener*> listeners_;
};

}  // namespace skein
