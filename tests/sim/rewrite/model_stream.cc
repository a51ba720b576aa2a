#include "model_stream.h"

#include <utility>

namespace skein::rewrite_sim {

append_only::RewriteInputs::Stream ModelStream::facts() const {
  return {.is_on = file_ != nullptr,
          .is_writing = job_.has_value(),
          .has_error = has_trouble_,
          .end = {static_cast<std::int64_t>(world_.data.size())}};
}

void ModelStream::begin(File file, std::size_t from) {
  wait();
  if (file_ && at_ > from) throw Broken{"the stream starts over in front of what was written"};
  file_ = std::move(file);
  at_ = from;
  is_lost_ = is_trusted_ = false;
}

void ModelStream::trust() {
  is_trusted_ = true;
  has_trouble_ = false;
  world_.files_are_stale = false;
  (void)write();
}

Result<void> ModelStream::write() {
  const bool has_more = at_ < world_.data.size();
  if (is_lost_ || ((has_more || has_trouble_) && (world_.disk.is_full || file_ == capped_))) {
    has_trouble_ = true;
    return Error("the increment takes no more");
  }
  while (at_ < world_.data.size()) file_->push_back(world_.data[at_++]);
  if (!is_trusted_) return {};
  has_trouble_ = false;
  world_.acknowledged = at_;
  return {};
}

Result<void> ModelStream::sync() {
  return std::exchange(next_sync_fails_, false) ? Error("Input/output error") : Result<void>();
}

Result<void> ModelStream::write_out(bool syncs) {
  if (!file_) return {};
  wait();
  if (auto written = write(); !written || !syncs) return written;
  auto synced = sync();
  if (!synced) lose_file();
  return synced;
}

void ModelStream::lose_file() {
  is_lost_ = has_trouble_ = true;
  listener_.on_file_lost();
}

void ModelStream::end() {
  wait();
  file_.reset();
  awaits_quiet_ = has_trouble_ = is_lost_ = false;
}

void ModelStream::on_end_of_turn() {
  if (file_ && !has_trouble_ && !(job_ && job_->next)) (void)write();
}

void ModelStream::on_cron() {
  if (!file_) return;
  act_if_quiet();
  if (job_) return;
  if (has_trouble_) {
    (void)write();
  } else if (world_.random.one_in(3)) {
    job_ = Job{};
  }
}

void ModelStream::work() {
  Job& job = *job_;
  if (job.step == Job::Step::kSync) {
    world_.pass("thread: sync");
    job.outcome = sync();
    job.is_synced = job.outcome.has_value();
    job.step = job.next ? Job::Step::kMake : Job::Step::kOver;
  } else if (job.step == Job::Step::kMake) {
    world_.pass("thread: make increment");
    job.outcome = world_.disk.room();
    if (job.outcome) job.made = world_.disk.create(job.next->increments().back().name);
    job.step = Job::Step::kName;
  } else {
    world_.pass("thread: name increment");
    job.outcome = world_.disk.write(*job.next);
    job.step = Job::Step::kOver;
  }
  if (!job.outcome) job.step = Job::Step::kOver;
}

void ModelStream::take_outcome() {
  const Job job = *std::exchange(job_, std::nullopt);
  if (job.next && job.outcome) file_ = job.made;
  if (job.next) listener_.on_switched(job.outcome);
  if (!job.is_synced) lose_file();
}

void ModelStream::wait() {
  if (!job_) return;
  while (job_->step != Job::Step::kOver) work();
  take_outcome();
}

void ModelStream::advance() {
  if (!job_) return;
  if (job_->step != Job::Step::kOver) return work();
  take_outcome();
  act_if_quiet();
  on_end_of_turn();
}

void ModelStream::act_if_quiet() {
  if (!job_ && std::exchange(awaits_quiet_, false)) listener_.on_idle();
}

}  // namespace skein::rewrite_sim
