#include <skein/server/replication/takeover_request.h>

#include <initializer_list>
#include <string_view>
#include <utility>

#include <skein/resp/missing_right.h>
#include <skein/resp/request_text.h>

namespace skein {

namespace {

std::string encode(std::initializer_list<std::string_view> words) {
  std::string bytes;
  request_text::append(bytes, words);
  return bytes;
}

}  // namespace

std::shared_ptr<TakeoverRequest> TakeoverRequest::send(asio::io_context& loop, const Target& target,
                                                       std::function<void(const std::string&)> refused) {
  std::shared_ptr<TakeoverRequest> request(new TakeoverRequest(target, std::move(refused)));
  request->socket_ = std::make_shared<PrimarySocket>(loop, *request);
  request->socket_->connect(target.host, target.port, target.way, seconds{0});
  return request;
}

TakeoverRequest::TakeoverRequest(const Target& target, std::function<void(const std::string&)> refused)
    : refused_(std::move(refused)) {
  if (!target.password.empty()) {
    words_ += target.user.empty() ? encode({"AUTH", target.password})
                                  : encode({"AUTH", target.user, target.password});
    ++replies_wanted_;
  }
  words_ +=
      target.without_primary ? encode({"CLUSTER", "FAILOVER", "FORCE"}) : encode({"CLUSTER", "FAILOVER"});
}

void TakeoverRequest::drop() {
  refused_ = nullptr;
  if (socket_ != nullptr) socket_->drop();
  socket_.reset();
}

void TakeoverRequest::on_socket_up() {
  socket_->send(std::move(words_));
  socket_->read(buffer_);
}

void TakeoverRequest::on_socket_read(std::size_t bytes) {
  received_.append(buffer_.data(), bytes);
  for (std::size_t end = received_.find("\r\n"); end != std::string::npos; end = received_.find("\r\n")) {
    const std::string line = received_.substr(0, end);
    received_.erase(0, end + 2);
    --replies_wanted_;
    // What an open server says to a password is not worth giving up for.
    const bool refusal = line.starts_with('-') && !(replies_wanted_ > 0 && line.starts_with("-ERR AUTH"));
    if (refusal) {
      const std::string right = missing_right(line);
      return refuse(line.substr(1) +
                    (right.empty() ? "" : "; give masteruser the right " + right + " there"));
    }
    if (replies_wanted_ == 0) return;
  }
  if (socket_ != nullptr) socket_->read(buffer_);
}

void TakeoverRequest::on_socket_down(const std::string& why) { refuse(why); }

void TakeoverRequest::refuse(const std::string& why) {
  // Whoever is told may let go of this object.
  const auto self = shared_from_this();
  const auto refused = std::exchange(refused_, nullptr);
  drop();
  if (refused) refused(why);
}

}  // namespace skein
