// Implements SUBSCRIBE, UNSUBSCRIBE, PUBLISH and their pattern and shard variants.
#include <algorithm>

#include <skein/base/wire_words.h>
#include <skein/command/node_facts.h>
#include <skein/command/table/grammar.h>
#include <skein/commands/pubsub/specs.h>
#include <skein/pubsub/channels.h>
#include <skein/services/cluster_actions.h>
#include <skein/services/process_actions.h>
#include <skein/services/services.h>

#include "family.h"

namespace skein {

namespace {

// Writes subscribe and unsubscribe confirmations. They are push messages, so CLIENT REPLY OFF does not
// suppress them.
class Confirmations {
 public:
  Confirmations(Call& call, std::string_view type, ChannelKind kind)
      : call_(call), type_(type), kind_(kind), was_muted_(call.reply.muted()) {
    call.reply.set_muted(false);
  }
  Confirmations(const Confirmations&) = delete;
  Confirmations& operator=(const Confirmations&) = delete;
  ~Confirmations() { call_.reply.set_muted(was_muted_); }

  void add(const std::string_view* name) {
    Channels::confirm(call_.reply, call_.session, type_, kind_, name);
  }

 private:
  Call& call_;
  std::string_view type_;
  ChannelKind kind_;
  bool was_muted_;
};

// The discovery port may be open to anonymous clients, and it has only five channels.
bool exceeds_discovery_limit(const Call& call) {
  constexpr std::size_t kMaxCount = 64;
  constexpr std::size_t kMaxNameBytes = 128;
  const auto names = call.arguments.subspan(1);
  const Subscriptions* const held = call.session.subscriptions.get();
  return names.size() + (held != nullptr ? held->count_with(ChannelKind::kPlain) : 0) > kMaxCount ||
         std::ranges::any_of(names, [](std::string_view name) { return name.size() > kMaxNameBytes; });
}

void add_subscriptions(Call& call, std::string_view type, ChannelKind kind) {
  if (call.session.is_discovery() && exceeds_discovery_limit(call))
    return call.reply.error("ERR The discovery port allows 64 subscriptions, with names of up to 128 bytes");
  Confirmations confirmations(call, type, kind);
  for (std::size_t i = 1; i < call.size(); ++i) {
    const std::string_view name = call.arg(i);
    services_of(call).channels.subscribe(call.session, kind, name);
    confirmations.add(&name);
  }
}

// Unsubscribes the client from the channels in the arguments. Without arguments, removes all its
// subscriptions of `kind` (channel, pattern or shard channel). The client gets a confirmation even if it had
// no subscriptions.
void remove_subscriptions(Call& call, std::string_view type, ChannelKind kind) {
  Confirmations confirmations(call, type, kind);
  const auto one = [&](std::string_view name) {
    services_of(call).channels.unsubscribe(call.session, kind, name);
    confirmations.add(&name);
  };
  if (call.size() > 1) {
    for (std::size_t i = 1; i < call.size(); ++i) one(call.arg(i));
    return;
  }
  const auto names = Channels::names_of(call.session, kind);
  for (const std::string& name : names) one(name);
  if (names.empty()) confirmations.add(nullptr);
}

void subscribe(Call& call) { add_subscriptions(call, "subscribe", ChannelKind::kPlain); }
void psubscribe(Call& call) { add_subscriptions(call, "psubscribe", ChannelKind::kPattern); }
void unsubscribe(Call& call) { remove_subscriptions(call, "unsubscribe", ChannelKind::kPlain); }
void punsubscribe(Call& call) { remove_subscriptions(call, "punsubscribe", ChannelKind::kPattern); }
void sunsubscribe(Call& call) { remove_subscriptions(call, "sunsubscribe", ChannelKind::kShard); }

void ssubscribe(Call& call) {
  if (call.origin == CallOrigin::kNested) {
    call.reply.error("ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client");
    return;
  }
  add_subscriptions(call, "ssubscribe", ChannelKind::kShard);
}

// Forwards a published message over the cluster bus in cluster mode, and over the replication stream
// otherwise.
void forward_message(Call& call, bool to_shard) {
  ClusterActions* const cluster = services_of(call).cluster_actions;
  if (cluster != nullptr && !call.node.settings.has_group_name()) {
    cluster->publish(call.session, call.arg(1), call.arg(2), to_shard);
    call.propagate_nothing();
  } else {
    call.tell_replicas();
    // In a group, a message does not count as the client's write, so its reply waits for no commit.
    if (!call.node.settings.follows_group || call.effects == nullptr) return;
    call.propagated = false;
    call.session.published = call.effects->position();
  }
}

void publish(Call& call) {
  const std::size_t receivers = services_of(call).channels.publish(call.arg(1), call.arg(2));
  const bool is_hello = call.arg(1) == wire_words::kHelloChannel && call.origin != CallOrigin::kPrimary;
  if (is_hello) services_of(call).process.on_sentinel_hello(call.arg(2));
  // While writes are paused, the replication offset must not advance, so a Sentinel hello message is
  // delivered only locally. Replicas still get hello messages directly from the Sentinels.
  if (!is_hello || (call.node.facts.gates & gate::kPauseWrite) == 0) forward_message(call, false);
  call.reply.integer(static_cast<std::int64_t>(receivers));
}

void spublish(Call& call) {
  const std::size_t receivers = services_of(call).channels.publish_to_shard(call.arg(1), call.arg(2));
  forward_message(call, true);
  call.reply.integer(static_cast<std::int64_t>(receivers));
}

constexpr std::uint32_t kSubscribeFlags = flag::kPubsub | flag::kNoScript | flag::kLoading | flag::kStale;
constexpr CommandTraits kSubscribeTraits{.runs_while_subscribed = true, .in_sentinel = true};
// Sharded Pub/Sub is not available in Sentinel mode.
constexpr CommandTraits kShardSubscribeTraits{.runs_while_subscribed = true};

constexpr CommandTraits with_channels(NamedChannels channels, CommandTraits traits) {
  traits.channels = channels;
  return traits;
}

constexpr ArgSpec kPatternPart[] = {pattern_arg("pattern")};
constexpr ArgSpec kChannels[] = {multiple(text_arg("channel"))};
constexpr ArgSpec kPatterns[] = {multiple(block_arg("pattern", kPatternPart))};
constexpr ArgSpec kShardChannels[] = {multiple(text_arg("shardchannel"))};
constexpr ArgSpec kSomeChannels[] = {optional(kChannels[0])};
constexpr ArgSpec kSomePatterns[] = {optional(multiple(pattern_arg("pattern")))};
constexpr ArgSpec kSomeShardChannels[] = {optional(kShardChannels[0])};

constexpr CommandSpec kSubscribe{
    .name = "SUBSCRIBE",
    .summary = "Subscribes to channels.",
    .complexity = "O(N), N being the channels named",
    .since = "2.0.0",
    .group = Group::kPubsub,
    .arity = at_least(2),
    .flags = kSubscribeFlags,
    .traits = with_channels(NamedChannels::kAll, kSubscribeTraits),
    .args = kChannels,
    .handler = subscribe,
};
constexpr CommandSpec kPsubscribe{
    .name = "PSUBSCRIBE",
    .summary = "Subscribes to all channels that match patterns.",
    .complexity = "O(N), N being the patterns named",
    .since = "2.0.0",
    .group = Group::kPubsub,
    .arity = at_least(2),
    .flags = kSubscribeFlags,
    .traits = with_channels(NamedChannels::kAllPatterns, kSubscribeTraits),
    .args = kPatterns,
    .handler = psubscribe,
};
constexpr CommandSpec kSsubscribe{
    .name = "SSUBSCRIBE",
    .summary = "Subscribes to shard channels.",
    .complexity = "O(N), N being the channels named",
    .since = "7.0.0",
    .group = Group::kPubsub,
    .arity = at_least(2),
    .flags = kSubscribeFlags,
    .traits = with_channels(NamedChannels::kAll, kShardSubscribeTraits),
    .keys = {keys_from(1, -1, 1, key_use::kNotKey)},
    .args = kShardChannels,
    .handler = ssubscribe,
};
constexpr CommandSpec kUnsubscribe{
    .name = "UNSUBSCRIBE",
    .summary = "Unsubscribes from the given channels, or from all.",
    .complexity = "O(N), N being the channels left",
    .since = "2.0.0",
    .group = Group::kPubsub,
    .arity = at_least(1),
    .flags = kSubscribeFlags,
    .traits = kSubscribeTraits,
    .args = kSomeChannels,
    .handler = unsubscribe,
};
constexpr CommandSpec kPunsubscribe = kUnsubscribe.variant({
    .name = "PUNSUBSCRIBE",
    .summary = "Unsubscribes from the given patterns, or from all.",
    .complexity = "O(N), N being the patterns left",
    .args = kSomePatterns,
    .handler = punsubscribe,
});
constexpr CommandSpec kSunsubscribe{
    .name = "SUNSUBSCRIBE",
    .summary = "Unsubscribes from the given shard channels, or from all.",
    .complexity = "O(N), N being the channels left",
    .since = "7.0.0",
    .group = Group::kPubsub,
    .arity = at_least(1),
    .flags = kSubscribeFlags,
    .traits = kShardSubscribeTraits,
    .keys = {keys_from(1, -1, 1, key_use::kNotKey)},
    .args = kSomeShardChannels,
    .handler = sunsubscribe,
};

constexpr std::uint32_t kPublishFlags =
    flag::kPubsub | flag::kLoading | flag::kStale | flag::kFast | flag::kMayReplicate;

constexpr ArgSpec kPublishArgs[] = {text_arg("channel"), text_arg("message")};
constexpr CommandSpec kPublish{
    .name = "PUBLISH",
    .summary = "Sends a message to the subscribers of a channel.",
    .complexity = "O(N+M), N being the listeners, M the patterns of all clients",
    .since = "2.0.0",
    .group = Group::kPubsub,
    .arity = exactly(3),
    .flags = kPublishFlags,
    .traits = {.is_for_replicas = true, .carries_hello = true, .channels = NamedChannels::kFirst},
    .args = kPublishArgs,
    .handler = publish,
};
constexpr ArgSpec kSpublishArgs[] = {text_arg("shardchannel"), text_arg("message")};
constexpr CommandSpec kSpublish{
    .name = "SPUBLISH",
    .summary = "Sends a message to the subscribers of a shard channel.",
    .complexity = "O(N), N being the listeners",
    .since = "7.0.0",
    .group = Group::kPubsub,
    .arity = exactly(3),
    .flags = kPublishFlags,
    .traits = {.is_for_replicas = true, .channels = NamedChannels::kFirst},
    .keys = {key_at(1, key_use::kNotKey)},
    .args = kSpublishArgs,
    .handler = spublish,
};

}  // namespace

SpecList pubsub_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kPsubscribe,   &kPublish,      &kPubsub,
                                                  &kPunsubscribe, &kSpublish,     &kSsubscribe,
                                                  &kSubscribe,    &kSunsubscribe, &kUnsubscribe};
  return kSpecs;
}

}  // namespace skein
