// Sends Pub/Sub messages and keyspace notifications to other nodes.
#pragma once

#include <string_view>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/bus/message_batch.h>
#include <skein/cluster/node/types/effects.h>
#include <skein/cluster/node/types/inputs.h>

namespace skein {

namespace member {
class Member;
}

class ClusterPubSub {
 public:
  explicit ClusterPubSub(member::Member& member) : member_(&member) {}

  // A client here has published this: those who listen at other members are to hear it, or only those of this
  // shard.
  void publish(std::string_view channel, std::string_view message, Audience audience);
  // Counts a batch that has arrived, and returns whether the caller should deliver its messages.
  [[nodiscard]] bool accept(LinkId link, const NodeId& sender, const BatchReader& batch, MonoTime now);
  // Whether clients here listen to what happens to keys. Others are told with the next tick.
  void set_hears_key_events(bool on);
  // Whether clients of others do.
  [[nodiscard]] bool has_key_event_subscribers() const;
  // Whether a replica's primary is one that can tell it what happens to keys.
  [[nodiscard]] bool primary_tells_key_events() const;
  [[nodiscard]] std::uint64_t messages_dropped() const;

 private:
  member::Member* member_;
};

}  // namespace skein
