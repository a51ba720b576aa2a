// What a session listens to. Plain state: who is sent what is pubsub/channels.h's.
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
  std::vector<Session*> listeners;  // never empty
  std::size_t literal = 0;          // of a pattern: so many bytes in front stand for themselves
  std::size_t place = 0;            // of a pattern: among all
};

struct Subscriptions {
  // By kind: the channels, and where among the listeners of each the session stands.
  std::array<std::unordered_map<Channel*, std::size_t>, 3> channels;
  std::size_t names = 0;  // bytes of theirs

  [[nodiscard]] auto& of(ChannelKind kind) { return channels[static_cast<std::size_t>(kind)]; }
  [[nodiscard]] std::size_t count(ChannelKind kind) const {
    return channels[static_cast<std::size_t>(kind)].size();
  }
  // As redis tells a client after each change: shard channels apart from the others.
  [[nodiscard]] std::size_t count_with(ChannelKind kind) const {
    return kind == ChannelKind::kShard ? count(kind)
                                       : count(ChannelKind::kPlain) + count(ChannelKind::kPattern);
  }
  // About. The names are the channels', and counted with everybody who has asked for them.
  [[nodiscard]] std::size_t memory() const {
    constexpr std::size_t kEach = 64;
    return sizeof *this + names + (count_with(ChannelKind::kPlain) + count(ChannelKind::kShard)) * kEach;
  }
  [[nodiscard]] bool empty() const {
    return count_with(ChannelKind::kPlain) == 0 && count(ChannelKind::kShard) == 0;
  }
};

}  // namespace skein
