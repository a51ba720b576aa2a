// Implements the PUBSUB command, which lists channels and counts their subscribers.
#include <vector>

#include <skein/base/text.h>
#include <skein/command/handling/help.h>
#include <skein/command/table/grammar.h>
#include <skein/pubsub/channels.h>
#include <skein/services/services.h>

#include "family.h"

namespace skein {

namespace {

void list_channels(Call& call, ChannelKind kind) {
  if (call.size() > 3) {
    refuse_subcommand(call);
    return;
  }
  std::vector<std::string_view> names;
  services_of(call).channels.each_name(kind, [&](std::string_view name) {
    if (call.size() == 2 || glob_match(call.arg(2), name)) names.push_back(name);
  });
  call.reply.array(names.size());
  for (const std::string_view name : names) call.reply.bulk(name);
}

void count_subscribers(Call& call, ChannelKind kind) {
  call.reply.array((call.size() - 2) * 2);
  for (std::size_t i = 2; i < call.size(); ++i) {
    call.reply.bulk(call.arg(i));
    call.reply.integer(static_cast<std::int64_t>(services_of(call).channels.subscribers(kind, call.arg(i))));
  }
}

void pubsub_channels(Call& call) { list_channels(call, ChannelKind::kPlain); }
void pubsub_shardchannels(Call& call) { list_channels(call, ChannelKind::kShard); }
void pubsub_numsub(Call& call) { count_subscribers(call, ChannelKind::kPlain); }
void pubsub_shardnumsub(Call& call) { count_subscribers(call, ChannelKind::kShard); }
void pubsub_numpat(Call& call) {
  call.reply.integer(static_cast<std::int64_t>(services_of(call).channels.count(ChannelKind::kPattern)));
}

constexpr std::uint32_t kPubsubFlags = flag::kPubsub | flag::kLoading | flag::kStale;

constexpr ArgSpec kPatternArgs[] = {optional(pattern_arg("pattern"))};
constexpr ArgSpec kChannelArgs[] = {optional(multiple(text_arg("channel")))};
constexpr ArgSpec kShardChannelArgs[] = {optional(multiple(text_arg("shardchannel")))};

constexpr CommandSpec kChannelsSpec{
    .name = "CHANNELS",
    .summary = "Lists the channels that have subscribers.",
    .complexity = "O(N), N being the channels",
    .since = "2.8.0",
    .group = Group::kPubsub,
    .arity = at_least(2),
    .flags = kPubsubFlags,
    .args = kPatternArgs,
    .handler = pubsub_channels,
};
constexpr CommandSpec kShardChannelsSpec = kChannelsSpec.variant({
    .name = "SHARDCHANNELS",
    .summary = "Lists the shard channels that have subscribers.",
    .complexity = "O(N), N being the shard channels",
    .since = "7.0.0",
    .handler = pubsub_shardchannels,
});
constexpr CommandSpec kNumsub{
    .name = "NUMSUB",
    .summary = "Counts each channel's subscribers, excluding pattern subscriptions.",
    .complexity = "O(N), N being the channels named",
    .since = "2.8.0",
    .group = Group::kPubsub,
    .arity = at_least(2),
    .flags = kPubsubFlags,
    .args = kChannelArgs,
    .handler = pubsub_numsub,
};
constexpr CommandSpec kShardnumsub = kNumsub.variant({
    .name = "SHARDNUMSUB",
    .summary = "Counts each shard channel's subscribers.",
    .since = "7.0.0",
    .args = kShardChannelArgs,
    .handler = pubsub_shardnumsub,
});
constexpr CommandSpec kNumpat{
    .name = "NUMPAT",
    .summary = "Counts the patterns that have subscribers.",
    .complexity = "O(1)",
    .since = "2.8.0",
    .group = Group::kPubsub,
    .arity = exactly(2),
    .flags = kPubsubFlags,
    .handler = pubsub_numpat,
};
constexpr CommandSpec kPubsubHelp = help_spec("6.2.0", Group::kPubsub);

constexpr const CommandSpec* kPubsubSubcommands[] = {&kChannelsSpec, &kPubsubHelp,        &kNumpat,
                                                     &kNumsub,       &kShardChannelsSpec, &kShardnumsub};

}  // namespace

constexpr CommandSpec kPubsub{
    .name = "PUBSUB",
    .summary = "Inspects Pub/Sub channels and subscriptions.",
    .complexity = "Depends on the subcommand.",
    .since = "2.8.0",
    .group = Group::kPubsub,
    .arity = at_least(2),
    .subcommands = kPubsubSubcommands,
};

}  // namespace skein
