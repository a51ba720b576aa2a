// The state that a Sentinel keeps of a replica promoted by hand, and of its primary. rivalry.h judges it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <skein/base/time.h>

namespace skein::sentinel {

enum class Rivalry : std::uint8_t {
  kNone,       // it may be made a replica
  kHasAll,     // promoted by hand; it has all that the primary has, and more
  kBothWrote,  // promoted by hand; the primary has what it lacks, too: a person decides
};

// A replica's past, as a Sentinel has seen it.
struct ReplicaPast {
  std::optional<MonoTime> followed_until;  // this very process said last then that it is a replica
  bool was_replaced = false;               // it was the primary, until a Sentinel had another one take over
  bool was_promoted_by_hand = false;       // and has not been a replica since
};

// The primary's way to a replica's place, under a Sentinel that was elected for it.
struct Handback {
  enum class Phase : std::uint8_t {
    kNone,
    kPausing,    // the primary's writers are to wait
    kComparing,  // both are asked once more what they have
    kFollowing,  // the primary has been told whom to follow
  };
  Phase phase = Phase::kNone;
  bool primary_has_answered = false;
  bool replica_has_answered = false;
  bool is_reason = false;              // of the failover: the primary is not down
  std::optional<MonoTime> not_before;  // when one may begin
  std::string refusal;                 // why the last one came to nothing

  [[nodiscard]] bool holds_writers() const { return phase == Phase::kPausing || phase == Phase::kComparing; }
};

}  // namespace skein::sentinel
