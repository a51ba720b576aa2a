// The facts that a cluster member is told by its owner, beside packets and the time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/node/effects.h>
#include <skein/cluster/topology/slot_bitmap.h>

namespace skein {

struct DataPlace;

inline constexpr milliseconds kClusterTick{100};

// The keys that the member holds, as far as it must know them.
class SlotKeys {
 public:
  virtual ~SlotKeys() = default;
  [[nodiscard]] virtual std::uint64_t keys_in(Slot slot) const = 0;
  [[nodiscard]] virtual std::uint64_t total_keys() const = 0;
  // The keys continue the data that ended at `place`.
  [[nodiscard]] virtual bool go_on_after(const DataPlace& /*place*/) const { return false; }
};

// Where a packet came from, as the socket tells.
struct PacketOrigin {
  LinkId link;
  std::string_view remote_ip;  // the sender's, as text
  std::string_view local_ip;   // this node's end of the connection
};

// The result of a ResolveName effect.
struct ResolvedName {
  std::string name;
  std::vector<std::string> ips;  // in the resolver's order
  std::string error{};           // set if there are none
  friend bool operator==(const ResolvedName&, const ResolvedName&) = default;
};

// Facts that only the owner knows: how good this node's data is.
struct DataFacts {
  // Told of a replica whose data has no place in a history, or is still being loaded: there is some, and
  // clients cannot read it yet. No stream is that short.
  static constexpr ReplOffset kPlaceless{1};
  ReplOffset offset;            // a primary's own, or what a replica has processed
  bool primary_link_up = true;  // of a replica
  // Of a replica: for how long nothing has come from its primary; max() when it has not had its data since it
  // began to follow it, or since the link was made anew.
  milliseconds primary_silence = milliseconds::max();
  bool is_awaiting_copy = false;  // of a replica: a full sync was asked for, or is under way
  std::string sync_trouble{};     // of a replica: why its full syncs are in vain; empty: they are not
  // A data set is all there: none is being loaded, nor was one that could not be loaded to its end.
  bool is_whole = true;
  // Of a primary: how many replicas follow its stream, and were heard lately. Nothing: the owner does not
  // tell.
  std::optional<std::size_t> replicas_in_sync = std::nullopt;
  std::size_t replicas_copying = 0;  // of a primary: whose full sync is under way
  bool disk_fails = false;           // so that writes are refused, or would be as a primary
  bool lacks_writes = false;         // of a replica: it has skipped writes of its primary that failed here
  // The offset after the last write: the rest of the stream is pings and messages. Unset means `offset`.
  std::optional<ReplOffset> last_write = std::nullopt;
  bool has_functions = false;
};

// How far a replica has acknowledged this primary's stream: newer than what its packets say. 0: it is
// connected and has not got this primary's data set.
struct AcknowledgedOffset {
  std::string ip;
  std::uint16_t port = 0;  // of clients
  ReplOffset offset;
};

// A step of a move of slots in one piece, as a primary of Redis 8 or Valkey 9 tells it to its replicas.
struct WholeMove {
  enum class Step : std::uint8_t {
    kCopying,  // the keys are in two shards, and those of the slots' owner count
    kArrived,  // the primary has all keys, and takes the slots
    kOver,     // no keys are in two shards any more
  };
  Step step;
  std::string_view name;  // where a later step has no slots, it is known by this
  SlotBitmap slots;
};

// On which other members what is published here may be listened to.
enum class Audience : std::uint8_t {
  kEverybody,
  kShard,             // the node's own: its primary and that one's replicas
  kKeyEventListeners  // those that say so
};

}  // namespace skein
