#include "peer_question.h"

#include <utility>

#include <skein/replication/peer_verdict.h>

namespace skein {

namespace {

// The timeout is short because the replica is waiting for its sync. It is known to be up, so a timeout
// usually means a firewall. Time is counted in ticks, so that one slow command on this node cannot use it all
// up and make the replica look like an old version.
constexpr milliseconds kPeerTick{100};
constexpr int kPeerTicks = 10;

}  // namespace

void PeerQuestion::ask(const asio::ip::tcp::endpoint& address, const DialWay& way, Done done) {
  done_ = std::move(done);
  count_down(kPeerTicks);
  client_->send(peer_question());
  client_->connect(address.address().to_string(), address.port(), way);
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
  timer_.cancel();
  client_->close();
}

void PeerQuestion::on_socket_read(std::string_view bytes) {
  answer_ += bytes;
  answer_.size() < buffer_.size() ? client_->read(buffer_) : end();
}

void PeerQuestion::end() {
  const Done done = std::move(done_);
  cancel();
  if (done) done(judge_peer_answer(answer_));
}

}  // namespace skein
