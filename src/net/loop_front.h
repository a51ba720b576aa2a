// The wait of an asio loop, with a readiness set of our own in front of asio's.
//
// asio waits in its reactor's epoll set. A set of ours could stand in that one as a descriptor, but then
// every turn would pay for two waits and for arming the inner set again, which with few clients is as much as
// the request itself. So it is the other way round: the loop waits in our set, and the reactor's set stands
// in ours. The reactor is asked for its events when it has some; posted handlers, timers and other threads'
// posts work as ever, as the scheduler goes on calling one task for waiting and this is that task.
//
// In the set stand the sockets of clients, which their owner serves together (client_net.h), and streams that
// are told one by one (loop_stream.h). Asio would wait twice for each of these and arm it again every time.
//
// Read by asio, a socket is tried whenever a read is armed, mostly in vain: 18,881 of 38,931 receives at
// 20,000 requests. And a loop driven by poll() from outside would lose other threads' posts.
//
// Two private members of asio have to be reached for it: the scheduler's pointer to its task, and the
// reactor's descriptor. Both have been there since asio 1.20; should that change, this does not compile.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <unordered_set>
#include <vector>

#include <sys/epoll.h>

#include <asio/execution_context.hpp>

namespace skein {

// One for each loop, which makes it when it is first asked for and ends it with itself.
class LoopFront final : public asio::execution_context::service {
 public:
  // Sockets taken in one turn; the others come in the next.
  static constexpr std::size_t kPerTurn = 256;

  class Owner {
   public:
    // Whether there is a turn to take though nothing in the set is ready.
    [[nodiscard]] virtual bool wants_turn() const = 0;
    // Some of the set are ready, or it was wanted. Behind whatever else was ready in this round of the loop.
    virtual void turn(std::span<const epoll_event> events) = 0;

   protected:
    ~Owner() = default;
  };

  // A descriptor that is told by itself.
  class Watched {
   public:
    virtual void on_ready(std::uint32_t events) = 0;
    // The loop has ended: whom it would tell is to be let go.
    virtual void abandon() = 0;

   protected:
    ~Watched() = default;
  };

  // An object that has something to do once all that was ready has had its turn.
  class Late {
   public:
    virtual void before_wait() = 0;

   protected:
    ~Late() = default;
  };

  static asio::execution_context::id id;
  [[nodiscard]] static LoopFront& of(asio::execution_context& loop);

  // The loop's own way to make it.
  explicit LoopFront(asio::execution_context& loop);
  LoopFront(const LoopFront&) = delete;
  LoopFront& operator=(const LoopFront&) = delete;
  ~LoopFront() override;

  // There is one owner at a time, or none.
  void serve(Owner* owner) { owner_ = owner; }

  // The epoll set, for the owner's sockets. Their events' data is an even pointer and not null.
  [[nodiscard]] int set() const { return set_; }
  // Takes what is ready and belongs to `pointer` out of the turn to come.
  void forget(const void* pointer);

  // From `before` to `events`, either of which may be none; the loop runs on while there are some. False, and
  // it is not watched, where the system has no room for it.
  bool watch(Watched& watched, int descriptor, std::uint32_t before, std::uint32_t events);
  // Once, before the loop waits again.
  void call_late(std::shared_ptr<Late> late) { late_.push_back(std::move(late)); }

 private:
  class Wait;
  class Turn;

  void shutdown() override;
  [[nodiscard]] bool wants_turn() const { return owner_ != nullptr && owner_->wants_turn(); }
  void run_late();
  // Whether somebody was told by itself.
  bool take_turn();

  Owner* owner_ = nullptr;
  int set_;
  std::unique_ptr<Wait> wait_;
  Turn* turn_;
  std::array<epoll_event, kPerTurn + 1> events_;  // with the reactor's
  std::size_t count_ = 0;
  std::unordered_set<Watched*> watched_;
  std::vector<std::shared_ptr<Late>> late_;
};

}  // namespace skein
