#include "snapshot_runner.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include <asio/post.hpp>

#include <skein/base/clock.h>

#include "snapshot_pump.h"

namespace skein {

SnapshotRunner::SnapshotRunner(asio::io_context& loop, Keyspace& keyspace, Snapshots::Owner& owner,
                               Hooks hooks)
    : loop_(loop), keyspace_(keyspace), owner_(owner), hooks_(std::move(hooks)), timer_(loop) {}

SnapshotRunner::~SnapshotRunner() {
  if (pump_ != nullptr) pump_->stop();
  if (writer_) writer_->cancel();
}

Result<std::string> SnapshotRunner::start_file(const SnapshotPlan& plan, const std::string& folder,
                                               const std::string& name) {
  SnapshotFormat format = format_of(plan);
  auto writer = SnapshotWriter::to_file(plan, std::move(format.writer), folder, name);
  if (!writer) return writer.error();
  std::string path = writer->path();
  begin(plan, std::move(format.keys), std::move(*writer));
  return path;
}

Result<void> SnapshotRunner::start_stream(const SnapshotPlan& plan,
                                          std::function<void(std::string_view)> on_bytes,
                                          std::function<bool()> want_more) {
  constexpr int kPipeSize = 1024 * 1024;
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return system_error("pipe");
  Descriptor reading(ends[0]);
  (void)::fcntl(reading.get(), F_SETPIPE_SZ, kPipeSize);
  ::fcntl(reading.get(), F_SETFL, O_NONBLOCK);
  SnapshotFormat format = format_of(plan);
  auto writer = SnapshotWriter::to_pipe(plan, std::move(format.writer), Descriptor(ends[1]));
  if (!writer) return writer.error();
  begin(plan, std::move(format.keys), std::move(*writer));
  const auto on_end = [this] {
    end((writer_ ? writer_->outcome() : std::nullopt).value_or(Error("cannot read the snapshot's pipe")));
  };
  pump_ =
      std::make_shared<SnapshotPump>(loop_, reading.release(),
                                     SnapshotPump::Reader{std::move(on_bytes), std::move(want_more), on_end});
  pump_->wait();
  return {};
}

void SnapshotRunner::begin(const SnapshotPlan& plan, std::unique_ptr<KeyEncoder> keys,
                           SnapshotWriter writer) {
  SKEIN_ASSERT(!writer_);
  if (encoder_ != nullptr) drop_encoder();
  encoder_ = std::make_unique<SnapshotEncoder>(keyspace_, std::move(keys), plan.slots);
  encoder_->limit_memory(hooks_.has_room);
  writer_ = std::move(writer);
  keys_total_ = encoder_->keys_total();
  behind_at_ = std::max<std::size_t>(2 * SnapshotWriter::kNormalQueue, plan.facts.used_memory / 32);
  key_delay_ = plan.key_delay;
  begun_ = read_boot_clock();
  schedule(true);
}

void SnapshotRunner::resume_stream() {
  if (pump_ != nullptr) pump_->wait();
}

bool SnapshotRunner::cancel() {
  if (!writer_) return false;
  if (pump_ != nullptr) std::exchange(pump_, nullptr)->stop();
  if (encoder_ != nullptr) encoder_->cancel();
  const std::size_t queued = writer_->queued_bytes();
  SnapshotWriter::Cancelled cancelled = writer_->cancel();
  writer_.reset();
  if (queued > 0) keyspace_.context().owed.discard(std::move(cancelled.chunks), queued);
  owner_.free_later({});
  schedule(true);
  return cancelled.was_installed;
}

void SnapshotRunner::end(Result<void> outcome) {
  if (outcome) {
    writer_.reset();
    pump_.reset();
  } else {
    cancel();
  }
  hooks_.on_end(std::move(outcome));
}

// A posted handler runs after the loop has polled its sockets once, so the loop does not sleep meanwhile.
void SnapshotRunner::schedule(bool has_work) {
  constexpr milliseconds kPollInterval{1};
  const auto run = [this, latest = std::weak_ptr(round_), round = ++*round_] {
    if (const auto alive = latest.lock(); alive != nullptr && *alive == round) run_round();
  };
  if (has_work) return asio::post(loop_, run);
  timer_.expires_after(kPollInterval);
  timer_.async_wait([run](const asio::error_code& /*cancelled*/) { run(); });
}

void SnapshotRunner::run_round() {
  if (writer_ && encoder_ != nullptr && encoder_->lacks_memory()) hooks_.on_out_of_memory();
  if (writer_) hooks_.on_round();
  if (writer_ && encoder_ != nullptr && !encoder_->status()) return end(encoder_->status());
  if (const auto outcome = writer_ && pump_ == nullptr ? writer_->outcome() : std::nullopt)
    return end(*outcome);
  if (writer_) writer_->set_behind(encoder_ != nullptr && memory() > behind_at_);
  if (encoder_ == nullptr) {
    if (writer_) schedule(false);
    return;
  }
  const MonoTime now = read_boot_clock();
  const bool has_work = may_step(now);
  const MonoTime turn = owner_.last_turn();
  const nanoseconds allowance =
      has_work ? share_.allowance(now, std::exchange(seen_turn_, turn) != turn) : nanoseconds{};
  if (allowance > nanoseconds{}) work_until(now + allowance);
  // Waking the writer costs a system call, so small chunks are collected.
  if (writer_ && (!has_work || encoder_->is_done() || encoder_->ready_bytes() >= SnapshotSizes{}.chunk))
    writer_->add(encoder_->take_chunks());
  if (auto flushed = encoder_->release_flushed();
      !flushed.empty() || !keyspace_.context().owed.discarded.empty())
    owner_.free_later(std::move(flushed));
  if (encoder_->is_done() && (!writer_ || encoder_->status())) {
    drop_encoder();
    if (writer_) writer_->finish();
  }
  if (has_work) share_.on_left(now, read_boot_clock());
  schedule(has_work);
}

bool SnapshotRunner::may_step(MonoTime now) const {
  if (keyspace_.context().rules.is_call_suspended) return false;
  return !writer_ || (writer_->queued_bytes() + encoder_->ready_bytes() < SnapshotWriter::kNormalQueue &&
                      !is_delayed(now));
}

// Applies rdb-key-save-delay, which comes before each key.
bool SnapshotRunner::is_delayed(MonoTime now) const {
  if (key_delay_ == 0) return false;
  const auto keys = static_cast<std::int64_t>(std::min(encoder_->keys_taken() + 1, keys_total_));
  return std::chrono::duration_cast<microseconds>(now - begun_).count() <
         (key_delay_ > 0 ? keys * key_delay_ : keys / -key_delay_);
}

void SnapshotRunner::work_until(MonoTime deadline) {
  for (MonoTime now{}; !encoder_->is_done() && now < deadline;) {
    encoder_->step();
    now = read_boot_clock();
    if (!may_step(now)) return;
  }
}

void SnapshotRunner::drop_encoder() {
  encoder_->cancel();
  while (!encoder_->is_done()) encoder_->step();
  owner_.free_later(encoder_->release_flushed());
  encoder_.reset();
}

}  // namespace skein
