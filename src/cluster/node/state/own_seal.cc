#include "state/own_seal.h"

namespace skein::member {

void OwnSeal::on_loaded(const Result<std::optional<insync::Seal>>& loaded) {
  if (loaded) {
    loaded_ = *loaded;
    return;
  }
  load_error_ = loaded.error().message();
  log(EventLevel::kWarning, "Ignoring the seal file: " + load_error_);
}

// Only a member writes a seal. The seal from before a restart therefore stays until recovery has ended.
std::optional<insync::SealWrite> OwnSeal::next_write(const insync::SealStatus& status, MonoTime now) {
  const ShardRecords& records = uses_.records;
  const bool is_needed = status.fsynced && records.is_member() &&
                         (records.record()->members.size() > 1 || !topology_.replicas_of(kSelf).empty());
  return machine_.update(records.me().incarnation, is_needed, status, now);
}

void OwnSeal::update() {
  if (machine_.is_abandoned(uses_.records.me().incarnation)) {
    log(EventLevel::kWarning,
        "The seal file can be neither written nor erased. This node leaves the in-sync set and rejoins it without a seal");
    uses_.records.renew_incarnation();
  }
  if (uses_.records.is_member()) load_error_.clear();
}

}  // namespace skein::member
