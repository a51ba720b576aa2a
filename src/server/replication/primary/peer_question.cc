#include "peer_question.h"

#include <array>
#include <utility>

#include <skein/replication/peer_verdict.h>

namespace skein {

namespace {

// The replica has just spoken, so it is a firewall that makes this time pass; the replica waits meanwhile.
// Counted in ticks: a slow command here must not make the replica count as an old one.
constexpr milliseconds kPeerTick{100};
constexpr int kPeerTicks = 10;
constexpr std::size_t kLongestPeerAnswer = 1024;

}  // namespace

PeerQuestion::PeerQuestion(const asio::any_io_executor& executor, const DialWay& way)
    : dialer_(std::make_shared<Dialer>(executor, way)),
      stream_(executor),
      timer_(executor),
      question_(peer_question()) {}

void PeerQuestion::ask(const asio::ip::tcp::endpoint& place, Done done) {
  done_ = std::move(done);
  count_down(kPeerTicks);
  dialer_->start({place}, [self = shared_from_this()](DialEnd end, LoopStream stream, const std::string&) {
    if (end != DialEnd::kConnected) return self->end();
    self->stream_ = std::move(stream);
    self->stream_.send({self->question_}, [self](const asio::error_code& error) {
      error || !self->done_ ? self->end() : self->read();
    });
  });
}

void PeerQuestion::count_down(int ticks) {
  if (ticks == 0) return end();
  timer_.expires_after(kPeerTick);
  timer_.async_wait([self = shared_from_this(), ticks](const asio::error_code& error) {
    if (!error && self->done_) self->count_down(ticks - 1);
  });
}

void PeerQuestion::cancel() {
  done_ = nullptr;
  dialer_->cancel();
  timer_.cancel();
  stream_.close();
}

void PeerQuestion::read() {
  std::array<char, kLongestPeerAnswer> bytes;
  asio::error_code error;
  while (!error && answer_.size() < kLongestPeerAnswer)
    answer_.append(bytes.data(), stream_.read(bytes, error));
  if (error != asio::error::would_block) return end();
  stream_.when_readable([self = shared_from_this()](const asio::error_code& failed) {
    failed || !self->done_ ? self->end() : self->read();
  });
}

void PeerQuestion::end() {
  const Done done = std::move(done_);
  cancel();
  if (done) done(judge_peer_answer(answer_));
}

}  // namespace skein
