// Tracks the clients that are blocked on keys by commands such as BLPOP, and which of those keys have
// changed.
//
// After the command that changed a key finishes, the blocked commands are retried for that key in FIFO order.
// A retried command, such as BLMOVE, may in turn unblock others.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/keyspace/db_key.h>
#include <skein/keyspace/keyspace.h>

namespace skein {

struct SuspendedCall;

// Whether a client stays blocked when its key is deleted or changes type.
enum class KeyLoss : std::uint8_t { kKeepsWaiting, kEndsWait };

// The condition that unblocks a command: at least one of `keys` holds a value of `type`.
struct WantedKeys {
  Keyspace& keyspace;
  ValueType type;
  KeyLoss loss;
  std::vector<DbKey> keys;
  // An optional test of whether the value has data for this command. It avoids retrying the command when an
  // earlier client has already consumed the data.
  std::function<bool(const Entry&)> has_some{};
  bool is_polled = false;  // If set, the keys are checked periodically, even when they have not changed.
};

class KeyWaits final : public KeyListener {
 public:
  KeyWaits() = default;
  KeyWaits(const KeyWaits&) = delete;
  KeyWaits& operator=(const KeyWaits&) = delete;

  // WaitingRoom calls these to add a blocked command to the queue of each of its keys, and to remove it.
  void enter(SuspendedCall& wait);
  void leave(const SuspendedCall& wait);

  // Enables periodic checks for an already blocked command that can become ready just because time passes.
  void poll(SuspendedCall& wait);
  // Marks the keys of all commands registered with poll() as ready. Called on every cron tick.
  void wake_polled();

  // count_keys() returns the number of keys that have blocked clients. count_keys_needed() counts only the
  // keys whose deletion would unblock a client.
  [[nodiscard]] std::size_t count_keys() const { return waits_.size(); }
  [[nodiscard]] std::size_t count_keys_needed() const { return keys_needed_; }

  [[nodiscard]] bool has_ready() const { return !ready_.empty(); }
  // Calls `run(SuspendedCall&, key)` to retry each command that is blocked on a ready key. The command may
  // block again.
  template <typename Run>
  void serve(Run&& run) {
    while (!ready_.empty()) {
      const DbKey db_key = std::move(ready_.front());
      ready_.pop_front();
      std::uint64_t served = 0;
      while (SuspendedCall* const wait = next(db_key, served)) run(*wait, std::string_view(db_key.key));
    }
  }
  // Handles SWAPDB by treating every key with blocked clients in either database as changed.
  void on_swapped(int a, int b);

  void on_changed(const KeyChange& change) override;
  void on_flushed(int db) override;

 private:
  struct Waits {
    std::map<std::uint64_t, SuspendedCall*> by_arrival;
    std::uint32_t needed_by = 0;  // The number of those commands that have KeyLoss::kEndsWait.
    bool is_ready = false;        // True while the key is in the ready queue.
  };

  // Returns the next command blocked on the key that can proceed, or null. `served` is a cursor that holds
  // the arrival number of the last command examined.
  [[nodiscard]] SuspendedCall* next(const DbKey& db_key, std::uint64_t& served);
  void mark_ready(const DbKey& db_key, Waits& waits);

  DbKeyMap<Waits> waits_;
  std::size_t keys_needed_ = 0;
  std::deque<DbKey> ready_;
  std::set<const SuspendedCall*> polled_;
};

}  // namespace skein
