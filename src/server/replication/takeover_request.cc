#include <skein/server/replication/takeover_request.h>

#include <string_view>
#include <utility>

#include <skein/resp/missing_right.h>
#include <skein/resp/request_text.h>

namespace skein {

std::shared_ptr<TakeoverRequest> TakeoverRequest::send(asio::io_context& loop, const Target& target,
                                                       std::function<void(const std::string&)> refused) {
  std::shared_ptr<TakeoverRequest> request(new TakeoverRequest);
  request->refused_ = std::move(refused);
  request->client_ = std::make_shared<RespClient>(loop.get_executor(), request.get());
  std::string bytes;
  if (!target.password.empty()) {
    target.user.empty() ? request_text::append(bytes, {"AUTH", target.password})
                        : request_text::append(bytes, {"AUTH", target.user, target.password});
    ++request->replies_wanted_;
  }
  target.without_primary ? request_text::append(bytes, {"CLUSTER", "FAILOVER", "FORCE"})
                         : request_text::append(bytes, {"CLUSTER", "FAILOVER"});
  request->client_->send(bytes);
  request->client_->connect(target.host, target.port, target.way);
  return request;
}

void TakeoverRequest::on_socket_read(std::string_view bytes) {
  received_ += bytes;
  for (std::size_t end = received_.find("\r\n"); end != std::string::npos; end = received_.find("\r\n")) {
    const std::string line = received_.substr(0, end);
    received_.erase(0, end + 2);
    --replies_wanted_;
    // A server without a password rejects AUTH but still executes the next command.
    const bool refusal = line.starts_with('-') && !(replies_wanted_ > 0 && line.starts_with("-ERR AUTH"));
    if (refusal) {
      const std::string right = missing_right(line);
      return on_socket_down(line.substr(1) + (right.empty() ? "" : "; grant masteruser " + right + " there"));
    }
    if (replies_wanted_ == 0) return;
  }
  client_->read(buffer_);
}

void TakeoverRequest::on_socket_down(const std::string& why) {
  client_->close();
  // The callback is moved out first, because it may destroy this object.
  std::exchange(refused_, nullptr)(why);
}

}  // namespace skein
