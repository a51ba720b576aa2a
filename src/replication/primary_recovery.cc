#include <skein/replication/primary_recovery.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include <skein/base/text.h>

namespace skein {

std::string RecoveryOffer::encode() const {
  return fmt::format("{}:{}:{}:{:d}", data.id.view(), data.offset.value, data.last_write.value, has_diverged);
}

std::optional<RecoveryOffer> RecoveryOffer::parse(std::string_view text) {
  // The stream continues from the offset, so sums with it must not overflow.
  constexpr std::int64_t kMaxOfferedOffset = std::int64_t{1} << 62;
  std::vector<std::string_view> fields;
  // Later versions may append fields.
  for (const auto field : text | std::views::split(':') | std::views::take(4)) fields.emplace_back(field);
  if (fields.size() != 4) return std::nullopt;
  const auto id = ReplicationId::parse(fields[0]);
  const auto offset = parse_int64(fields[1]);
  const auto last_write = parse_int64(fields[2]);
  if (!id || id->is_none() || !offset || !last_write || *last_write < 0 || *last_write > *offset ||
      *offset > kMaxOfferedOffset)
    return std::nullopt;
  return RecoveryOffer{{*id, ReplOffset{*offset}, ReplOffset{*last_write}}, fields[3] != "0"};
}

PrimaryRecovery::PrimaryRecovery(const ReplicaNote& note, const DataStamp& loaded,
                                 std::vector<DatasetPosition::Ancestor> ancestry, MonoTime now)
    : note_(note), own_(DatasetPosition::of(loaded, std::move(ancestry))), deadline_(now + kWait) {}

// The primary's files hold some earlier state of the noted stream, even if they have another ID or none. A
// replica of any other stream counts only if it continues the files directly.
bool PrimaryRecovery::has_later_writes(const DataStamp& data) const {
  if (data.id != note_.id && data.id != own_.id) return false;
  return !is_contained(compare_datasets(DatasetPosition::of(data), own_));
}

std::size_t PrimaryRecovery::missing_replicas() const {
  return note_.replicas - std::min(note_.replicas, reported_.size());
}

bool PrimaryRecovery::has_heard_enough(MonoTime now) const {
  return missing_replicas() == 0 || now >= deadline_;
}

const PrimaryRecovery::Candidate* PrimaryRecovery::choose_candidate(MonoTime now) const {
  if (copies_ >= kMaxCopies) return nullptr;
  const auto rank = [this](const Candidate& one) {
    return std::pair(one.data.id == note_.id, one.data.offset.value);
  };
  const Candidate* best = nullptr;
  for (const Candidate& candidate : candidates_) {
    if (now - candidate.seen_at >= kWait || candidate.failures >= kMaxFailuresPerReplica ||
        !has_later_writes(candidate.data))
      continue;
    // Among equals, the one that is asking now can start at once.
    if (best == nullptr ||
        std::pair(rank(candidate), candidate.seen_at) > std::pair(rank(*best), best->seen_at))
      best = &candidate;
  }
  return best;
}

bool PrimaryRecovery::on_offer(const std::string& replica, const RecoveryOffer& offer, MonoTime now) {
  if (is_done()) return false;
  if (offer.data.id == note_.id && reported_.size() < kMaxReplicas) reported_.insert(replica);
  const Candidate* offered = nullptr;
  if (!offer.has_diverged && has_later_writes(offer.data)) {
    const auto known = std::ranges::find_if(candidates_, [&](const Candidate& one) {
      return one.replica == replica && one.data == offer.data;
    });
    if (known != candidates_.end()) {
      known->seen_at = now;
      offered = &*known;
    } else if (candidates_.size() < kMaxReplicas) {
      offered = &candidates_.emplace_back(replica, offer.data, now);
    }
  }
  on_tick(now);
  if (offered == nullptr || !std::holds_alternative<Waiting>(phase_) || !has_heard_enough(now) ||
      choose_candidate(now) != offered)
    return false;
  ++copies_;
  phase_ = Copying{static_cast<std::size_t>(offered - candidates_.data()), now + kCopyTimeout};
  return true;
}

void PrimaryRecovery::on_copy_progress(MonoTime now) {
  if (auto* copying = std::get_if<Copying>(&phase_)) copying->deadline = now + kCopyTimeout;
}

void PrimaryRecovery::on_copy_received() {
  if (auto* copying = std::get_if<Copying>(&phase_)) copying->deadline.reset();
}

// A replica with even more may have connected during the copy, so the recovery does not always end here.
void PrimaryRecovery::on_copy_installed(MonoTime now) {
  const auto* copying = std::get_if<Copying>(&phase_);
  if (copying == nullptr) return;
  const DataStamp& copied = candidates_[copying->candidate].data;
  own_ = DatasetPosition::of(DataStamp{copied.id, copied.offset, copied.offset});
  phase_ = Waiting{};
  on_tick(now);
}

void PrimaryRecovery::on_copy_failed(MonoTime now) {
  const auto* copying = std::get_if<Copying>(&phase_);
  if (copying == nullptr) return;
  Candidate& candidate = candidates_[copying->candidate];
  ++candidate.failures;
  candidate.seen_at = now;  // It could not repeat its offer during the copy.
  phase_ = Waiting{};
  on_tick(now);
}

void PrimaryRecovery::on_tick(MonoTime now) {
  if (std::holds_alternative<Waiting>(phase_) && has_heard_enough(now) && choose_candidate(now) == nullptr)
    phase_ = Done{};
}

bool PrimaryRecovery::is_copy_stalled(MonoTime now) const {
  const auto* copying = std::get_if<Copying>(&phase_);
  return copying != nullptr && copying->deadline && now >= *copying->deadline;
}

std::string PrimaryRecovery::newer_replica() const {
  const auto found =
      std::ranges::find_if(candidates_, [this](const Candidate& one) { return has_later_writes(one.data); });
  return found == candidates_.end() ? "" : found->replica;
}

}  // namespace skein
