#include <skein/net/tls.h>

#include <utility>

#include <asio/post.hpp>

#include "tls_handshake.h"
#include "tls_handshake_thread.h"

namespace skein {

namespace {
constexpr const char* kNoCertificates = "no certificates are loaded";
}  // namespace

asio::execution_context::id Tls::id;

Tls& Tls::of(const asio::any_io_executor& executor) {
  Tls& tls = asio::use_service<Tls>(asio::query(executor, asio::execution::context));
  if (!tls.executor_) tls.executor_ = executor;
  return tls;
}

Tls::Tls(asio::execution_context& loop) : service(loop) {}
Tls::~Tls() = default;

// Destroying a pending callback may call cancel(), so `lanes_` is emptied before the threads are destroyed.
void Tls::shutdown() { const auto ending = std::exchange(lanes_, {}); }

std::uint64_t Tls::shake_hands(Lane lane, ByteStream stream, HandshakeOptions options, Done done) {
  std::unique_ptr<HandshakeThread>& thread = lanes_.at(static_cast<std::size_t>(lane));
  std::string why;
  if (context_ == nullptr) {
    why = kNoCertificates;
  } else if (thread == nullptr) {
    auto started = HandshakeThread::start(executor_);
    if (started) thread = std::move(*started);
    if (!started) why = started.error().message();
  }
  if (!why.empty()) {
    asio::post(executor_, [done = std::move(done), why] { done({.why = why}); });
    return 0;
  }
  const std::size_t most = options.most_waiting;
  return thread->add(Handshake(std::move(stream), context_, std::move(options)), most, std::move(done));
}

void Tls::cancel(Lane lane, std::uint64_t number) {
  if (const auto& thread = lanes_.at(static_cast<std::size_t>(lane))) thread->cancel(number);
}

HandshakeResult Tls::handshake_blocking(ByteStream stream, const std::string& host, MonoTime deadline) const {
  if (context_ == nullptr) return {.why = kNoCertificates};
  Handshake handshake(std::move(stream), context_, {.host = host});
  for (auto needs = handshake.step(); needs != Handshake::Needs::kNothing; needs = handshake.step()) {
    const ByteStream& socket = handshake.stream();
    if (needs == Handshake::Needs::kInput ? socket.wait_readable(deadline) : socket.wait_writable(deadline))
      continue;
    handshake.abort("timed out");
    break;
  }
  return handshake.take_outcome();
}

Tls::Stats Tls::stats() const {
  Stats sum;
  for (const auto& lane : lanes_) {
    if (lane != nullptr) lane->add_stats(sum);
  }
  return sum;
}

void Tls::reset_statistics() {
  for (const auto& lane : lanes_) {
    if (lane != nullptr) lane->reset_statistics();
  }
}

}  // namespace skein
