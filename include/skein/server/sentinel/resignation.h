// A primary that has asked a Sentinel for a failover may have been replaced, and nothing in its configuration
// says so. Where it goes on, or is started again at once, clients that remember its address would write to it
// until the Sentinels make it a replica, and lose that. So it refuses writes for a while; a file in `dir`
// tells the next start.
//
// It does not follow the heir by itself: where everything is started anew with its first settings, each would
// follow the other.
#pragma once

#include <optional>
#include <span>
#include <string>

#include <skein/base/time.h>
#include <skein/config/settings.h>
#include <skein/sentinel/address.h>

namespace skein {

class Resignation {
 public:
  // Sentinels need 8 s and an INFO or two to make a replica of it.
  static constexpr seconds kRefusesFor{30};

  explicit Resignation(const Settings& settings) : settings_(settings) {}

  // A failover may be under way from now on; later again, with the heir. Without room for the file the next
  // start is as one after a crash.
  void sign(const sentinel::Address& heir = {});
  // The last save has taken its time.
  void renew() {
    if (is_signed()) sign(heir_);
  }
  // No failover has come of it, or this node's role is settled.
  void withdraw();
  // At the start: one that was signed a moment ago counts as signed.
  void load();
  [[nodiscard]] bool is_signed() const { return !path_.empty(); }

  // The node serves, as a primary.
  void take_effect(MonoTime now) { until_ = now + kRefusesFor; }
  [[nodiscard]] const std::optional<MonoTime>& refuses_until() const { return until_; }
  // Its time is over, or the heir is one of `replicas` again.
  [[nodiscard]] bool is_over(std::span<const sentinel::Address> replicas, MonoTime now) const;

 private:
  [[nodiscard]] std::string place() const;

  const Settings& settings_;
  std::string path_;  // of its file, while it is signed
  sentinel::Address heir_;
  std::optional<MonoTime> until_;
};

}  // namespace skein
