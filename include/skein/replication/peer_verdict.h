// What a replica can hold: how that is found out, and the verdict on a data set.
//
// Valkey and Skein tell what they are by REPLCONF. All versions of Redis introduce themselves alike, so their
// port is asked which commands it knows.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <skein/base/redis_version.h>

namespace skein {

// Commands without their arguments, and QUIT. None of them is carried out, and a server says whether it knows
// a command before it asks for a password.
[[nodiscard]] std::string peer_question();
// `answer` is all that came until the server closed. Nothing where that is not a Redis from 6.2 on: then it
// is not the replica that has answered, or not one that we know.
[[nodiscard]] std::optional<RdbAudience> judge_peer_answer(std::string_view answer);

[[nodiscard]] RdbAudience audience_of_valkey(int major, int minor);
// The age of a replica that neither tells nor answers, by the two parts of oldest-peer.
[[nodiscard]] PeerAge presume_peer(PeerAge given, PeerAge found);

// What a data set holds that not every replica can.
struct NewerData {
  std::uint64_t expiring_hashes = 0;
  std::uint64_t libraries = 0;
};
// As "2 hashes with fields that expire"; empty where a server of this age holds all of it.
[[nodiscard]] std::string data_beyond(PeerAge age, const NewerData& data);

// Whether the reader is sure to take a file or a payload of this RDB version.
[[nodiscard]] bool reads_version(RdbAudience reader, int version);

}  // namespace skein
