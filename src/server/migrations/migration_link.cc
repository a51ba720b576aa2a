#include <skein/server/migrations/migration_link.h>

#include <algorithm>
#include <utility>

#include <asio/error.hpp>
#include <asio/post.hpp>

#include <skein/base/text.h>

namespace skein {

namespace {

// Nobody listens: redis finds that out when it writes, and says so.
MigrationLink::Step step_of(DialEnd end) {
  return end == DialEnd::kNoConnection || end == DialEnd::kNoHandshake ? MigrationLink::Step::kWriting
                                                                       : MigrationLink::Step::kFinding;
}

}  // namespace

MigrationLink::MigrationLink(asio::io_context& loop, std::string host, std::string port)
    : host_(std::move(host)), port_(std::move(port)), stream_(loop.get_executor()) {}

std::uint16_t MigrationLink::port_number() const {
  return static_cast<std::uint16_t>(parse_uint64(port_).value_or(0));
}

void MigrationLink::connect(User& user, const DialWay& way) {
  user_ = &user;
  // It would be taken for this host.
  if (host_.empty()) {
    fail_later(Step::kFinding);
    return;
  }
  dialer_ = std::make_shared<Dialer>(stream_.executor(), way);
  dialer_->start(host_, port_number(),
                 [self = shared_from_this()](DialEnd end, LoopStream stream, const std::string&) {
                   self->dialer_.reset();
                   if (end != DialEnd::kConnected) return self->fail(step_of(end));
                   self->stream_ = std::move(stream);
                   self->user_->on_link_up();
                 });
}

void MigrationLink::fail_later(Step step) {
  asio::post(stream_.executor(), [self = shared_from_this(), step] { self->fail(step); });
}

void MigrationLink::fail(Step step) {
  if (User* user = user_; user != nullptr) {
    close();
    user->on_link_failed(step);
  }
}

void MigrationLink::close() {
  user_ = nullptr;
  unsent_ = {};
  if (dialer_ != nullptr) dialer_->cancel();
  dialer_.reset();
  stream_.close();
}

void MigrationLink::send(std::string_view head, std::string_view requests) {
  unsent_ = {head, requests};
  if (!write_some()) {
    fail_later(Step::kWriting);
    return;
  }
  if (has_unsent()) write();
  if (!reading_) read();
}

bool MigrationLink::write_some() {
  while (has_unsent()) {
    asio::error_code error;
    const std::size_t sent = stream_.write(unsent_, error);
    if (error) return would_block(error);
    const std::size_t of_head = std::min(sent, unsent_[0].size());
    unsent_[0].remove_prefix(of_head);
    unsent_[1].remove_prefix(sent - of_head);
  }
  return true;
}

void MigrationLink::write() {
  stream_.when_writable([self = shared_from_this()](const asio::error_code& error) {
    if (self->user_ == nullptr || !self->has_unsent()) return;
    if (error || !self->write_some()) {
      self->fail(Step::kWriting);
      return;
    }
    self->user_->on_link_written();
    if (self->user_ != nullptr && self->has_unsent()) self->write();
  });
}

// Goes on while somebody uses the link, and ends with the answer that was the last.
void MigrationLink::read() {
  reading_ = true;
  stream_.when_readable([self = shared_from_this()](const asio::error_code& error) {
    self->reading_ = false;
    if (self->user_ == nullptr) return;
    error ? self->fail(Step::kReading) : self->take_input();
  });
}

void MigrationLink::take_input() {
  asio::error_code error;
  const std::size_t size = stream_.read(buffer_, error);
  if (error && !would_block(error)) {
    fail(Step::kReading);
    return;
  }
  if (size > 0) user_->on_link_read({buffer_.data(), size});
  if (user_ != nullptr && !reading_) read();
}

std::optional<MigrationLink::Step> MigrationLink::connect_now(const DialWay& way, MonoTime deadline) {
  if (host_.empty()) return Step::kFinding;
  DialledNow dialled = dial_now(stream_.executor(), host_, port_number(), way, deadline);
  if (dialled.end != DialEnd::kConnected) return step_of(dialled.end);
  stream_ = LoopStream(stream_.executor(), std::move(dialled.stream));
  return std::nullopt;
}

std::optional<MigrationLink::Step> MigrationLink::send_now(std::string_view head, std::string_view requests,
                                                           MonoTime deadline) {
  unsent_ = {head, requests};
  for (;;) {
    if (!write_some()) return Step::kWriting;
    if (!has_unsent()) return std::nullopt;
    if (!stream_.stream().wait_writable(deadline)) return Step::kWriting;
  }
}

std::string_view MigrationLink::read_now(MonoTime deadline) {
  for (;;) {
    asio::error_code error;
    const std::size_t size = stream_.read(buffer_, error);
    if (!error) return {buffer_.data(), size};
    if (!would_block(error) || !stream_.stream().wait_readable(deadline)) return {};
  }
}

}  // namespace skein
