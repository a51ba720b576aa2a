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

}  // namespace skein::wire_words
