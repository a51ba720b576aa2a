// Keeps writers waiting for a handover or the end, beside CLIENT PAUSE. While they are held nothing changes,
// not even by time, and nothing enters the stream to replicas.
#pragma once

#include <cstdint>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/base/time.h>

namespace skein {

class Front;
class Gatekeeper;
class Replication;

class WriterHolds {
 public:
  struct Parts {
    asio::io_context& loop;
    Front& front;
    Replication& replication;
    Gatekeeper& gatekeeper;
  };
  explicit WriterHolds(Parts parts) : parts_(parts), takeover_timer_(parts.loop) {}

  enum Holder : std::uint8_t { kFailover = 1, kTakeover = 2, kEnding = 4 };
  void hold(Holder holder, bool on);
  // The cluster member says when the takeover is over; should it not, `until` ends the hold.
  void hold_for_takeover(MonoTime until);
  [[nodiscard]] bool are_held() const { return held_by_ != 0; }

 private:
  Parts parts_;
  std::uint8_t held_by_ = 0;  // bits of Holder
  asio::steady_timer takeover_timer_;
};

}  // namespace skein
