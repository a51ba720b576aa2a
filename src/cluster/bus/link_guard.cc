#include <skein/cluster/bus/link_guard.h>

#include <algorithm>

#include <skein/base/assert.h>
#include <skein/base/checksums.h>
#include <skein/base/secrets.h>
#include <skein/cluster/bus/admission.h>
#include <skein/cluster/bus/message_batch.h>
#include <skein/cluster/bus/packet.h>

#include "wire_format.h"

namespace skein {

namespace {

static_assert(sizeof(wire::Challenge) == kChallengeBytes);

// These limit the bytes kept for resending, and should cover what is in flight when a challenge arrives. That
// is a ping or two per link, plus Pub/Sub messages, whose buffers all links share.
constexpr std::size_t kKeptUrgent = 64 * 1024;
constexpr std::size_t kKeptMessages = 4 * 1024 * 1024;
// The flag that tells a peer that this node can sign packets is set only on packets up to this size, because
// setting the flag copies the packet.
constexpr std::size_t kMaxOfferBytes = 1024 * 1024;

wire::Header& header_in(std::span<char> packet) { return *reinterpret_cast<wire::Header*>(packet.data()); }

bool is_marked(std::string_view packet) {
  return wire::text(wire::view<wire::Header>(packet).mark) == wire::kSkeinMark;
}

std::uint16_t fingerprint(const Hmac& key) {
  const Hmac::Sum sum = key.of({"number"});
  return std::max<std::uint16_t>(static_cast<std::uint16_t>(wire::number(wire::Bytes<2>{sum[0], sum[1]})), 1);
}

SecretInfo info_in(const wire::Seal& seal) {
  return {.numbers = {static_cast<std::uint16_t>(wire::number(seal.secrets[0])),
                      static_cast<std::uint16_t>(wire::number(seal.secrets[1]))},
          .is_required = (wire::number(seal.flags) & wire::kRequiresSecret) != 0};
}

}  // namespace

BusSecrets::BusSecrets(std::span<const std::string> secrets, bool is_required) {
  SKEIN_ASSERT(secrets.size() <= info_.numbers.size());
  for (std::size_t i = 0; i < secrets.size(); ++i)
    info_.numbers[i] = fingerprint(keys_.emplace_back(secrets[i]));
  info_.is_required = is_required && !secrets.empty();
}

BusSecrets BusSecrets::from_password(std::string_view password) {
  BusSecrets secrets(std::array{derive_bus_secret(password)}, /*is_required=*/false);
  secrets.is_derived_ = true;
  return secrets;
}

bool is_skein_packet(std::string_view packet) { return is_marked(packet); }

bool begins_challenge(std::string_view received) {
  return wire::kChallengeSignature.starts_with(received.substr(0, wire::kChallengeSignature.size()));
}

void LinkGuard::want_challenge(bool drops_unsigned) {
  if (challenge_ == Challenge::kSent) return;
  challenge_ = Challenge::kDue;
  is_dropping_ = is_dropping_ || drops_unsigned;
}

std::optional<std::string> LinkGuard::take_challenge(const BusSecrets& secrets) {
  if (secrets.info().is_required) want_challenge(true);
  if (challenge_ != Challenge::kDue) return std::nullopt;
  challenge_ = Challenge::kSent;
  wire::Challenge challenge{.nonce = own_nonce_};
  wire::set_text(challenge.signature, wire::kChallengeSignature);
  wire::set_number(challenge.taken, is_dropping_ ? taken_ : wire::kTakesAll);
  return std::string(reinterpret_cast<const char*>(&challenge), sizeof challenge);
}

void LinkGuard::ResendBuffer::add(std::uint32_t count, const Bytes& packet, std::size_t max_bytes) {
  packets.emplace_back(count, packet);
  for (bytes += packet->size(); bytes > max_bytes; packets.pop_front())
    bytes -= packets.front().second->size();
}

std::vector<LinkGuard::Bytes> LinkGuard::ResendBuffer::take_from(std::uint64_t first) {
  std::vector<Bytes> taken;
  ResendBuffer all = std::exchange(*this, {});
  for (auto& [count, packet] : all.packets) {
    if (count >= first) taken.push_back(std::move(packet));
  }
  return taken;
}

std::optional<LinkGuard::Dropped> LinkGuard::on_challenge(std::string_view bytes, const BusSecrets& secrets) {
  if (secrets.empty() || peer_signs()) return std::nullopt;
  const auto& challenge = wire::view<wire::Challenge>(bytes);
  peers_nonce_ = challenge.nonce;
  const std::uint64_t taken = wire::number(challenge.taken);
  // The peer waits for a signed reply, but must sign first. Ask it to resend its packets, or to reconnect if
  // this node's only challenge has already been sent.
  const bool must_sign_first = withholds_signature(secrets) && taken != wire::kTakesAll && !is_dropping_;
  if (must_sign_first && challenge_ == Challenge::kSent) return std::nullopt;
  if (must_sign_first) taken_ = 0;
  want_challenge(must_sign_first);
  return Dropped{kept_urgent_.take_from(taken), kept_messages_.take_from(taken)};
}

// The HMAC covers which side opened the link, so that an attacker who connects to two nodes cannot relay
// signed packets between them.
Hmac::Sum LinkGuard::tag_of(const Hmac& key, bool is_own, std::uint64_t count, std::string_view header,
                            std::string_view body) const {
  wire::Bytes<8> count_bytes;
  wire::set_number(count_bytes, count);
  const Nonce& receivers = is_own ? *peers_nonce_ : own_nonce_;
  const Nonce& senders = is_own ? own_nonce_ : *peers_nonce_;
  return key.of({is_own == is_outbound_ ? "caller" : "called", wire::text(receivers), wire::text(senders),
                 wire::text(count_bytes), header, body});
}

std::string LinkGuard::seal(const Bytes& packet, bool is_urgent, const BusSecrets& secrets) {
  if (secrets.empty()) {
    ++unsigned_sent_;
    has_offered_ = false;
    return {};
  }
  if (!peer_signs()) {
    if (peer_is_skein_.value_or(true))
      (is_urgent ? kept_urgent_ : kept_messages_)
          .add(unsigned_sent_, packet, is_urgent ? kKeptUrgent : kKeptMessages);
    ++unsigned_sent_;
    return offer(*packet);
  }
  if (withholds_signature(secrets)) return {};
  if (is_message_batch(*packet)) return seal_batch(*packet, secrets);
  std::string header = packet->substr(0, kHeaderBytes);
  wire::Seal& seal = header_in(header).seal;
  const SecretInfo& own = secrets.info();
  wire::set_number(seal.flags, wire::kIsSigned | (own.is_required ? wire::kRequiresSecret : 0));
  for (std::size_t i = 0; i < own.numbers.size(); ++i) wire::set_number(seal.secrets[i], own.numbers[i]);
  const Hmac::Sum sum = tag_of(secrets.keys_.front(), true, signed_sent_++, header,
                               std::string_view(*packet).substr(kHeaderBytes));
  std::copy_n(sum.begin(), seal.tag.size(), seal.tag.begin());
  return header;
}

std::string LinkGuard::seal_batch(std::string_view packet, const BusSecrets& secrets) {
  wire::BatchHead head = wire::view<wire::BatchHead>(packet);
  head.kind[0] = static_cast<char>(head.kind[0] | wire::kBatchIsSigned);
  const std::string_view front(reinterpret_cast<const char*>(&head), sizeof head);
  const Hmac::Sum sum = tag_of(secrets.keys_.front(), true, signed_sent_++,
                               front.substr(0, offsetof(wire::BatchHead, proof)), packet.substr(sizeof head));
  std::copy_n(sum.begin(), head.proof.size(), head.proof.begin());
  return std::string(front);
}

// A batch does not say which secret has signed it, so each one is tried.
GuardVerdict LinkGuard::check_batch(std::span<char> packet, bool must_be_signed, const BusSecrets& secrets) {
  const std::string_view bytes(packet.data(), packet.size());
  auto& head = *reinterpret_cast<wire::BatchHead*>(packet.data());
  if (!peer_signs() || (head.kind[0] & wire::kBatchIsSigned) == 0)
    return is_proven_ ? GuardVerdict::kUnsigned : check_unsigned(bytes, must_be_signed, secrets);
  const bool is_valid = std::ranges::any_of(secrets.keys_, [&](const Hmac& key) {
    const Hmac::Sum sum =
        tag_of(key, false, signed_received_, bytes.substr(0, offsetof(wire::BatchHead, proof)),
               bytes.substr(sizeof head));
    return is_same_secret({sum.data(), head.proof.size()}, wire::text(head.proof));
  });
  ++signed_received_;
  head.kind[0] = static_cast<char>(head.kind[0] & ~wire::kBatchIsSigned);
  wire::set_number(head.proof, wire::batch_checksum(bytes));
  if (!is_valid) return must_be_signed ? GuardVerdict::kWrongSecret : GuardVerdict::kUnverified;
  // Only a packet with a full header proves the link, because it tells which secrets the peer has.
  return is_proven_ ? GuardVerdict::kSigned : GuardVerdict::kUnverified;
}

// Returns a copy of the packet with a flag that tells a Skein peer that this node supports challenges, or an
// empty string if no offer is due. A peer without a secret ignores the flag.
std::string LinkGuard::offer(const std::string& packet) {
  const bool is_due = peer_is_skein_.value_or(false) && !has_offered_ && challenge_ == Challenge::kNone;
  if (!is_due || packet.size() > kMaxOfferBytes || is_message_batch(packet) || !is_marked(packet)) return {};
  has_offered_ = true;
  std::string copy = packet;
  wire::Header& header = header_in(copy);
  header.own_flags[0] = static_cast<char>(header.own_flags[0] | wire::kOffersToSign);
  header.checksum = {};
  wire::set_number(header.checksum, crc32c(0, copy));
  return copy;
}

LinkGuard::Bytes LinkGuard::closing_proof() const {
  if (is_outbound_ || !is_proven_ || signed_sent_ > 0) return nullptr;
  constexpr std::uint16_t kUnusedType = 0x53ff;
  std::string packet(kHeaderBytes, '\0');
  wire::Header& header = header_in(packet);
  wire::set_text(header.signature, wire::kSignature);
  wire::set_number(header.total_length, kHeaderBytes);
  wire::set_number(header.version, wire::kVersion);
  wire::set_number(header.type, kUnusedType);
  return std::make_shared<const std::string>(std::move(packet));
}

GuardVerdict LinkGuard::on_packet(std::span<char> packet, bool must_be_signed, const BusSecrets& secrets) {
  const std::string_view bytes(packet.data(), packet.size());
  must_be_signed = must_be_signed || is_proven_ || secrets.info().is_required;
  if (is_message_batch(bytes)) return check_batch(packet, must_be_signed, secrets);
  wire::Seal& seal = header_in(packet).seal;
  // Ignore the signature fields unless the peer has sent a challenge, because other servers may one day use
  // those header bytes for something else.
  if (!peer_signs()) return check_unsigned(bytes, must_be_signed, secrets);
  if ((wire::number(seal.flags) & wire::kIsSigned) == 0) {
    // The peer sent its challenge first, and cannot sign until it receives ours.
    return is_proven_ ? GuardVerdict::kUnsigned : check_unsigned(bytes, must_be_signed, secrets);
  }
  const SecretInfo info = info_in(seal);
  const auto tag = std::exchange(seal.tag, {});
  bool is_valid = false;
  for (std::size_t i = 0; i < secrets.keys_.size() && !is_valid; ++i) {
    if (secrets.info().numbers[i] != info.numbers[0]) continue;
    const Hmac::Sum sum = tag_of(secrets.keys_[i], false, signed_received_, bytes, {});
    is_valid = is_same_secret({sum.data(), tag.size()}, wire::text(tag));
  }
  ++signed_received_;
  seal = {};
  has_other_secret_ = !is_valid;
  // If unsigned packets are accepted, rejecting a bad signature gains nothing: an attacker would simply omit
  // the signature.
  if (!is_valid) return must_be_signed ? GuardVerdict::kWrongSecret : GuardVerdict::kUnverified;
  is_proven_ = true;
  peer_secrets_ = info;
  return GuardVerdict::kSigned;
}

GuardVerdict LinkGuard::check_unsigned(std::string_view packet, bool must_be_signed,
                                       const BusSecrets& secrets) {
  if (must_be_signed) want_challenge(true);
  if (is_dropping_) return GuardVerdict::kDropped;
  if (must_be_signed) return GuardVerdict::kUnsigned;
  ++taken_;
  if (is_message_batch(packet)) return GuardVerdict::kUnverified;
  peer_is_skein_ = is_marked(packet);
  if (!*peer_is_skein_) kept_urgent_ = kept_messages_ = {};
  const bool offers = (wire::number(wire::view<wire::Header>(packet).own_flags) & wire::kOffersToSign) != 0;
  if (*peer_is_skein_ && offers && !secrets.empty()) want_challenge(false);
  return GuardVerdict::kUnverified;
}

}  // namespace skein
