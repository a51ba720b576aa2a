// Decides when a synchronous replica sends an acknowledgement that its primary has not asked for. The primary
// removes a member that shows no progress (cluster/node/sync/commit_tracker.h), so a replica also reports
// work that commits nothing yet. This code does no I/O and reads no clock.
#pragma once

#include <optional>

#include <skein/base/ids.h>
#include <skein/base/time.h>

namespace skein {

// How far a replica has got with its primary's stream.
struct StreamProgress {
  ReplOffset received;  // This includes an incomplete command or transaction.
  ReplOffset applied;
  std::optional<ReplOffset> safe;  // The offset that counts for commits, if any does.

  friend bool operator==(const StreamProgress&, const StreamProgress&) = default;
};

class AckPacer {
 public:
  // Returns whether to send an acknowledgement now. Ask whenever the progress changes, and at each cluster
  // tick.
  [[nodiscard]] bool is_due(const StreamProgress& progress, MonoTime now) const;
  // Records any acknowledgement, including those that were sent for another reason.
  void on_sent(const StreamProgress& progress, MonoTime now);

 private:
  StreamProgress sent_;
  MonoTime sent_at_{};
};

}  // namespace skein
