// Finding out, before serving, whether a copied nodes.conf makes this node the second
// one of its identity.
//
// A folder copied together with its nodes.conf brings the neighbour's id along. So a node
// whose file gives itself another address than the one it has now asks there first: it
// sends one packet and reads one answer. Connecting, and how long to wait (silence means
// nobody is there), are the owner's.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <skein/base/time.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

class Topology;
class Random;
struct NodeSettings;
struct SavedState;

// Where to ask, or nothing when the saved address is this node's own or unknown.
// `own_ips` are all addresses of this machine's interfaces that the node listens on.
[[nodiscard]] std::optional<NodeAddress> choose_twin_address(const SavedState& saved,
                                                             const NodeSettings& settings,
                                                             std::span<const std::string> own_ips);

// A PING from nobody in particular: members answer it and learn nothing from it. A node that must not show
// that it is there asks with it, too, and one that asks its seeds puts its `question` into it.
[[nodiscard]] std::string encode_ping_of_nobody(Random& random, const NodeSettings& settings,
                                                std::string_view question = {});

// Returns an anonymous PONG whose fault extension names the node `id`. It says that this node cannot save
// nodes.conf, without counting as a sign of life or showing unsaved state.
[[nodiscard]] std::string encode_save_failure(Random& random, const NodeSettings& settings, const NodeId& id);

enum class TwinVerdict {
  kOwnIdAnswers,    // stop, naming the file and the address
  kAnotherAnswers,  // the address has a new tenant: start
  kNotAMember       // not an answer of a member: start
};
[[nodiscard]] TwinVerdict judge_twin_answer(std::string_view packet, const NodeId& own_id);

// Returns the node that a packet with a random ID claims to come from, or none. A seed query names its
// sender. A silent node's ping and a report of a failed save are attributed by their address.
[[nodiscard]] NodeId find_anonymous_sender(std::string_view bytes, std::string_view remote_ip,
                                           const Topology& topology);

}  // namespace skein
