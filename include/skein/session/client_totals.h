// Sums up the clients for INFO, without visiting those that have been idle since the last INFO.
//
// A session is either active or idle. The idle ones are kept as running totals, and `count` only visits the
// active ones. A session must be touched in each event loop iteration in which it may change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace skein {

class Session;

class ClientTotals {
 public:
  struct Totals {
    std::size_t replicas = 0;
    std::size_t subscribers = 0;
    std::size_t watchers = 0;
    std::size_t memory = 0;  // It excludes replicas and the connection to the primary.
    std::size_t max_input = 0;
    std::size_t max_output = 0;
  };

  // Each session has one of these.
  class Entry {
    friend class ClientTotals;
    enum class State : std::uint8_t { kUnregistered, kActive, kIdle };
    // This is the index in `active_` while the session is active, and its memory while it is idle.
    std::uint32_t value_ = 0;
    std::uint8_t touched_in_ = 0;  // If this wraps around, the session only stays active longer.
    State state_ = State::kUnregistered;
    bool is_subscriber_ = false;
    bool is_watcher_ = false;
  };

  void add(Session& session);
  void remove(Session& session);
  void begin_turn() { ++turn_; }
  void touch(Session& session);
  [[nodiscard]] Totals count();
  [[nodiscard]] std::size_t active() const { return active_.size(); }

 private:
  void erase_active(const Entry& entry);

  std::vector<Session*> active_;
  Totals idle_;
  std::uint8_t turn_ = 0;
};

}  // namespace skein
