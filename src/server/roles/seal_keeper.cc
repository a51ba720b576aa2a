#include "seal_keeper.h"

#include <future>
#include <utility>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/clients/turn.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/replication/replication.h>

#include "role.h"

namespace skein {

namespace {

constexpr seconds kFinalSealTimeout{5};

}  // namespace

bool SealKeeper::is_in_use() const {
  return parts_.role.is_on_bus() && parts_.role.cluster().node().sync.uses_sync_replication() &&
         !is_finished_;
}

std::string SealKeeper::path() const { return parts_.role.cluster().config_path() + ".seal"; }

DataStamp SealKeeper::data_position() const {
  return parts_.loading.is_loading() ? DataStamp{} : parts_.replication.dataset().stamp();
}

JobThread& SealKeeper::thread() {
  if (thread_ == nullptr) thread_ = std::make_unique<JobThread>(parts_.loop);
  return *thread_;
}

void SealKeeper::load() {
  if (is_in_use()) parts_.role.cluster().node().sync.on_seal_loaded(SealFile::read(path()));
}

void SealKeeper::update() {
  if (!is_in_use()) return;
  const insync::SealMachine& machine = parts_.role.cluster().node().sync.seal();
  const ReplOffset limit = machine.limit();
  run_machine();
  if (machine.limit() > limit || machine.awaits_disk()) advance_later();
}

void SealKeeper::run_machine() {
  const auto fsynced =
      parts_.settings.sync_seal_writes ? parts_.append_only.fsynced_position() : std::nullopt;
  const auto write =
      parts_.role.cluster().node().sync.update_seal({data_position(), fsynced}, read_boot_clock());
  if (!write) return;
  const auto outcome = std::make_shared<Result<void>>();
  thread().submit([this, outcome, seal = write->seal,
                   to = path()] { *outcome = seal ? file_.write(to, *seal) : file_.erase(); },
                  [this, outcome] { on_written(*outcome); });
}

void SealKeeper::on_data_changed() {
  if (is_in_use() && parts_.role.cluster().node().sync.seal().limit() != insync::SealMachine::kNoLimit)
    advance_later();
}

void SealKeeper::advance_later() {
  if (std::exchange(is_scheduled_, true)) return;
  asio::post(parts_.loop, [this] {
    is_scheduled_ = false;
    advance();
  });
}

// Runs the state machine, and sends the acknowledgements and replies that the seal now allows.
void SealKeeper::advance() {
  if (!is_in_use()) return;
  run_machine();
  if (parts_.role.cluster().node().sync.seal().awaits_disk()) parts_.append_only.fsync_position();
  parts_.replication.acknowledge_progress();
  if (parts_.replication.follows_primary() || parts_.turn.is_held() || parts_.loading.is_loading()) return;
  // The end of an event loop iteration recomputes the commit offset and releases the replies.
  parts_.turn.begin();
  parts_.turn.end();
}

void SealKeeper::on_written(const Result<void>& outcome) {
  ClusterNode& node = parts_.role.cluster().node();
  const bool had_error = !node.sync.seal().error().empty();
  node.sync.on_seal_written(outcome, read_boot_clock());
  if (!outcome && !had_error) parts_.log.warning("Cannot write the seal file: " + outcome.error().message());
  if (had_error && node.sync.seal().error().empty()) parts_.log.notice("The seal file can be written again.");
  advance();
}

void SealKeeper::finish() {
  if (!is_in_use()) return;
  is_finished_ = true;
  const auto seal = parts_.role.cluster().node().sync.final_seal(data_position());
  if (!seal && thread_ == nullptr) return;
  const auto promise = std::make_shared<std::promise<Result<void>>>();
  auto future = promise->get_future();
  thread().submit([this, promise, seal, to = path()] {
    promise->set_value(seal ? file_.write(to, *seal) : Result<void>{});
  });
  is_stuck_ = future.wait_for(kFinalSealTimeout) != std::future_status::ready;
  const Result<void> outcome = is_stuck_ ? Error("the disk does not respond") : future.get();
  if (outcome) return;
  parts_.log.warning(fmt::format(
      "Cannot write the seal file: {}. No data is lost, but after a restart the shard may wait for all members of its in-sync set.",
      outcome.error().message()));
}

}  // namespace skein
