// Pub/sub on this node: who listens to which channel, pattern or shard channel, and sending them what is
// published.
//
// What others publish comes by the stream of the primary or by the cluster bus, and passes here like what
// clients of this node publish.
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
  // Clients choose the names: `seed` is one they do not know.
  explicit Channels(std::uint64_t seed)
      : channels_{Table(0, Hash{seed}), Table(0, Hash{seed}), Table(0, Hash{seed})} {}
  Channels(const Channels&) = delete;
  Channels& operator=(const Channels&) = delete;

  // Twice is once. The client is not told.
  void subscribe(Session& session, ChannelKind kind, std::string_view name);
  void unsubscribe(Session& session, ChannelKind kind, std::string_view name);
  // The session goes, or begins anew.
  void forget(Session& session);
  [[nodiscard]] static std::vector<std::string> names_of(const Session& session, ChannelKind kind);
  // What SUBSCRIBE and its relatives are answered with, once for each name. No name: there was none to leave.
  static void confirm(ReplyWriter& to, const Session& session, std::string_view word, ChannelKind kind,
                      const std::string_view* name);

  // How many clients it is for: one that listens to a channel and to a pattern that matches counts twice,
  // and is sent two messages.
  std::size_t publish(std::string_view channel, std::string_view message);
  std::size_t publish_to_shard(std::string_view channel, std::string_view message);
  // Whether anybody would be sent something by `publish`.
  [[nodiscard]] bool has_listeners() const {
    return !table(ChannelKind::kPlain).empty() || !patterns_.empty();
  }

  // Whether anybody may be told of what happens to keys.
  [[nodiscard]] bool has_key_event_listeners() const { return key_event_channels_ != 0; }

  // Shard channels in these slots are served elsewhere now: who listens is told that it does not any more.
  void on_slots_moved(std::span<const Slot> slots);

  [[nodiscard]] std::size_t count(ChannelKind kind) const { return table(kind).size(); }
  [[nodiscard]] std::size_t listeners(ChannelKind kind, std::string_view name) const;
  template <typename Visit>
  void each_name(ChannelKind kind, Visit&& visit) const {
    for (const auto& [name, channel] : table(kind)) visit(name);
  }

 private:
  struct Hash {
    std::uint64_t seed;
    std::size_t operator()(std::string_view name) const { return hash_key(name, seed); }
  };
  // The names are the channels' own.
  using Table = std::unordered_map<std::string_view, std::unique_ptr<Channel>, Hash>;

  [[nodiscard]] Table& table(ChannelKind kind) { return channels_[static_cast<std::size_t>(kind)]; }
  [[nodiscard]] const Table& table(ChannelKind kind) const {
    return channels_[static_cast<std::size_t>(kind)];
  }
  Channel& add(ChannelKind kind, std::string_view name);
  void remove(Channel& channel);
  void leave(Session& session, Channel& channel);
  static void end_if_silent(Session& session);

  std::array<Table, 3> channels_;
  std::vector<Channel*> patterns_;                           // all of them, to be gone through
  std::set<std::pair<Slot, std::string_view>> shard_names_;  // a slot's leave together, in the order of names
  std::size_t key_event_channels_ = 0;
  Pushes pushes_;
};

}  // namespace skein
