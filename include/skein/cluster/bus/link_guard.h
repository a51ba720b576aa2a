// The secret of the bus on one link: which packets are signed, and which are believed.
//
// Each end sends one challenge with a nonce. From then on the other end signs each packet: an HMAC over both
// nonces, its role, the packet's count and all its bytes. So nothing can be forged, replayed, left out or
// re-ordered, and no clock is needed. docs/internals/encryption.md has the bytes.
//
// Knows no socket. A peer is challenged only where it has shown that it understands, or would be refused
// anyway: what goes to others stays as it is.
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

// A node's secrets, as each packet that it signs tells of them.
struct SecretStanding {
  // Each secret has a number, by which nodes compare theirs. The first one signs; 0: none.
  std::array<std::uint16_t, 2> numbers{};
  bool is_required = false;

  [[nodiscard]] bool has(std::uint16_t number) const { return numbers[0] == number || numbers[1] == number; }
  friend bool operator==(const SecretStanding&, const SecretStanding&) = default;
};

class BusSecrets {
 public:
  BusSecrets() = default;
  // At most two. Without any nothing is required.
  BusSecrets(std::span<const std::string> secrets, bool is_required);

  [[nodiscard]] bool empty() const { return keys_.empty(); }
  [[nodiscard]] const SecretStanding& standing() const { return standing_; }

 private:
  friend class LinkGuard;
  std::vector<Hmac> keys_;
  SecretStanding standing_;
};

inline constexpr std::size_t kChallengeBytes = 24;
// Whether `received`, which is not empty, begins as a challenge does.
[[nodiscard]] bool begins_challenge(std::string_view received);

enum class GuardVerdict : std::uint8_t {
  kSigned,       // by one of this node's secrets
  kUnproven,     // taken all the same
  kDropped,      // the challenge tells its sender to send it again, signed
  kUnsigned,     // its sender has been asked to sign, or has signed before: close the link
  kWrongSecret,  // or forged, or not the next one: close the link
};

class LinkGuard {
 public:
  using Bytes = std::shared_ptr<const std::string>;
  using Nonce = std::array<char, 16>;

  // Nobody must be able to foretell `nonce`.
  LinkGuard(bool has_called, const Nonce& nonce) : has_called_(has_called), own_nonce_(nonce) {}

  [[nodiscard]] bool has_challenge_due() const { return challenge_ == Challenge::kDue; }
  // To be sent before any further packet; once.
  [[nodiscard]] std::optional<std::string> take_challenge(const BusSecrets& secrets);
  // Where the secret is required, messages of clients go only to a peer that has proved it.
  [[nodiscard]] bool may_send(bool is_urgent, const BusSecrets& secrets) const {
    return !secrets.standing().is_required || (is_urgent ? peer_signs() : is_proven_);
  }
  // For each packet, in the order in which they leave: the bytes that replace as many at its front, mostly
  // none.
  [[nodiscard]] std::string seal(const Bytes& packet, bool is_urgent, const BusSecrets& secrets);

  // Packets that the peer has dropped, to be sent again.
  struct Dropped {
    std::vector<Bytes> urgent;
    std::vector<Bytes> messages;
  };
  // kChallengeBytes. Nothing: close the link.
  [[nodiscard]] std::optional<Dropped> on_challenge(std::string_view bytes, const BusSecrets& secrets);
  // One whole packet, which is left as it was before it was sealed. `must_be_signed`: whatever the mode.
  [[nodiscard]] GuardVerdict on_packet(std::span<char> packet, bool must_be_signed,
                                       const BusSecrets& secrets);
  // A packet is passed over unread, which only a peer that does not sign may cause.
  void on_skipped() { taken_ += is_dropping_ ? 0 : 1; }

  [[nodiscard]] bool peer_signs() const { return peers_nonce_.has_value(); }
  // Either end counts on the other's having a secret.
  [[nodiscard]] bool is_engaged() const { return peer_signs() || challenge_ != Challenge::kNone; }
  // As of its last packet that was kSigned.
  [[nodiscard]] const SecretStanding& peers_standing() const { return peers_standing_; }

 private:
  enum class Challenge : std::uint8_t { kNone, kDue, kSent };
  // The last unsigned packets of one kind, by their count, as long as the peer may ask for them again.
  struct Kept {
    void add(std::uint32_t count, const Bytes& packet, std::size_t most_bytes);
    [[nodiscard]] std::vector<Bytes> take_from(std::uint64_t first);

    std::list<std::pair<std::uint32_t, Bytes>> packets;
    std::size_t bytes = 0;
  };

  void want_challenge(bool drops_unsigned);
  [[nodiscard]] std::string offer(const std::string& packet);
  [[nodiscard]] GuardVerdict judge_unsigned(std::string_view packet, bool must_be_signed,
                                            const BusSecrets& secrets);
  [[nodiscard]] Hmac::Sum tag_of(const Hmac& key, bool is_own, std::uint64_t count, std::string_view header,
                                 std::string_view body) const;

  bool has_called_;
  Nonce own_nonce_;
  std::optional<Nonce> peers_nonce_;
  Challenge challenge_ = Challenge::kNone;
  bool is_dropping_ = false;  // unsigned packets, as the challenge says
  bool is_proven_ = false;
  std::optional<bool> peer_is_skein_;
  bool has_offered_ = false;
  std::uint32_t unsigned_sent_ = 0;
  std::uint32_t taken_ = 0;  // unsigned ones
  std::uint64_t signed_sent_ = 0;
  std::uint64_t signed_received_ = 0;
  Kept kept_urgent_;
  Kept kept_messages_;
  SecretStanding peers_standing_;
};

}  // namespace skein
