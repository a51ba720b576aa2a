// Connects the seal (src/cluster/node/sync/README.md#the-seal) to this node's membership in the in-sync set.
#pragma once

#include <skein/cluster/node/shard_record/seal_machine.h>

#include "state/member_part.h"
#include "state/shard_records.h"

namespace skein::member {

class OwnSeal final : public Part {
 public:
  struct Uses {
    ShardRecords& records;
  };
  OwnSeal(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_loaded(const Result<std::optional<insync::Seal>>& loaded);
  [[nodiscard]] std::optional<insync::SealWrite> next_write(const insync::SealStatus& status, MonoTime now);
  void on_written(const Result<void>& outcome, MonoTime now) { machine_.on_written(outcome, now); }
  // Leaves the in-sync set if the seal file is unusable. Called after each input.
  void update();

  [[nodiscard]] const insync::SealMachine& machine() const { return machine_; }
  // Returns the seal that this node found at its startup.
  [[nodiscard]] const std::optional<insync::Seal>& loaded() const { return loaded_; }
  // Returns why the seal file could not be read at startup, until this node is a member again.
  [[nodiscard]] const std::string& load_error() const { return load_error_; }

 private:
  const Uses uses_;
  insync::SealMachine machine_;
  std::optional<insync::Seal> loaded_;
  std::string load_error_;
};

}  // namespace skein::member
