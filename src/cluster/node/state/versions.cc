#include "versions.h"

#include <skein/base/assert.h>
#include <algorithm>
#include <utility>

namespace skein::member {

namespace {

// If nodes.conf cannot be saved in this time, the primary serves without its new generation.
constexpr seconds kGenerationSaveLimit{5};

Generation generation_of_record(const insync::RecordId& id) {
  return Generation::of_record(id.epoch, id.series, id.founder, id.number);
}

}  // namespace

Versions::Versions(SharedState& shared, const Uses& uses)
    : Part(shared), uses_(uses), id_random_(Random(random_).next()) {}

std::uint32_t Versions::shard_hash() const { return hash_shard_id(shared_.own_shard_id()); }

std::optional<Generation> Versions::generation_of(const ReplicationId& id) const {
  const auto decoded = VersionedId::decode(id);
  if (!decoded || decoded->shard_hash != shard_hash()) return std::nullopt;
  // The founder of the shard record's series may not have known of an asynchronous generation, for example
  // because it ran an older release. Such data must not outrank the data that was written under the record.
  if (const insync::Record* record = uses_.records.record();
      record != nullptr && !decoded->generation.is_synchronous() &&
      decoded->generation > generation_of_record(record->id))
    return std::nullopt;
  return decoded->generation;
}

std::optional<DataVersion> Versions::version_of(const ReplicationId& id, ReplOffset offset) const {
  const auto generation = generation_of(id);
  return generation ? std::optional(DataVersion{*generation, offset}) : std::nullopt;
}

// A generation of a later epoch is ignored, because it can belong to a node that has replaced this one.
void Versions::hear(const ReplicationId& id) {
  Generation& highest = edit<VersionFacts>({}).highest_generation;
  const auto heard = generation_of(id);
  if (heard && heard->epoch <= std::max<std::uint64_t>(self().config_epoch.value, highest.epoch))
    highest = std::max(highest, *heard);
}

void Versions::on_new_shard() {
  edit<VersionFacts>({}).highest_generation = {};
  chosen_term_ = 0;
  grant_generation({});
}

void Versions::withdraw_grant() {
  chosen_.reset();
  unsaved_.reset();
  grant_.reset();
}

void Versions::grant_generation(const Generation& generation) {
  grant_ = IdGrant{VersionedId{shard_hash(), generation}.encode(id_random_)};
  SKEIN_ASSERT(VersionedId::decode(grant_->id).value_or(VersionedId{}).shard_hash == shard_hash());  // R1.
  chosen_ = generation;
  unsaved_.reset();
}

void Versions::update(RecoveryProgress progress, MonoTime now) {
  if (data_.stamp.id != seen_id_) {
    if (const auto held = generation_of(data_.stamp.id)) {
      seen_id_ = data_.stamp.id;
      edit<VersionFacts>({}).highest_generation =
          std::max(shared_.highest_generation, held->first_of_series());
    }
  }
  if (!self().is_primary()) return withdraw_grant();
  // A node outside its group keeps its replication ID, by which formation compares its data.
  if (settings_.is_group() && !self().is_voter()) return withdraw_grant();
  if (const insync::Record* record = uses_.records.record()) {
    if (!uses_.records.leads()) return withdraw_grant();
    // Any record of this term will do, because it is newer than all records of earlier terms.
    if (std::exchange(chosen_term_, record->term) != record->term || !chosen_) {
      chosen_ = generation_of_record(record->id);
      unsaved_ = Unsaved{outbox_.next_save(), now};
    }
    // R2: a restart would forget an unsaved record 0, and the next series could have a lower generation.
    if (unsaved_ && (record->id.number > 0 || uses_.records.is_saved())) grant_generation(*chosen_);
    return grant_when_saved(now);
  }
  if (std::exchange(chosen_term_, 0) != 0) chosen_.reset();
  const bool is_new_shard = chosen_ == Generation{} && shared_.restarted == MonoTime{};
  if (progress == RecoveryProgress::kWaiting && !is_new_shard) return withdraw_grant();
  update_asynchronous(now);
  // R3: a serving primary has chosen a generation. R2: it is granted or is being saved.
  SKEIN_ASSERT(chosen_ && (grant_ || unsaved_));
  SKEIN_ASSERT(shared_.highest_generation.first_of_series() <= *chosen_);  // R4.
  if (grant_) grant_->is_deferred = progress == RecoveryProgress::kOpen;
}

void Versions::update_asynchronous(MonoTime now) {
  Generation& highest = edit<VersionFacts>({}).highest_generation;
  if (!chosen_ || highest.first_of_series() > *chosen_) {
    if (const insync::Record* last = uses_.records.newest())
      highest = std::max(highest, generation_of_record(last->id));
    highest = highest.next_series(self().config_epoch, id_random_);
    chosen_ = highest;
    save_lazily();
    unsaved_ = Unsaved{outbox_.next_save(), now};
  }
  grant_when_saved(now);
}

void Versions::grant_when_saved(MonoTime now) {
  if (!unsaved_) return;
  if (outbox_.is_saved(unsaved_->ticket)) return grant_generation(*chosen_);
  if (now - unsaved_->since < kGenerationSaveLimit || std::exchange(unsaved_->is_overdue, true) || grant_)
    return;
  log(EventLevel::kWarning,
      "Could not save this primary's new generation in nodes.conf. Until the file is saved, its writes have no "
      "version, so a restart may prefer older data. Check the disk");
  grant_ = IdGrant{make_unversioned_id(id_random_)};
}

}  // namespace skein::member
