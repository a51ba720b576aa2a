// An observer interface for executed commands, used by MONITOR, CLIENT TRACKING and the tracking of
// uncommitted data.
#pragma once

#include <span>
#include <string_view>
#include <vector>

namespace skein {

struct Call;
struct Command;
class Session;

class CallListener {
 public:
  virtual ~CallListener() = default;
  // Called after a command has written its reply, but before the reply is sent. The commands in a transaction
  // are reported before their EXEC.
  virtual void on_called(const Call& call) = 0;
  // Called when a reply depends on the data that this command uses, although on_called is not called: the
  // command has been woken by a key, has timed out, or gets ASK or TRYAGAIN.
  virtual void on_revealed(Session& /*session*/, const Command& /*command*/,
                           std::span<const std::string_view> /*arguments*/) {}
  // Called before EXEC replies that one of a client's watched keys has changed.
  virtual void on_watch_broken(Session& /*session*/) {}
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
  void tell_revealed(Session& session, const Command& command,
                     std::span<const std::string_view> arguments) const {
    for (CallListener* const listener : listeners_) listener->on_revealed(session, command, arguments);
  }
  void tell_watch_broken(Session& session) const {
    for (CallListener* const listener : listeners_) listener->on_watch_broken(session);
  }

 private:
  std::vector<CallListener*> listeners_;
};

}  // namespace skein
