#include "rewrite_runner.h"

#include <filesystem>
#include <utility>
#include <variant>

#include <skein/append_only/base_install.h>
#include <skein/base/clock.h>
#include <skein/server/append_only/changed_files.h>
#include <skein/session/replica_session.h>

#include "aof_files.h"

namespace skein {

namespace fs = std::filesystem;
namespace action = append_only::rewrite_effect;
using append_only::BaseInstall;
using append_only::Manifest;

namespace {

// Performs one step of installing a new base file, on the job thread. `base` is the file that the snapshot
// wrote.
Result<void> do_install_step(const AofDirectory& folder, const BaseInstall& install,
                             const std::string& base) {
  const Manifest& manifest = install.manifest();
  switch (install.step()) {
    case BaseInstall::Step::kRenameBase: {
      std::error_code failed;
      fs::rename(base, folder.path_of(*manifest.base()), failed);
      if (failed) return Error(failed.message()).within(base);
      inherit_aof_mode(folder.path_of(*manifest.base()));
      break;
    }
    case BaseInstall::Step::kWriteManifest:
    case BaseInstall::Step::kWriteWithoutHistory: return folder.write(manifest);
    case BaseInstall::Step::kRemoveUnlistedBase: {
      std::error_code ignored;
      fs::remove(base, ignored);  // The temporary file still exists if the rename failed.
      remove_unlisted(folder, *manifest.base());
      break;
    }
    case BaseInstall::Step::kRemoveHistory: folder.remove(manifest.history()); break;
    case BaseInstall::Step::kDone: break;
  }
  return {};
}

}  // namespace

// This visitor has one overload for each action of the RewriteMachine. Callbacks must capture the
// RewriteRunner, because the visitor is destroyed before they run.
class RewriteRunner::Effects {
 public:
  Effects(RewriteRunner& owner, append_only::RewriteResults& found)
      : owner_(owner), parts_(owner.parts_), files_(owner.files_), found_(found) {}

  void operator()(const action::LockDir&) { found_.outcome = files_.lock_directory(); }
  void operator()(const action::RestoreDir&) {
    if (std::error_code unknown; !fs::exists(folder().path(), unknown))
      found_.outcome = files_.lock_directory();
  }
  void operator()(const action::UnlockDir&) { lock().release(); }
  void operator()(const action::CloseDir& effect) {
    owner_.own_files_ =
        effect.written && !lock().preserve_failed() ? folder().fingerprint(*effect.written) : 0;
    if (effect.written) files_.abandoned().begin(folder(), *effect.written);
    lock().set_stays_on(false);
    lock().release();
  }
  void operator()(const action::NoteOwnFiles& effect) {
    owner_.own_files_ = folder().fingerprint(effect.written);
    files_.abandoned().begin(folder(), effect.written);
  }
  void operator()(const action::ReadManifest& effect) {
    read_manifest();
    if (effect.keeps_foreign && found_.manifest &&
        owner_.own_files_ != folder().fingerprint(*found_.manifest))
      lock().preserve_once(*found_.manifest);
  }
  void operator()(const action::WriteManifest& effect) { found_.outcome = folder().write(effect.manifest); }
  void operator()(const action::KeepForeignFiles&) { owner_.keep_foreign_files(); }
  void operator()(const action::LookForOldFiles&) {
    found_.old_files_are_gone = !stream().has_name() && !owner_.find_foreign_files();
  }
  void operator()(const action::MeasureSpace&) {
    std::error_code unknown;
    const fs::space_info space = fs::space(folder().path(), unknown);
    found_.room = unknown ? 0 : space.available;
  }
  void operator()(const action::MeasureFiles& effect) {
    files_.measure(*owner_.machine_.manifest(), effect.has_new_base);
  }
  void operator()(const action::CreateIncrFile& effect) {
    auto made = make_incr_file(folder().path_of(effect.file), effect.db);
    if (made) {
      owner_.made_ = std::move(*made);
    } else {
      found_.outcome = made.error();
    }
  }
  void operator()(const action::RemoveUnlisted& effect) { remove_unlisted(folder(), effect.file); }
  void operator()(const action::RemoveHistory& effect) {
    parts_.jobs.submit([in = folder(), history = effect.files] { in.remove(history); });
  }

  void operator()(const action::NoteDump&) { lock().record_rdb(); }
  void operator()(const action::MarkOutdated& effect) {
    read_manifest();
    if (!found_.manifest) return;
    if (effect.by.aof_copy) lock().preserve_once(*found_.manifest, *effect.by.aof_copy);
    lock().mark_outdated(*found_.manifest, effect.by.is_in_dump);
  }
  void operator()(const action::ClearOutdated&) { lock().clear_outdated(); }

  void operator()(const action::StartBase& effect) {
    found_.outcome = parts_.snapshots.rewrite_base(folder().path(), [owner = &owner_, round = effect.round](
                                                                        const Snapshots::FileOutcome& file) {
      owner->run(owner->machine_.on_base_ended(round, {file.written, file.path, file.lacked_memory},
                                               owner->facts()));
    });
  }
  void operator()(const action::CancelSnapshot& effect) {
    if (!effect.spares_snapshot || parts_.snapshots.persistence_facts().rewriting) parts_.snapshots.cancel();
  }
  void operator()(const action::EndStalledSnapshot&) { parts_.snapshots.end_stalled_snapshot(); }
  void operator()(const action::DropBase& effect) {
    std::error_code ignored;
    fs::remove(effect.path, ignored);
  }

  void operator()(const action::BeginStream&) { files_.write_stream(std::move(owner_.made_), true); }
  void operator()(const action::StartOver& effect) {
    stream().restart_in(std::move(owner_.made_), effect.from);
  }
  void operator()(const action::TrustStream&) {
    // The marker must be durable before any write counts as durable.
    lock().set_stays_on(files_.is_enabled_at_runtime());
    stream().on_base_written();
    files_.abandoned().end();
  }
  void operator()(const action::WriteOut& effect) {
    found_.outcome = stream().flush(false);
    found_.has_passed = effect.mark && stream().is_on() && stream().has_passed(*effect.mark);
  }
  void operator()(const action::AwaitIdle&) {
    stream().when_idle([owner = &owner_] { owner->run(owner->machine_.on_idle(owner->facts())); });
  }
  void operator()(const action::SwitchIncrFile& effect) {
    const auto next = std::make_shared<Manifest>(effect.next);
    stream().switch_file(
        [in = folder(), next, db = effect.db, size = stream().size()]() -> Result<std::unique_ptr<IncrFile>> {
          auto made = make_incr_file(in.path_of(next->increments().back()), db);
          if (!made) return made;
          const append_only::ListedFile completed = next->completed_files().back();
          auto digest = read_digest(in.path_of(completed));
          if (digest) digest->size = size;  // Something else may have truncated the open file.
          next->set_digest(completed, digest);
          next->set_last_secret((*made)->secret());
          if (auto written = in.write(*next); !written) return written.error();
          return made;
        },
        [owner = &owner_, next](const Result<void>& switched) {
          owner->run(owner->machine_.on_switched(switched, owner->facts(), next.get()));
        });
  }
  void operator()(const action::EndStream& effect) {
    if (effect.writes_out) (void)stream().flush(true);
    stream().end();
    parts_.replication.on_stream_left();
  }
  void operator()(const action::ResetDurable& effect) {
    parts_.replication.on_file_kept(effect.has_file ? std::optional(kNothingKept) : std::nullopt);
  }

  void operator()(const action::Persist& effect) {
    Manifest next = effect.next;
    lock().retry_preserve(next);
    if (stream().is_on() && !next.increments().empty()) next.set_last_secret(stream().secret());
    auto install = std::make_shared<BaseInstall>(std::move(next), effect.keeps_history);
    parts_.jobs.submit(
        [in = folder(), install, base = effect.base] {
          install->set_base_digest(read_digest(base));
          while (install->step() != BaseInstall::Step::kDone)
            install->on_step_done(do_install_step(in, *install, base));
        },
        [owner = &owner_, install] {
          owner->run(owner->machine_.on_persisted(install->outcome(), install->manifest(), owner->facts()));
        });
  }
  void operator()(const action::WaitForJobs&) { files_.wait_for_jobs(); }

  void operator()(const action::RefreshGates&) { owner_.changed_(); }
  void operator()(const action::Say& effect) {
    if (effect.level == action::Say::Level::kWarning) return parts_.logger.warning(effect.text);
    parts_.logger.notice(effect.text);
  }

 private:
  [[nodiscard]] const AofDirectory& folder() const { return files_.folder(); }
  [[nodiscard]] AofLock& lock() { return files_.lock(); }
  [[nodiscard]] AofWriter& stream() { return files_.stream(); }

  void read_manifest() {
    auto read = folder().read();
    if (read) {
      found_.manifest = std::move(*read);
    } else {
      found_.outcome = read.error();
    }
  }

  RewriteRunner& owner_;
  const AppendOnly::Parts& parts_;
  AofFiles& files_;
  append_only::RewriteResults& found_;
};

RewriteRunner::RewriteRunner(const AppendOnly::Parts& parts, AofFiles& files, std::function<void()> changed)
    : parts_(parts), files_(files), changed_(std::move(changed)) {}

append_only::RewriteInputs RewriteRunner::facts() const {
  const Settings& settings = parts_.config.settings();
  const AofWriter& stream = files_.stream();
  return {.now = read_boot_clock(),
          .file_name = settings.appendfilename,
          .growth = {.percentage = settings.auto_aof_rewrite_percentage,
                     .least = settings.auto_aof_rewrite_min_size},
          .keeps_history = settings.aof_disable_auto_gc,
          .base_is_rdb = parts_.snapshots.base_is_snapshot(),
          .has_snapshot = !parts_.snapshots.may_start(),
          .is_loading = parts_.loading.is_loading(),
          .is_in_transaction = parts_.dispatcher.is_nesting(),
          .follows_primary = parts_.replication.follows_primary(),
          .stream = {.is_on = stream.is_on(),
                     .is_writing = stream.is_busy(),
                     .has_error = !stream.write_error().empty(),
                     .end = stream.is_on() ? stream.end_of_stream() : ReplOffset{},
                     .db = parts_.replication.selected_db()},
          .size = files_.size(),
          .base_size = files_.base_size(),
          .peers = parts_.replication.shard_peers()};
}

append_only::RewriteReply RewriteRunner::run(append_only::RewritePlan plan) {
  return append_only::run_plan(machine_, std::move(plan), *this);
}

Result<void> RewriteRunner::try_run(append_only::RewritePlan plan) {
  auto reply = run(std::move(plan));
  if (reply.verdict == append_only::RewriteReply::Verdict::kFailed) return Error(std::move(reply.why));
  return {};
}

void RewriteRunner::carry_out(const append_only::RewriteEffect& effect, append_only::RewriteResults& found) {
  std::visit(Effects(*this, found), effect);
}

std::optional<Manifest> RewriteRunner::find_foreign_files() const {
  const auto& ours = machine_.manifest();
  if (!files_.stream().is_on() || !ours || machine_.status().is_changing_files) return std::nullopt;
  auto found = files_.folder().read();
  if (!found || !*found) return std::nullopt;
  const bool is_ours = files_.stream().has_name() && (*found)->base() == ours->base() &&
                       (*found)->increments() == ours->increments();
  return is_ours ? std::nullopt : std::move(*found);
}

void RewriteRunner::keep_foreign_files() {
  if (const auto found = find_foreign_files()) files_.lock().preserve_once(*found);
}

}  // namespace skein
