#include "migration_rules.h"

#include <algorithm>

#include <fmt/format.h>

#include "machines/host.h"

namespace skein::sim {

void MigrationRules::use(std::uint32_t shards, std::function<void(const Host&)> on_progress) {
  shards_ = shards;
  on_progress_ = std::move(on_progress);
}

std::uint32_t MigrationRules::shard_of(const Host& host) const { return host.id().value % shards_; }

KeyValue MigrationRules::number_of(const std::string& text) {
  const auto found = std::ranges::find(texts_, text);
  if (found != texts_.end()) return static_cast<KeyValue>(found - texts_.begin());
  texts_.push_back(text);
  return texts_.size() - 1;
}

void MigrationRules::after_step(const Host& host, bool has_progress) {
  if (!is_in_use()) return;
  const SlotMigrator& migrator = host.node().migrator();
  if (migrator.marks().phase == MigrationPhase::kTaken)
    taken_[shard_of(host)].try_emplace(migrator.marks().job, migrator.marks().slots);
  if (const MigrationJob* const job = migrator.current_job()) {
    const std::pair runner{&host, host.starts()};
    if (first_runner_.try_emplace({job->id, job->is_export}, runner).first->second != runner)
      inherited_.emplace(job->id, job->is_export);
  }
  if (has_progress) on_progress_(host);
}

void MigrationRules::on_acknowledged(const Host& host, Slot slot, KeyValue value) {
  if (!is_in_use()) return;
  const auto jobs =
      std::ranges::count_if(taken_[shard_of(host)], [&](const auto& job) { return job.second.has(slot); });
  writes_[slot][value] = {shard_of(host), static_cast<std::size_t>(jobs)};
}

std::optional<std::string> MigrationRules::find_second_owner() const {
  for (const auto& [slot, writes] : writes_) {
    std::map<std::uint32_t, std::size_t> arrivals;
    std::uint32_t owner = writes.begin()->second.shard;
    for (const auto& [value, write] : writes) {
      const std::uint32_t before = std::exchange(owner, write.shard);
      if (before != owner && ++arrivals[owner] > write.jobs_taken)
        return fmt::format("two owners acknowledge writes to slot {}: shard {}, and then shard {}",
                           slot.value, before, owner);
    }
  }
  return std::nullopt;
}

}  // namespace skein::sim
