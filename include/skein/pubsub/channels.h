// Tracks this node's Pub/Sub subscriptions to channels, patterns and shard channels, and delivers messages.
// Messages from the primary or the cluster bus are delivered in the same way as those from local clients.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <skein/base/hash.h>
#include <skein/base/ids.h>
#include <skein/pubsub/push.h>
#include <skein/session/session.h>
#include <skein/session/subscriptions.h>

namespace skein {

class Channels {
 public:
  // `seed` must be secret, so that clients cannot choose channel names whose hashes collide.
  explicit Channels(std::uint64_t seed)
      : channels_{Table(0, Hash{seed}), Table(0, Hash{seed}), Table(0, Hash{seed})} {}
  Channels(const Channels&) = delete;
  Channels& operator=(const Channels&) = delete;

  // Adds the subscription unless it already exists. Sends no reply; see confirm().
  void subscribe(Session& session, ChannelKind kind, std::string_view name);
  void unsubscribe(Session& session, ChannelKind kind, std::string_view name);
  // Removes all of a client's subscriptions, on disconnect or RESET.
  void forget(Session& session);
  [[nodiscard]] static std::vector<std::string> names_of(const Session& session, ChannelKind kind);
  // Writes the confirmation for one channel of SUBSCRIBE, UNSUBSCRIBE or a variant. `name` is null if the
  // client had nothing to unsubscribe from.
  static void confirm(ReplyWriter& to, const Session& session, std::string_view word, ChannelKind kind,
                      const std::string_view* name);

  // Delivers a message and returns the number of receivers. A client subscribed to both the channel and a
  // matching pattern gets two messages and counts twice.
  std::size_t publish(std::string_view channel, std::string_view message);
  std::size_t publish_to_shard(std::string_view channel, std::string_view message);
  // Returns whether any client is subscribed to a channel or pattern. Shard channels do not count.
  [[nodiscard]] bool has_subscribers() const {
    return !table(ChannelKind::kPlain).empty() || !patterns_.empty();
  }

  // Returns whether any subscription could match a keyspace notification.
  [[nodiscard]] bool has_key_event_subscribers() const { return key_event_channels_ != 0; }

  // Unsubscribes all clients from the shard channels in slots that have moved away, and sends them
  // `sunsubscribe`.
  void on_slots_moved(std::span<const Slot> slots);

  [[nodiscard]] std::size_t count(ChannelKind kind) const { return table(kind).size(); }
  [[nodiscard]] std::size_t subscribers(ChannelKind kind, std::string_view name) const;
  template <typename Visit>
  void each_name(ChannelKind kind, Visit&& visit) const {
    for (const auto& [name, channel] : table(kind)) visit(name);
  }

 private:
  struct Hash {
    std::uint64_t seed;
    std::size_t operator()(std::string_view name) const { return hash_key(name, seed); }
  };
  // Each map key points into the name of its Channel.
  using Table = std::unordered_map<std::string_view, std::unique_ptr<Channel>, Hash>;

  [[nodiscard]] Table& table(ChannelKind kind) { return channels_[static_cast<std::size_t>(kind)]; }
  [[nodiscard]] const Table& table(ChannelKind kind) const {
    return channels_[static_cast<std::size_t>(kind)];
  }
  Channel& add(ChannelKind kind, std::string_view name);
  void remove(Channel& channel);
  void leave(Session& session, Channel& channel);
  static void reset_if_unsubscribed(Session& session);

  std::array<Table, 3> channels_;
  std::vector<Channel*> patterns_;  // All pattern subscriptions, in a vector for fast iteration.
  // Shard channel names sorted by slot, for on_slots_moved().
  std::set<std::pair<Slot, std::string_view>> shard_names_;
  std::size_t key_event_channels_ = 0;
  Pushes pushes_;
};

}  // namespace skein
