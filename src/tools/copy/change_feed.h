// Collects the names of the keys that change at the source. Each primary has one subscription to its
// invalidation messages, which a thread of its own reads, so that a slow target cannot make it overflow.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <unordered_set>

#include "backup/layout.h"
#include "selection.h"

namespace skein::copy {

class ChangeFeed {
 public:
  static constexpr std::size_t kMostBytes = std::size_t{256} << 20;

  // Only selected names become pending.
  explicit ChangeFeed(const Selection& selection) : selection_(selection) {}
  ~ChangeFeed();
  ChangeFeed(const ChangeFeed&) = delete;
  ChangeFeed& operator=(const ChangeFeed&) = delete;

  // Every later change on that connection's node will be reported, or check() will fail.
  Result<void> subscribe(ShardConnection primary);
  // Fails if a change may have been missed.
  [[nodiscard]] Result<void> check() const;
  [[nodiscard]] bool has_overflowed() const;
  // Returns whether a key that is not selected has changed.
  [[nodiscard]] bool has_skipped_names() const;
  // Waits until the names of all keys that had changed before the call are pending.
  Result<void> await_barrier();

  void add(std::string key);
  // Removes names from the pending set. The caller must read their values afterwards.
  [[nodiscard]] std::vector<std::string> take(std::size_t most);
  [[nodiscard]] std::size_t size() const;

 private:
  struct Subscription {
    ShardConnection primary;
    std::uint64_t pongs = 0;
    std::uint64_t wanted_pongs = 0;
    std::thread reader{};
  };

  Result<void> exchange_ping(Subscription& subscription);
  void run(Subscription& subscription);
  // These functions require the lock.
  void insert(std::string key);
  Result<void> on_message(Reply& message);

  const Selection& selection_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Subscription> subscriptions_;
  std::unordered_set<std::string> pending_;
  std::size_t bytes_ = 0;
  Result<void> status_;
  bool has_overflowed_ = false;
  bool has_skipped_names_ = false;
  bool is_stopping_ = false;
};

}  // namespace skein::copy
