// Hashes of a node's users, libraries and safety settings. Heartbeats carry them, so that each node can
// report differences. src/cluster/settings/README.md explains why they reveal no password.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace skein {

struct SafetyDirective {
  std::string_view name;
  bool concerns_data = true;  // It does not matter on a witness.
};
// The order is part of the wire format, so new directives go at the end. On the wire, they must follow
// Fingerprint::client_ports.
inline constexpr auto kSafetyDirectives = std::to_array<SafetyDirective>({
    {"sync-replication", false},
    {"cluster-quorum", false},
    {"cluster-node-timeout", false},
    {"min-sync-replicas"},
    {"sync-recovery-timeout"},
    {"appendonly"},
    {"appendfsync"},
    {"save"},
    {"maxmemory-policy"},
    {"min-replicas-to-write"},
    {"min-replicas-max-lag"},
    {"cluster-require-full-coverage"},
    {"cluster-allow-reads-when-down"},
    {"cluster-replica-validity-factor"},
    {"builtin-modules"},
});

// A hash of 0 is unknown, and is not compared.
struct Fingerprint {
  using Hash = std::uint32_t;
  Hash users = 0;  // It covers the names, the rules and the number of passwords, but not the passwords.
  Hash libraries = 0;
  Hash secret = 0;  // Identifies the cluster secret, if the bus requires one.
  // With `secret`, an HMAC of the passwords. Otherwise a random number that changes whenever they do. It is 0
  // if no user has a password.
  Hash passwords = 0;
  std::array<Hash, kSafetyDirectives.size()> directives{};
  // An HMAC of the users that can change users or settings, which is odd, or one of the following values.
  Hash administrators = 0;
  static constexpr Hash kOpen = 2;      // A client can run ACL SETUSER without a password.
  static constexpr Hash kNoSecret = 4;  // The node is protected, but has no key for the HMAC.
  [[nodiscard]] bool is_protected() const { return administrators != 0 && administrators != kOpen; }
  Hash client_ports = 0;  // One of the following values.
  static constexpr Hash kPlaintext = 1;
  static constexpr Hash kOnlyTls = 2;
  friend bool operator==(const Fingerprint&, const Fingerprint&) = default;

  [[nodiscard]] std::string encode() const;
  // Missing hashes are unknown, and extra ones are ignored.
  [[nodiscard]] static Fingerprint parse(std::string_view bytes);
};

// How the users of the other nodes compare with this node's.
struct PeerLogins {
  bool reaches_any = false;
  bool knows_all = true;             // Every node has said whether it is open.
  bool any_protected = false;        // This includes nodes that are down or forgotten.
  bool same_administrators = false;  // All known protected nodes have them, and there is at least one.
  bool same_users = false;           // Some protected node has exactly this node's users and passwords.
};

// The fingerprint of one node, as this node knows it.
struct KnownFingerprint {
  Fingerprint announced;
  // Without a secret, the plain hash of the node's passwords. It comes from the client port, and must never
  // be sent on the bus.
  Fingerprint::Hash plain_passwords = 0;
};

}  // namespace skein
