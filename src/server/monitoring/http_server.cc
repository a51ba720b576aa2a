#include "http_server.h"

#include <array>

#include <fmt/format.h>
#include <asio/steady_timer.hpp>

#include <skein/config/settings.h>
#include <skein/net/loop_stream.h>
#include <skein/net/tls.h>
#include <skein/server/log/log.h>

namespace skein {

namespace {

// At this limit, a new connection replaces the oldest one, so that idle connections cannot lock out a health
// probe.
constexpr std::size_t kMaxHttpConnections = 64;
constexpr seconds kRequestTimeout{5};
constexpr seconds kResponseTimeout{10};
// After refusing a request, the server reads and discards input for this long. Closing a socket with unread
// input would reset the connection, and the client could lose the error response.
constexpr seconds kDiscardTime{1};

// Every response has these headers. They stop other websites from reading or framing the response, and stop
// the dashboard from loading scripts or other resources from other servers.
constexpr std::string_view kCommonHeaders =
    "Connection: close\r\n"
    "Cache-Control: no-store\r\n"
    "X-Content-Type-Options: nosniff\r\n"
    "Cross-Origin-Resource-Policy: same-origin\r\n"
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'\r\n";

}  // namespace

class HttpServer::Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(HttpServer& server, ByteStream stream, HttpPeer peer)
      : server_(server),
        stream_(server.parts_.loop.get_executor(), std::move(stream)),
        timer_(server.parts_.loop),
        peer_(std::move(peer)) {}

  void start() {
    close_after(kRequestTimeout);
    read();
  }

  void close() {
    stream_.close();
    timer_.cancel();
    server_.connections_.remove(shared_from_this());
  }

  // Closes the socket when the HttpServer is destroyed, so that pending callbacks no longer access the
  // server.
  void abandon() { stream_.close(); }

 private:
  // Returns a callback that runs `step` unless the connection has ended.
  LoopStream::Done then(void (Connection::*step)()) {
    return [self = shared_from_this(), step](const asio::error_code& error) {
      if (self->stream_.is_open()) error ? self->close() : ((*self).*step)();
    };
  }

  void close_after(seconds limit) {
    timer_.expires_after(limit);
    timer_.async_wait([weak = weak_from_this()](const asio::error_code& cancelled) {
      if (const auto self = weak.lock(); self != nullptr && !cancelled && self->stream_.is_open())
        self->close();
    });
  }

  void read() {
    std::array<char, HttpRequest::kMaxBytes> buffer{};
    asio::error_code error;
    const std::size_t size = stream_.read(std::span(buffer).first(buffer.size() - input_.size()), error);
    if (error && !would_block(error)) return close();
    if (!has_responded_ && size > 0) {
      const HttpRequest request = parse_http_request(input_.append(buffer.data(), size));
      if (request.status != HttpRequest::Status::kIncomplete) return respond(request);
    }
    stream_.when_readable(then(&Connection::read));
  }

  HttpResponse answer(const HttpRequest& request) {
    if (request.status == HttpRequest::Status::kTooLarge)
      return {"431 Request Header Fields Too Large", "The request is too large\n"};
    if (request.status == HttpRequest::Status::kMalformed)
      return {"400 Bad Request", "This port speaks HTTP\n"};
    // OPTIONS is answered like GET, because HAProxy's health check sends it by default.
    if ((request.method != "GET" && request.method != "HEAD" && request.method != "OPTIONS") ||
        request.has_body)
      return {.status = "405 Method Not Allowed",
              .body = "This port is read-only\n",
              .extra_header = "Allow: GET, HEAD, OPTIONS\r\n"};
    return server_.handler_(request, peer_);
  }

  void respond(const HttpRequest& request) {
    HttpResponse response = answer(request);
    head_ = fmt::format("HTTP/1.1 {}\r\nContent-Type: {}\r\nContent-Length: {}\r\n{}{}\r\n", response.status,
                        response.content_type, response.body.size(), kCommonHeaders, response.extra_header);
    if (request.method != "HEAD") body_ = std::move(response.body);
    has_responded_ = true;
    input_.clear();
    const bool has_more_input = request.status != HttpRequest::Status::kComplete || request.has_body;
    close_after(has_more_input ? kDiscardTime : kResponseTimeout);
    std::vector<std::string_view> pieces{head_};
    if (!body_.empty()) pieces.emplace_back(body_);
    stream_.send(std::move(pieces), then(has_more_input ? &Connection::read : &Connection::close));
  }

  HttpServer& server_;
  LoopStream stream_;
  asio::steady_timer timer_;
  HttpPeer peer_;
  std::string input_;
  std::string head_;
  std::string body_;
  bool has_responded_ = false;
};

HttpServer::HttpServer(Parts parts, Handler handler)
    : parts_(parts),
      handler_(std::move(handler)),
      listeners_(
          parts.loop, [this](Accepted accepted) { accept(std::move(accepted)); },
          [this](const std::string& why) {
            parts_.log.rate_limited("failures on metrics-port", LogLevel::kWarning,
                                    "Cannot accept a connection on metrics-port: " + why);
          }) {}

HttpServer::~HttpServer() {
  for (const auto& connection : connections_) connection->abandon();
}

Result<void> HttpServer::listen() {
  const Settings& settings = parts_.settings;
  if (auto opened =
          listeners_.listen_tcp(settings.metrics_bind, {settings.metrics_port}, settings.tcp_backlog);
      !opened)
    return Error("Cannot listen on metrics-port. " + opened.error().message());
  if (settings.metrics_port != 0)
    parts_.log.notice(
        fmt::format("Serving metrics, probes and the dashboard on port {}", settings.metrics_port));
  return {};
}

void HttpServer::accept(Accepted accepted) {
  // This limit is far above kMaxHttpConnections because it applies to the whole queue of TLS handshakes,
  // which is shared with the client port.
  constexpr std::size_t kMaxWaitingHandshakes = 4096;
  HttpPeer peer{std::move(accepted.address), accepted.local};
  if (!parts_.settings.metrics_tls) return serve(std::move(accepted.stream), std::move(peer));
  parts_.tls.shake_hands(Tls::Lane::kClients, std::move(accepted.stream),
                         {.host = {}, .proof = ClientAuth::kNone, .most_waiting = kMaxWaitingHandshakes},
                         [this, peer](HandshakeResult result) {
                           if (result.stream.is_open()) return serve(std::move(result.stream), peer);
                           if (result.why.empty()) return;
                           parts_.log.rate_limited(
                               "failures on metrics-port", LogLevel::kWarning,
                               fmt::format("The TLS handshake of {} on metrics-port failed: {}", peer.address,
                                           result.why));
                         });
}

void HttpServer::serve(ByteStream stream, HttpPeer peer) {
  if (connections_.size() >= kMaxHttpConnections) std::shared_ptr(connections_.front())->close();
  const auto connection = std::make_shared<Connection>(*this, std::move(stream), std::move(peer));
  connections_.push_back(connection);
  connection->start();
}

}  // namespace skein
