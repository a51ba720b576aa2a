#include "session.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/checksums.h>
#include <skein/base/clock.h>

#include "find_workers.h"
#include "library_copy.h"
#include "planner.h"
#include "preflight.h"

namespace skein::copy {

namespace {

using Large = KeyCopier::Large;

constexpr milliseconds kPollInterval{500};
constexpr seconds kLargeKeyQuietTime{10};
constexpr seconds kReplicaTimeout{2};
constexpr std::string_view kLapsed = "the request has lapsed";

}  // namespace

Session::Session(Context& context, Fence& fence)
    : context_(context),
      fence_(fence),
      feed_(context.selection),
      source_(context),
      target_(context),
      copier_(context, source_, target_, feed_, [this](milliseconds time) { return wait(time); }) {}

bool Session::watches_keys() const {
  return !context_.options.fences && context_.leaves_keys && source_.is_tracked();
}

CallCounts Session::list_writes() const {
  // A server may count a blocking command when it times out, which also happens behind the fence.
  const bool with_blocking = !context_.options.fences || !source_.is_tracked();
  return source_.list_calls([&](const std::string& name) {
    const CommandKind kind = context_.kinds[name];
    const bool is_announced = !changes_stream_silently(name) && !name.starts_with("function");
    return kind.is_write && (with_blocking || !kind.is_blocking) && !(is_announced && watches_keys());
  });
}

std::uint64_t Session::count_silent_writes() const {
  return source_.count_calls([&](const std::string& name) {
    return changes_stream_silently(name) && context_.kinds[name].is_write;
  });
}

void Session::update_estimate() {
  constexpr std::uint64_t kLongCutoverMillis = 1000;
  // The cutover checks both ends about this many times.
  constexpr std::uint64_t kPollsPerCutover = 5;
  const std::size_t pending = feed_.size();
  const KeyCopier::Estimate estimate = copier_.estimate(pending, may_streams_differ_);
  Progress& progress = context_.console.progress();
  progress.pending = pending + copier_.count_deferred();
  progress.cutover_ms = estimate.millis + kPollsPerCutover * static_cast<std::uint64_t>(poll_time_.count());
  if (progress.cutover_ms > kLongCutoverMillis && !estimate.largest_keys.empty() &&
      !std::exchange(has_named_large_keys_, true))
    print_warning(
        fmt::format("the cutover would take about {} ms, because these large keys keep changing: {}",
                    progress.cutover_ms, fmt::join(estimate.largest_keys, ", ")));
}

Result<void> Session::poll(LayoutCheck check) {
  // The target comes first, so that a rescan for another cause cannot hide another client's writes.
  if (auto refreshed = target_.refresh(check); !refreshed) return refreshed;
  const MonoTime began_at = read_boot_clock();
  const std::uint64_t evictions = source_.count_evictions();
  if (auto refreshed = source_.refresh(check); !refreshed) return refreshed;
  if (auto complete = feed_.check(); !complete) return complete;
  polled_at_ = read_boot_clock();
  // Nodes that answer INFO may still refuse to serve keys, so the first poll does not count as progress.
  if (is_open_) context_.healthy_at = polled_at_;
  if (const SourceNode& node = source_.nodes().front(); node.shard().node_id.empty())
    context_.source.note_replicas(node.status());
  if (const Target::Node& node = target_.nodes().front(); node.writer.link().shard().node_id.empty())
    context_.target.note_replicas(node.status);
  if (source_.count_evictions() > evictions)
    context_.console.warn_once(
        "the source is evicting keys, which the target then loses too. A higher maxmemory there avoids that");
  // This is a moving average. The target is assumed to answer as quickly as the source.
  poll_time_ =
      (3 * poll_time_ + std::chrono::ceil<milliseconds>(2 * (polled_at_ - began_at)) + milliseconds{3}) / 4;
  context_.leaves_keys = context_.leaves_keys || feed_.has_skipped_names();
  if (auto safe = check_fence_is_safe(); !safe) return safe;
  if (watches_keys() && !std::exchange(has_watched_keys_, true))
    context_.writers.on_announcements_begin(polled_at_);
  context_.writers.observe(list_writes(), polled_at_);
  const bool looks_closely = seeks_workers_ && !context_.console.request().is_forced();
  if (auto seen = observe_workers(context_, source_, looks_closely, polled_at_); !seen) return seen;
  // A blocked XREADGROUP has created its consumer, but some servers count it only when it ends.
  if (std::exchange(silent_writes_, count_silent_writes()) != count_silent_writes() ||
      source_.has_blocked_clients())
    may_streams_differ_ = true;
  update_estimate();
  context_.marker.shards = source_.describe_shards();
  return target_.write_marker();
}

// A failure has been reported already, and does not stop the copy, because the node may be a dead replica.
void Session::retry_lift() {
  if (has_fenced_ || !fence_.is_raised()) return;
  const MonoTime began_at = read_boot_clock();
  if (began_at < lift_due_at_) return;
  if (fence_.lift()) print_line("The fence is lifted");
  // The timeouts of an unreachable node must leave most of the time to the copy.
  const MonoTime now = read_boot_clock();
  lift_due_at_ = now + seconds{1} + 2 * (now - began_at);
}

Result<void> Session::wait(milliseconds time) {
  retry_lift();
  if (auto waited = context_.console.wait(std::min(time, kPollInterval)); !waited) return waited;
  return read_boot_clock() - polled_at_ >= kPollInterval ? poll(LayoutCheck::kSlots) : Result<void>();
}

Result<void> Session::check_fence_is_safe() {
  if (!context_.options.fences) return {};
  if (std::string cause = find_stopped_bystanders(context_); !cause.empty())
    return context_.console.fail(std::move(cause));
  if (const std::string cause = find_unfenced_scripts(source_); !cause.empty())
    return context_.console.fail(cause + ". Omit --fence, and stop the writers for the cutover");
  return {};
}

Result<void> Session::present_plan() {
  const auto plan = make_plan(context_, source_, target_, fence_, feed_);
  if (!plan) return plan.error();
  print_line(plan->text());
  const Result<void> verdict = plan->verdict();
  return verdict ? verdict : context_.console.fail(verdict.error().message());
}

Result<void> Session::check_successors() {
  const SourceNode& from = source_.nodes().front();
  if (const auto successor = context_.source.find_successor(from.status()))
    return context_.console.fail(fmt::format(
        "the replica {} of the source {} has been promoted. Name the primary that the clients use as the source",
        name_of({.address = *successor}), from.name()));
  const Target::Node& to = target_.nodes().front();
  if (const auto successor = context_.target.find_successor(to.status))
    return Error(fmt::format(
        "the replica {} of the target {} has been promoted, and the target does not follow it yet",
        name_of({.address = *successor}), to.name()));
  return {};
}

Result<void> Session::open() {
  if (auto opened = source_.open(feed_); !opened) return opened;
  if (auto opened = target_.open(); !opened) return opened;
  context_.has_connected = true;
  auto safe = context_.has_begun ? check_ends(context_, source_, target_) : present_plan();
  if (!safe || context_.options.is_dry_run) return safe;
  silent_writes_ = count_silent_writes();
  if (!std::exchange(context_.has_begun, true) && fence_.is_raised()) {
    print_line("Lifting the fence of the interrupted copy, because the scan takes long");
    if (auto lifted = fence_.lift(); !lifted) return lifted;
  }
  if (auto current = check_successors(); !current) return current;
  if (auto writable = target_.test_writes(); !writable) return writable;
  if (auto polled = poll(LayoutCheck::kMigrations); !polled) return polled;
  context_.may_lack_marker = false;
  is_open_ = true;
  return {};
}

Result<void> Session::scan_target() {
  for (Target::Node& node : target_.nodes()) {
    ShardLink& link = node.writer.link();
    for (const auto databases = node.status.databases; const auto& database : databases) {
      const auto call = [&](const BlockingClient::Words& command) -> Result<Reply> {
        if (auto selected = link.select(database.first); !selected) return selected.error();
        return link.call(command);
      };
      auto scanned = scan_keys(
          call, [&] { return copier_.batch_size(); },
          [&](std::vector<std::string> keys) {
            has_stray_keys_ |=
                std::erase_if(keys, [&](const auto& key) { return &target_.owner_of(key) != &node; }) > 0;
            return copier_.remove_stale(database.first, keys);
          });
      if (!scanned) return scanned;
    }
  }
  return {};
}

Result<void> Session::scan_source() {
  // A key that changes often is copied at most once for this many pages, unless the pending set grows.
  constexpr std::size_t kPagesPerRound = 50;
  std::size_t pages = 0;
  for (SourceNode& node : source_.nodes()) {
    for (const int db : source_.databases()) {
      const auto copy_page = [&](std::vector<std::string> keys) -> Result<void> {
        has_stray_keys_ |=
            std::erase_if(keys, [&](const auto& key) { return !source_.is_owner(node, key); }) > 0;
        std::erase_if(keys, [&](const auto& key) { return !context_.selection.has_key(key); });
        if (auto waited = keys.empty() ? wait(milliseconds{0}) : Result<void>(); !waited) return waited;
        if (auto copied = copier_.copy(db, keys, Large::kCopy); !copied) return copied;
        if (++pages % kPagesPerRound != 0) return {};
        return copier_.copy_announced(feed_.take(kPagesPerRound * copier_.batch_size()), Large::kDefer);
      };
      auto scanned = scan_keys([&](const BlockingClient::Words& command) { return node.call(db, command); },
                               [&] { return copier_.batch_size(); }, copy_page);
      if (!scanned) return scanned;
    }
  }
  return {};
}

Result<void> Session::follow() {
  constexpr std::size_t kBatchesPerRound = 10;
  constexpr milliseconds kPause{20};
  const std::size_t most = kBatchesPerRound * copier_.batch_size();
  const std::vector<std::string> keys = feed_.take(most);
  if (auto copied = copier_.copy_announced(keys, Large::kDefer); !copied) return copied;
  const auto quiet = copier_.take_deferred(read_boot_clock() - kLargeKeyQuietTime);
  if (auto copied = copier_.copy_everywhere(quiet, Large::kCopy); !copied) return copied;
  if (auto flushed = target_.flush(); !flushed) return flushed;
  return wait(keys.size() < most ? kPause : milliseconds{0});
}

Result<bool> Session::keep_waiting(std::string_view cause, MonoTime since) {
  if (!context_.options.cuts_over_at_once) return !context_.console.lapse_request(cause);
  held_time_ += read_boot_clock() - since;
  if (held_time_ <= context_.stall_timeout) return true;
  return context_.console.fail(
      fmt::format("the cutover has waited for {} s, because {}", context_.stall_timeout.count(), cause));
}

Result<bool> Session::hold_cutover(const std::function<bool()>& is_met,
                                   const std::function<std::string()>& describe, std::string_view cause) {
  constexpr seconds kDescriptionInterval{5};
  std::string shown;
  for (MonoTime shown_at = read_boot_clock() - kDescriptionInterval + seconds{1}; !is_met();) {
    const MonoTime began_at = read_boot_clock();
    if (began_at - shown_at >= kDescriptionInterval) {
      shown_at = began_at;
      if (std::string text = describe(); !text.empty() && text != shown) print_line(shown = std::move(text));
    }
    if (auto followed = follow(); !followed) return followed.error();
    auto waits = keep_waiting(cause, began_at);
    if (const std::string text = !waits && shown.empty() ? describe() : ""; !text.empty()) print_line(text);
    if (!waits || !*waits) return waits;
  }
  return true;
}

bool Session::have_workers_stopped() {
  return context_.console.request().is_forced() || context_.workers.have_stopped();
}

Result<bool> Session::await_workers() {
  seeks_workers_ = true;
  if (auto polled = poll(LayoutCheck::kSlots); !polled) return polled.error();
  if (have_workers_stopped()) return true;
  Console& console = context_.console;
  console.request().on_held_by_workers();
  print_line(fmt::format(
      "Waiting until the source has shown no sign of job workers for {} s. Stop the workers, because the cutover would lose or repeat their running jobs. {} to end this wait",
      WorkerSigns::kQuietTime.count(), console.is_interactive() ? "Type force" : "Send another SIGUSR1"));
  context_.writers.forget_names();
  // If keys stay behind, the pops count only while selected keys change.
  const auto describe = [&] {
    const std::string workers = context_.workers.describe();
    const std::string keys = watches_keys() ? context_.writers.take_description() : "";
    return workers + (workers.empty() || keys.empty() ? "" : ". ") + keys;
  };
  return hold_cutover([&] { return have_workers_stopped(); }, describe, "the workers have not stopped");
}

Result<bool> Session::await_writers() {
  WriterSigns& writers = context_.writers;
  if (writers.have_stopped()) return true;
  print_line(fmt::format("Waiting until {} had no writes for {} s. Stop the writers",
                         watches_keys() ? "the selected keys have" : "the source has",
                         WriterSigns::kQuietTime.count()));
  writers.forget_names();
  return hold_cutover([&] { return writers.have_stopped(); }, [&] { return writers.take_description(); },
                      "the writers have not stopped");
}

Result<void> Session::copy_streams() {
  if (!std::exchange(may_streams_differ_, false)) return {};
  return copier_.copy_everywhere(copier_.list_streams(), Large::kCopy);
}

Result<bool> Session::catch_up() {
  constexpr milliseconds kShortRound{50};
  constexpr int kMostRounds = 5;
  if (auto copied = copy_libraries(context_, source_, target_, false); !copied) return copied.error();
  if (auto copied = copier_.copy_announced(feed_.take(SIZE_MAX), Large::kDefer); !copied)
    return copied.error();
  const auto quiet = copier_.take_deferred(read_boot_clock() - seconds{1});
  if (auto copied = copier_.copy_everywhere(quiet, Large::kCopy); !copied) return copied.error();
  if (auto copied = copy_streams(); !copied) return copied.error();
  const MonoTime deadline = read_boot_clock() + context_.stall_timeout;
  for (int round = 1;; ++round) {
    const MonoTime began_at = read_boot_clock();
    if (auto copied = copier_.copy_announced(feed_.take(SIZE_MAX), Large::kDefer); !copied)
      return copied.error();
    if (auto waited = wait(milliseconds{0}); !waited) return waited.error();
    const auto lagging = find_lagging_replica();
    if (!lagging) return lagging.error();
    if (lagging->empty() && (round >= kMostRounds || read_boot_clock() - began_at < kShortRound)) return true;
    if (lagging->empty()) continue;
    const std::string& cause = *lagging;
    if (read_boot_clock() > deadline) return context_.console.fail(cause);
    context_.console.warn_once("the cutover waits, because " + cause);
    if (context_.console.lapse_request(cause)) return false;
  }
}

// Checks the result by a means that does not depend on the invalidation messages. Keys that can expire are
// left out, because the two ends delete them at different times.
Result<void> Session::compare_counts() {
  const std::uint64_t at_source = source_.count_keys_without_expiry();
  const std::uint64_t at_target = target_.count_keys_without_expiry();
  if (at_source == at_target || context_.selection.has_filters() || has_stray_keys_ ||
      copier_.has_seen_expiring_fields())
    return {};
  const std::string cause =
      fmt::format("the source has {} keys without an expiry, but the target has {}", at_source, at_target);
  return ++context_.count_mismatches > 1 ? context_.console.fail(cause) : Error(cause);
}

// A second barrier shows what has changed during the pass. A name that no longer exists does not count as a
// write, because the key may have expired or belong to another database, but it is removed at the target.
Result<std::string> Session::check_selected_keys(std::uint64_t changed_keys) {
  if (auto passed = feed_.await_barrier(); !passed) return passed.error();
  const std::vector<std::string> keys = feed_.take(SIZE_MAX);
  if (auto copied = copier_.copy_announced(keys, Large::kDefer); !copied) return copied.error();
  if (context_.writers.count_changed_keys() != changed_keys) return std::string("a selected key was written");
  if (keys.empty()) return std::string();
  if (auto flushed = target_.flush(); !flushed) return flushed.error();
  return find_lagging_replica();
}

Result<std::string> Session::find_lagging_replica() {
  auto lagging = target_.find_unconfirmed(kReplicaTimeout);
  if (!lagging || lagging->empty()) return lagging;
  return fmt::format("a replica of the target {} does not confirm the writes", *lagging);
}

Result<std::string> Session::run_last_pass() {
  const bool is_fenced = context_.options.fences;
  if (auto polled = poll(LayoutCheck::kSlots); !polled) return polled.error();
  const CallCounts writes = list_writes();
  const bool had_watched_keys = watches_keys();
  const std::uint64_t changed_keys = context_.writers.count_changed_keys();
  const std::uint64_t evictions = source_.count_evictions();
  if (!source_.is_tracked() && writes != writes_before_scan_)
    return context_.console.fail(
        "the source was written during the scan, and does not report its changes. Stop all writers");
  static_cast<void>(copier_.take_abandoned());
  if (auto passed = feed_.await_barrier(); !passed) return passed.error();
  if (auto copied = copier_.copy_announced(feed_.take(SIZE_MAX), Large::kDefer); !copied)
    return copied.error();
  // Of these keys, the streams are not in the copier's list until they have been copied.
  const auto large = copier_.take_deferred(read_boot_clock());
  if (auto copied = copy_streams(); !copied) return copied.error();
  if (auto copied = copier_.copy_everywhere(large, Large::kCopy); !copied) return copied.error();
  if (auto copied = copy_libraries(context_, source_, target_, true); !copied) return copied.error();
  if (auto lagging = find_lagging_replica(); !lagging || !lagging->empty()) return lagging;
  if (auto polled = poll(LayoutCheck::kMigrations); !polled) return polled.error();
  if (list_writes() != writes || watches_keys() != had_watched_keys)
    return std::string("the source was written");
  if (auto cause = had_watched_keys ? check_selected_keys(changed_keys) : std::string();
      !cause || !cause->empty())
    return cause;
  if (auto current = check_successors(); !current) return current.error();
  if (copier_.take_abandoned()) return std::string("a large key has changed");
  if (auto holds = is_fenced ? fence_.verify() : Result<void>(); !holds) return holds.error();
  if (auto equal = source_.count_evictions() == evictions ? compare_counts() : Result<void>(); !equal)
    return equal.error();
  return std::string();
}

Result<std::string> Session::cut_over() {
  Result<void> ready = poll(LayoutCheck::kMigrations);
  if (ready) ready = check_successors();
  if (!ready) return ready.error();
  Result<bool> waited = catch_up();
  if (waited && *waited && !context_.options.fences) {
    context_.console.enter(State::kCutover);
    waited = await_writers();
  }
  if (!waited) return waited.error();
  if (!*waited) return std::string(kLapsed);
  if (context_.options.fences) ready = fence_.prepare(source_);
  if (!ready) return ready.error();
  // These steps can take long, so a worker may have started, or the operator may have left.
  if (auto polled = poll(LayoutCheck::kSlots); !polled) return polled.error();
  if (!have_workers_stopped()) return std::string("a worker has become active");
  if (context_.console.lapse_request("the copy has needed that long to catch up"))
    return std::string(kLapsed);
  seeks_workers_ = false;
  if (context_.options.fences) {
    fence_.record();
    ready = target_.write_marker();
    if (!ready) return ready.error();
    print_line("Fencing the source" + fence_.describe_undo(false));
    context_.console.enter(State::kCutover);
    has_fenced_ = true;
    ready = fence_.raise();
    if (ready) ready = fence_.verify();
    if (!ready) return ready.error();
  }
  auto obstacle = run_last_pass();
  if (!obstacle || !obstacle->empty()) return obstacle;
  // This is the last chance to notice a termination signal before clients may switch.
  if (auto alive = context_.console.wait(milliseconds{0}); !alive) return alive.error();
  if (auto removed = target_.remove_marker(); !removed) return removed.error();
  return obstacle;
}

Result<void> Session::scan() {
  if (!source_.is_tracked()) {
    // Only --cutover accepts such a source, so the request cannot lapse.
    Result<bool> stopped = await_workers();
    if (stopped) stopped = await_writers();
    if (!stopped) return stopped.error();
    seeks_workers_ = false;
  }
  writes_before_scan_ = list_writes();
  if (auto copied = copy_libraries(context_, source_, target_, false); !copied) return copied;
  if (auto scanned = scan_target(); !scanned) return scanned;
  if (auto scanned = scan_source(); !scanned) return scanned;
  return poll(LayoutCheck::kSlots);
}

Result<void> Session::run() {
  Console& console = context_.console;
  copier_.limit_rate(true);
  if (auto opened = open(); !opened || context_.options.is_dry_run) return opened;
  console.enter(State::kScanning);
  if (auto scanned = scan(); !scanned) return scanned;
  for (;;) {
    seeks_workers_ = false;
    copier_.limit_rate(true);
    console.lapse_request("the cutover has not succeeded");
    console.enter(State::kFollowing);
    while (!console.request().is_pending()) {
      if (auto followed = follow(); !followed) return followed;
    }
    const auto stopped = await_workers();
    if (!stopped) return stopped.error();
    if (!*stopped) continue;
    copier_.limit_rate(false);
    const auto obstacle = cut_over();
    if (!obstacle) return obstacle.error();
    if (obstacle->empty()) return {};
    if (*obstacle == kLapsed) continue;
    if (auto counted = context_.count_failed_cutover(Error(*obstacle), std::exchange(has_fenced_, false));
        !counted)
      return counted;
    if (auto lifted = fence_.lift(); !lifted) return lifted;
    print_warning(*obstacle + ", so the cutover starts again");
  }
}

}  // namespace skein::copy
