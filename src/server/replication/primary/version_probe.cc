#include "version_probe.h"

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

void VersionProbe::ask(const asio::ip::tcp::endpoint& address, const DialWay& way, Done done) {
  done_ = std::move(done);
  count_down(kPeerTicks);
  client_->send(encode_version_probe());
  client_->connect(address.address().to_string(), address.port(), way);
}

void VersionProbe::count_down(int ticks) {
  if (ticks == 0) return end();
  timer_.expires_after(kPeerTick);
  timer_.async_wait([self = shared_from_this(), ticks](const asio::error_code& error) {
    if (!error && self->done_) self->count_down(ticks - 1);
  });
}

void VersionProbe::cancel() {
  done_ = nullptr;
  timer_.cancel();
  client_->close();
}

void VersionProbe::on_socket_read(std::string_view bytes) {
  answer_ += bytes;
  answer_.size() < buffer_.size() ? client_->read(buffer_) : end();
}

void VersionProbe::end() {
  const Done done = std::move(done_);
  cancel();
  if (done) done(parse_version_probe(answer_));
}

}  // namespace skein
