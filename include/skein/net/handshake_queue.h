// Decides which pending TLS handshake to process next and which to drop. It does no I/O.
//
// Handshakes normally run oldest first. Under overload that order would reach each client just as it times
// out and reconnects, so none would succeed. The queue then switches to newest first.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <skein/base/time.h>

namespace skein {

class HandshakeQueue {
 public:
  using Number = std::uint64_t;  // Identifies a handshake. Newer connections have higher numbers.

  static constexpr seconds kTimeout{10};
  // The queue counts as overloaded once a ClientHello has waited this long.
  static constexpr milliseconds kOverloadedAfter{200};
  // Limits the handshakes in progress, each of which holds about 56 KiB. At this limit, a handshake that has
  // been running for kOverloadTimeout is dropped so that a queued handshake can start.
  static constexpr std::size_t kMaxStarted = 512;
  static constexpr seconds kOverloadTimeout{1};

  void add(Number number, MonoTime now) { all_.emplace(number, Times{.added = now}); }
  void on_hello(Number number, MonoTime now) { hellos_.emplace(number, now); }
  void on_begun(Number number, MonoTime now);
  void remove(Number number);

  // Returns the handshake whose ClientHello should be processed next, and takes it off the waiting list.
  [[nodiscard]] std::optional<Number> choose_hello(MonoTime now);
  // These functions return a handshake to drop. choose_expired() picks one that has timed out, and
  // choose_evicted() picks the oldest if at least `most` are pending. Both keep returning the same handshake
  // until the caller removes it.
  [[nodiscard]] std::optional<Number> choose_expired(MonoTime now) const;
  [[nodiscard]] std::optional<Number> choose_evicted(std::size_t most) const;
  // Returns how long the caller may sleep if no event arrives. Nullopt means indefinitely.
  [[nodiscard]] std::optional<milliseconds> idle_time(MonoTime now) const;
  [[nodiscard]] std::size_t begun() const { return begun_.size(); }

 private:
  struct Times {
    MonoTime added;
    std::optional<MonoTime> begun;
  };
  [[nodiscard]] bool is_full() const { return !hellos_.empty() && begun_.size() >= kMaxStarted; }

  std::map<Number, Times> all_;
  std::map<Number, MonoTime> hellos_;
  std::set<std::pair<MonoTime, Number>> begun_;
};

}  // namespace skein
