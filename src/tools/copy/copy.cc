#include "copy.h"

#include <fmt/format.h>

#include <skein/base/clock.h>

#include "backup/target_saves.h"
#include "session.h"

namespace skein {

namespace copy {

namespace {

std::string without_period(const Error& error) {
  return error.message().substr(0, error.message().find_last_not_of('.') + 1);
}

class LiveCopy {
 public:
  explicit LiveCopy(Context& context) : context_(context), fence_(context) {}

  Result<void> run() {
    context_.healthy_at = read_boot_clock();
    for (milliseconds pause = kFirstPause;; pause = std::min(2 * pause, kLongestPause)) {
      const MonoTime began_at = read_boot_clock();
      auto session = std::make_unique<Session>(context_, fence_);
      const Result<void> copied = session->run();
      if (copied) return context_.options.is_dry_run ? copied : save(session->target());
      Result<void> retried = context_.count_failed_cutover(copied.error(), session->has_fenced());
      if (retried) retried = check_retry(copied.error(), session->has_overflowed());
      // The fence comes first, because the session may have to wait for an unresponsive node when it ends.
      lift_fence(*session);
      session.reset();
      if (context_.healthy_at > began_at) pause = kFirstPause;
      if (retried) retried = context_.console.wait(pause);
      if (!retried) return explain(retried.error());
    }
  }

 private:
  static constexpr milliseconds kFirstPause{100};
  static constexpr milliseconds kLongestPause{1000};

  // Returns the error that ends the copy, or announces the rescan.
  Result<void> check_retry(const Error& error, bool has_overflowed) {
    constexpr int kMostOverflows = 3;
    const bool is_busy = mentions(error, "migrating slots") || mentions(error, "LOADING");
    if (context_.options.is_dry_run || context_.console.has_failed() || is_permanent(error) ||
        (!context_.has_connected && !is_busy))
      return error;
    if (has_overflowed && ++context_.overflows == kMostOverflows) return error;
    // Both calls must run.
    const bool has_source_moved = context_.source.take_progress();
    if (context_.target.take_progress() || has_source_moved) context_.healthy_at = read_boot_clock();
    if (read_boot_clock() - context_.healthy_at > context_.stall_timeout)
      return error.within(fmt::format("there was no progress for {} s", context_.stall_timeout.count()));
    if (std::exchange(last_cause_, error.message()) != error.message() || context_.healthy_at != warned_for_)
      print_warning(error.message().substr(0, error.message().find(". ")) +
                    ". The scan starts again as soon as possible");
    warned_for_ = context_.healthy_at;
    if (context_.has_begun) context_.console.enter(State::kScanning);
    return {};
  }

  void lift_fence(Session& session) {
    // A run that is refused leaves the fence of an interrupted copy as it is.
    if (!context_.has_begun || !fence_.is_raised()) return;
    const Result<void> lifted = fence_.lift();
    if (lifted) {
      print_line("The fence is lifted");
      if (session.has_fenced()) static_cast<void>(session.target().write_marker());
      return;
    }
    context_.console.warn_once(fmt::format("the fence could not be lifted everywhere: {}{}",
                                           without_period(lifted.error()), fence_.describe_undo(true)));
  }

  [[nodiscard]] Error explain(const Error& error) const {
    std::string text = without_period(error);
    if (!context_.has_begun) {
      text += ". Nothing was written";
    } else if (context_.can_resume) {
      text += ". The target is incomplete. Fix the cause, and run the command again with --resume";
    }
    if (fence_.is_raised()) text += ". Some nodes may still be fenced" + fence_.describe_undo(true);
    return Error(text);
  }

  Result<void> save(Target& target) {
    Console& console = context_.console;
    console.progress().pending = 0;
    console.enter(State::kSaving);
    // The replicas must not save the marker.
    const auto lagging = target.find_unconfirmed(seconds{10});
    if (lagging && !lagging->empty())
      print_warning(fmt::format("a replica of {} still has the marker", *lagging));
    const auto wait = [&](milliseconds time) { return console.wait(time); };
    const auto saved =
        lagging ? save_target(context_.target.login(), target.writers(), wait) : lagging.error();
    if (!saved)
      return Error(fmt::format(
          "{}. The target had all keys and clients may have switched, but a crash can lose the keys. Fix the cause, and run BGSAVE on each of the target's nodes{}",
          without_period(saved.error()), fence_.is_raised() ? ". The source stays fenced" : ""));
    if (const auto checked = fence_.check_scripts(); !checked)
      return Error(
          without_period(checked.error()) +
          ". The target may lack the writes of such scripts. The source stays fenced, because clients may have switched" +
          fence_.describe_undo(true));
    console.enter(State::kDone);
    return {};
  }

  Context& context_;
  Fence fence_;
  std::string last_cause_;
  MonoTime warned_for_{};
};

}  // namespace

}  // namespace copy

Result<void> copy_live(const Login& source, const Login& target, const CopyOptions& options,
                       seconds stall_timeout, Completeness& completeness) {
  copy::Context context{options, stall_timeout, completeness, copy::Locator(source), copy::Locator(target)};
  return copy::LiveCopy(context).run();
}

}  // namespace skein
