#include "seal_store.h"

#include <algorithm>
#include <utility>

#include "host.h"

namespace skein::sim {

namespace {

constexpr std::string_view kSealFileName = "nodes.conf.seal";

DataStamp stamp_of_file(const Dataset& file) { return {file.history(), file.offset(), file.offset()}; }

// Writes that were acknowledged without a version get one when the node takes a generation. A seal covers
// them if it reaches the data that is in memory then.
void assign_version(std::map<insync::Incarnation, std::optional<DataVersion>>& acknowledged, Host& host) {
  const auto found = acknowledged.find(host.node().sync.sync_identity().incarnation);
  if (found != acknowledged.end() && !found->second)
    found->second = insync::version_to_seal(host.data().stamp());
}

}  // namespace

void SealStore::on_start() {
  is_fsyncing_data_ = false;
  proven_.reset();
  if (std::exchange(puts_back_file_, false) && loaded_file_)
    host_.disk_.write(kSealFileName, Content([text = *loaded_file_] { return text; }));
  const auto& file = loaded_file_ = host_.disk_.read(kSealFileName);
  was_torn_ = file && file->size() < insync::encode_seal_file(std::nullopt).size();
  const auto loaded = insync::parse_seal_file(file.value_or(""));
  host_.node_->sync.on_seal_loaded(loaded);
  const std::optional<insync::Seal> seal = loaded ? *loaded : std::nullopt;
  if (seal && insync::version_to_seal(host_.data().stamp()) >= seal->version) proven_ = seal->incarnation;
}

void SealStore::after_disk_wait(std::function<void()> action) {
  const nanoseconds wait = draw_between(host_.random_, host_.least_disk_wait_, host_.most_disk_wait_);
  host_.world_.queue.after(wait, [this, life = host_.starts(), later = std::move(action)] {
    if (life == host_.starts() && host_.is_up()) host_.when_running(later);
  });
}

void SealStore::update() {
  assign_version(acknowledged_, host_);
  ClusterNode& node = *host_.node_;
  insync::SealStatus status{host_.data().stamp(), std::nullopt};
  if (is_fsync_always_) status.fsynced = stamp_of_file(host_.files_.fsynced());
  const auto next = node.sync.update_seal(status, host_.now().mono);
  if (node.sync.seal().awaits_disk() && !host_.data().data().is_at_position_of(host_.files_.fsynced()) &&
      !std::exchange(is_fsyncing_data_, true)) {
    after_disk_wait([this] {
      is_fsyncing_data_ = false;
      host_.files_.fsync(host_.data().data());
      update();
    });
  }
  if (!next || fault_ == Fault::kHangsUntilRestart) return;
  // A write that fails may still have reached the disk.
  const bool fails = next->seal ? fault_ != Fault::kNone : fault_ == Fault::kErasuresFailToo;
  if (!fails || host_.random_.one_in(2)) write(next->seal);
  after_disk_wait([this, fails] {
    if (fails) return finish(Error("Input/output error"));
    fsync();
    finish({});
  });
}

void SealStore::write(const std::optional<insync::Seal>& seal) {
  host_.disk_.write(kSealFileName, Content([seal] { return insync::encode_seal_file(seal); }));
  findable_.push_back(seal);
  check();
}

void SealStore::fsync() {
  host_.disk_.sync(kSealFileName);
  host_.disk_.sync_entry(kSealFileName);
  findable_.erase(findable_.begin(), findable_.end() - 1);
}

void SealStore::finish(const Result<void>& outcome) {
  host_.node_->sync.on_seal_written(outcome, host_.now().mono);
  host_.data().look_again();
  host_.data_has_come();
  host_.settle_migration();
}

void SealStore::on_clean_stop() {
  const auto seal = host_.node().sync.final_seal(host_.data().stamp());
  if (!seal || fault_ != Fault::kNone) return;
  assign_version(acknowledged_, host_);
  write(seal);
  fsync();
}

void SealStore::on_acknowledged(insync::Incarnation incarnation, ReplOffset offset) {
  if (offset == ReplOffset{}) return;
  const auto version = insync::version_to_seal({host_.data().stamp().id, offset, offset});
  auto& highest = acknowledged_[incarnation];
  // Generations start again when a dissolved group is formed anew, but the offset continues.
  const auto id = VersionedId::decode(host_.data().stamp().id);
  const bool is_new_group = id && std::exchange(acknowledged_shard_, id->shard_hash) != id->shard_hash;
  if (is_new_group && highest && highest->offset <= offset) highest.reset();
  highest = version ? std::max(highest, version) : std::nullopt;
  check();
}

void SealStore::check() const {
  for (const auto& seal : findable_) {
    if (!seal) continue;
    const auto found = acknowledged_.find(seal->incarnation);
    if (found != acknowledged_.end() && (!found->second || found->second > seal->version))
      host_.journal_().violation(host_.name() + " has a seal that lacks an acknowledged write");
  }
}

}  // namespace skein::sim
