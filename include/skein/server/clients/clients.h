// The clients of a node: lets them in and has them go, and knows what all of them take.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include <skein/net/client_net.h>
#include <skein/server/clients/client.h>
#include <skein/session/session_registry.h>
#include <skein/session/watch.h>

namespace skein {

class Clients {
 public:
  // When one event affects many clients, an event loop iteration wakes, pushes to or closes at most this
  // many, because each takes a system call. The others follow in order.
  static constexpr std::size_t kPerIteration = 128;

  // A session is about to go.
  using OnClosing = std::function<void(Session&)>;
  // Something is about to be written to its output outside its own calls.
  using OnPush = std::function<void(Client&)>;
  // All must outlive it.
  Clients(ClientNet& net, SessionRegistry& sessions, WatchTable& watch, OnClosing on_closing, OnPush on_push)
      : net_(net),
        sessions_(sessions),
        watch_(watch),
        on_closing_(std::move(on_closing)),
        on_push_(std::move(on_push)) {}

  // Takes a connected socket over. The session is registered and still to be filled in.
  Client& adopt(ByteStream stream);
  // Nothing further of it is executed. It goes when nobody walks the registry or the turn's list any more,
  // and with `after_replies` not before what it is owed has left.
  void close(Client& client, bool after_replies);
  // Up to `most` of those that were closed go now, and the others in later iterations.
  void let_go_closed(std::size_t most = kPerIteration);
  // Serves the client soon, although it has sent nothing new.
  void wake(Client& client);
  // Nothing refers to it any more.
  void destroy(Client& client) { clients_.erase(&client); }
  // Makes the next INFO count this client again.
  void touch(Client& client) { sessions_.totals().touch(client.session); }
  void expect_push(Client& client) const { on_push_(client); }

  [[nodiscard]] ClientNet& net() { return net_; }
  [[nodiscard]] std::size_t count() const { return clients_.size(); }
  template <typename Visit>
  void each(Visit&& visit) {
    for (auto& [raw, client] : clients_) visit(*client);
  }

  // Memory of replies that clients have still to be sent, and of what they have queued: in transactions, and
  // in calls that wait. As last counted.
  [[nodiscard]] std::size_t unsent() const { return unsent_; }
  [[nodiscard]] std::size_t queued() const { return queued_; }
  void count_unsent(Client& client);
  void count_queued(Client& client);

  // A client as log lines about it show it.
  [[nodiscard]] static std::string describe(Session& session);

 private:
  // Apart from `count_queued`, which each request passes and which is to save no registers for it.
  [[gnu::noinline]] void count_calls(Client& client);
  void let_go_later();
  void wake_more_later();

  ClientNet& net_;
  SessionRegistry& sessions_;
  WatchTable& watch_;
  OnClosing on_closing_;
  OnPush on_push_;
  std::unordered_map<Client*, std::unique_ptr<Client>> clients_;
  std::vector<Client*> closed_;
  bool is_posted_ = false;
  std::deque<std::uint64_t> waking_;  // Session IDs, because a client may be gone before its turn.
  std::size_t unsent_ = 0;
  std::size_t queued_ = 0;
};

}  // namespace skein
