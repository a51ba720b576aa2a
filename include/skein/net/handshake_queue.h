// Which TLS handshake is computed next, and which has to go: a decision, fed with events and time.
//
// When more clients come than can be served before they give up, serving them in order serves nobody: each
// is reached just as it leaves, and comes again. So in a crowd the newest goes first.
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
  using Number = std::uint64_t;  // a newer connection has a greater one

  static constexpr seconds kPatience{10};
  // A hello that has waited so long shows a crowd.
  static constexpr milliseconds kCrowdedAfter{200};
  // Each that has begun holds some 56 KiB. With so many, one that has not ended within a second makes room.
  static constexpr std::size_t kMostBegun = 512;
  static constexpr seconds kPatienceInCrowd{1};

  void add(Number number, MonoTime now) { all_.emplace(number, Times{.added = now}); }
  void on_hello(Number number, MonoTime now) { hellos_.emplace(number, now); }
  void on_begun(Number number, MonoTime now);
  void remove(Number number);

  // Takes it out of those that wait for their turn.
  [[nodiscard]] std::optional<Number> choose_hello(MonoTime now);
  // These two are named until they are removed.
  [[nodiscard]] std::optional<Number> choose_late(MonoTime now) const;
  [[nodiscard]] std::optional<Number> choose_crowded_out(std::size_t most) const;
  // For so long nothing will be chosen unless something happens. Nothing: for ever.
  [[nodiscard]] std::optional<milliseconds> rest(MonoTime now) const;
  [[nodiscard]] std::size_t begun() const { return begun_.size(); }

 private:
  struct Times {
    MonoTime added;
    std::optional<MonoTime> begun;
  };
  [[nodiscard]] bool lacks_room() const { return !hellos_.empty() && begun_.size() >= kMostBegun; }

  std::map<Number, Times> all_;
  std::map<Number, MonoTime> hellos_;
  std::set<std::pair<MonoTime, Number>> begun_;
};

}  // namespace skein
