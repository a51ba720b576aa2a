// Defines the SENTINEL container command, and the Sentinel versions of PUBLISH and ROLE.
#include <skein/command/handling/help.h>
#include <skein/command/table/spec_list.h>
#include <skein/commands/sentinel/specs.h>
#include <skein/sentinel/hello.h>
#include <skein/session/access.h>

#include "family.h"

namespace skein {

namespace {

constexpr CommandSpec kSentinelHelp = sentinel_view("HELP", "Returns this text.", exactly(2), reply_help);

std::span<const CommandSpec* const> sentinel_subcommands() {
  static constexpr const CommandSpec* kOwn[] = {&kSentinelHelp};
  static const auto all = joined({sentinel_views(), sentinel_changes(), kOwn});
  return all;
}

const CommandSpec& sentinel_container() {
  static const CommandSpec spec{
      .name = "SENTINEL",
      .summary = "Inspects and configures a Sentinel.",
      .complexity = "Depends on the subcommand",
      .since = "2.8.4",
      .group = Group::kSentinel,
      .arity = at_least(2),
      .flags = kSentinelFlags,
      .subcommands = sentinel_subcommands(),
  };
  return spec;
}

// In Sentinel mode, PUBLISH accepts only the hello messages that other Sentinels send directly.
void sentinel_publish(Call& call) {
  if (call.arg(1) != sentinel::kHelloChannel)
    return call.reply.error("ERR Only HELLO messages are accepted by Sentinel instances.");
  actions_of(call).carry_out(
      sentinel_of(call).on_hello(call.arg(2), call.now, Access::has_shown_password(call.session)));
  call.reply.integer(1);
}

constexpr ArgSpec kSentinelPublishArgs[] = {text_arg("channel"), text_arg("message")};
constexpr CommandSpec kSentinelPublish{
    .name = "PUBLISH",
    .summary = "Receives a hello message from another Sentinel.",
    .complexity = "O(1)",
    .since = "2.0.0",
    .group = Group::kPubsub,
    .arity = exactly(3),
    .flags = flag::kPubsub | flag::kLoading | flag::kStale | flag::kFast,
    .traits = {.channels = NamedChannels::kFirst},
    .args = kSentinelPublishArgs,
    .handler = sentinel_publish,
};

void sentinel_role(Call& call) {
  const auto& shards = listing_of(call).shards();
  call.reply.array(2);
  call.reply.bulk("sentinel");
  call.reply.array(shards.size());
  for (const auto& shard : shards) call.reply.bulk(shard->name);
}

constexpr CommandSpec kSentinelRole{
    .name = "ROLE",
    .summary = "Returns the Sentinel role and the names of the monitored primaries.",
    .complexity = "O(1)",
    .since = "2.8.12",
    .group = Group::kServer,
    .arity = exactly(1),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale | flag::kFast,
    .acl_also = category::kAdmin | category::kDangerous,
    .handler = sentinel_role,
};

}  // namespace

SpecList sentinel_commands() {
  static const CommandSpec* const kSpecs[] = {&sentinel_container(), &kSentinelPublish, &kSentinelRole};
  return kSpecs;
}

}  // namespace skein
