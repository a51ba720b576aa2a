// Handles hello messages from other Sentinels: discovers the senders, tracks their address changes, and
// adopts their configuration if it has a higher epoch.
#pragma once

#include <string>
#include <string_view>

#include <skein/sentinel/hello.h>

#include "elections.h"
#include "failovers.h"
#include "links.h"
#include "members.h"
#include "state.h"

namespace skein::sentinel {

class HelloHandler {
 public:
  HelloHandler(State& state, Links& links, Members& members, Elections& elections, Failovers& failovers)
      : state_(state), links_(links), members_(members), elections_(elections), failovers_(failovers) {}

  // Any client that may publish on a monitored server can write a relayed message. Such a message changes the
  // primary only if a server's INFO confirms it, and so does the first message of an unknown Sentinel.
  // kAnonymous is a direct message from a client that has not logged in.
  enum class Route : std::uint8_t { kRelayed, kDirect, kAnonymous };
  void on_hello(std::string_view text, Route route);

  // These functions maintain Shard::awaits_hello_until. Call the first at startup, and the second on each
  // tick.
  void begin_waits();
  void end_overdue_waits();

 private:
  void note_duplicate_id(const Hello& hello);
  Instance* find_or_add(Shard& shard, const Hello& hello);
  [[nodiscard]] bool would_expose_password(const Shard& shard, const Address& address) const;
  void ask_for_confirmation(Shard& shard, const Address& address);
  void follow(Shard& shard, const Instance& sentinel, const Hello& hello, Route route);

  State& state_;
  Links& links_;
  Members& members_;
  Elections& elections_;
  Failovers& failovers_;
};

}  // namespace skein::sentinel
