// Manages a Sentinel's connections, and sends the periodic PING, INFO and hello messages.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "state.h"

namespace skein::sentinel {

class Links {
 public:
  explicit Links(State& state) : state_(state) {}

  // Gives a new instance its link. A Sentinel that is already known through another primary shares its
  // existing link.
  void attach(Instance& instance);
  // Detaches the instance from its link, and closes the link unless another instance shares it.
  void release(Instance& instance);
  void close(Link& link, Channel channel);
  void close(Link& link);

  // Opens any missing connections and sends the periodic commands that are due.
  void maintain(Instance& instance);
  // Closes a connection that has received nothing for too long, so that it is reopened.
  void close_if_silent(Instance& instance);

  // Sends a command on the command connection, applying rename-command to its name.
  void ask(Instance& instance, ReplyUse use, std::vector<std::string> words);
  void send_ping(Instance& instance);
  // Schedules a hello message to every instance of the shard for the next tick.
  static void schedule_hellos(Shard& shard);
  // Sends INFO, unless the link is closed or a reply is already awaited.
  void ask_for_info(Instance& server);

  [[nodiscard]] Link* find(LinkId id);
  // Returns whether hello messages that arrive on `link` are accepted.
  [[nodiscard]] bool relays_hellos(const Link& link) const;

 private:
  void open(Instance& instance, Channel channel);
  void send_handshake(Instance& instance, Channel channel);
  void send(Instance& instance, Channel channel, ReplyUse use, std::vector<std::string> words);
  void send_due(Instance& instance);
  void send_hello(Instance& instance);

  State& state_;
};

}  // namespace skein::sentinel
