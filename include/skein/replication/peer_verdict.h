// Detects a replica's server version and decides whether that version can load this node's dataset.
//
// Valkey and Skein identify themselves with REPLCONF. All Redis versions send the same handshake, so the
// primary connects to the replica's port and probes which commands it knows.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <skein/base/builtin_modules.h>
#include <skein/base/redis_version.h>

namespace skein {

// Returns the probe: several commands without their arguments, then QUIT. The commands are never executed,
// and no password is needed, because Redis reports an unknown command or wrong arity before it checks
// authentication.
[[nodiscard]] std::string encode_version_probe();
// Derives the version from `answer`, which is everything the probed server sent. Returns nullopt if the
// answer is not from Redis 6.2 or later, which means that the probe reached a different server or an
// unsupported version.
[[nodiscard]] std::optional<RdbAudience> parse_version_probe(std::string_view answer);

// Returns the modules that the probed server has. The result is valid only if parse_version_probe() accepts
// the answer.
[[nodiscard]] ModuleSet parse_module_probe(std::string_view answer);
// Returns whether the reply to a command without its arguments shows that the server knows the command. Older
// modules declare no arity, so any other error counts, including NOAUTH.
[[nodiscard]] bool knows_probed_command(std::string_view reply);

// The properties of a primary that affect the built-in modules. A replica learns them in the handshake.
struct PrimaryModules {
  // The primary is Valkey, whose module commands have other effects than Redis's, or a Skein that lacks them.
  bool is_valkey_or_older_skein = false;
  bool keeps_emptied_root = false;  // See wire_words::kKeepsEmptiedRoot.
  ModuleSet lacked{};               // The modules that the primary could not replicate from this node.
};

[[nodiscard]] RdbAudience audience_of_valkey(int major, int minor);
// Returns the version to assume for a replica that could not be identified. `given` is the configured
// oldest-peer. `found` is the value of oldest-peer after it was lowered for older replicas that have
// connected.
[[nodiscard]] PeerAge presume_peer(PeerAge given, PeerAge found);

// Counts the items in a dataset that older Redis versions cannot store.
struct NewerData {
  std::uint64_t expiring_hashes = 0;
  std::uint64_t libraries = 0;
};
// Describes the data that a server of version `age` cannot store, such as "2 function libraries". Returns an
// empty string if it can store everything.
[[nodiscard]] std::string unsupported_data(PeerAge age, const NewerData& data);

// Returns whether `reader` is certain to accept an RDB file or DUMP payload of this RDB version.
[[nodiscard]] bool reads_version(RdbAudience reader, int version);

}  // namespace skein
