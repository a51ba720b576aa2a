// Events on the cluster bus that a node remembers for DOCTOR.
#pragma once

#include <string>

#include <skein/base/time.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

// A MEET that nobody answered, or not as a node of a cluster does.
struct LostHandshake {
  NodeAddress address;
  bool connected = false;  // somebody accepted the connection
  MonoTime at;
  bool by_stranger = false;  // he began it, by a MEET of his own
};

// One id was seen at two places.
struct TwinSighting {
  NodeId id;
  std::string one;
  std::string other;
  MonoTime at;
};

}  // namespace skein
