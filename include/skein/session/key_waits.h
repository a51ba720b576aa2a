// Calls that wait for what a key is to hold (BLPOP and its relatives), by key, and which of those keys have
// changed.
//
// Whoever has waited longest is served first, once the call that changed the key is over: he runs anew, with
// that key alone. What he does may serve others in turn.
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

// What becomes of a wait when the key goes, or comes to hold something else.
enum class KeyLoss : std::uint8_t { kWaitsOn, kEndsWait };

// What one call waits for: any of the keys, once it holds a value of this type.
struct WantedKeys {
  Keyspace& keyspace;
  ValueType type;
  KeyLoss loss;
  std::vector<DbKey> keys;
  // Whether a value of that type has something for the call; empty: any has. Who would only find that
  // somebody else was first need not run for it.
  std::function<bool(const Entry&)> has_some{};
  bool is_polled = false;  // See KeyWaits::poll.
};

class KeyWaits final : public KeyListener {
 public:
  KeyWaits() = default;
  KeyWaits(const KeyWaits&) = delete;
  KeyWaits& operator=(const KeyWaits&) = delete;

  // By the waiting room: a call takes its place among those for the same keys, and leaves it.
  void enter(SuspendedCall& wait);
  void leave(const SuspendedCall& wait);

  // Marks a call whose `has_some` can become true with time alone. It must already wait for its keys.
  void poll(SuspendedCall& wait);
  // Treats the keys of those calls as changed. The cron calls this on every tick.
  void wake_polled();

  // Returns the number of keys that calls wait for, or only those whose removal would end a wait.
  [[nodiscard]] std::size_t count_keys() const { return waits_.size(); }
  [[nodiscard]] std::size_t count_keys_needed() const;

  [[nodiscard]] bool has_ready() const { return !ready_.empty(); }
  // Calls `run(SuspendedCall&, key)` for each that may have what it waits for. It may wait on.
  template <typename Run>
  void serve(Run&& run) {
    while (!ready_.empty()) {
      const DbKey place = std::move(ready_.front());
      ready_.pop_front();
      std::uint64_t served = 0;
      while (SuspendedCall* const wait = next(place, served)) run(*wait, std::string_view(place.key));
    }
  }
  // The databases have changed places: any key in them may be another.
  void on_swapped(int a, int b);

  void on_changed(const KeyChange& change) override;
  void on_flushed(int db) override;

 private:
  struct Waits {
    std::map<std::uint64_t, SuspendedCall*> by_arrival;
    bool is_noted = false;  // as one that has changed
  };

  // The first that came after `served` and for whom there is something; `served` is his arrival then.
  [[nodiscard]] SuspendedCall* next(const DbKey& place, std::uint64_t& served);
  void note(const DbKey& place, Waits& waits);

  DbKeyMap<Waits> waits_;
  std::deque<DbKey> ready_;
  std::set<const SuspendedCall*> polled_;
};

}  // namespace skein
