#include <skein/server/sentinel/sentinel_handover.h>

#include <utility>

#include <fmt/format.h>

namespace skein {

namespace {

// The reply timeout is short, because writes are paused meanwhile and another Sentinel may respond.
constexpr milliseconds kReplyTimeout{700};
constexpr milliseconds kHandoverPollInterval{20};
// Limits the elements in a reply. SENTINEL SLAVES returns about 25 fields per replica.
constexpr std::size_t kMostParts = 16384;

}  // namespace

void SentinelHandover::begin(sentinel::FailoverRequester::Primary primary, MonoTime now, Done done) {
  remaining_ = watchers_.recent(now);
  primary_ = std::move(primary);
  done_ = std::move(done);
  later(milliseconds{0}, [this] { ask_next(); });
}

void SentinelHandover::drop() {
  ++timer_round_;
  timer_.cancel();
  if (connection_ != nullptr) std::exchange(connection_, nullptr)->close();
  request_.reset();
  done_ = nullptr;
}

void SentinelHandover::ask_next() {
  if (remaining_.empty()) return end(Error("no Sentinel accepted the failover request"));
  const sentinel::Hello& hello = remaining_.front();
  log_.notice(fmt::format("Asking the Sentinel at {}:{} for a failover of '{}'", hello.host, hello.port,
                          hello.shard));
  request_.emplace(hello.shard, primary_);
  connection_ = std::make_shared<SentinelConnection>(
      loop_.get_executor(),
      SentinelConnection::Hooks{.on_reply = [this](const Reply& reply) { take(request_->on_reply(reply)); },
                                .on_closed = [this](const std::string& why) { skip_sentinel(why); }},
      kMostParts);
  connection_->open(hello.host, static_cast<std::uint16_t>(hello.port), settings_);
  start_reply_timeout();
  take(request_->begin());
}

void SentinelHandover::take(sentinel::FailoverRequester::Step step) {
  if (step.promoted) {
    write_fence_.on_promoted(*step.promoted);
    return end(*step.promoted);
  }
  if (may_be_granted() != write_fence_.is_armed())
    may_be_granted() ? write_fence_.arm(remaining_.front().run_id, primary_.complete) : write_fence_.disarm();
  if (step.request.empty() && may_be_granted()) write_fence_.on_aborted();
  if (step.request.empty()) return skip_sentinel(step.refusal);
  if (!step.is_repeated) return connection_->send(std::move(step.request));
  later(kHandoverPollInterval, [this, request = std::move(step.request)] {
    start_reply_timeout();
    connection_->send(request);
  });
}

void SentinelHandover::start_reply_timeout() {
  later(kReplyTimeout, [this] {
    if (!may_be_granted()) skip_sentinel("the request timed out");
  });
}

void SentinelHandover::skip_sentinel(const std::string& why) {
  const std::string reason =
      fmt::format("the Sentinel at {}:{}: {}", remaining_.front().host, remaining_.front().port, why);
  if (may_be_granted()) return end(Error(reason));
  log_.warning("Could not get a failover from " + reason);
  std::exchange(connection_, nullptr)->close();
  remaining_.erase(remaining_.begin());
  later(milliseconds{0}, [this] { ask_next(); });
}

void SentinelHandover::later(milliseconds delay, std::function<void()> act) {
  timer_.expires_after(delay);
  timer_.async_wait([this, round = ++timer_round_, act = std::move(act)](const asio::error_code& cancelled) {
    if (!cancelled && round == timer_round_) act();
  });
}

void SentinelHandover::end(const Result<sentinel::Address>& outcome) {
  const Done done = std::move(done_);
  drop();
  done(outcome);
}

}  // namespace skein
