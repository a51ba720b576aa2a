#include <skein/net/listeners.h>

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstring>

#include <fmt/format.h>
#include <asio/ip/tcp.hpp>
#include <asio/local/stream_protocol.hpp>
#include <asio/steady_timer.hpp>

#include <skein/base/concat.h>
#include <skein/net/socket_options.h>

namespace skein {

namespace {

using Protocol = asio::generic::stream_protocol;

std::string endpoint_text(const Protocol::endpoint& endpoint) {
  const auto* raw = static_cast<const sockaddr*>(endpoint.data());
  if (raw->sa_family == AF_UNIX) return "";
  asio::ip::tcp::endpoint tcp;
  if (endpoint.size() > tcp.capacity()) return "?:0";
  std::memcpy(tcp.data(), endpoint.data(), endpoint.size());
  tcp.resize(endpoint.size());
  if (tcp.address().is_v6()) return concat({"[", tcp.address().to_string(), "]:", tcp.port()});
  const auto ip = tcp.address().to_v4().to_bytes();
  return concat({ip[0], ".", ip[1], ".", ip[2], ".", ip[3], ":", tcp.port()});
}

bool is_loopback(const Protocol::endpoint& endpoint) {
  const auto* raw = static_cast<const sockaddr*>(endpoint.data());
  if (raw->sa_family == AF_UNIX) return true;
  asio::ip::tcp::endpoint tcp;
  if (endpoint.size() > tcp.capacity()) return false;
  std::memcpy(tcp.data(), endpoint.data(), endpoint.size());
  tcp.resize(endpoint.size());
  const auto address = tcp.address();
  if (address.is_v6() && address.to_v6().is_v4_mapped()) {
    return asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()).is_loopback();
  }
  return address.is_loopback();
}

// The machine has no such network, say no IPv6.
bool is_missing_kind(int code) {
  return code == ENOPROTOOPT || code == EPROTONOSUPPORT || code == ESOCKTNOSUPPORT || code == EPFNOSUPPORT ||
         code == EAFNOSUPPORT;
}

// Returns whether one port cannot be listened on at both addresses.
bool addresses_overlap(const asio::ip::address& a, const asio::ip::address& b) {
  return a.is_v6() == b.is_v6() && (a == b || a.is_unspecified() || b.is_unspecified());
}

}  // namespace

struct Listeners::Acceptor {
  explicit Acceptor(asio::io_context& loop) : acceptor(loop), pause(loop) {}
  asio::basic_socket_acceptor<Protocol> acceptor;
  asio::steady_timer pause;  // after running out of descriptors
  std::string unix_path;
  std::uint16_t port = 0;
};

Listeners::Listeners(asio::io_context& loop, OnAccept on_accept, OnFailure on_failure)
    : loop_(loop), on_accept_(std::move(on_accept)), on_failure_(std::move(on_failure)) {}

Listeners::~Listeners() { close(); }

Result<void> Listeners::listen_tcp(const std::vector<std::string>& addresses,
                                   const std::set<std::uint16_t>& ports, int backlog) {
  // The old sockets would hold the addresses that stay; the caller brings them back if this fails.
  std::erase_if(tcp_, [&](const auto& old) {
    if (addresses == tcp_addresses_ && ports.contains(old->port)) return false;
    asio::error_code ignored;
    old->acceptor.close(ignored);
    return true;
  });
  tcp_addresses_ = addresses;
  passed_over_.clear();
  for (const std::uint16_t port : ports) {
    if (port == 0 || std::ranges::any_of(tcp_, [&](const auto& each) { return each->port == port; }))
      continue;
    if (auto added = add_port(port, backlog); !added) {
      failed_port_ = port;
      return added;
    }
  }
  return {};
}

Result<void> Listeners::check_tcp(const std::vector<std::string>& addresses, std::uint16_t port) {
  if (port == 0) return {};
  asio::io_context loop;
  Listeners trial(loop, {});
  trial.tcp_addresses_ = addresses;
  return trial.add_port(port, std::nullopt);
}

Result<void> Listeners::check_unix(const std::string& path) {
  if (path.size() >= sizeof(sockaddr_un::sun_path))
    return Error("Failed opening Unix socket: path too long: " + path);
  const auto usable = SocketFile::check_type(path);
  return usable ? usable : usable.error().within("Failed opening Unix socket: bind: " + path);
}

Result<void> Listeners::add_port(std::uint16_t port, std::optional<int> backlog) {
  std::vector<asio::ip::address> bound;
  std::vector<std::shared_ptr<Acceptor>> fresh;
  for (const auto& written : tcp_addresses_) {
    const bool optional = written.starts_with('-');
    const std::string name = optional ? written.substr(1) : written;
    const bool any6 = name == "::*";
    asio::error_code error;
    const auto address = name == "*" ? asio::ip::address{asio::ip::address_v4::any()}
                         : any6      ? asio::ip::address{asio::ip::address_v6::any()}
                                     : asio::ip::make_address(name, error);
    asio::ip::address resolved = address;
    if (error) {
      asio::ip::tcp::resolver resolver(loop_);
      // A name means its IPv4 address, as in redis.
      const auto found = resolver.resolve(asio::ip::tcp::v4(), name, std::to_string(port),
                                          asio::ip::tcp::resolver::passive, error);
      if (!error && !found.empty()) resolved = found.begin()->endpoint().address();
    }
    auto acceptor = std::make_shared<Acceptor>(loop_);
    acceptor->port = port;
    std::string_view step;
    const asio::ip::tcp::endpoint endpoint(resolved, port);
    if (!error) acceptor->acceptor.open(Protocol(endpoint.protocol().family(), IPPROTO_TCP), error);
    if (!error) {
      const int descriptor = acceptor->acceptor.native_handle();
      const int on = 1;
      ::setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
      // Accepted sockets inherit these options, which saves five system calls for each connection.
      const SocketOptions options(descriptor);
      options.set_mark(mark_);
      options.set_no_delay(true);
      options.set_keep_alive(keepalive_);
      if (resolved.is_v6()) ::setsockopt(descriptor, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
      acceptor->acceptor.bind(Protocol::endpoint(endpoint), error);
      if (!backlog && error == asio::error::address_in_use) error.clear();
      if (std::ranges::any_of(bound, [&](const auto& other) { return addresses_overlap(other, resolved); }) &&
          !error)
        error = asio::error::address_in_use;
      if (error) step = "bind: ";
    }
    if (!error && backlog) {
      acceptor->acceptor.listen(*backlog, error);
      if (error) step = "listen: ";
    }
    if (error) {
      const bool system = error.category() == asio::error::get_system_category();
      const std::string why = fmt::format("Could not create server TCP listening socket {}:{}: {}{}", name,
                                          port, step, error.message());
      const bool may_be_missing = optional && (!system || error.value() == EADDRNOTAVAIL);
      if (!may_be_missing && !(system && is_missing_kind(error.value()))) return Error(why);
      passed_over_.push_back(why);
      continue;
    }
    bound.push_back(resolved);
    fresh.push_back(std::move(acceptor));
  }
  if (fresh.empty() && !tcp_addresses_.empty()) {
    return Error("None of the addresses of 'bind' can be listened on");
  }
  if (!backlog) return {};
  for (const auto& acceptor : fresh) accept_next(tcp_.emplace_back(acceptor));
  return {};
}

Result<void> Listeners::listen_unix(const std::string& path, unsigned permissions, int backlog) {
  auto acceptor = std::make_shared<Acceptor>(loop_);
  acceptor->unix_path = path;
  asio::error_code error;
  if (auto usable = check_unix(path); !usable) return usable;
  if (auto room = SocketFile::make_room(path); !room) {
    return Error(fmt::format("Failed opening Unix socket: bind: {}: {}", path, room.error().message()));
  }
  const asio::local::stream_protocol::endpoint endpoint(path);
  acceptor->acceptor.open(Protocol(AF_UNIX, 0), error);
  if (!error) acceptor->acceptor.bind(Protocol::endpoint(endpoint), error);
  SocketFile file;
  if (!error) file = SocketFile(path);
  if (!error) acceptor->acceptor.listen(backlog, error);
  if (!error && permissions != 0 && ::chmod(path.c_str(), permissions) != 0) {
    error = asio::error_code(errno, asio::error::get_system_category());
  }
  if (error) {
    file.remove();
    return Error("Failed opening Unix socket: " + path + ": " + error.message());
  }
  unix_ = std::move(acceptor);
  unix_file_ = file;
  accept_next(unix_);
  return {};
}

void Listeners::set_keepalive(std::chrono::seconds interval) {
  if (std::exchange(keepalive_, interval) == interval) return;
  for (const auto& each : tcp_) SocketOptions(each->acceptor.native_handle()).set_keep_alive(interval);
}

void Listeners::close() {
  asio::error_code ignored;
  for (const auto& acceptor : tcp_) {
    acceptor->acceptor.close(ignored);
    acceptor->pause.cancel();
  }
  tcp_.clear();
  if (unix_ != nullptr) {
    unix_->acceptor.close(ignored);
    unix_->pause.cancel();
    unix_.reset();
    unix_file_.remove();
  }
}

namespace {

// Accepts one connection, or returns nullopt and sets errno. asio's accept would take five more system calls,
// because it registers the socket with its own epoll set and leaves it blocking.
template <typename Acceptor>
std::optional<Accepted> accept_one(Acceptor& acceptor) {
  Protocol::endpoint remote;
  auto size = static_cast<socklen_t>(remote.capacity());
  const int descriptor = ::accept4(acceptor.acceptor.native_handle(), remote.data(), &size, SOCK_NONBLOCK);
  if (descriptor < 0) return std::nullopt;
  remote.resize(size);
  Accepted accepted{.stream = ByteStream::adopt_non_blocking(descriptor),
                    .port = acceptor.port,
                    .unix_socket = !acceptor.unix_path.empty()};
  if (accepted.unix_socket) {
    accepted.local = true;
    accepted.address = accepted.local_address = acceptor.unix_path + ":0";
  } else {
    accepted.address = endpoint_text(remote);
    accepted.local = is_loopback(remote);
    Protocol::endpoint local = remote;
    accepted.local_address =
        ::getsockname(descriptor, local.data(), &size) == 0 ? endpoint_text(local) : "?:0";
  }
  return accepted;
}

}  // namespace

void Listeners::accept_next(const std::shared_ptr<Acceptor>& acceptor) {
  acceptor->acceptor.async_wait(asio::socket_base::wait_read, [this, acceptor](asio::error_code error) {
    if (!acceptor->acceptor.is_open() || error == asio::error::operation_aborted) return;
    if (!error && !acceptor->acceptor.non_blocking()) acceptor->acceptor.non_blocking(true, error);
    const bool is_tls = acceptor->port != 0 && acceptor->port == batch_sizes_.tls_port;
    for (int count = 0; count < (is_tls ? batch_sizes_.tls : batch_sizes_.plain) && !error; ++count) {
      auto accepted = accept_one(*acceptor);
      if (!accepted) {
        // Only the first attempt is known to have a connection waiting.
        if (count == 0 && errno != ECONNABORTED && errno != EPROTO)
          error = {errno, asio::error::get_system_category()};
        break;
      }
      on_accept_(std::move(*accepted));
    }
    if (error && !would_block(error)) {
      // Out of descriptors or memory: waiting connections stay in the backlog for a while.
      if (on_failure_) on_failure_(error.message());
      acceptor->pause.expires_after(std::chrono::milliseconds{100});
      acceptor->pause.async_wait([this, acceptor](const asio::error_code& cancelled) {
        if (!cancelled && acceptor->acceptor.is_open()) accept_next(acceptor);
      });
      return;
    }
    accept_next(acceptor);
  });
}

}  // namespace skein
