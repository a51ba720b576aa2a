// Implements the commands that differ between a Sentinel and the discovery port of a replica group.
#include <algorithm>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/commands/sentinel/specs.h>
#include <skein/services/info_facts.h>
#include <skein/services/process_actions.h>

#include "family.h"

namespace skein {

namespace {

// The port answers only while a quorum is reachable, so there is no NOQUORUM reply.
void group_ckquorum(Call& call) {
  if (find_shard(call) != nullptr) reply_has_quorum(call, services_of(call).discovery->reachable_voters());
}

void group_failover(Call& call) {
  if (find_shard(call) == nullptr) return;
  const auto started = services_of(call).discovery->fail_over(call.session);
  started ? call.reply.ok() : call.reply.error(started.error().message());
}

// The port may be open to clients that have no access to the data, so INFO shows no statistics or paths.
void discovery_info(Call& call) {
  const auto is_selected = [&](std::string_view section) {
    return call.size() == 1 || std::ranges::any_of(call.arguments.subspan(1), [&](std::string_view argument) {
             const std::string name = to_lower(argument);
             return name == section || name == "default" || name == "all" || name == "everything";
           });
  };
  const sentinel::Listing& listing = listing_of(call);
  std::string text;
  if (is_selected("server")) {
    const auto uptime = services_of(call).process.collect_info(info_part::kServer).uptime_seconds;
    text = fmt::format(
        "# Server\r\nredis_version:{}\r\nskein_version:{}\r\nredis_mode:sentinel\r\nrun_id:{}\r\ntcp_port:{}\r\n"
        "uptime_in_seconds:{}\r\n",
        call.compat().version, SKEIN_VERSION, listing.run_id(), call.node.settings.group_discovery_port,
        uptime);
  }
  if (is_selected("sentinel")) {
    text += fmt::format(
        "{}# Sentinel\r\nsentinel_masters:1\r\nsentinel_tilt:0\r\nsentinel_tilt_since_seconds:-1\r\n"
        "sentinel_running_scripts:0\r\nsentinel_scripts_queue_length:0\r\nsentinel_simulate_failure_flags:0\r\n"
        "master0:{}\r\n",
        text.empty() ? "" : "\r\n", listing.info_line(*listing.shards().front()));
  }
  call.reply.bulk(text);
}

}  // namespace

std::span<const DiscoveryCommand> discovery_commands() {
  static constexpr DiscoveryCommand kDiscoveryCommands[] = {{"AUTH"},
                                                            {"HELLO"},
                                                            {"PING"},
                                                            {"QUIT"},
                                                            {"POST"},
                                                            {"HOST:"},
                                                            {"ROLE"},
                                                            {"INFO", discovery_info},
                                                            {"SUBSCRIBE"},
                                                            {"UNSUBSCRIBE"},
                                                            {"PSUBSCRIBE"},
                                                            {"PUNSUBSCRIBE"},
                                                            {"CLIENT"},
                                                            {"CLIENT CAPA"},
                                                            {"CLIENT GETNAME"},
                                                            {"CLIENT HELP"},
                                                            {"CLIENT ID"},
                                                            {"CLIENT INFO"},
                                                            {"CLIENT SETINFO"},
                                                            {"CLIENT SETNAME"},
                                                            {"COMMAND"},
                                                            {"COMMAND COUNT"},
                                                            {"COMMAND DOCS"},
                                                            {"COMMAND HELP"},
                                                            {"COMMAND INFO"},
                                                            {"COMMAND LIST"},
                                                            {"SENTINEL"},
                                                            {"SENTINEL CKQUORUM", group_ckquorum},
                                                            {"SENTINEL FAILOVER", group_failover},
                                                            {"SENTINEL GET-MASTER-ADDR-BY-NAME"},
                                                            {"SENTINEL GET-PRIMARY-ADDR-BY-NAME"},
                                                            {"SENTINEL HELP"},
                                                            {"SENTINEL MASTER"},
                                                            {"SENTINEL MASTERS"},
                                                            {"SENTINEL MYID"},
                                                            {"SENTINEL PRIMARIES"},
                                                            {"SENTINEL PRIMARY"},
                                                            {"SENTINEL REPLICAS"},
                                                            {"SENTINEL SENTINELS"},
                                                            {"SENTINEL SLAVES"}};
  return kDiscoveryCommands;
}

}  // namespace skein
