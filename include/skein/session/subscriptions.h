// The data structures for a client's Pub/Sub subscriptions. Message delivery is in pubsub/channels.h.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

namespace skein {

class Session;

enum class ChannelKind : std::uint8_t { kPlain, kPattern, kShard };

struct Channel {
  std::string name;
  ChannelKind kind;
  std::vector<Session*> subscribers;  // Never empty, because a channel is deleted with its last subscriber.
  std::size_t literal = 0;  // For a pattern, the length of the prefix before the first glob metacharacter.
  std::size_t index = 0;    // For a pattern, its index in the list of all patterns.
};

struct Subscriptions {
  // For each ChannelKind, maps a subscribed channel to this client's index in the channel's subscriber list.
  std::array<std::unordered_map<Channel*, std::size_t>, 3> channels;
  std::size_t names = 0;  // The total length of the subscribed channel names, in bytes.

  [[nodiscard]] auto& of(ChannelKind kind) { return channels[static_cast<std::size_t>(kind)]; }
  [[nodiscard]] std::size_t count(ChannelKind kind) const {
    return channels[static_cast<std::size_t>(kind)].size();
  }
  // Returns the subscription count for a SUBSCRIBE or UNSUBSCRIBE reply. As in Redis, channels and patterns
  // are counted together, and shard channels separately.
  [[nodiscard]] std::size_t count_with(ChannelKind kind) const {
    return kind == ChannelKind::kShard ? count(kind)
                                       : count(ChannelKind::kPlain) + count(ChannelKind::kPattern);
  }
  // Estimates the memory used. A channel's name is stored once, but is charged to every subscriber.
  [[nodiscard]] std::size_t memory() const {
    constexpr std::size_t kEach = 64;
    return sizeof *this + names + (count_with(ChannelKind::kPlain) + count(ChannelKind::kShard)) * kEach;
  }
  [[nodiscard]] bool empty() const {
    return count_with(ChannelKind::kPlain) == 0 && count(ChannelKind::kShard) == 0;
  }
};

}  // namespace skein
