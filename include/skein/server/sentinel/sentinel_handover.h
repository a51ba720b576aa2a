// Lets a primary that is shutting down request a failover. It asks one Sentinel after another until one
// accepts.
//
// This class owns the connection and the timeouts; skein/sentinel/failover_requester.h decides which commands
// to send. The node never promotes a replica itself.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/base/result.h>
#include <skein/config/settings.h>
#include <skein/sentinel/failover_requester.h>
#include <skein/server/log/log.h>
#include <skein/server/sentinel/connection.h>
#include <skein/server/sentinel/write_fence.h>

namespace skein {

class SentinelHandover {
 public:
  // Receives the new primary's address, or the reason for the failure. It is called once, and never from
  // inside begin().
  using Done = std::function<void(const Result<sentinel::Address>&)>;

  SentinelHandover(asio::io_context& loop, const Settings& settings, Log& logger)
      : loop_(loop), settings_(settings), log_(logger), timer_(loop), write_fence_(settings) {}
  ~SentinelHandover() { drop(); }

  [[nodiscard]] sentinel::KnownSentinels& watchers() { return watchers_; }
  [[nodiscard]] WriteFence& write_fence() { return write_fence_; }
  [[nodiscard]] const WriteFence& write_fence() const { return write_fence_; }
  void begin(sentinel::FailoverRequester::Primary primary, MonoTime now, Done done);
  // Cancels the handover without calling the completion callback.
  void drop();
  [[nodiscard]] bool is_under_way() const { return static_cast<bool>(done_); }

 private:
  [[nodiscard]] bool may_be_granted() const { return request_ && request_->may_be_granted(); }
  void ask_next();
  void take(sentinel::FailoverRequester::Step step);
  void start_reply_timeout();
  void skip_sentinel(const std::string& why);
  void later(milliseconds delay, std::function<void()> act);
  void end(const Result<sentinel::Address>& outcome);

  asio::io_context& loop_;
  const Settings& settings_;
  Log& log_;
  asio::steady_timer timer_;
  // Incremented whenever the timer is set or cancelled, so that a stale handler that asio has already queued
  // does nothing.
  std::uint64_t timer_round_ = 0;
  sentinel::KnownSentinels watchers_;
  std::vector<sentinel::Hello> remaining_;  // The Sentinels still to ask. The first is the current one.
  sentinel::FailoverRequester::Primary primary_;
  WriteFence write_fence_;
  std::optional<sentinel::FailoverRequester> request_;
  std::shared_ptr<SentinelConnection> connection_;
  Done done_;
};

}  // namespace skein
