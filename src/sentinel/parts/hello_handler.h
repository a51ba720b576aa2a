// Handles hello messages from other Sentinels: discovers the senders, tracks their address changes, and
// adopts their configuration if it has a higher epoch.
#pragma once

#include <string>
#include <string_view>

#include <skein/sentinel/hello.h>

#include "elections.h"
#include "failovers.h"
#include "members.h"
#include "state.h"

namespace skein::sentinel {

class HelloHandler {
 public:
  HelloHandler(State& state, Members& members, Elections& elections, Failovers& failovers)
      : state_(state), members_(members), elections_(elections), failovers_(failovers) {}

  void on_hello(std::string_view text);

 private:
  void note_duplicate_id(const Hello& hello);
  Instance* find_or_add(Shard& shard, const Hello& hello);
  void follow(Shard& shard, const Instance& sentinel, const Hello& hello);

  State& state_;
  Members& members_;
  Elections& elections_;
  Failovers& failovers_;
};

}  // namespace skein::sentinel
