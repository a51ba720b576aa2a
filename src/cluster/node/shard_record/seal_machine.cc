#include <skein/cluster/node/shard_record/seal_machine.h>

#include <skein/base/assert.h>

namespace skein::insync {

namespace {

constexpr seconds kSealStallTime{2};

}  // namespace

std::optional<SealWrite> SealMachine::update(Incarnation incarnation, bool is_needed,
                                             const SealStatus& status, MonoTime now) {
  // An earlier incarnation acknowledges nothing any more, so its seal stays true and need not be erased.
  if (incarnation != incarnation_) {
    incarnation_ = incarnation;
    covered_.reset();
    may_be_on_disk_ = false;
  }
  const bool is_wanted = is_needed && status.fsynced;
  const auto data = is_wanted || covered_ ? version_to_seal(status.data) : std::nullopt;
  id_ = status.data.id;
  generation_ = data ? std::optional(data->generation) : std::nullopt;

  const bool seals = is_wanted && data && data >= covered_ && !must_erase_ && now >= backoff_.retry_at();
  // Everything in memory may have been acknowledged without a seal, so the first seal must reach that far.
  if (seals && !covered_) covered_ = data;
  if (!seals && !may_be_on_disk_) covered_.reset();
  if (!is_wanted && !may_be_on_disk_) error_.clear();

  waiting_since_ = covered_ && data != covered_ ? std::optional(waiting_since_.value_or(now)) : std::nullopt;
  is_stalled_ = waiting_since_ && now - *waiting_since_ > kSealStallTime;

  if (running_) return std::nullopt;
  auto write = choose_write(seals, seals ? version_to_seal(*status.fsynced) : std::nullopt, now);
  SKEIN_ASSERT(!write || !write->seal || write->seal->version >= covered_);  // A seal never goes back.
  if (write) running_ = Running{*write, incarnation_};
  if (write && write->seal) may_be_on_disk_ = true;
  return write;
}

std::optional<SealWrite> SealMachine::choose_write(bool seals, const std::optional<DataVersion>& fsynced,
                                                   MonoTime now) const {
  if (seals) {
    const bool is_due = may_be_on_disk_ ? fsynced > covered_ : fsynced >= covered_;
    if (fsynced && is_due) return SealWrite{Seal{incarnation_, *fsynced}};
    return std::nullopt;
  }
  // A new incarnation seals only after an erasure has succeeded, or a broken file would cause one failover
  // after another.
  const bool erases =
      may_be_on_disk_ ? !is_abandoned(incarnation_) : must_erase_ && now >= backoff_.retry_at();
  return erases ? std::optional(SealWrite{}) : std::nullopt;
}

void SealMachine::on_written(const Result<void>& outcome, MonoTime now) {
  SKEIN_ASSERT(running_.has_value());
  const Running done = *running_;
  running_.reset();
  waiting_since_.reset();
  must_erase_ = !outcome;
  if (!outcome) {
    error_ = outcome.error().message();
    backoff_.on_failure(now);
    if (!done.write.seal && may_be_on_disk_) abandoned_ = incarnation_;
  } else if (!done.write.seal) {
    may_be_on_disk_ = false;
  } else if (done.incarnation == incarnation_) {
    covered_ = done.write.seal->version;
    error_.clear();
    backoff_.reset();
  }
}

ReplOffset SealMachine::limit(Incarnation incarnation, const ReplicationId& id) const {
  // A replication link can briefly outlive the incarnation for which it was opened.
  if (incarnation != incarnation_) return {};
  if (!covered_) return kNoLimit;
  return id == id_ && generation_ == covered_->generation ? covered_->offset : ReplOffset{};
}

std::string_view SealMachine::state_name() const {
  if (is_stalled_) return "stalled";
  if (!error_.empty()) return "failed";
  return may_be_on_disk_ ? "always" : "shutdown";
}

}  // namespace skein::insync
