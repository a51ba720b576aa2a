#include <skein/server/sentinel/sentinel_handover.h>

#include <utility>

#include <fmt/format.h>

namespace skein {

namespace {

// The reply timeout is short, because writes are paused meanwhile and another Sentinel may respond.
constexpr milliseconds kToAnswer{700};
constexpr milliseconds kAskAgain{20};
// Limits the elements in a reply. SENTINEL SLAVES returns about 25 fields per replica.
constexpr std::size_t kMostParts = 16384;

}  // namespace

void SentinelHandover::begin(sentinel::FailoverWish::Primary primary, MonoTime now, Done done) {
  left_ = watchers_.recent(now);
  primary_ = std::move(primary);
  done_ = std::move(done);
  later(milliseconds{0}, [this] { ask_next(); });
}

void SentinelHandover::drop() {
  ++timer_round_;
  timer_.cancel();
  if (connection_ != nullptr) std::exchange(connection_, nullptr)->close();
  wish_.reset();
  done_ = nullptr;
}

void SentinelHandover::ask_next() {
  if (left_.empty()) return end(Error("no Sentinel accepted the failover request"));
  const sentinel::Hello& hello = left_.front();
  log_.notice(fmt::format("Asking the Sentinel at {}:{} for a failover of '{}'", hello.host, hello.port,
                          hello.shard));
  wish_.emplace(hello.shard, primary_);
  connection_ = std::make_shared<SentinelConnection>(
      loop_.get_executor(),
      SentinelConnection::Hooks{.on_reply = [this](const Reply& reply) { take(wish_->on_reply(reply)); },
                                .on_closed = [this] { pass_over("the connection has failed"); }},
      kMostParts);
  connection_->open(hello.host, static_cast<std::uint16_t>(hello.port), settings_);
  start_reply_timeout();
  take(wish_->begin());
}

void SentinelHandover::take(sentinel::FailoverWish::Step step) {
  if (step.heir) {
    resignation_.sign(*step.heir);
    return end(*step.heir);
  }
  if (may_be_granted() != resignation_.is_signed())
    may_be_granted() ? resignation_.sign() : resignation_.withdraw();
  if (step.request.empty()) return pass_over(step.refusal);
  if (!step.is_repeated) return connection_->send(std::move(step.request));
  later(kAskAgain, [this, request = std::move(step.request)] {
    start_reply_timeout();
    connection_->send(request);
  });
}

void SentinelHandover::start_reply_timeout() {
  later(kToAnswer, [this] {
    if (!may_be_granted()) pass_over("the request timed out");
  });
}

void SentinelHandover::pass_over(const std::string& why) {
  const std::string said =
      fmt::format("the Sentinel at {}:{}: {}", left_.front().host, left_.front().port, why);
  if (may_be_granted()) return end(Error(said));
  log_.warning("Could not get a failover from " + said);
  std::exchange(connection_, nullptr)->close();
  left_.erase(left_.begin());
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
