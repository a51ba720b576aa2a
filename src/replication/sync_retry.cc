#include <skein/replication/sync_retry.h>

namespace skein {

namespace {

// The failure reason shown to operators is truncated to this length.
constexpr std::size_t kLongestReason = 512;
// After this long without a failure, the cause of the previous one counts as fixed.
constexpr seconds kProven{600};

}  // namespace

bool SyncRetry::is_over(MonoTime now) const {
  return failures_ == 0 || (installed_at_ != MonoTime{} && now - installed_at_ > kProven);
}

void SyncRetry::on_failed(SyncFailure trouble, std::string_view why, MonoTime now) {
  if (is_over(now)) *this = {};
  ++failures_;
  trouble_ = trouble;
  why_ = why.substr(0, kLongestReason);
  installed_at_ = {};
  const seconds gap = backoffs_[static_cast<std::size_t>(trouble)].on_failure(now);
  not_before_ = gap > kShortest ? now + gap : MonoTime{};
}

void SyncRetry::on_installed(MonoTime now) {
  installed_at_ = now;
  if (trouble_ != SyncFailure::kStreamBroken) *this = {};
}

}  // namespace skein
