// CLUSTER BOOTSTRAP and CLUSTER DISSOLVE, which block the client until the other nodes have answered.
#include <algorithm>

#include <skein/base/text.h>
#include <skein/command/table/grammar.h>
#include <skein/config/shared_document.h>

#include "family.h"

namespace skein {

namespace {

Result<std::size_t> count_at(const Call& call, std::size_t at, std::uint64_t least) {
  const auto count = at < call.size() ? parse_uint64(call.arg(at)) : std::nullopt;
  if (count && *count >= least && *count <= kMostSeeds) return *count;
  return Error(
      fmt::format("ERR {} needs a number from {} to {}", to_upper(call.arg(at - 1)), least, kMostSeeds));
}

Result<BootstrapRequest> parse_bootstrap(const Call& call) {
  BootstrapRequest request;
  bool is_dry = false;
  for (std::size_t at = 2; at < call.size(); ++at) {
    const bool is_shards = call.is_word(at, "shards");
    if (call.is_word(at, "dryrun")) {
      is_dry = true;
    } else if (call.is_word(at, "commit")) {
      request.commits = true;
    } else if (call.is_word(at, "majority")) {
      request.by_majority = true;
    } else if (is_shards || call.is_word(at, "replicas")) {
      const auto count = count_at(call, ++at, is_shards ? 1 : 0);
      if (!count) return count.error();
      (is_shards ? request.shards : request.replicas) = *count;
    } else if (call.is_word(at, "seeds") && request.seeds.empty()) {
      // The seed list ends at the first argument without a colon, because no option name contains one.
      do {
        auto seed = parse_seed(++at < call.size() ? call.arg(at) : "");
        if (!seed) return Error("ERR " + seed.error().message());
        if (request.seeds.size() == kMostSeeds)
          return Error(fmt::format("ERR At most {} seeds are allowed", kMostSeeds));
        request.seeds.push_back(std::move(*seed));
      } while (at + 1 < call.size() && call.arg(at + 1).find(':') != std::string_view::npos);
    } else {
      return Error(std::string(errors::kSyntax));
    }
  }
  if (is_dry && request.commits) return Error(std::string(errors::kSyntax));
  return request;
}

void bootstrap(Call& call, ClusterNode& member) {
  const auto request = parse_bootstrap(call);
  if (!request) return call.reply.error(request.error().message());
  if (call.origin != CallOrigin::kClient)
    return call.reply.error(
        "ERR CLUSTER BOOTSTRAP waits for other nodes, and cannot be part of a transaction");
  call.skips_audit = !request->commits;
  const BootstrapOutcome outcome = member.commands.bootstrap(*request, call.now);
  if (outcome) return conclude(call, *outcome, [&] { call.reply.verbatim("txt", **outcome); });
  services_of(call).cluster_actions->carry_out_command();
  call.suspend(SuspendReason::kSeeds);
}

// Libraries do not count, because they are also part of the dataset.
bool shares_users_or_directives(const Call& call) {
  const auto& document = call.node.settings.shared;
  return document && std::ranges::any_of(document->entries, [](const auto& entry) {
           return split_shared_name(entry.first).kind != SharedKind::kLibrary;
         });
}

void dissolve(Call& call, ClusterNode& member) {
  if (call.origin != CallOrigin::kClient)
    return call.reply.error(
        "ERR CLUSTER DISSOLVE waits for other nodes, and cannot be part of a transaction");
  if (!shows_cluster(services_of(call)) && shares_users_or_directives(call))
    return call.reply.error(
        "ERR The servers would restart without the group's shared users and directives. First save them on every "
        "node with CONFIG REWRITE (and ACL SAVE with an aclfile), then pass the names in CLUSTER SETTINGS LIST to "
        "CLUSTER SETTINGS RELEASE");
  if (const auto outcome = member.group.dissolve(call.now)) return conclude(call, *outcome);
  services_of(call).cluster_actions->carry_out_command();
  call.suspend(SuspendReason::kSeeds);
}

constexpr ArgSpec kBootstrapHow[] = {{.name = "dryrun", .type = ArgType::kPureToken, .token = "DRYRUN"},
                                     {.name = "commit", .type = ArgType::kPureToken, .token = "COMMIT"}};
constexpr ArgSpec kBootstrapArgs[] = {
    {.name = "how", .type = ArgType::kOneOf, .flags = arg_flag::kOptional, .arguments = kBootstrapHow},
    {.name = "majority", .type = ArgType::kPureToken, .token = "MAJORITY", .flags = arg_flag::kOptional},
    {.name = "shards", .type = ArgType::kInteger, .token = "SHARDS", .flags = arg_flag::kOptional},
    {.name = "replicas", .type = ArgType::kInteger, .token = "REPLICAS", .flags = arg_flag::kOptional},
    {.name = "host:port", .token = "SEEDS", .flags = arg_flag::kOptional | arg_flag::kMultiple}};

}  // namespace

constexpr CommandSpec kClusterBootstrap{
    .name = "BOOTSTRAP",
    .summary = "Plans a cluster of the seed nodes; with COMMIT, creates it.",
    .complexity = "O(N^2) where N is the number of seeds",
    .since = "7.0.0",
    .group = Group::kCluster,
    .arity = at_least(2),
    .flags = kEditFlags | flag::kNoScript,
    .args = kBootstrapArgs,
    .tips = {"nondeterministic_output"},
    .handler = on_bus<bootstrap>,
};

constexpr CommandSpec kClusterDissolve{
    .name = "DISSOLVE",
    .summary = "Turns the nodes of a replica group into standalone servers in their current roles.",
    .complexity = "O(N) where N is the number of nodes",
    .since = "7.0.0",
    .group = Group::kCluster,
    .arity = exactly(2),
    .flags = kEditFlags | flag::kNoScript,
    .handler = on_bus<dissolve>,
};

}  // namespace skein
