#include <skein/net/dialer.h>

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <system_error>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/base/link_rejection.h>
#include <skein/net/socket_options.h>
#include <skein/net/tls.h>

namespace skein {

using asio::ip::tcp;

namespace {
// So long the first try of an address may take where there are others: a packet round the world, as RFC 8305
// has it.
constexpr milliseconds kHaste{250};

// To call from; empty: the system's choice.
void bind_to(LoopStream::Socket& socket, const std::string& source, asio::error_code& error) {
  if (source.empty()) return;
  const auto own = asio::ip::make_address(source, error);
  if (!error) socket.bind(tcp::endpoint(own, 0), error);
}

// Asked of the lookup's thread, which goes on alone when it takes too long. Nothing: too late.
std::optional<NameLookup::Places> look_up_now(const std::string& host, std::uint16_t port,
                                              MonoTime deadline) {
  asio::error_code not_an_address;
  const auto address = asio::ip::make_address(host, not_an_address);
  if (!not_an_address) return NameLookup::Places{tcp::endpoint(address, port)};
  asio::io_context loop{1};
  NameLookup lookup(loop.get_executor());
  std::optional<NameLookup::Places> found;
  lookup.start(host, port, [&](NameLookup::Places places, const std::string&) { found = std::move(places); });
  loop.run_for(std::max<nanoseconds>(deadline - read_boot_clock(), nanoseconds{0}));
  return found;
}

DialledNow not_connected(int error) {
  return {DialEnd::kNoConnection, {}, std::system_category().message(error)};
}

DialledNow connect_now(const tcp::endpoint& there, const std::string& source, MonoTime deadline) {
  const int descriptor = ::socket(there.protocol().family(), SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return not_connected(errno);
  ByteStream stream(descriptor);
  SocketOptions(descriptor).set_no_delay(true);
  if (!source.empty()) {
    asio::error_code error;
    const tcp::endpoint own(asio::ip::make_address(source, error), 0);
    if (error || ::bind(descriptor, own.data(), static_cast<socklen_t>(own.size())) != 0)
      return not_connected(error ? error.value() : errno);
  }
  if (::connect(descriptor, there.data(), static_cast<socklen_t>(there.size())) != 0) {
    if (errno != EINPROGRESS) return not_connected(errno);
    if (!stream.wait_writable(deadline)) return {DialEnd::kTooLate, {}};
    int failure = 0;
    socklen_t size = sizeof failure;
    ::getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &failure, &size);
    if (failure != 0) return not_connected(failure);
  }
  return {DialEnd::kConnected, std::move(stream)};
}

}  // namespace

DialledNow dial_now(const asio::any_io_executor& executor, const std::string& host, std::uint16_t port,
                    const DialWay& way, MonoTime deadline) {
  const auto places = look_up_now(host, port, deadline);
  if (!places) return {DialEnd::kTooLate, {}};
  if (places->empty()) return {DialEnd::kNameUnknown, {}};
  for (const tcp::endpoint& there : *places) {
    DialledNow dialled = connect_now(there, way.source, deadline);
    if (dialled.end == DialEnd::kNoConnection && &there != &places->back()) continue;
    if (dialled.end != DialEnd::kConnected || !way.uses_tls) return dialled;
    HandshakeResult shaken =
        Tls::of(executor).handshake_blocking(std::move(dialled.stream),
                                             way.tls_name.empty() ? host : way.tls_name, deadline);
    if (shaken.stream.is_open()) return {DialEnd::kConnected, std::move(shaken.stream)};
    Tls::of(executor).on_link_failed(LoopStream::End{host, port}.text(), shaken.why);
    return {DialEnd::kNoHandshake, {}, std::string(kTlsHandshakeError) + shaken.why};
  }
  return {};
}

Dialer::Dialer(asio::any_io_executor executor, DialWay way)
    : executor_(std::move(executor)),
      way_(std::move(way)),
      socket_(executor_),
      lookup_(executor_),
      haste_(executor_) {}

void Dialer::start(const std::string& host, std::uint16_t port, Done done) {
  done_ = std::move(done);
  host_ = host;
  asio::error_code no_address;
  const auto address = asio::ip::make_address(host, no_address);
  if (!no_address) return start({tcp::endpoint(address, port)}, std::move(done_));
  lookup_.start(host, port, [this](NameLookup::Places places, const std::string& why) {
    if (places.empty()) return end_with(DialEnd::kNameUnknown, why);
    start(std::move(places), std::move(done_));
  });
}

void Dialer::start(std::vector<tcp::endpoint> places, Done done) {
  places_ = std::move(places);
  done_ = std::move(done);
  try_next();
}

bool Dialer::prepare(const tcp::endpoint& there, asio::error_code& error) {
  asio::error_code ignored;
  socket_.close(ignored);
  socket_.open(asio::generic::stream_protocol(there.protocol()), error);
  if (error) return false;
  SocketOptions(socket_.native_handle()).close_on_exec();
  SocketOptions(socket_.native_handle()).set_no_delay(true);
  const bool within_machine = way_.source.empty() && there.address().is_loopback();
  bind_to(socket_, within_machine ? way_.loopback_source : way_.source, error);
  return !error;
}

void Dialer::try_next() {
  haste_.cancel();
  const std::size_t hasty = places_.size() > 1 ? places_.size() : 0;
  while (tried_ < hasty + places_.size()) {
    const bool in_haste = tried_ < hasty;
    const tcp::endpoint there = places_[tried_++ % places_.size()];
    if (!prepare(there, last_error_)) continue;
    socket_.async_connect(there, [self = shared_from_this(), turn = tried_](const asio::error_code& error) {
      if (!self->done_ || self->tried_ != turn) return;
      if (!error) return self->on_connected();
      self->last_error_ = error;
      self->try_next();
    });
    if (!in_haste) return;
    haste_.expires_after(kHaste);
    haste_.async_wait([self = shared_from_this(), turn = tried_](const asio::error_code& cancelled) {
      if (!cancelled && self->done_ && self->tried_ == turn) self->try_next();
    });
    return;
  }
  asio::post(executor_, [self = shared_from_this()] {
    if (self->done_)
      self->end_with(DialEnd::kNoConnection,
                     self->last_error_ ? self->last_error_.message() : "no address found");
  });
}

void Dialer::on_connected() {
  asio::error_code ignored;
  ByteStream stream(socket_.release(ignored));
  if (!way_.uses_tls) return end_with(DialEnd::kConnected, {}, std::move(stream));
  const tcp::endpoint there = places_[(tried_ - 1) % places_.size()];
  if (host_.empty()) host_ = there.address().to_string();
  ++tried_;  // the time of haste may have ended already
  // A Dialer's owner bounds the number of its calls itself.
  const HandshakeOptions options{.host = way_.tls_name.empty() ? host_ : way_.tls_name,
                                 .most_waiting = SIZE_MAX};
  handshake_ = Tls::of(executor_).shake_hands(Tls::Lane::kOutgoing, std::move(stream), options,
                                              [self = shared_from_this(),
                                               port = there.port()](HandshakeResult shaken) {
                                                self->on_handshake(std::move(shaken), port);
                                              });
}

void Dialer::on_handshake(HandshakeResult shaken, std::uint16_t port) {
  handshake_ = 0;
  if (!done_) return;
  if (shaken.stream.is_open()) return end_with(DialEnd::kConnected, {}, std::move(shaken.stream));
  Tls::of(executor_).on_link_failed(LoopStream::End{host_, port}.text(), shaken.why);
  end_with(DialEnd::kNoHandshake, std::string(kTlsHandshakeError) + shaken.why);
}

void Dialer::end_with(DialEnd end, const std::string& why, ByteStream stream) {
  haste_.cancel();
  const Done done = std::exchange(done_, nullptr);
  done(end, LoopStream(executor_, std::move(stream)), why);
}

void Dialer::cancel() {
  done_ = nullptr;
  haste_.cancel();
  lookup_.cancel();
  if (handshake_ != 0) Tls::of(executor_).cancel(Tls::Lane::kOutgoing, std::exchange(handshake_, 0));
  asio::error_code ignored;
  socket_.close(ignored);
}

}  // namespace skein
