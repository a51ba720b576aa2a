// Connections of a Sentinel, and what goes over them unasked: PING, INFO, hello.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "state.h"

namespace skein::sentinel {

class Links {
 public:
  explicit Links(State& state) : state_(state) {}

  // An instance that is new gets one; a Sentinel that is known beside another primary shares that one's.
  void give(Instance& instance);
  // The instance gives up its link, which is closed unless another instance shares it.
  void release(Instance& instance);
  void close(Link& link, Channel channel);
  void close(Link& link);

  // Connects where nobody does, and sends what is due.
  void tend(Instance& instance);
  // A connection that seems alive and says nothing is made anew.
  void close_if_silent(Instance& instance);

  // The first word by the name that the server knows it by.
  void ask(Instance& instance, AnswerUse use, std::vector<std::string> words);
  void send_ping(Instance& instance);
  // Hello goes out with the next tick.
  void greet_soon(Shard& shard);

  [[nodiscard]] Link* find(LinkId id);
  // Returns whether hello messages that arrive on `link` are accepted.
  [[nodiscard]] bool relays_hellos(const Link& link) const;

 private:
  void open(Instance& instance, Channel channel);
  void introduce(Instance& instance, Channel channel);
  void send(Instance& instance, Channel channel, AnswerUse use, std::vector<std::string> words);
  void send_due(Instance& instance);
  void greet(Instance& instance);

  State& state_;
};

}  // namespace skein::sentinel
