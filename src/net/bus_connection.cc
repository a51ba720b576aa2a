#include "bus_connection.h"

#include <sys/random.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include <asio/post.hpp>

#include <skein/base/assert.h>
#include <skein/base/clock.h>
#include <skein/base/host_text.h>
#include <skein/cluster/bus/message_batch.h>
#include <skein/cluster/bus/packet.h>
#include <skein/net/socket_options.h>
#include <skein/tls/session.h>

namespace skein {

namespace {

// How much of one link is read in a turn: others wait for theirs.
constexpr int kReadsPerTurn = 8;
// How much is given to the system at once. Urgent packets wait for no more than this.
constexpr std::size_t kPacketsPerWrite = 16;
constexpr std::size_t kBytesPerWrite = 128 * 1024;
// Limits how long one link's backlog delays the event loop. It is far more than clients add in one iteration.
constexpr int kWritesPerTurn = 256;
// Messages of this size are worth a write of their own.
constexpr std::size_t kMinUndelayedBytes = 4UL * 1024;
constexpr milliseconds kPause{1000};
// A handshake that fails later has met a process that stands still.
constexpr seconds kRefusalWithin{5};
// A link that has taken no bytes for so long stands still.
constexpr milliseconds kMoment{500};
// A buffer that grew for one large packet is not kept.
constexpr std::size_t kKeptBuffer = 16 * 1024;

}  // namespace

LinkGuard::Nonce draw_nonce() {
  LinkGuard::Nonce nonce;
  while (::getrandom(nonce.data(), nonce.size(), 0) != std::ssize(nonce)) SKEIN_ASSERT(errno == EINTR);
  return nonce;
}

BusLink::BusLink(Bus& bus, BusKey key, LoopStream stream, bool accepted, MonoTime now)
    : bus_(&bus),
      key_(key),
      stream_(std::move(stream)),
      accepted_(accepted),
      since_(now),
      guard_(!accepted, draw_nonce()) {}

void BusLink::connect(const std::string& host, std::uint16_t port, const std::string& tls_name) {
  const BusSettings& settings = bus_->settings_;
  // Others say where members are, and may say anything.
  if (!is_host(host)) return fail_later();
  fail_after(settings.connect_timeout);
  place_ = LoopStream::End{host, port}.text();
  was_asked_for_tls_ = bus_->tls_only_.erase(place_) != 0 && settings.may_call_with_tls;
  has_tls_failed_ = bus_->plain_only_.erase(place_) != 0;
  dialer_ = std::make_shared<Dialer>(stream_.executor(),
                                     DialWay{settings.source_address, settings.loopback_source_address,
                                             calls_with_tls(), tls_name});
  dialer_->start(host, port,
                 [self = shared_from_this(), host](DialEnd end, LoopStream stream, const std::string& why) {
                   self->dialled(host, end, std::move(stream), why);
                 });
}

void BusLink::dialled(const std::string& host, DialEnd end, LoopStream stream, const std::string& why) {
  if (is_dropped()) return;
  dialer_.reset();
  if (end == DialEnd::kNameUnknown) {
    fail_after_pause();
    return bus_->name_was_unknown(host, why);
  }
  bus_->name_was_found(host);
  if (end == DialEnd::kNoHandshake) {
    const bool is_refused = read_boot_clock() - since_ < kRefusalWithin;
    if (is_refused && bus_->settings_.may_call_plain) return fall_back_to_plain();
    if (is_refused) note_refusal(why);
    return fail_after_pause();
  }
  if (end == DialEnd::kNoConnection || !is_called_right(stream.is_plain())) return fail();
  stream_ = std::move(stream);
  connecting_.reset();
  begin();
  bus_->owner_.on_bus_up(key_);
}

void BusLink::fail_after(milliseconds span) {
  connecting_ = std::make_unique<asio::steady_timer>(stream_.executor(), span);
  connecting_->async_wait([self = shared_from_this()](const asio::error_code& ended) {
    if (!ended && !self->is_dropped() && !self->up_) self->fail();
  });
}

// The owner opens another link when told that one is down: the pause keeps a lookup or a handshake that fails
// from being repeated all the time.
void BusLink::fail_after_pause() {
  up_ = false;
  fail_after(std::min<milliseconds>(kPause, bus_->settings_.connect_timeout));
}

void BusLink::begin() {
  const SocketOptions options = stream_.options();
  // A link carries small packets that somebody waits for.
  options.set_no_delay(true);
  options.close_on_exec();
  options.set_keep_alive(std::chrono::duration_cast<seconds>(bus_->settings_.keepalive));
  remote_ip_ = stream_.remote().ip;
  local_ip_ = stream_.local().ip;
  if (remote_ip_.empty() || local_ip_.empty()) return fail_later();
  up_ = true;
  read_later();
  write();
}

bool BusLink::calls_with_tls() const {
  const BusSettings& settings = bus_->settings_;
  if (has_tls_failed_ && settings.may_call_plain) return false;
  return settings.calls_with_tls || (was_asked_for_tls_ && settings.may_call_with_tls);
}

void BusLink::fall_back_to_plain() {
  if (bus_->plain_only_.size() >= BusRefusals::kMaxAddresses) bus_->plain_only_.clear();
  bus_->plain_only_.insert(place_);
  end_with(BusTrouble::kTlsFailed);
}

void BusLink::follow_settings(bool changes_derived_secret) {
  if (!up_ || failing_) return;
  const BusSettings& settings = bus_->settings_;
  const bool fits_tls = accepted_ ? settings.takes_plain || !is_plain() : is_called_right(is_plain());
  // A peer rejects this node's new links as long as one that was signed with the old password is open. A
  // password change therefore closes all signed links at once.
  const bool has_old_signature = changes_derived_secret && guard_.is_proven();
  if (!fits_tls || has_old_signature || (secrets().empty() && guard_.is_engaged())) {
    bus_->trouble_later(key_, peer(), BusTrouble::kOldWay);
    return fail_later();
  }
  // A challenge may be due, or packets need not wait for one any more.
  if (!secrets().empty()) write_late();
}

void BusLink::fail_later() {
  failing_ = true;
  asio::post(stream_.executor(), [self = shared_from_this()] { self->fail(); });
}

void BusLink::fail() {
  if (is_dropped()) return;
  Bus& bus = *bus_;
  drop();
  bus.lost(key_);
}

void BusLink::on_broken(const asio::error_code& error) {
  if (!accepted_ && is_tls_error(error)) {
    if (!is_answered_ && bus_->settings_.may_call_plain) return fall_back_to_plain();
    note_refusal(error.message());
    return fail_after_pause();
  }
  // A node without a secret closes the link when it is challenged.
  if (needs_signature(admission_) && !guard_.peer_signs()) return end_with(refusal_or(BusTrouble::kUnsigned));
  if (accepted_ || is_answered_ || !guard_.is_engaged()) return fail();
  // A wrong secret is refused at once. A peer also closes a link on which no ping has come for the node
  // timeout.
  if (!is_dropped() && read_boot_clock() - since() > bus_->settings_.strangers_patience * 3 / 4)
    return fail();
  if (!guard_.peer_signs()) return end_with(BusTrouble::kChallengeRefused);
  end_with(secrets().is_derived() ? BusTrouble::kPasswordRefused : BusTrouble::kSecretRefused);
}

BusTrouble BusLink::refusal_or(BusTrouble trouble) const {
  if (!needs_signature(admission_)) return trouble;
  return admission_ == BusAdmission::kProtectedMode ? BusTrouble::kProtectedMode : BusTrouble::kNoPassword;
}

// Only of calls: anybody can connect, and must not raise an alarm by that.
void BusLink::note_refusal(std::string_view why) {
  if (!accepted_) bus_->refusals_.on_refused(place_, why, read_boot_clock());
}

void BusLink::close() {
  if (const Bytes proof = guard_.closing_proof(); proof != nullptr && !is_dropped() && !failing_ &&
                                                  in_flight_.empty() && urgent_.empty() &&
                                                  !secrets().empty()) {
    urgent_.push_back(proof);
    write();
  }
  drop();
}

void BusLink::drop() {
  if (bus_ != nullptr) {
    (void)hold(0);
    owe(0);
    owe_messages(0);
    bus_->signers_.on_link_closed(signer_);
  }
  bus_ = nullptr;
  connecting_.reset();
  if (dialer_ != nullptr) dialer_->cancel();
  dialer_.reset();
  stream_.close();
  urgent_.clear();
  others_.clear();
}

// Waiting without a buffer: most links are idle most of the time.
void BusLink::read_later() {
  stream_.when_readable([self = shared_from_this()](const asio::error_code& error) {
    if (self->is_dropped()) return;
    if (error) {
      self->fail();
    } else {
      self->read();
    }
  });
}

void BusLink::read() {
  for (int i = 0; i < (is_strangers() ? 1 : kReadsPerTurn); ++i) {
    asio::error_code error;
    std::vector<char>& buffer = bus_->read_buffer_;
    const std::size_t got = stream_.read(buffer, error);
    if (error == asio::error::interrupted) continue;
    if (would_block(error)) break;
    if (error) return on_broken(error);
    if (!take_input({buffer.data(), got})) return;
    if (got < buffer.size()) break;
  }
  // At the end, so that an answer on this link has taken the acknowledgement along.
  if (std::exchange(has_urgent_input_, false)) stream_.options().acknowledge_at_once();
  if (!is_strangers() || bus_->may_read_stranger(key_)) read_later();
}

bool BusLink::take_input(std::span<char> bytes) {
  if (partial_.empty()) {
    const auto used = hand_over(bytes);
    if (!used) return false;
    partial_.assign(bytes.data() + *used, bytes.size() - *used);
  } else {
    partial_.append(bytes.data(), bytes.size());
    const auto used = hand_over(partial_);
    if (!used) return false;
    partial_.erase(0, *used);
    if (partial_.empty() && partial_.capacity() > kKeptBuffer) partial_.shrink_to_fit();
  }
  if (hold(partial_.size())) return true;
  end_with(BusTrouble::kTooLarge);
  return false;
}

void BusLink::vouch() {
  const std::size_t held = held_;
  const std::uint64_t unsent = unsent_;
  (void)hold(0);
  owe(0);
  vouched_ = true;
  (void)hold(held);
  owe(unsent);
}

bool BusLink::hold(std::size_t bytes) {
  std::uint64_t& all = bus_->held(vouched_);
  all = all - held_ + bytes;
  held_ = bytes;
  return bytes == 0 || all <= (vouched_ ? Bus::kMaxHeldOfMembers : Bus::kMaxHeldOfStrangers);
}

void BusLink::end_with(BusTrouble trouble) {
  if (is_refusal(trouble)) note_refusal(describe(trouble));
  bus_->owner_.on_bus_trouble(key_, peer(), trouble);
  if (!is_dropped()) fail();
}

std::optional<std::size_t> BusLink::hand_over(std::span<char> received) {
  const std::string_view bytes(received.data(), received.size());
  std::size_t used = 0;
  while (used < bytes.size()) {
    if (skip_ > 0) {
      const std::size_t passed = std::min(skip_, bytes.size() - used);
      skip_ -= passed;
      used += passed;
      continue;
    }
    if (begins_challenge(bytes.substr(used))) [[unlikely]] {
      if (bytes.size() - used < kChallengeBytes) break;
      if (!take_challenge(bytes.substr(used, kChallengeBytes))) return std::nullopt;
      used += kChallengeBytes;
      continue;
    }
    if (!accepted_ && !is_answered_ && is_plain() && bytes[used] == kAlertByte) [[unlikely]] {
      bus_->tls_was_asked(place_);
      end_with(BusTrouble::kTlsAsked);
      return std::nullopt;
    }
    // By a link that this node has opened come answers alone.
    const Frame frame =
        judge_frame(bytes.substr(used), vouched_ ? FrameSender::kMember : FrameSender::kStranger);
    if (frame.kind == Frame::Kind::kNeedMore) break;
    if (frame.kind == Frame::Kind::kTooLarge || frame.kind == Frame::Kind::kBroken) {
      end_with(frame.kind == Frame::Kind::kTooLarge ? BusTrouble::kTooLarge : BusTrouble::kNoPackets);
      return std::nullopt;
    }
    // A signed packet is judged even where nobody wants it: it may have been changed to look so.
    if (guard_.peer_signs() && bytes.size() - used < frame.bytes) break;
    if (is_strangers()) ++bus_->strangers_packets_;
    if (frame.kind == Frame::Kind::kSkip && !guard_.peer_signs()) {
      guard_.on_skipped();
      skip_ = frame.bytes;
      continue;
    }
    if (!take_packet(received.subspan(used, frame.bytes), frame.kind == Frame::Kind::kComplete))
      return std::nullopt;
    used += frame.bytes;
  }
  return used;
}

bool BusLink::take_challenge(std::string_view bytes) {
  const auto dropped = guard_.on_challenge(bytes, secrets());
  if (!dropped) {
    end_with(secrets().empty() ? refusal_or(BusTrouble::kSecretAsked) : BusTrouble::kNoPackets);
    return false;
  }
  for (const Bytes& packet : dropped->urgent) owe(unsent_ + packet->size());
  for (const Bytes& packet : dropped->messages) owe_messages(unsent_messages_ + packet->size());
  urgent_.insert(urgent_.begin(), dropped->urgent.begin(), dropped->urgent.end());
  others_.insert(others_.begin(), dropped->messages.begin(), dropped->messages.end());
  write_late();
  return true;
}

void BusLink::identify_sender(std::string_view packet) {
  const NodeId sender = sender_of(packet);
  const bool is_same_member = vouched_ && sender == last_sender_ && admission_ == BusAdmission::kMember;
  last_sender_ = sender;
  // A required cluster-secret already applies to every packet.
  if (!accepted_ || guard_.is_proven() || secrets().info().is_required) {
    admission_ = BusAdmission::kMember;
  } else if (!is_same_member) {
    admission_ = bus_->owner_.check_admission(remote_ip_, packet);
  }
  guard_.set_peer_unknown(admission_ != BusAdmission::kMember);
}

bool BusLink::take_packet(std::span<char> packet, bool is_wanted) {
  const std::string_view bytes(packet.data(), packet.size());
  const bool is_batch = is_message_batch(bytes);
  if (!is_batch) identify_sender(bytes);
  // Only Skein understands a challenge.
  if (needs_signature(admission_) && !is_batch && !guard_.peer_signs() && !is_skein_packet(bytes)) {
    ++bus_->packets_refused_;
    end_with(refusal_or(BusTrouble::kUnsigned));
    return false;
  }
  has_urgent_input_ = has_urgent_input_ || !is_batch;
  const NodeId sender = secrets().empty() ? NodeId{} : last_sender_;
  const MonoTime now = secrets().empty() ? MonoTime{} : read_boot_clock();
  const bool must_be_signed =
      needs_signature(admission_) ||
      (!sender.is_none() && bus_->signers_.must_sign(sender, now, bus_->settings_.strangers_patience));
  const GuardVerdict verdict = guard_.on_packet(packet, must_be_signed, secrets());
  // Messages may have waited for this proof.
  if (guard_.has_challenge_due() || (verdict == GuardVerdict::kSigned && !others_.empty())) write_late();
  if (verdict == GuardVerdict::kSigned) {
    if (!is_batch) bus_->signers_.on_signed(signer_, sender, guard_.peer_secrets(), now);
  } else if (verdict != GuardVerdict::kUnverified) {
    ++bus_->packets_refused_;
    if (verdict == GuardVerdict::kDropped) return true;
    const BusTrouble mismatch =
        secrets().is_derived() ? BusTrouble::kPasswordRefused : BusTrouble::kWrongSecret;
    end_with(refusal_or(verdict == GuardVerdict::kUnsigned ? BusTrouble::kUnsigned : mismatch));
    return false;
  }
  if (!std::exchange(is_answered_, true) && !accepted_) bus_->refusals_.on_answered(place_);
  if (is_wanted && is_batch) bus_->owner_.on_bus_messages(key_, last_sender_, bytes);
  if (is_wanted && !is_batch) bus_->owner_.on_bus_packet(key_, remote_ip_, local_ip_, bytes);
  return !is_dropped();
}

void BusLink::owe(std::uint64_t bytes) {
  bus_->unsent_ = bus_->unsent_ - unsent_ + bytes;
  if (is_strangers()) bus_->unsent_to_strangers_ = bus_->unsent_to_strangers_ - unsent_ + bytes;
  unsent_ = bytes;
}

bool BusLink::owes_too_much() const {
  if (bus_->unsent_ > Bus::kMaxUnsentInAll) return true;
  if (is_strangers()) {
    return unsent_ > Bus::kMaxUnsentToStranger || bus_->unsent_to_strangers_ > Bus::kMaxUnsentToStrangers;
  }
  const std::uint64_t given = bus_->settings_.send_limit;
  const std::uint64_t limit = given == 0 ? Bus::kMaxUnsent : given;
  return unsent_ > (accepted_ ? std::min(limit, Bus::kMaxUnsentAnswers) : limit);
}

void BusLink::owe_messages(std::uint64_t bytes) {
  bus_->unsent_messages_ = bus_->unsent_messages_ - unsent_messages_ + bytes;
  unsent_messages_ = bytes;
}

// A message that many links send is kept once, and counts for each link.
bool BusLink::has_room_for_message(std::size_t bytes) const {
  const std::uint64_t owed = unsent_messages_ + bytes;
  const std::uint64_t given = bus_->settings_.send_limit;
  if (unsent_messages_ == 0) return true;
  if (given != 0) return owed <= std::min(given / 2, Bus::kMaxUnsentMessages);
  if (owed <= Bus::kMaxUnsentMessagesToIdle) [[likely]]
    return true;
  return owed <= Bus::kMaxUnsentMessages && read_boot_clock() - last_sent_ < kMoment;
}

void BusLink::send(Bytes bytes, bool urgent) {
  if (failing_) return;
  if (!urgent) {
    if (!has_room_for_message(bytes->size())) {
      ++bus_->messages_dropped_;
      return;
    }
    if (unsent_messages_ == 0) last_sent_ = read_boot_clock();
    owe_messages(unsent_messages_ + bytes->size());
    others_.push_back(std::move(bytes));
  } else {
    const bool is_first = unsent_ == 0;
    owe(unsent_ + bytes->size());
    urgent_.push_back(std::move(bytes));
    if (!is_first && owes_too_much()) {
      ++bus_->over_limit_;
      urgent_.clear();
      others_.clear();
      owe(0);
      owe_messages(0);
      bus_->trouble_later(key_, peer(), BusTrouble::kOverLimit);
      return fail_later();
    }
  }
  if (!up_ || !in_flight_.empty()) return;
  // An answer leaves at once, messages and whatever else comes in a burst in one piece.
  if (urgent && !is_late_) write();
  if (urgent || unsent_messages_ >= kMinUndelayedBytes || !bus_->delay_messages(key_)) write_late();
}

void BusLink::write_late() {
  if (std::exchange(is_late_, true)) return;
  bus_->front_.call_late(std::shared_ptr<LoopFront::Late>(shared_from_this(), this));
}

void BusLink::before_wait() {
  is_late_ = false;
  if (!is_dropped() && !others_.empty()) bus_->messages_written_at_ = read_boot_clock();
  if (up_ && !failing_ && !is_dropped() && in_flight_.empty()) write();
}

void BusLink::write() {
  for (int writes = 0; writes < kWritesPerTurn; ++writes) {
    if (!write_batch() || (urgent_.empty() && others_.empty())) return;
  }
  write_late();
}

bool BusLink::write_batch() {
  if (auto challenge = guard_.take_challenge(secrets())) {
    owe(unsent_ + challenge->size());
    in_flight_.push_back({std::make_shared<const std::string>(std::move(*challenge)), false});
  }
  std::size_t size = 0;
  while (in_flight_.size() < kPacketsPerWrite && size < kBytesPerWrite) {
    const bool is_message = urgent_.empty();
    auto& queue = is_message ? others_ : urgent_;
    if (queue.empty() || !guard_.may_send(!is_message, secrets())) break;
    size += queue.front()->size();
    in_flight_.push_back({queue.front(), is_message, guard_.seal(queue.front(), !is_message, secrets())});
    queue.pop_front();
  }
  if (in_flight_.empty()) return false;
  std::vector<std::string_view> pieces;
  for (const InFlight& packet : in_flight_) {
    if (!packet.front.empty()) pieces.emplace_back(packet.front);
    pieces.push_back(std::string_view(*packet.bytes).substr(packet.front.size()));
  }
  const bool done =
      stream_.send_now(std::move(pieces),
                       [self = shared_from_this()](const asio::error_code& error) { self->written(error); });
  if (done) {
    count_sent();
  } else {
    unacknowledged_ = stream_.unacknowledged();
  }
  return done;
}

// Waiting for the socket to become writable is not enough. The kernel reports that only when a third of the
// send buffer is free, which takes seconds on a slow link.
void BusLink::poll_progress(MonoTime now) {
  if (is_dropped() || in_flight_.empty()) return;
  const std::size_t unacknowledged = stream_.unacknowledged();
  if (std::exchange(unacknowledged_, unacknowledged) == unacknowledged) return;
  last_sent_ = now;
  if (unsent_messages_ > Bus::kMaxMessageLag) bus_->on_progress(key_, true, now);
}

void BusLink::written(const asio::error_code& error) {
  if (is_dropped()) {
    in_flight_.clear();
    return;
  }
  if (error) return fail();
  count_sent();
  if (!failing_) write();
  // The socket was full and has taken more, so the peer is reading.
  if (!is_dropped()) bus_->on_progress(key_, unsent_messages_ > Bus::kMaxMessageLag, last_sent_);
}

void BusLink::count_sent() {
  std::uint64_t sent = 0;
  std::uint64_t sent_messages = 0;
  for (const InFlight& packet : in_flight_)
    (packet.is_message ? sent_messages : sent) += packet.bytes->size();
  owe(unsent_ - std::min(unsent_, sent));
  owe_messages(unsent_messages_ - std::min(unsent_messages_, sent_messages));
  last_sent_ = read_boot_clock();
  in_flight_.clear();
}

Bus::LinkFigures BusLink::figures() const {
  return {.exists = true,
          .readable = up_,
          .writable = !up_ || !in_flight_.empty(),
          .send_buffer_allocated = unsent_ + unsent_messages_,
          .send_buffer_used = unsent_ + unsent_messages_};
}

std::uint64_t BusLink::memory() const {
  return sizeof *this + partial_.capacity() + unsent_ + unsent_messages_;
}

}  // namespace skein
