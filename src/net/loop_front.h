// An epoll set of our own, which an asio loop waits for.
//
// It contains the sockets of clients, which their owner serves together (client_net.h), and streams that are
// notified one by one (loop_stream.h). asio would try a receive each time a read is started, which fails for
// about every second request, or else would need a system call to arm each wait.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <unordered_set>
#include <utility>
#include <vector>

#include <sys/epoll.h>

#include <asio/execution_context.hpp>

#include <skein/net/loop_stats.h>

namespace skein {

// One for each loop, which makes it when it is first asked for and ends it with itself.
class LoopFront final : public asio::execution_context::service {
 public:
  // Sockets taken in one turn; the others come in the next.
  static constexpr std::size_t kPerTurn = 256;

  class Owner {
   public:
    // Whether there is a turn to take though nothing in the set is ready.
    [[nodiscard]] virtual bool wants_turn() = 0;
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

  LoopStats stats;

 private:
  class TurnOperation;
  class WaitTask;

  [[nodiscard]] bool wants_turn() const { return owner_ != nullptr && owner_->wants_turn(); }
  [[nodiscard]] bool has_late() const { return !late_.empty(); }
  void run_late() {
    if (has_late()) [[unlikely]] {
      for (const auto& late : std::exchange(late_, {})) late->before_wait();
    }
  }
  // Collects the events for the next turn. Returns whether a descriptor with null data was among them, which
  // is left out of the turn.
  bool poll(int timeout_ms) {
    stats.busy_ticks += read_ticks() - woke_at_;
    const int count = ::epoll_wait(set_, events_.data(), static_cast<int>(events_.size()), timeout_ms);
    woke_at_ = read_ticks();
    ++stats.cycles;
    count_ = static_cast<std::size_t>(std::max(count, 0));
    for (std::size_t i = 0; i < count_; ++i) {
      if (events_[i].data.ptr != nullptr) continue;
      events_[i] = events_[--count_];
      return true;
    }
    return false;
  }
  [[nodiscard]] bool has_events() const { return count_ != 0; }
  // Returns whether a stream was notified. If so, WaitTask::work_started was called once before that.
  bool take_turn();
  void shutdown() override;

  Owner* owner_ = nullptr;
  int set_;
  std::unique_ptr<WaitTask> wait_;
  Ticks woke_at_ = read_ticks();
  std::array<epoll_event, kPerTurn + 1> events_;  // with the reactor's
  std::size_t count_ = 0;
  std::unordered_set<Watched*> watched_;
  std::vector<std::shared_ptr<Late>> late_;
};

}  // namespace skein
