// One connection to a node that keys are brought to: found by name or address, made, written to, read from.
//
// It does nothing by itself: while nobody migrates by it no read is pending, and that it has ended is found
// out by who uses it next. Who has to wait for it without the event loop has the functions that end in
// `_now`.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <asio/io_context.hpp>

#include <skein/base/time.h>
#include <skein/net/dialer.h>

namespace skein {

class MigrationLink : public std::enable_shared_from_this<MigrationLink> {
 public:
  // What failed, as MIGRATE's errors tell it.
  enum class Step : std::uint8_t { kFinding, kWriting, kReading };
  class User {
   public:
    virtual ~User() = default;
    virtual void on_link_up() = 0;
    virtual void on_link_written() = 0;  // some of it
    virtual void on_link_read(std::string_view bytes) = 0;
    virtual void on_link_failed(Step step) = 0;
  };

  MigrationLink(asio::io_context& loop, std::string host, std::string port);

  [[nodiscard]] bool leads_to(std::string_view host, std::string_view port) const {
    return host == host_ && port == port_;
  }
  [[nodiscard]] bool uses_tls() const { return !stream_.is_plain(); }
  [[nodiscard]] bool is_up() const { return stream_.is_open(); }

  // By the event loop, for one user at a time. `release` leaves the connection as it is, for the next one.
  void connect(User& user, const DialWay& way);
  void use(User& user) { user_ = &user; }
  // Both texts must live until they have been sent or the link is closed. Answers are read as they come.
  void send(std::string_view head, std::string_view requests);
  [[nodiscard]] bool has_unsent() const { return !unsent_[0].empty() || !unsent_[1].empty(); }
  void release() { user_ = nullptr; }
  void close();

  // Without the event loop, until `deadline`: the step that failed, or nothing. `read` gives a part of what
  // came.
  [[nodiscard]] std::optional<Step> connect_now(const DialWay& way, MonoTime deadline);
  [[nodiscard]] std::optional<Step> send_now(std::string_view head, std::string_view requests,
                                             MonoTime deadline);
  [[nodiscard]] std::string_view read_now(MonoTime deadline);

  // Of the one who used it last.
  std::optional<std::int64_t> selected_db;
  MonoTime last_used{};

 private:
  [[nodiscard]] std::uint16_t port_number() const;
  void fail(Step step);
  void fail_later(Step step);
  // False when the stream has failed.
  [[nodiscard]] bool write_some();
  void write();
  void read();
  void take_input();

  static constexpr std::size_t kReadAtOnce = 16UL * 1024;

  std::string host_;
  std::string port_;
  std::shared_ptr<Dialer> dialer_;  // until it has connected
  LoopStream stream_;
  User* user_ = nullptr;
  bool reading_ = false;
  std::array<std::string_view, 2> unsent_;  // head and requests
  std::array<char, kReadAtOnce> buffer_;
};

}  // namespace skein
