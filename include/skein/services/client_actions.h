// The actions that handlers may take on clients, other than answering them.
#pragma once

#include <cstdint>

#include <skein/base/ids.h>
#include <skein/base/time.h>

namespace skein {

class Session;

enum class PauseKind : std::uint8_t { kNone, kWrite, kAll };

class ClientActions {
 public:
  virtual ~ClientActions() = default;

  // CLIENT PAUSE: a later pause never ends before an earlier one; kNone ends all.
  virtual void pause_clients(PauseKind kind, MonoTime until) = 0;
  // Ends a client's connection: after what it is owed was sent, or at once.
  virtual void close_session(Session& session, bool after_replies) = 0;
};

}  // namespace skein
