// TLS for the load generator: `send` and `receive` as the system's calls, on a socket that does not wait.
//
// Any certificate of the server will do, as only the load counts.
#pragma once

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <memory>

#include "tcp_client.h"

namespace skein::bench {

class TlsClient {
 public:
  // `socket` still waits. `identity`: a file with a certificate and its key.
  TlsClient(int socket, const std::string& identity) : ssl_(SSL_new(context_of(identity)), SSL_free) {
    SSL_set_fd(ssl_.get(), socket);
    if (SSL_connect(ssl_.get()) != 1) fail("the handshake");
  }

  ssize_t send(std::string_view bytes) {
    std::size_t sent = 0;
    for (std::size_t more = 0; sent < bytes.size(); sent += more) {
      if (SSL_write_ex(ssl_.get(), bytes.data() + sent, bytes.size() - sent, &more) != 1) return so_far(sent);
    }
    return static_cast<ssize_t>(sent);
  }

  ssize_t receive(char* into, std::size_t room) {
    std::size_t got = 0;
    for (std::size_t more = 0; got < room && (got == 0 || has_hidden_bytes()); got += more) {
      if (SSL_read_ex(ssl_.get(), into + got, room - got, &more) != 1) return so_far(got);
    }
    return static_cast<ssize_t>(got);
  }

  [[nodiscard]] bool has_hidden_bytes() const { return SSL_has_pending(ssl_.get()) == 1; }

 private:
  [[noreturn]] static void fail(std::string_view what) {
    ERR_print_errors_fp(stderr);
    give_up(what);
  }

  static SSL_CTX* context_of(const std::string& identity) {
    static SSL_CTX* const kContext = [&] {
      SSL_CTX* const made = SSL_CTX_new(TLS_client_method());
      if (SSL_CTX_use_certificate_chain_file(made, identity.c_str()) != 1 ||
          SSL_CTX_use_PrivateKey_file(made, identity.c_str(), SSL_FILETYPE_PEM) != 1)
        fail(identity);
      SSL_CTX_set_mode(made, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
      SSL_CTX_set_read_ahead(made, 1);
      return made;
    }();
    return kContext;
  }

  ssize_t so_far(std::size_t bytes) {
    if (SSL_want_nothing(ssl_.get()) || ERR_peek_error() != 0 || errno != EAGAIN) fail("TLS");
    return bytes == 0 ? -1 : static_cast<ssize_t>(bytes);
  }

  std::unique_ptr<SSL, void (*)(SSL*)> ssl_;
};

}  // namespace skein::bench
