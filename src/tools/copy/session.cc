#include "session.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/checksums.h>
#include <skein/base/clock.h>

#include "library_copy.h"
#include "preflight.h"

namespace skein::copy {

namespace {

using Large = KeyCopier::Large;

constexpr milliseconds kPollInterval{500};
constexpr seconds kLargeKeyQuietTime{10};
constexpr seconds kWorkerQuietTime{5};
constexpr seconds kWriterQuietTime{2};
constexpr seconds kReplicaTimeout{2};

}  // namespace

Session::Session(Context& context, Fence& fence)
    : context_(context),
      fence_(fence),
      source_(context),
      target_(context),
      copier_(context, source_, target_, feed_, [this](milliseconds time) { return wait(time); }) {}

// A server may count a blocking command when it times out, which also happens behind the fence.
std::uint64_t Session::count_writes(bool with_blocking) const {
  return source_.count_calls([&](const std::string& name) {
    const CommandKind kind = context_.kinds[name];
    return kind.is_write && (with_blocking || !kind.is_blocking);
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
  const bool is_blocked = source_.has_blocked_clients();
  context_.workers.observe(source_.count_calls(is_blocking_pop), is_blocked, polled_at_);
  writers_.observe(count_writes(true), false, polled_at_);
  // A blocked XREADGROUP has created its consumer, but some servers count it only when it ends.
  if (std::exchange(silent_writes_, count_silent_writes()) != count_silent_writes() || is_blocked)
    may_streams_differ_ = true;
  update_estimate();
  context_.marker.shards = source_.describe_shards();
  return target_.write_marker();
}

Result<void> Session::wait(milliseconds time) {
  if (auto waited = context_.console.wait(std::min(time, kPollInterval)); !waited) return waited;
  return read_boot_clock() - polled_at_ >= kPollInterval ? poll(LayoutCheck::kSlots) : Result<void>();
}

// Tests the permissions for the fence, and lifts the fence of an interrupted copy, because a scan takes long.
Result<void> Session::check_fence() {
  if (!context_.options.fences) {
    if (!context_.marker.unfenced.empty())
      context_.console.warn_once(
          "if the interrupted copy has fenced the source, it stays fenced. Use --fence to lift that fence during the scan");
    return {};
  }
  auto able = fence_.prepare(source_);
  if (able) able = fence_.rehearse();
  if (!able && is_permanent(able.error()))
    return Error(
        able.error().message() +
        ". The source cannot be fenced. Allow that command, or omit --fence and stop the writers yourself");
  if (!able || !fence_.is_raised()) return able;
  print_line("Lifting the fence of the interrupted copy");
  return fence_.lift();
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
  if (auto safe = check_ends(context_, source_, target_); !safe) return safe;
  if (!context_.has_begun) {
    if (auto met = check_requirements(context_, source_, target_); !met) return met;
    if (auto able = check_fence(); !able) return able;
  }
  silent_writes_ = count_silent_writes();
  context_.has_begun = true;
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
        has_stray_keys_ |= std::erase_if(keys, [&](const auto& key) {
                             return &source_.nodes()[source_.owner_of(key)] != &node;
                           }) > 0;
        if (auto copied = copier_.copy(db, keys, Large::kCopy); !copied) return copied;
        if (++pages % kPagesPerRound != 0) return {};
        return copier_.copy_everywhere(feed_.take(kPagesPerRound * copier_.batch_size()), Large::kDefer);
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
  if (auto copied = copier_.copy_everywhere(keys, Large::kDefer); !copied) return copied;
  const auto quiet = copier_.take_deferred(read_boot_clock() - kLargeKeyQuietTime);
  if (auto copied = copier_.copy_everywhere(quiet, Large::kCopy); !copied) return copied;
  if (auto flushed = target_.flush(); !flushed) return flushed;
  return wait(keys.size() < most ? kPause : milliseconds{0});
}

Result<void> Session::follow_until(const std::function<bool()>& is_met, std::string_view reason) {
  if (!is_met() && !reason.empty()) print_line(reason);
  while (!is_met()) {
    if (auto followed = follow(); !followed) return followed;
  }
  return {};
}

Result<void> Session::await_workers() {
  if (auto polled = poll(LayoutCheck::kSlots); !polled) return polled;
  // With --cutover, a signal overrides the wait only if it comes after the message.
  const int first_signal = std::min(context_.console.cutover_signals(), 1);
  return follow_until(
      [&] {
        return context_.workers.has_lasted(kWorkerQuietTime) ||
               context_.console.cutover_signals() > first_signal;
      },
      "Waiting until no worker has used a blocking pop or a blocking stream read for 5 s. Stop the workers, because the "
      "cutover would lose or repeat their running jobs. Another SIGUSR1 ends this wait");
}

Result<void> Session::await_writers() {
  return follow_until([&] { return writers_.has_lasted(kWriterQuietTime); },
                      "Waiting until the source has had no writes for 2 s. Stop the writers");
}

Result<void> Session::copy_streams() {
  if (!std::exchange(may_streams_differ_, false)) return {};
  return copier_.copy_everywhere(copier_.list_streams(), Large::kCopy);
}

Result<void> Session::catch_up() {
  constexpr milliseconds kShortRound{50};
  constexpr int kMostRounds = 5;
  if (auto copied = copy_libraries(context_, source_, target_, false); !copied) return copied;
  if (auto copied = copier_.copy_everywhere(feed_.take(SIZE_MAX), Large::kDefer); !copied) return copied;
  const auto quiet = copier_.take_deferred(read_boot_clock() - seconds{1});
  if (auto copied = copier_.copy_everywhere(quiet, Large::kCopy); !copied) return copied;
  if (auto copied = copy_streams(); !copied) return copied;
  const MonoTime deadline = read_boot_clock() + context_.stall_timeout;
  for (int round = 1;; ++round) {
    const MonoTime began_at = read_boot_clock();
    if (auto copied = copier_.copy_everywhere(feed_.take(SIZE_MAX), Large::kDefer); !copied) return copied;
    if (auto waited = wait(milliseconds{0}); !waited) return waited;
    const auto lagging = target_.find_unconfirmed(kReplicaTimeout);
    if (!lagging) return lagging.error();
    if (lagging->empty() && (round >= kMostRounds || read_boot_clock() - began_at < kShortRound)) return {};
    if (lagging->empty()) continue;
    const std::string cause = fmt::format("a replica of the target {} does not confirm the writes", *lagging);
    if (read_boot_clock() > deadline) return context_.console.fail(cause);
    context_.console.warn_once("the cutover waits, because " + cause);
  }
}

// Checks the result by a means that does not depend on the invalidation messages. Keys that can expire are
// left out, because the two ends delete them at different times.
Result<void> Session::compare_counts() {
  const std::uint64_t at_source = source_.count_keys_without_expiry();
  const std::uint64_t at_target = target_.count_keys_without_expiry();
  if (at_source == at_target || has_stray_keys_ || copier_.has_seen_expiring_fields()) return {};
  const std::string cause =
      fmt::format("the source has {} keys without an expiry, but the target has {}", at_source, at_target);
  return ++context_.count_mismatches > 1 ? context_.console.fail(cause) : Error(cause);
}

Result<std::string> Session::run_last_pass() {
  const bool is_fenced = context_.options.fences;
  if (auto polled = poll(LayoutCheck::kSlots); !polled) return polled.error();
  const std::uint64_t writes = count_writes(!is_fenced);
  const std::uint64_t evictions = source_.count_evictions();
  if (!source_.is_tracked() && count_writes(true) != writes_before_scan_)
    return context_.console.fail(
        "the source was written during the scan, and does not report its changes. Stop all writers");
  static_cast<void>(copier_.take_abandoned());
  if (auto passed = feed_.await_barrier(); !passed) return passed.error();
  if (auto copied = copier_.copy_everywhere(feed_.take(SIZE_MAX), Large::kDefer); !copied)
    return copied.error();
  // Of these keys, the streams are not in the copier's list until they have been copied.
  const auto large = copier_.take_deferred(read_boot_clock());
  if (auto copied = copy_streams(); !copied) return copied.error();
  if (auto copied = copier_.copy_everywhere(large, Large::kCopy); !copied) return copied.error();
  if (auto copied = copy_libraries(context_, source_, target_, true); !copied) return copied.error();
  const auto lagging = target_.find_unconfirmed(kReplicaTimeout);
  if (!lagging) return lagging.error();
  if (!lagging->empty())
    return fmt::format("a replica of the target {} does not confirm the writes", *lagging);
  if (auto polled = poll(LayoutCheck::kMigrations); !polled) return polled.error();
  if (count_writes(!is_fenced) != writes) return std::string("the source was written");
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
  if (ready) ready = catch_up();
  if (!ready) return ready.error();
  if (context_.options.fences) {
    ready = fence_.prepare(source_);
    if (ready) fence_.record();
    if (ready) ready = target_.write_marker();
    if (!ready) return ready.error();
    print_line("Fencing the source" + fence_.describe_undo(false));
    context_.console.enter(State::kCutover);
    has_fenced_ = true;
    ready = fence_.raise();
    if (ready) ready = fence_.verify();
  } else {
    context_.console.enter(State::kCutover);
    ready = await_writers();
  }
  if (!ready) return ready.error();
  auto obstacle = run_last_pass();
  if (!obstacle || !obstacle->empty()) return obstacle;
  // This is the last chance to notice a termination signal before clients may switch.
  if (auto waited = context_.console.wait(milliseconds{0}); !waited) return waited.error();
  if (auto removed = target_.remove_marker(); !removed) return removed.error();
  return obstacle;
}

Result<void> Session::run() {
  const CopyOptions& options = context_.options;
  Console& console = context_.console;
  copier_.limit_rate(options.keys_per_second);
  if (auto opened = open(); !opened) return opened;
  console.enter(State::kScanning);
  if (auto stopped = source_.is_tracked() ? Result<void>() : await_writers(); !stopped) return stopped;
  writes_before_scan_ = count_writes(true);
  if (auto copied = copy_libraries(context_, source_, target_, false); !copied) return copied;
  if (auto scanned = scan_target(); !scanned) return scanned;
  if (auto scanned = scan_source(); !scanned) return scanned;
  if (auto polled = poll(LayoutCheck::kSlots); !polled) return polled;
  for (;;) {
    console.enter(State::kFollowing);
    const auto is_requested = [&] { return options.cuts_over_at_once || console.cutover_signals() > 0; };
    if (auto requested = follow_until(is_requested, ""); !requested) return requested;
    if (auto stopped = await_workers(); !stopped) return stopped;
    copier_.limit_rate(std::nullopt);
    const auto obstacle = cut_over();
    if (!obstacle) return obstacle.error();
    if (obstacle->empty()) return {};
    if (auto counted = context_.count_failed_cutover(Error(*obstacle), std::exchange(has_fenced_, false));
        !counted)
      return counted;
    if (auto lifted = fence_.lift(); !lifted) return lifted;
    print_warning(*obstacle + ", so the cutover starts again");
  }
}

}  // namespace skein::copy
