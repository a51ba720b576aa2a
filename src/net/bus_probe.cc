#include <skein/net/bus_probe.h>

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/in.h>

#include <array>
#include <string_view>

#include <skein/base/clock.h>
#include <skein/base/host_text.h>
#include <skein/cluster/bus/packet.h>
#include <skein/net/dialer.h>

#include "bus_connection.h"

namespace skein {

namespace {

// One link that blocks. It has one packet to send, and ends with the first that it believes.
class Probe {
 public:
  Probe(ByteStream stream, const BusSecrets& secrets, MonoTime deadline)
      : stream_(std::move(stream)), secrets_(secrets), deadline_(deadline), guard_(true, draw_nonce()) {}

  std::optional<std::string> ask(std::string packet) {
    unsent_.push_back(std::make_shared<const std::string>(std::move(packet)));
    while (send()) {
      const bool is_challenge = !received_.empty() && begins_challenge(received_);
      const Frame frame = judge_frame(received_);
      if (is_challenge ? received_.size() < kChallengeBytes : frame.kind == Frame::Kind::kNeedMore) {
        if (!receive()) break;
      } else if (is_challenge) {
        const auto dropped = guard_.on_challenge(received_, secrets_);
        if (!dropped) break;
        unsent_.insert(unsent_.end(), dropped->urgent.begin(), dropped->urgent.end());
        received_.erase(0, kChallengeBytes);
      } else {
        if (frame.kind != Frame::Kind::kComplete) break;
        received_.resize(frame.bytes);
        const GuardVerdict verdict = guard_.on_packet(received_, false, secrets_);
        if (verdict != GuardVerdict::kSigned && verdict != GuardVerdict::kUnverified) break;
        return received_;
      }
    }
    return std::nullopt;
  }

 private:
  bool send() {
    std::string bytes = guard_.take_challenge(secrets_).value_or("");
    if (!guard_.may_send(true, secrets_)) return stream_.write_all(bytes, deadline_);
    for (const LinkGuard::Bytes& packet : std::exchange(unsent_, {})) {
      const std::string front = guard_.seal(packet, true, secrets_);
      bytes.append(front).append(*packet, front.size());
    }
    return stream_.write_all(bytes, deadline_);
  }

  bool receive() {
    if (!stream_.wait_readable(deadline_)) return false;
    std::array<char, 4096> buffer;
    asio::error_code error;
    const std::size_t got = stream_.read(buffer, error);
    received_.append(buffer.data(), got);
    return got != 0 || would_block(error);
  }

  ByteStream stream_;
  const BusSecrets& secrets_;
  MonoTime deadline_;
  LinkGuard guard_;
  std::vector<LinkGuard::Bytes> unsent_;
  std::string received_;
};

void add_interfaces(int family, std::vector<std::string>& ips) {
  ifaddrs* interfaces = nullptr;
  if (::getifaddrs(&interfaces) != 0) return;
  for (const ifaddrs* i = interfaces; i != nullptr; i = i->ifa_next) {
    if (i->ifa_addr == nullptr || i->ifa_addr->sa_family != family) continue;
    char text[INET6_ADDRSTRLEN];
    const void* address =
        family == AF_INET
            ? static_cast<const void*>(&reinterpret_cast<const sockaddr_in*>(i->ifa_addr)->sin_addr)
            : &reinterpret_cast<const sockaddr_in6*>(i->ifa_addr)->sin6_addr;
    if (::inet_ntop(family, address, text, sizeof text) != nullptr) ips.emplace_back(text);
  }
  ::freeifaddrs(interfaces);
}

}  // namespace

std::optional<std::string> ask_bus(const asio::any_io_executor& executor, const BusSettings& settings,
                                   const BusQuestion& question) {
  if (!is_host(question.host)) return std::nullopt;
  const MonoTime deadline = read_boot_clock() + question.timeout;
  DialledNow dialled =
      dial_now(executor, question.host, question.port,
               {.source = settings.source_address, .uses_tls = settings.calls_with_tls}, deadline);
  if (dialled.end != DialEnd::kConnected) return std::nullopt;
  return Probe(std::move(dialled.stream), *settings.secrets, deadline).ask(question.packet);
}

std::vector<std::string> listening_ips(const std::vector<std::string>& bind) {
  std::vector<std::string> ips;
  for (std::string_view text : bind) {
    if (text.starts_with('-')) text.remove_prefix(1);
    if (text == "*" || text == "0.0.0.0") {
      add_interfaces(AF_INET, ips);
    } else if (text == "::*" || text == "::") {
      add_interfaces(AF_INET6, ips);
    } else {
      ips.emplace_back(text);
    }
  }
  return ips;
}

}  // namespace skein
