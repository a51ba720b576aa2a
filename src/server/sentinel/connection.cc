#include <skein/server/sentinel/connection.h>

#include <array>
#include <utility>

#include <skein/resp/request_text.h>
#include <skein/sentinel/effects.h>

namespace skein {

namespace {

// An INFO has a few thousand bytes.
constexpr std::size_t kLongestReply = 1024UL * 1024;

}  // namespace

SentinelConnection::SentinelConnection(const asio::any_io_executor& executor, DialWay way, Hooks hooks,
                                       std::size_t most_parts)
    : hooks_(std::move(hooks)),
      dialer_(std::make_shared<Dialer>(executor, std::move(way))),
      stream_(executor),
      reader_(kLongestReply, most_parts) {}

void SentinelConnection::open(const std::string& host, std::uint16_t port) {
  dialer_->start(host, port, [self = shared_from_this()](DialEnd end, LoopStream stream, const std::string&) {
    if (self->is_closed_) return;
    end == DialEnd::kConnected ? self->on_connected(std::move(stream)) : self->fail();
  });
}

void SentinelConnection::on_connected(LoopStream stream) {
  stream_ = std::move(stream);
  for (const auto& words : std::exchange(waiting_, {})) write(words);
  flush();
  read_later();
}

void SentinelConnection::send(std::vector<std::string> words) {
  if (is_closed_) return;
  if (!stream_.is_open()) {
    waiting_.push_back(std::move(words));
    return;
  }
  write(words);
  flush();
}

void SentinelConnection::write(const std::vector<std::string>& words) {
  request_text::append_head(unsent_, '*', words.size());
  for (std::string word : words) {
    if (const std::size_t at = word.find(sentinel::kOwnIp); at != std::string::npos)
      word.replace(at, std::string_view(sentinel::kOwnIp).size(), stream_.local().ip);
    request_text::append_word(unsent_, word);
  }
}

void SentinelConnection::flush() {
  if (!sending_.empty() || unsent_.empty()) return;
  sending_ = std::exchange(unsent_, {});
  stream_.send({sending_}, [self = shared_from_this()](const asio::error_code& error) {
    if (self->is_closed_) return;
    if (error) return self->fail();
    self->sending_.clear();
    self->flush();
  });
}

void SentinelConnection::read_later() {
  stream_.when_readable([self = shared_from_this()](const asio::error_code& error) {
    if (self->is_closed_) return;
    error ? self->fail() : self->read();
  });
}

void SentinelConnection::read() {
  std::array<char, 16 * 1024> buffer;
  asio::error_code error;
  const std::size_t got = stream_.read(buffer, error);
  if (error && !would_block(error)) return fail();
  // An answer may lead to the end of this connection.
  const auto read = reader_.read({buffer.data(), got}, [&](const Reply& reply) {
    if (!is_closed_) hooks_.on_reply(reply);
  });
  if (is_closed_) return;
  read ? read_later() : fail();
}

void SentinelConnection::fail() {
  if (is_closed_) return;
  close();
  hooks_.on_closed();
}

void SentinelConnection::close() {
  if (std::exchange(is_closed_, true)) return;
  dialer_->cancel();
  stream_.close();
}

}  // namespace skein
