// What the protocol calls roles.
//
// In the code a node is a primary or a replica. On the wire, in nodes.conf and in replies it goes by the
// words that clients and other nodes know; sentences and names of fields that have them stand as a whole
// where they are said, to be found by searching for them.
#pragma once

#include <string_view>

namespace skein::wire_words {

inline constexpr std::string_view kPrimary = "master";
inline constexpr std::string_view kReplica = "slave";
// As newer commands answer.
inline constexpr std::string_view kNewReplica = "replica";

// Where Sentinels greet each other on the servers they watch.
inline constexpr std::string_view kHelloChannel = "__sentinel__:hello";

// Our own, in REPLCONF: a Skein's capability as a replica; and what a version follows, in a primary's stream
// and in a replica's ACK.
inline constexpr std::string_view kSkeinCapability = "skein";
inline constexpr std::string_view kOldestPeerIs = "oldest-peer=";
// In a cluster a replica names the node that it means to copy.
inline constexpr std::string_view kSourceIs = "source=";
// A cluster replica with this capability gets, after the ID in +CONTINUE, the offset at which that ID began.
inline constexpr std::string_view kIdOffsetCapability = "id-offset";
// A primary sends its slot migration marks to its replicas after this prefix.
inline constexpr std::string_view kMigrationMarksAre = "slot-migration=";

}  // namespace skein::wire_words
