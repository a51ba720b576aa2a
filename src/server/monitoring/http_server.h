// Listens on metrics-port, and answers one HTTP request on each connection. Clients can connect without a
// password, so the number of connections, their duration and the request size are limited.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>

#include <asio/io_context.hpp>

#include <skein/net/listeners.h>

#include "http_request.h"

namespace skein {

class Log;
class Tls;
struct Settings;

struct HttpPeer {
  std::string address;
  bool is_local = false;
};

struct HttpResponse {
  std::string_view status = "200 OK";
  std::string body{};
  std::string_view content_type = "text/plain; charset=utf-8";
  std::string_view extra_header{};  // An optional header line, including its CRLF.
};

class HttpServer {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    Log& log;
    Tls& tls;
  };
  using Handler = std::function<HttpResponse(const HttpRequest&, const HttpPeer&)>;

  HttpServer(Parts parts, Handler handler);
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // Opens, moves or closes the port according to the settings.
  [[nodiscard]] Result<void> listen();

 private:
  class Connection;

  void accept(Accepted accepted);
  void serve(ByteStream stream, HttpPeer peer);

  Parts parts_;
  Handler handler_;
  Listeners listeners_;
  std::list<std::shared_ptr<Connection>> connections_;  // The oldest comes first.
};

}  // namespace skein
