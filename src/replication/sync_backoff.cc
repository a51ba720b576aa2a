#include <skein/replication/sync_backoff.h>

namespace skein {

namespace {
constexpr seconds kFirst{5};
constexpr seconds kLongest{60};
// A record is dropped this long after its delay ended, because the replica is probably gone or replaced.
constexpr seconds kForgottenAfter{600};
constexpr std::size_t kMostRecords = 1024;
}  // namespace

void SyncBackoff::on_given_up(std::string_view who, MonoTime now) {
  std::erase_if(records_,
                [now](const auto& record) { return now - record.second.retry_at() > kForgottenAfter; });
  // When the table is full, new addresses get no delay. Known addresses keep theirs.
  if (records_.size() >= kMostRecords && records_.find(who) == records_.end()) return;
  records_.try_emplace(std::string(who), kFirst, kLongest).first->second.on_failure(now);
}

void SyncBackoff::on_caught_up(std::string_view who) {
  if (records_.empty()) return;
  if (const auto at = records_.find(who); at != records_.end()) records_.erase(at);
}

MonoTime SyncBackoff::may_begin_at(std::string_view who) const {
  const auto at = records_.find(who);
  return at == records_.end() ? MonoTime{} : at->second.retry_at();
}

}  // namespace skein
