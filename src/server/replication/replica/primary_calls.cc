#include <skein/server/replication/primary_calls.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <utility>

#include <fmt/format.h>

#include <skein/command/handling/room.h>
#include <skein/dispatch/stream_calls.h>
#include <skein/resp/request_text.h>
#include <skein/session/watch.h>

namespace skein {

namespace {

constexpr std::size_t kRead = 64 * 1024;
constexpr std::size_t kBuffer = 2 * kRead;
// An input buffer that grew beyond this size is freed once it is empty.
constexpr std::size_t kKept = 1024 * 1024;
// Errors are rate limited so that a replicated command that always fails cannot fill the disk with log lines.
constexpr int kErrorsPerSecond = 10;
// If a second replicated write fails within this time, the full sync after the first did not fix the cause.
constexpr seconds kFailsAgainWithin{3600};

}  // namespace

PrimaryCalls::PrimaryCalls(Parts parts, std::function<void()> closed)
    : parts_(std::move(parts)),
      closed_(std::move(closed)),
      session_(std::make_unique<Session>(0, this)),
      batch_(parts_.keyspace, parts_.facts) {
  parts_.facts.primary_keeps_emptied_root = [this](std::string_view key) { return keep_emptied_root(key); };
}

PrimaryCalls::~PrimaryCalls() {
  parts_.facts.primary_keeps_emptied_root = nullptr;
  forget();
}

void PrimaryCalls::begin_session(std::uint64_t id) {
  SKEIN_ASSERT(!running_);
  forget();
  const int db = session_->db;
  session_ = std::make_unique<Session>(id, this);
  session_->db = db;
  session_->is_primary_link = true;
}

std::span<char> PrimaryCalls::room() {
  std::size_t wanted = kRead;
  // Grow by at most the amount already received, so that a huge declared bulk length alone allocates nothing.
  if (parser_.in_request() && parser_.wanted() > end_ - parsed_) {
    wanted = std::max(wanted, std::min(parser_.wanted() - (end_ - parsed_), end_ - parsed_));
  }
  make_room(wanted);
  return {bytes_.get() + end_, capacity_ - end_};
}

void PrimaryCalls::append(std::string_view bytes) {
  make_room(bytes.size());
  std::memcpy(bytes_.get() + end_, bytes.data(), bytes.size());
  commit(bytes.size());
}

void PrimaryCalls::make_room(std::size_t bytes) {
  if (logged_ == end_) {
    logged_ = executed_ = parsed_ = end_ = 0;
    if (capacity_ > kKept && bytes <= kBuffer) {
      bytes_.reset();
      capacity_ = 0;
    }
  }
  if (capacity_ - end_ >= bytes) return;
  const std::size_t used = end_ - logged_;
  if (used + bytes > capacity_) {
    const std::size_t larger = std::max({kBuffer, used + bytes, capacity_ + capacity_ / 2});
    auto moved = std::make_unique_for_overwrite<char[]>(larger);
    if (used != 0) std::memcpy(moved.get(), bytes_.get() + logged_, used);
    bytes_ = std::move(moved);
    capacity_ = larger;
  } else {
    std::memmove(bytes_.get(), bytes_.get() + logged_, used);
  }
  executed_ -= logged_;
  parsed_ -= logged_;
  end_ -= logged_;
  logged_ = 0;
}

bool PrimaryCalls::gather() {
  // A high bulk limit is safe, because memory is allocated only as the bytes arrive.
  const RequestLimits limits{.max_bulk = longest_string(parts_.settings, CallOrigin::kPrimary)};
  batch_begins_at_ = parsed_;
  while (!batch_.is_full()) {
    const std::string_view input{bytes_.get() + parsed_, end_ - parsed_};
    if (input.empty()) break;
    // Any other first byte would start an inline command, and the parser never finds the end of one that
    // contains a NUL.
    if (!parser_.in_request() && std::string_view{"*\r\n"}.find(input[0]) == std::string_view::npos) {
      damage_ = "bytes that begin no command";
      return false;
    }
    const std::size_t first = batch_.arguments().size();
    const auto status = parser_.parse(input, limits, batch_.arguments());
    if (status == RequestParser::Status::kNeedMore) break;
    if (status == RequestParser::Status::kError) {
      damage_ = parser_.error().substr(parser_.error().find(' ') + 1);
      return false;
    }
    if (status == RequestParser::Status::kRequest) {
      if (parser_.was_inline()) {
        damage_ = "an inline command, which no primary sends";
        return false;
      }
      Prepared& request = batch_.add(*session_, first, parsed_ + parser_.consumed()).request;
      parts_.dispatcher.prepare_original(request, session_->db);
      damage_ = refuse_in_stream(request, "which no primary sends");
      if (primary_.is_valkey_or_older_skein && request.command != nullptr && request.command->module)
          [[unlikely]] {
        damage_ = fmt::format(
            "'{}' from Valkey, whose commands for {} have other effects than Redis's and cannot be replicated",
            request.command->name, kBuiltinModules[*request.command->module].values);
      }
      if (!damage_.empty()) {
        const bool is_harmless = is_ignored_in_stream(request.arguments);
        batch_.drop_last();
        if (!is_harmless) return false;
        damage_.clear();
        // Replica-only ranges must be recorded in stream order, so run the pending batch first and parse this
        // request again afterwards.
        if (!batch_.empty()) return has_work_ = true;
        batch_begins_at_ = parsed_ + parser_.consumed();
        note_aside(parsed_, batch_begins_at_);
      }
    } else if (input.substr(0, parser_.consumed()).find_first_not_of("\r\n") != std::string_view::npos) {
      // An empty array is treated as corruption, because skipping it would still advance the replication
      // offset.
      damage_ = "a request without words, which no primary sends";
      return false;
    }
    parsed_ += parser_.consumed();
  }
  has_work_ = batch_.is_full() && parsed_ < end_;
  return true;
}

bool PrimaryCalls::run_batch() {
  if ((parts_.facts.gates & gate::kDisk) != 0) [[unlikely]]
    judge_unkept();
  batch_.start();
  parts_.dispatcher.begin_batch();
  bool follows = true;
  for (std::size_t i = 0; i < batch_.size(); ++i) {
    batch_.fetch_ahead(i);
    const RequestBatch::Item& item = batch_[i];
    session_->last_command = item.request.command;
    if (item.request.command->traits.is_for_replicas) [[unlikely]]
      note_aside(i == 0 ? batch_begins_at_ : batch_[i - 1].end, item.end);
    if (!told_of_producers_ && names_producer(item.request)) [[unlikely]]
      tell_of_producers();
    if (primary_.keeps_emptied_root && item.request.command->module && item.request.command->is(flag::kWrite))
        [[unlikely]] {
      apply_for_redis_stack(item.request, i == 0 ? batch_begins_at_ : batch_[i - 1].end, item.end);
    } else {
      parts_.dispatcher.apply(*session_, item.request);
    }
    if (!parts_.dispatcher.failures().empty()) [[unlikely]]
      follows = goes_on_after_failures();
    if (abandoned_ || !follows) break;
    if (session_->transaction == nullptr) executed_ = item.end;
    if (session_->closing) break;
  }
  session_->suspended.reset();
  session_->output().clear();
  batch_.finish();
  batch_.clear();
  return follows;
}

PrimaryCalls::Outcome PrimaryCalls::run(microseconds budget) {
  const Ticks until =
      read_ticks() + static_cast<Ticks>(parts_.facts.ticks_per_micro * static_cast<double>(budget.count()));
  running_ = true;
  session_->last_active = parts_.facts.now.mono;
  Outcome outcome = Outcome::kHungry;
  for (;;) {
    // After CLIENT KILL has closed this session, nothing more is parsed. The primary resends the rest after
    // the reconnect.
    const bool sound = session_->closing || gather();
    if (!batch_.empty() && !run_batch() && !abandoned_) {
      // The failed command is not added to the replication log, because it would also fail on sub-replicas
      // and when the AOF is loaded.
      note_executed();
      outcome = Outcome::kFailed;
      break;
    }
    if (abandoned_ || session_->closing) {
      // Advance the offset past the executed commands, so that the primary does not resend them.
      if (!abandoned_) note_executed();
      outcome = Outcome::kAbandoned;
      break;
    }
    // Empty lines also count towards the replication offset.
    if (session_->transaction == nullptr) executed_ = parsed_;
    note_executed();
    if (!sound) {
      outcome = Outcome::kDamaged;
      break;
    }
    if (!has_work_) break;
    if (parts_.dispatcher.ticks() >= until) {
      outcome = Outcome::kMore;
      break;
    }
  }
  running_ = false;
  if (std::exchange(abandoned_, false)) reset();
  return outcome;
}

// Marks a range of the input as not for the AOF. The range reaches the replication log only together with its
// bytes, because input that is dropped before then is resent by the primary.
void PrimaryCalls::note_aside(std::size_t from, std::size_t to) {
  const auto place = [&](std::size_t at) {
    return parts_.log.end() + (static_cast<std::int64_t>(at) - static_cast<std::int64_t>(logged_));
  };
  asides_.push_back({place(from), place(to)});
}

// Applies a module command, and records its position for keep_emptied_root(). A queued command runs later, on
// a copy of its arguments.
void PrimaryCalls::apply_for_redis_stack(const Prepared& request, std::size_t from, std::size_t to) {
  note_aside(from, to);
  asides_.back().key = request.arguments[1].data();
  const Transaction* const transaction = session_->transaction.get();
  const std::size_t queued = transaction != nullptr ? transaction->calls.size() : 0;
  parts_.dispatcher.apply(*session_, request);
  if (transaction != nullptr && transaction->calls.size() > queued)
    asides_.back().key = transaction->calls.back().arguments[1].data();
}

// The AOF gets JSON.CLEAR in place of the JSON.DEL, which would delete the key when the AOF is loaded.
bool PrimaryCalls::keep_emptied_root(std::string_view key) {
  const auto command = std::find_if(asides_.rbegin(), asides_.rend(),
                                    [&](const Aside& aside) { return aside.key == key.data(); });
  if (!running_ || command == asides_.rend()) return false;
  request_text::append(command->instead, {"JSON.CLEAR", key, "$"});
  return true;
}

void PrimaryCalls::note_executed() {
  if (executed_ == logged_) return;
  const ReplOffset end = parts_.log.end() + static_cast<std::int64_t>(executed_ - logged_);
  while (!asides_.empty() && asides_.front().to <= end) {
    Aside& aside = asides_.front();
    if (parts_.log.asides() != nullptr && (aside.key == nullptr || !aside.instead.empty()))
      parts_.log.asides()->add(aside.from, aside.to, std::move(aside.instead));
    if (aside.key == nullptr) parts_.log.note_no_writes(aside.from, aside.to);
    asides_.pop_front();
  }
  parts_.log.append({bytes_.get() + logged_, executed_ - logged_});
  logged_ = executed_;
}

bool PrimaryCalls::goes_on_after_failures() {
  for (const FailedCall& failed : parts_.dispatcher.failures()) {
    log_error(failed);
    const FailureVerdict verdict = classify_failure(failed);
    if (verdict == FailureVerdict::kHarmless) continue;
    if (verdict != FailureVerdict::kDataDiffer || !bears_difference()) {
      damage_ = describe_failure(failed);
      return false;
    }
    ++lacking_writes_;
  }
  return true;
}

bool PrimaryCalls::bears_difference() {
  if (may_diverge(parts_.settings)) return true;
  const MonoTime now = parts_.facts.now.mono;
  const auto before = std::exchange(differed_at_, now);
  if (!before || now - *before > kFailsAgainWithin) return false;
  if (lacking_writes_ == 0) {
    parts_.logger.warning(
        "Replicated writes still fail after a full sync, because the keys hold different data here. This replica skips "
        "those writes. If its primary is itself a replica that is writable or evicts keys, replicate the top primary instead.");
  }
  return true;
}

void PrimaryCalls::tell_of_producers() {
  told_of_producers_ = true;
  parts_.logger.warning(
      "The primary's clients use XADD with IDMP or IDMPAUTO. This replica stores the entries but drops their "
      "idempotency IDs, and it will reject those options if it is promoted.");
}

void PrimaryCalls::log_error(const FailedCall& failed) {
  if (error_window_.next(parts_.facts.now.mono)) errors_logged_ = 0;
  if (++errors_logged_ > kErrorsPerSecond) return;
  parts_.logger.warning(fmt::format(
      "== CRITICAL == This replica is sending an error to its master: '{}' after processing the command '{}'",
      parts_.settings.hide_user_data_from_log ? failed.error.substr(0, failed.error.find(' ')) : failed.error,
      failed.command->name));
  if (parts_.settings.replica_read_only &&
      parts_.settings.propagation_error_behavior != PropagationErrors::kIgnore)
    std::abort();
}

void PrimaryCalls::judge_unkept() {
  if (parts_.facts.file_is_replaced) return;
  const bool writes = std::any_of(batch_.begin(), batch_.end(), [](const RequestBatch::Item& item) {
    return item.request.command->is(flag::kWrite);
  });
  if (!writes) return;
  const std::string why =
      parts_.facts.file_trouble.empty() ? "the last snapshot has failed" : parts_.facts.file_trouble;
  if (!parts_.settings.replica_ignore_disk_write_errors && !parts_.survives_disk_errors()) {
    parts_.logger.warning(
        fmt::format("This replica cannot persist its primary's writes: {}. Exiting because "
                    "'replica-ignore-disk-write-errors' is no.",
                    why));
    std::_Exit(1);
  }
  if (!disk_error_log_.next(parts_.facts.now.mono)) return;
  parts_.logger.warning(
      fmt::format("This replica cannot persist its primary's writes and applies them in memory only: {}",
                  why));
}

void PrimaryCalls::forget() {
  asides_.clear();
  discard_transaction(*session_);
  if (session_->watch_table != nullptr) session_->watch_table->unwatch_all(*session_);
  session_->suspended.reset();
  session_->output().clear();
  session_->closing = false;
}

// The selected database is kept, because the primary does not repeat SELECT after a partial resync.
void PrimaryCalls::reset() {
  if (running_) {
    abandoned_ = true;
    return;
  }
  forget();
  parser_.start_over();
  batch_.clear();
  has_work_ = false;
  logged_ = executed_ = parsed_ = end_ = 0;
  bytes_.reset();
  capacity_ = 0;
}

void PrimaryCalls::close(bool) {
  session_->closing = true;
  if (!running_) closed_();
}

Peer::InputFigures PrimaryCalls::input_figures() const { return {end_ - executed_, capacity_}; }

}  // namespace skein
