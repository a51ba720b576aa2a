// The options of a socket. Failing to set one is no reason to give a connection up.
#pragma once

#include <cstdint>

#include <skein/base/time.h>

namespace skein {

class SocketOptions {
 public:
  explicit SocketOptions(int descriptor) : descriptor_(descriptor) {}

  // Small packets leave at once.
  void set_no_delay(bool on) const;
  // The system asks whether the other end is there once nothing has come for so long, and thrice more, a
  // third of it apart: a peer that is gone without a word is to be noticed. 0: never.
  void set_keep_alive(seconds idle) const;
  // The mark of packets, for routing and firewalls; 0: not at all. Needs CAP_NET_ADMIN.
  void set_mark(std::uint32_t mark) const;
  void close_on_exec() const;
  // Does not wait for something to send back: a redis-server keeps its next small packet, a vote perhaps,
  // until what it sent before is acknowledged (it leaves Nagle's algorithm on for the links it opens). The
  // system forgets this with time, so it is asked after each read.
  void acknowledge_at_once() const;

 private:
  int descriptor_;
};

}  // namespace skein
