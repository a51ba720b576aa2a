#include <skein/replication/primary_link_acks.h>

namespace skein {

namespace {

// Well below the primary's stall limit, and below a cluster tick, so that each tick can send a report.
constexpr milliseconds kProgressReportInterval{50};

}  // namespace

bool AckPacer::is_due(const StreamProgress& progress, MonoTime now) const {
  // The primary's clients are waiting for this offset.
  if (progress.safe != sent_.safe) return true;
  if (!progress.safe || now - sent_at_ < kProgressReportInterval) return false;
  // No offset moves during an fsync, so the replica repeats its report to show that it is running.
  const bool awaits_disk = *progress.safe < progress.applied;
  return progress != sent_ || awaits_disk;
}

void AckPacer::on_sent(const StreamProgress& progress, MonoTime now) {
  sent_ = progress;
  sent_at_ = now;
}

}  // namespace skein
