// The reasons for a rejected connection between nodes for which CLUSTER DOCTOR has specific advice.
#pragma once

#include <cstdint>
#include <string_view>

namespace skein {

enum class LinkRejection : std::uint8_t { kNone, kPassword, kPermission, kExpiredCertificate, kTls };

// The error of a failed outgoing TLS handshake begins with this.
inline constexpr std::string_view kTlsHandshakeError = "TLS handshake: ";

// Returns whether a TLS error says that the other side's certificate has expired.
[[nodiscard]] inline bool is_expired_peer_error(std::string_view error) {
  return error.find("certificate has expired") != std::string_view::npos;
}

}  // namespace skein
