// Checks that only one shard at a time acknowledges writes to a slot that is migrated atomically. In the
// order in which the acknowledged writes were executed, the slot may change shards only once for each job
// that the new shard has taken. Runs that use these rules keep every host in its first shard.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <skein/cluster/node/migration/migrator.h>

#include "machines/dataset.h"

namespace skein::sim {

class Host;

class MigrationRules {
 public:
  // Host i is in shard i modulo `shards`. `on_progress` is called whenever a host's migration has advanced.
  void use(std::uint32_t shards, std::function<void(const Host&)> on_progress);
  [[nodiscard]] bool is_in_use() const { return shards_ > 0; }
  [[nodiscard]] bool is_same_shard(const Host& a, const Host& b) const { return shard_of(a) == shard_of(b); }

  void after_step(const Host& host, bool has_progress);
  void on_acknowledged(const Host& host, Slot slot, KeyValue value);
  [[nodiscard]] std::optional<std::string> find_second_owner() const;

  // These map texts to numbers and back, because simulated packets have a fixed size. The empty text is 0.
  KeyValue number_of(const std::string& text);
  [[nodiscard]] const std::string& text_of(KeyValue number) const { return texts_.at(number); }

  [[nodiscard]] std::size_t inherited_jobs() const { return inherited_.size(); }

 private:
  struct Acknowledged {
    std::uint32_t shard = 0;
    std::size_t jobs_taken = 0;  // By this shard for this slot, up to the acknowledgement.
  };

  [[nodiscard]] std::uint32_t shard_of(const Host& host) const;

  std::uint32_t shards_ = 0;
  std::function<void(const Host&)> on_progress_;
  std::map<std::uint32_t, std::map<JobId, SlotBitmap>> taken_;
  std::map<Slot, std::map<KeyValue, Acknowledged>> writes_;
  std::map<std::pair<JobId, bool>, std::pair<const Host*, std::uint64_t>> first_runner_;
  std::set<std::pair<JobId, bool>> inherited_;
  std::vector<std::string> texts_{""};
};

}  // namespace skein::sim
