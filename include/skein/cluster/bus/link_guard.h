// Authenticates the packets of one cluster bus link with the cluster secret. Does no I/O.
//
// Each side sends one challenge with a nonce. The other side then signs every packet with an HMAC over both
// nonces, which side opened the link, the packet's sequence number and its bytes. Packets therefore cannot be
// forged, replayed, omitted or reordered, and no clock is needed. src/cluster/bus/README.md describes the
// format.
//
// A peer is challenged only if it has shown that it supports challenges, or if its unsigned packets would be
// rejected anyway. Traffic to other peers is unchanged.
#pragma once

#include <array>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/base/hmac.h>

namespace skein {

// Describes which secrets a node has. Every signed packet carries this information.
struct SecretInfo {
  // Short fingerprints that let nodes compare their secrets; 0 means no secret. The first secret is used to
  // sign.
  std::array<std::uint16_t, 2> numbers{};
  bool is_required = false;

  [[nodiscard]] bool has(std::uint16_t number) const { return numbers[0] == number || numbers[1] == number; }
  friend bool operator==(const SecretInfo&, const SecretInfo&) = default;
};

class BusSecrets {
 public:
  BusSecrets() = default;
  // Accepts at most two secrets. `is_required` is ignored if there are none.
  BusSecrets(std::span<const std::string> secrets, bool is_required);

  // Returns the secret of a node that has a password but no cluster-secret. It is never required, so that
  // members can change the password one at a time.
  [[nodiscard]] static BusSecrets from_password(std::string_view password);

  [[nodiscard]] bool empty() const { return keys_.empty(); }
  [[nodiscard]] bool is_derived() const { return is_derived_; }
  [[nodiscard]] const SecretInfo& info() const { return info_; }

 private:
  friend class LinkGuard;
  std::vector<Hmac> keys_;
  SecretInfo info_;
  bool is_derived_ = false;
};

inline constexpr std::size_t kChallengeBytes = 24;
// Returns whether `received`, which must not be empty, starts like a challenge.
[[nodiscard]] bool begins_challenge(std::string_view received);
// Returns whether a complete packet with a full header comes from Skein, and so from a node that understands
// challenges.
[[nodiscard]] bool is_skein_packet(std::string_view packet);

enum class GuardVerdict : std::uint8_t {
  kSigned,       // The packet is signed with one of this node's secrets.
  kUnverified,   // The packet is not authenticated, but is accepted.
  kDropped,      // The packet is discarded. Our challenge asks the peer to resend it signed.
  kUnsigned,     // A required signature is missing. The caller must close the link.
  kWrongSecret,  // The signature is invalid or out of sequence. The caller must close the link.
};

class LinkGuard {
 public:
  using Bytes = std::shared_ptr<const std::string>;
  using Nonce = std::array<char, 16>;

  // `nonce` must be unpredictable. `is_outbound` is true if this node opened the link.
  LinkGuard(bool is_outbound, const Nonce& nonce) : is_outbound_(is_outbound), own_nonce_(nonce) {}

  [[nodiscard]] bool has_challenge_due() const { return challenge_ == Challenge::kDue; }
  // Returns the challenge if it is due, at most once. The caller must send it before any further packet.
  [[nodiscard]] std::optional<std::string> take_challenge(const BusSecrets& secrets);
  // If the secret is required, control packets (`is_urgent`) wait for the peer's challenge, and Pub/Sub
  // messages wait until the peer has proved that it knows the secret.
  [[nodiscard]] bool may_send(bool is_urgent, const BusSecrets& secrets) const {
    return !secrets.info().is_required || (is_urgent ? peer_signs() : is_proven_);
  }
  // Must be called for every outgoing packet, in sending order. Returns bytes that replace the same number of
  // bytes at the start of the packet, or an empty string to send it unchanged.
  [[nodiscard]] std::string seal(const Bytes& packet, bool is_urgent, const BusSecrets& secrets);

  // Unsigned packets that the peer has discarded and that must be resent.
  struct Dropped {
    std::vector<Bytes> urgent;
    std::vector<Bytes> messages;
  };
  // Handles the peer's challenge, which is kChallengeBytes long. On nullopt the caller must close the link.
  [[nodiscard]] std::optional<Dropped> on_challenge(std::string_view bytes, const BusSecrets& secrets);
  // Verifies one complete packet and clears its signature fields in place. If `must_be_signed` is true, an
  // unsigned packet is rejected regardless of cluster-secret-mode.
  [[nodiscard]] GuardVerdict on_packet(std::span<char> packet, bool must_be_signed,
                                       const BusSecrets& secrets);
  // Counts a packet that the caller skipped without reading. The caller may skip packets only if the peer
  // does not sign them.
  void on_skipped() { taken_ += is_dropping_ ? 0 : 1; }
  // Records whether the link's latest packet came from an unknown node. Such a peer gets no signature made
  // with a derived secret until it has signed, because it could use that to guess the password offline.
  void set_peer_unknown(bool is_unknown) { is_peer_unknown_ = is_unknown; }

  // Returns whether the peer has sent a challenge, and no signature of it has been invalid.
  [[nodiscard]] bool may_share_secret() const { return is_proven_ || (peer_signs() && !has_other_secret_); }
  // Returns whether the peer has signed a packet correctly. From then on, only such packets are accepted.
  [[nodiscard]] bool is_proven() const { return is_proven_; }
  [[nodiscard]] bool peer_signs() const { return peers_nonce_.has_value(); }
  // Returns a packet to send before closing a link on which the peer has proved the secret but has had no
  // answer, or null. Without it, the peer would conclude that its secret was rejected. The packet has an
  // unknown type, so the peer only verifies its signature.
  [[nodiscard]] Bytes closing_proof() const;
  // Returns whether either side has started authentication, and so expects the other to have a secret.
  [[nodiscard]] bool is_engaged() const { return peer_signs() || challenge_ != Challenge::kNone; }
  // Returns the secret fingerprints and mode from the peer's last correctly signed packet.
  [[nodiscard]] const SecretInfo& peer_secrets() const { return peer_secrets_; }

 private:
  enum class Challenge : std::uint8_t { kNone, kDue, kSent };
  // Holds recently sent unsigned packets with their sequence numbers, in case the peer asks for them to be
  // resent.
  struct ResendBuffer {
    void add(std::uint32_t count, const Bytes& packet, std::size_t max_bytes);
    [[nodiscard]] std::vector<Bytes> take_from(std::uint64_t first);

    std::list<std::pair<std::uint32_t, Bytes>> packets;
    std::size_t bytes = 0;
  };

  [[nodiscard]] bool withholds_signature(const BusSecrets& secrets) const {
    return is_peer_unknown_ && !is_proven_ && secrets.is_derived();
  }
  void want_challenge(bool drops_unsigned);
  [[nodiscard]] std::string offer(const std::string& packet);
  [[nodiscard]] std::string seal_batch(std::string_view packet, const BusSecrets& secrets);
  [[nodiscard]] GuardVerdict check_batch(std::span<char> packet, bool must_be_signed,
                                         const BusSecrets& secrets);
  [[nodiscard]] GuardVerdict check_unsigned(std::string_view packet, bool must_be_signed,
                                            const BusSecrets& secrets);
  [[nodiscard]] Hmac::Sum tag_of(const Hmac& key, bool is_own, std::uint64_t count, std::string_view header,
                                 std::string_view body) const;

  bool is_outbound_;
  Nonce own_nonce_;
  std::optional<Nonce> peers_nonce_;
  Challenge challenge_ = Challenge::kNone;
  // Whether this node discards unsigned packets. Its challenge tells the peer to resend them.
  bool is_dropping_ = false;
  bool is_proven_ = false;
  bool is_peer_unknown_ = false;
  bool has_other_secret_ = false;
  std::optional<bool> peer_is_skein_;
  bool has_offered_ = false;
  std::uint32_t unsigned_sent_ = 0;
  std::uint32_t taken_ = 0;  // The number of unsigned packets accepted.
  std::uint64_t signed_sent_ = 0;
  std::uint64_t signed_received_ = 0;
  ResendBuffer kept_urgent_;
  ResendBuffer kept_messages_;
  SecretInfo peer_secrets_;
};

}  // namespace skein
