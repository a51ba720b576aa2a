// The sockets clients connect to: TCP addresses and a unix socket.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <asio/generic/stream_protocol.hpp>
#include <asio/io_context.hpp>

#include <skein/base/result.h>
#include <skein/net/socket_file.h>
#include <skein/net/stream.h>

namespace skein {

// A connection that has been accepted.
struct Accepted {
  ByteStream stream;
  std::string address;  // "ip:port" of the client, "path:0" for a unix socket
  std::string local_address;
  std::uint16_t port = 0;  // that was listened on; 0 of a unix socket
  bool local = false;      // over loopback or a unix socket
  bool unix_socket = false;
};

class Listeners {
 public:
  using OnAccept = std::function<void(Accepted)>;

  // A connection that waits could not be taken: out of descriptors, or of memory. It is tried again.
  using OnFailure = std::function<void(const std::string& why)>;

  Listeners(asio::io_context& loop, OnAccept on_accept, OnFailure on_failure = {});
  ~Listeners();

  // Listens on every address, or on none: an address with "-" in front may be missing, a
  // missing kind of network (no IPv6 here) is passed over; "*" and "::*" are all addresses.
  // A port 0 listens nowhere. Replaces what was listened on before; with the same addresses a port that stays
  // is not touched, so that nobody who connects meanwhile is refused.
  Result<void> listen_tcp(const std::vector<std::string>& addresses, const std::set<std::uint16_t>& ports,
                          int backlog);
  // A socket file that nobody listens on any more is replaced. `permissions` 0 leaves the umask's.
  Result<void> listen_unix(const std::string& path, unsigned permissions, int backlog);
  void close();

  // Returns the error that listen_tcp() would, except that another process may be using the port. Does not
  // disturb that process.
  static Result<void> check_tcp(const std::vector<std::string>& addresses, std::uint16_t port);
  // Refuses a path that is too long for a socket, or that names another kind of file.
  static Result<void> check_unix(const std::string& path);

  // Applied to connections accepted from now on; 0 turns keep-alive off.
  void set_keepalive(std::chrono::seconds interval);

  // How many connections one listener accepts before the event loop goes on.
  struct BatchSizes {
    int plain = 1;
    int tls = 1;
    std::uint16_t tls_port = 0;
  };
  void set_batch_sizes(BatchSizes sizes) { batch_sizes_ = sizes; }

  // Of sockets listened on from now on, and of those they accept.
  void set_mark(std::uint32_t mark) { mark_ = mark; }

  // The one at which the last listen_tcp has failed.
  [[nodiscard]] std::uint16_t failed_port() const { return failed_port_; }
  // Why addresses of the last listen_tcp that may be missing are: a sentence each.
  [[nodiscard]] const std::vector<std::string>& passed_over() const { return passed_over_; }
  // Addresses listened on, as configured.
  [[nodiscard]] const std::vector<std::string>& tcp_addresses() const { return tcp_addresses_; }

 private:
  struct Acceptor;
  // Without a backlog it only tries to bind, for check_tcp().
  Result<void> add_port(std::uint16_t port, std::optional<int> backlog);
  void accept_next(const std::shared_ptr<Acceptor>& acceptor);

  asio::io_context& loop_;
  OnAccept on_accept_;
  OnFailure on_failure_;
  std::chrono::seconds keepalive_{300};
  BatchSizes batch_sizes_;
  std::uint32_t mark_ = 0;
  std::uint16_t failed_port_ = 0;
  std::vector<std::string> tcp_addresses_;
  std::vector<std::string> passed_over_;
  std::vector<std::shared_ptr<Acceptor>> tcp_;
  std::shared_ptr<Acceptor> unix_;
  SocketFile unix_file_;
};

}  // namespace skein
