#include "process.h"

#include <utility>

#include "unit/append_only/effect_name.h"

namespace skein::rewrite_sim {

namespace fx = append_only::rewrite_effect;
using append_only::BaseInstall;

struct Process::Effects {
  Process& process;
  ModelDisk& disk;
  append_only::RewriteResults& found;

  // A full disk has room for an empty file now and then.
  [[nodiscard]] Result<void> room_for_name() const {
    return disk.is_full && process.world_.random.one_in(2) ? disk.room() : Result<void>();
  }
  void need_folder() const {
    if (!process.holds_folder_) throw Broken{"the folder is written without its lock"};
  }

  void operator()(const fx::LockDir&) const { process.holds_folder_ = true; }
  void operator()(const fx::UnlockDir&) const { process.holds_folder_ = false; }
  void operator()(const fx::CloseDir&) const { process.holds_folder_ = false; }
  void operator()(const fx::ReadManifest&) const { found.manifest = disk.manifest(); }
  void operator()(const fx::WriteManifest& effect) const {
    need_folder();
    found.outcome = disk.write(effect.manifest);
  }
  void operator()(const fx::MeasureSpace&) const { found.room = disk.is_full ? 0 : 1 << 30; }
  void operator()(const fx::MeasureFiles& effect) const {
    if (effect.has_new_base) process.base_size_ = process.world_.data.size();
  }
  void operator()(const fx::CreateIncrFile& effect) const {
    need_folder();
    found.outcome = room_for_name();
    if (found.outcome) process.made_ = disk.create(effect.file.name);
  }
  void operator()(const fx::RemoveUnlisted& effect) const { disk.remove_unnamed(effect.file); }
  void operator()(const fx::RemoveHistory& effect) const {
    process.jobs_.push_back({.history = effect.files});
  }
  void operator()(const fx::MarkOutdated&) const {
    if (!disk.manifest()) return;
    disk.replaced = disk.fingerprint();
    process.world_.acknowledged = 0;
  }
  void operator()(const fx::ClearOutdated&) const { disk.replaced.clear(); }

  void operator()(const fx::StartBase& effect) const {
    need_folder();
    if (process.child_) throw Broken{"a second child is forked"};
    if (process.is_loading_) throw Broken{"a base is begun of half a data set"};
    found.outcome = room_for_name();
    if (found.outcome) process.child_ = Child{effect.round, process.world_.data};
  }
  void operator()(const fx::CancelSnapshot& effect) const {
    if (!effect.spares_snapshot || (process.child_ && process.child_->round)) process.kill_child();
  }
  void operator()(const fx::DropBase& effect) const { disk.remove(effect.path); }

  void operator()(const fx::BeginStream&) const {
    process.stream_.begin(std::move(process.made_), process.world_.data.size());
  }
  void operator()(const fx::StartOver& effect) const {
    process.stream_.begin(std::move(process.made_), static_cast<std::size_t>(effect.from.value));
  }
  void operator()(const fx::TrustStream&) const { process.stream_.trust(); }
  void operator()(const fx::WriteOut& effect) const {
    found.outcome = process.stream_.write_out(false);
    found.has_passed = effect.mark && process.stream_.has_passed(*effect.mark);
  }
  void operator()(const fx::AwaitIdle&) const { process.stream_.await_quiet(); }
  void operator()(const fx::SwitchIncrFile& effect) const { process.stream_.switch_to(effect.next); }
  void operator()(const fx::EndStream& effect) const {
    if (effect.writes_out) (void)process.stream_.write_out(true);
    process.stream_.end();
  }

  void operator()(const fx::Persist& effect) const {
    need_folder();
    process.jobs_.push_back({.install = BaseInstall(effect.next, effect.keeps_history), .base = effect.base});
  }
  void operator()(const fx::WaitForJobs&) const {
    while (!process.jobs_.empty()) process.advance_jobs();
  }

  // The model has no log, gates, dump or files of other people.
  void operator()(const auto&) const {}
};

Process::Process(World& world) : world_(world), stream_(world, *this) {
  ModelDisk& disk = world.disk;
  const bool has_data = disk.manifest() && !disk.is_replaced();
  world.data = has_data ? disk.load().value() : Writes{};
  Manifest manifest = disk.manifest().value_or(Manifest(kFileName));
  if (!has_data) disk.create(manifest.replace_base(true, 0).name);
  if (manifest.increments().empty()) disk.create(manifest.add_incr_file().name);
  disk.remove(manifest.history());
  manifest.forget_history();
  // The operator makes room for the start.
  const bool was_full = std::exchange(disk.is_full, false);
  (void)disk.write(manifest);
  disk.is_full = was_full;
  disk.replaced.clear();
  stream_.begin(disk.open(manifest.increments().back().name), world.data.size());
  stream_.trust();
  base_size_ = world.data.size();
  machine_.set_manifest(std::move(manifest));
  machine_.on_started();
}

append_only::RewriteInputs Process::facts() const {
  return {.now = world_.now,
          .file_name = kFileName,
          .growth = {.percentage = 100, .least = 8},
          .keeps_history = keeps_history_,
          .has_snapshot = child_.has_value(),
          .is_loading = is_loading_,
          .is_in_transaction = is_in_transaction_,
          .follows_primary = follows_primary_,
          .stream = stream_.facts(),
          .size = world_.data.size(),
          .base_size = base_size_};
}

append_only::RewriteReply Process::run(append_only::RewritePlan plan) {
  return append_only::run_plan(machine_, std::move(plan), *this);
}

void Process::carry_out(const append_only::RewriteEffect& effect, append_only::RewriteResults& found) {
  world_.pass(append_only::name_of(effect));
  std::visit(Effects{*this, world_.disk, found}, effect);
}

bool Process::is_at_rest() const {
  const auto status = machine_.status();
  return status.phase == append_only::RewriteMachine::Phase::kOn && !status.is_scheduled &&
         !status.is_changing_files && machine_.trouble().empty() && !stream_.facts().has_error && !child_ &&
         jobs_.empty() && posted_.empty();
}

// Writes go on in trouble, too, as they do on a replica that is told not to mind.
void Process::write() {
  if (is_loading_ || machine_.status().phase == append_only::RewriteMachine::Phase::kAwaitingData) return;
  world_.data.push_back(++world_.last_write);
  if (!world_.random.one_in(3)) stream_.on_end_of_turn();
}

void Process::cron() {
  stream_.on_cron();
  run(machine_.on_cron(world_.now, facts()));
  stream_.on_end_of_turn();
}

append_only::RewriteReply Process::ask_rewrite(bool later) {
  return run(machine_.ask_rewrite(later, child_ && child_->round, facts()));
}

void Process::set_append_only(bool on, bool in_transaction) {
  if (on == is_on()) return;
  is_in_transaction_ = in_transaction;
  stream_.wait();
  run(on ? machine_.turn_on() : machine_.turn_off(facts()));
  is_in_transaction_ = false;
}

void Process::set_keeps_history(bool keeps) {
  keeps_history_ = keeps;
  if (machine_.may_forget_history(facts())) run(machine_.forget_history());
}

void Process::begin_snapshot() {
  if (!child_ && !is_loading_) child_ = Child{};
}

void Process::begin_new_data() {
  if (is_loading_) return;
  kill_child();
  run(machine_.before_new_data({}, facts()));
  if (!is_on()) world_.files_are_stale = true;
  world_.replace_data(0);
  is_loading_ = follows_primary_ = true;
}

void Process::end_new_data(bool loads) {
  if (!std::exchange(is_loading_, false) || !loads) return;
  run(machine_.on_stream_restarts(facts()));
  world_.replace_data(world_.random.below(6));
  run(machine_.schedule_restart());
}

void Process::kill_child() {
  const auto child = std::exchange(child_, std::nullopt);
  if (!child || !child->round) return;
  posted_.emplace_back(
      [this, round = *child->round] { run(machine_.on_base_ended(round, {Error("killed"), ""}, facts())); });
}

void Process::advance_child() {
  if (!child_) return;
  world_.pass("child: write");
  const Child child = *std::exchange(child_, std::nullopt);
  if (!child.round) return;
  const append_only::BaseOutcome base{world_.disk.room(), "temp-" + std::to_string(world_.points.size())};
  if (base.written) *world_.disk.create(base.path) = child.data;
  run(machine_.on_base_ended(*child.round, base, facts()));
}

Result<void> Process::install_step(const Job& job) {
  ModelDisk& disk = world_.disk;
  const Manifest& manifest = job.install->manifest();
  switch (job.install->step()) {
    case BaseInstall::Step::kRenameBase:
      world_.pass("job: rename base");
      return disk.is_full && world_.random.one_in(2) ? disk.room()
                                                     : disk.rename(job.base, manifest.base()->name);
    case BaseInstall::Step::kWriteManifest:
    case BaseInstall::Step::kWriteWithoutHistory:
      world_.pass("job: write manifest");
      return disk.write(manifest);
    case BaseInstall::Step::kRemoveUnlistedBase:
      world_.pass("job: remove base");
      disk.remove(job.base);
      disk.remove_unnamed(*manifest.base());
      break;
    case BaseInstall::Step::kRemoveHistory:
      world_.pass("job: remove history");
      disk.remove(manifest.history());
      break;
    case BaseInstall::Step::kDone: break;
  }
  return {};
}

void Process::advance_jobs() {
  if (jobs_.empty()) return;
  Job& job = jobs_.front();
  if (job.install) {
    job.install->on_step_done(install_step(job));
    if (job.install->step() != BaseInstall::Step::kDone) return;
    posted_.emplace_back([this, done = *job.install] {
      run(machine_.on_persisted(done.outcome(), done.manifest(), facts()));
    });
  } else {
    world_.pass("job: remove history");
    world_.disk.remove(job.history);
  }
  jobs_.pop_front();
}

void Process::advance_loop() {
  if (posted_.empty()) return;
  const auto next = std::move(posted_.front());
  posted_.pop_front();
  next();
}

}  // namespace skein::rewrite_sim
