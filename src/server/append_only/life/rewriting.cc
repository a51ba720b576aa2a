#include "rewriting.h"

#include <filesystem>
#include <utility>
#include <variant>

#include <skein/append_only/base_install.h>
#include <skein/base/clock.h>
#include <skein/command/replica_session.h>

#include "live_files.h"

namespace skein {

namespace fs = std::filesystem;
namespace asked = append_only::rewrite_effect;
using append_only::BaseInstall;
using append_only::Manifest;

namespace {

// Performs one step of installing a new base file, on the job thread. `base` is the file that the child
// wrote.
Result<void> do_install_step(const AppendFolder& folder, const BaseInstall& install,
                             const std::string& base) {
  const Manifest& manifest = install.manifest();
  switch (install.step()) {
    case BaseInstall::Step::kRenameBase: {
      std::error_code failed;
      fs::rename(base, folder.path_of(*manifest.base()), failed);
      if (failed) return Error(failed.message()).within(base);
      break;
    }
    case BaseInstall::Step::kWriteManifest:
    case BaseInstall::Step::kWriteWithoutHistory: return folder.write(manifest);
    case BaseInstall::Step::kRemoveUnnamedBase: {
      std::error_code ignored;
      fs::remove(base, ignored);  // The temporary file still exists if the rename failed.
      remove_unnamed(folder, *manifest.base());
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
class Rewriting::Effects {
 public:
  Effects(Rewriting& owner, append_only::RewriteFindings& found)
      : owner_(owner), parts_(owner.parts_), files_(owner.files_), found_(found) {}

  void operator()(const asked::TakeFolder&) { found_.outcome = files_.take_folder(); }
  void operator()(const asked::RestoreFolder&) {
    if (std::error_code unknown; !fs::exists(folder().path(), unknown)) found_.outcome = files_.take_folder();
  }
  void operator()(const asked::ReleaseFolder&) { keeper().release(); }
  void operator()(const asked::LeaveFolder& effect) {
    owner_.own_files_ = effect.written && !keeper().owes_copy() ? folder().fingerprint(*effect.written) : 0;
    keeper().release();
  }
  void operator()(const asked::NoteOwnFiles& effect) {
    owner_.own_files_ = folder().fingerprint(effect.written);
  }
  void operator()(const asked::ReadManifest& effect) {
    read_manifest();
    if (effect.keeps_strange && found_.manifest &&
        owner_.own_files_ != folder().fingerprint(*found_.manifest))
      keeper().keep_once(*found_.manifest);
  }
  void operator()(const asked::WriteManifest& effect) { found_.outcome = folder().write(effect.manifest); }
  void operator()(const asked::KeepPutThere&) { owner_.keep_put_there(); }
  void operator()(const asked::LookForOldFiles&) {
    found_.old_files_are_gone = !stream().has_name() && !owner_.put_there();
  }
  void operator()(const asked::MeasureRoom&) {
    std::error_code unknown;
    const fs::space_info space = fs::space(folder().path(), unknown);
    found_.room = unknown ? 0 : space.available;
  }
  void operator()(const asked::MeasureFiles& effect) {
    files_.measure(*owner_.machine_.manifest(), effect.has_new_base);
  }
  void operator()(const asked::MakeIncrement& effect) {
    auto made = make_increment(folder().path_of(effect.file), effect.db);
    if (made) {
      owner_.made_ = std::move(*made);
    } else {
      found_.outcome = made.error();
    }
  }
  void operator()(const asked::RemoveUnnamed& effect) { remove_unnamed(folder(), effect.file); }
  void operator()(const asked::RemoveHistory& effect) {
    parts_.jobs.submit([in = folder(), history = effect.files] { in.remove(history); });
  }

  void operator()(const asked::NoteDump&) { keeper().note_dump(); }
  void operator()(const asked::NoteReplaced& effect) {
    read_manifest();
    if (!found_.manifest) return;
    if (effect.by.is_emptier) keeper().keep_once(*found_.manifest);
    keeper().note_replaced(*found_.manifest, effect.by.is_in_dump);
  }
  void operator()(const asked::ForgetReplaced&) { keeper().forget_replaced(); }

  void operator()(const asked::ForkBase& effect) {
    found_.outcome = parts_.snapshots.rewrite_base(folder().path(), [owner = &owner_, round = effect.round](
                                                                        const Snapshots::FileOutcome& file) {
      owner->run(owner->machine_.on_base_ended(round, {file.written, file.path}, owner->facts()));
    });
  }
  void operator()(const asked::KillChild& effect) {
    if (!effect.spares_snapshot || parts_.snapshots.persistence_facts().rewriting)
      parts_.snapshots.kill_child();
  }
  void operator()(const asked::EndStalledChild&) { parts_.snapshots.end_stalled_child(); }
  void operator()(const asked::DropBase& effect) {
    std::error_code ignored;
    fs::remove(effect.path, ignored);
  }

  void operator()(const asked::BeginStream&) { files_.write_stream(std::move(owner_.made_), true); }
  void operator()(const asked::StartOver& effect) {
    stream().start_over_in(std::move(owner_.made_), effect.from);
  }
  void operator()(const asked::TrustStream&) { stream().on_base_written(); }
  void operator()(const asked::WriteOut& effect) {
    found_.outcome = stream().write_out(false);
    found_.has_passed = effect.mark && stream().is_on() && stream().has_passed(*effect.mark);
  }
  void operator()(const asked::AwaitQuiet&) {
    stream().when_quiet([owner = &owner_] { owner->run(owner->machine_.on_quiet(owner->facts())); });
  }
  void operator()(const asked::SwitchIncrement& effect) {
    stream().go_on_in(
        [in = folder(), effect]() -> Result<std::unique_ptr<Increment>> {
          auto made = make_increment(in.path_of(effect.next.increments().back()), effect.db);
          if (!made) return made;
          if (auto written = in.write(effect.next); !written) return written.error();
          return made;
        },
        [owner = &owner_](const Result<void>& switched) {
          owner->run(owner->machine_.on_switched(switched, owner->facts()));
        });
  }
  void operator()(const asked::EndStream& effect) {
    if (effect.writes_out) (void)stream().write_out(true);
    stream().end();
    parts_.replication.on_stream_left();
  }
  void operator()(const asked::TellNothingKept& effect) {
    parts_.replication.on_file_kept(effect.has_file ? std::optional(kNothingKept) : std::nullopt);
  }

  void operator()(const asked::Persist& effect) {
    Manifest next = effect.next;
    keeper().keep_owed_copy(next);
    auto install = std::make_shared<BaseInstall>(std::move(next), effect.keeps_history);
    parts_.jobs.submit(
        [in = folder(), install, base = effect.base] {
          while (install->step() != BaseInstall::Step::kDone)
            install->on_step_done(do_install_step(in, *install, base));
        },
        [owner = &owner_, install] {
          owner->run(owner->machine_.on_persisted(install->outcome(), install->manifest(), owner->facts()));
        });
  }
  void operator()(const asked::WaitForJobs&) { files_.wait_for_jobs(); }

  void operator()(const asked::RefreshGates&) { owner_.changed_(); }
  void operator()(const asked::Say& effect) {
    if (effect.level == asked::Say::Level::kWarning) return parts_.logger.warning(effect.text);
    parts_.logger.notice(effect.text);
  }

 private:
  [[nodiscard]] const AppendFolder& folder() const { return files_.folder(); }
  [[nodiscard]] FolderKeeper& keeper() { return files_.keeper(); }
  [[nodiscard]] FileAppender& stream() { return files_.stream(); }

  void read_manifest() {
    auto read = folder().read();
    if (read) {
      found_.manifest = std::move(*read);
    } else {
      found_.outcome = read.error();
    }
  }

  Rewriting& owner_;
  const AppendOnly::Parts& parts_;
  LiveFiles& files_;
  append_only::RewriteFindings& found_;
};

Rewriting::Rewriting(const AppendOnly::Parts& parts, LiveFiles& files, std::function<void()> changed)
    : parts_(parts), files_(files), changed_(std::move(changed)) {}

append_only::RewriteFacts Rewriting::facts() const {
  const Settings& settings = parts_.config.settings();
  const FileAppender& stream = files_.stream();
  return {.now = read_boot_clock(),
          .file_name = settings.appendfilename,
          .growth = {.percentage = settings.auto_aof_rewrite_percentage,
                     .least = settings.auto_aof_rewrite_min_size},
          .keeps_history = settings.aof_disable_auto_gc,
          .base_is_snapshot = parts_.snapshots.base_is_snapshot(),
          .has_child = !parts_.snapshots.may_fork(),
          .is_loading = parts_.loading.is_loading(),
          .is_in_transaction = parts_.dispatcher.is_nesting(),
          .follows_primary = parts_.replication.follows_primary(),
          .stream = {.is_on = stream.is_on(),
                     .is_at_work = stream.is_at_work(),
                     .has_trouble = !stream.trouble().empty(),
                     .end = stream.is_on() ? stream.end_of_stream() : ReplOffset{},
                     .db = parts_.replication.selected_db()},
          .size = files_.size(),
          .base_size = files_.base_size()};
}

append_only::RewriteReply Rewriting::run(append_only::RewritePlan plan) {
  return append_only::run_plan(machine_, std::move(plan), *this);
}

Result<void> Rewriting::try_to(append_only::RewritePlan plan) {
  auto reply = run(std::move(plan));
  if (reply.verdict == append_only::RewriteReply::Verdict::kFailed) return Error(std::move(reply.why));
  return {};
}

void Rewriting::carry_out(const append_only::RewriteEffect& effect, append_only::RewriteFindings& found) {
  std::visit(Effects(*this, found), effect);
}

std::optional<Manifest> Rewriting::put_there() const {
  const auto& ours = machine_.manifest();
  if (!files_.stream().is_on() || !ours || machine_.status().is_changing_files) return std::nullopt;
  auto found = files_.folder().read();
  if (!found || !*found) return std::nullopt;
  const bool is_ours = files_.stream().has_name() && (*found)->base() == ours->base() &&
                       (*found)->increments() == ours->increments();
  return is_ours ? std::nullopt : std::move(*found);
}

void Rewriting::keep_put_there() {
  if (const auto found = put_there()) files_.keeper().keep_once(*found);
}

}  // namespace skein
