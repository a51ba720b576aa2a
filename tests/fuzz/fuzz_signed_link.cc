// A link that requires the secret believes only what the other end has sealed for it, in that order, whatever
// is done to the bytes between the two.
#include <skein/cluster/bus/link_guard.h>
#include <skein/cluster/bus/packet.h>

#include <vector>

#include "targets.h"

namespace skein::fuzz {

namespace {

constexpr std::size_t kMostSteps = 256;

class TappedLink {
 public:
  TappedLink() {
    const std::string from_caller = *caller_.take_challenge(secrets_);
    expect(caller_.on_challenge(*called_.take_challenge(secrets_), secrets_).has_value() &&
               called_.on_challenge(from_caller, secrets_).has_value(),
           "a first challenge is taken");
  }

  // Three bytes: what is done, and a number. False once the link is to be closed.
  bool step(std::string_view bytes) {
    const std::size_t number =
        static_cast<unsigned char>(bytes[1]) * std::size_t{256} + static_cast<unsigned char>(bytes[2]);
    switch (bytes[0]) {
      case 's': held_ = sealed_.emplace_back(seal(caller_, *plain_.emplace_back(ping(number)))); break;
      case 'm': held_ = seal(called_, *ping(number)); break;  // mirrored
      case 'u': held_ = *ping(number); break;
      case 'r': held_ = sealed_.empty() ? held_ : sealed_[number % sealed_.size()]; break;
      case 'l': held_.resize(kHeaderBytes + number % 512); break;
      case 'c':
        expect(!called_.on_challenge(std::string(kChallengeBytes, bytes[1]), secrets_),
               "the nonce cannot be changed");
        break;
      case 'd': return deliver();
      default: held_[number % held_.size()] ^= bytes[0];
    }
    return true;
  }

 private:
  static LinkGuard::Bytes ping(std::size_t number) {
    const PacketHeader header{.sender = *NodeId::parse(std::string(40, 'a')),
                              .offset = {static_cast<std::int64_t>(number)},
                              .flags = NodeFlag::kPrimary};
    return std::make_shared<const std::string>(encode_heartbeat(header, {}, {}));
  }

  std::string seal(LinkGuard& end, const std::string& packet) {
    const std::string front = end.seal(std::make_shared<const std::string>(packet), true, secrets_);
    return front + packet.substr(front.size());
  }

  bool deliver() {
    std::vector<char> packet(held_.begin(), held_.end());
    const bool is_next = believed_ < sealed_.size() && held_ == sealed_[believed_];
    const GuardVerdict verdict = called_.on_packet(packet, false, secrets_);
    expect(verdict != GuardVerdict::kUnverified, "nothing is taken without proof");
    expect((verdict == GuardVerdict::kSigned) == is_next, "the next packet is believed, and no other");
    if (!is_next) return verdict == GuardVerdict::kDropped;
    expect(std::string_view(packet.data(), packet.size()) == *plain_[believed_++], "it arrives as it was");
    return true;
  }

  BusSecrets secrets_{std::vector<std::string>{"the first secret", "the second secret"}, true};
  LinkGuard caller_{true, {'a'}};
  LinkGuard called_{false, {'b'}};
  std::vector<LinkGuard::Bytes> plain_;
  std::vector<std::string> sealed_;
  std::size_t believed_ = 0;
  std::string held_ = *ping(0);  // what the stranger delivers next
};

}  // namespace

void fuzz_signed_link(Input input) {
  TappedLink link;
  std::string_view steps = text_of(input).substr(0, 3 * kMostSteps);
  while (steps.size() >= 3 && link.step(steps)) steps.remove_prefix(3);
}

}  // namespace skein::fuzz
