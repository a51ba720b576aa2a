#include "commands/node_commands.h"

#include <fmt/format.h>

#include <skein/base/host_text.h>
#include <skein/base/text.h>

#include "commands/refusals.h"
#include "types/node_lines.h"

namespace skein::member {

namespace {

bool is_port(std::int64_t number) { return number > 0 && number <= 65535; }

}  // namespace

Result<void> NodeCommands::meet(Args args, Now now, std::string_view port_kind) {
  const auto port = parse_int64(args[1]);
  if (!port) return refusal("Invalid {}base port specified: {}", port_kind, args[1]);
  // An invalid port could overflow in the addition.
  std::int64_t bus_port = is_port(*port) ? *port + kBusPortAbove : 0;
  if (args.size() > 2) {
    const auto given = parse_int64(args[2]);
    if (!given) return refusal("Invalid {}bus port specified: {}", port_kind, args[2]);
    bus_port = *given;
  }
  if (!is_ip_address(args[0]) || !is_port(*port) || !is_port(bus_port)) {
    return refusal("Invalid node address specified: {}:{}", args[0], args[1]);
  }
  uses_.discovery.meet({std::string(args[0]), static_cast<std::uint16_t>(*port), 0,
                        static_cast<std::uint16_t>(bus_port)},
                       now.mono);
  return {};
}

Result<void> NodeCommands::replicate(std::string_view id, Now now) {
  const auto named = find_named(topology_, id, "Unknown node");
  if (!named) return named.error();
  if (*named == kSelf) return refusal("Can't replicate myself");
  if (self().is_witness) return witness_refusal(self());
  if (topology_.node(*named).is_witness) return witness_refusal(topology_.node(*named));
  if (!topology_.node(*named).is_primary()) return refusal("I can only replicate a master, not a replica.");
  if (self().is_primary() && (self().slot_count != 0 || keys_.total_keys() != 0)) {
    return refusal("To set a master the node must be empty and without assigned slots.");
  }
  uses_.roles.become_replica_of(*named, Successor::kStranger, now.mono);
  return {};
}

Result<void> NodeCommands::forget(std::string_view text, Now now) {
  const auto id = NodeId::parse(text);
  // A FORGET that another node has propagated may have removed the node already.
  if (id && topology_.find(*id).is_none() && uses_.bans.has(*id, now.mono)) {
    uses_.bans.command(*id, now.mono);
    return {};
  }
  const auto named = find_named(topology_, text, "Unknown node");
  if (!named) return named.error();
  if (*named == kSelf) return Error("ERR I tried hard but I can't forget myself...");
  if (self().is_replica() && self().primary == *named) return Error("ERR Can't forget my master!");
  uses_.forgetting.forget(*named, now);
  return {};
}

Result<void> NodeCommands::reset(Args args, Now) {
  bool hard = false;
  if (!args.empty()) {
    hard = equals_ignore_case(args[0], "hard");
    if (args.size() > 1 || (!hard && !equals_ignore_case(args[0], "soft"))) return refusal("syntax error");
  }
  if (self().is_primary() && keys_.total_keys() != 0 && (!settings_.is_group() || self().is_voter())) {
    return refusal("CLUSTER RESET can't be called with master nodes containing keys");
  }
  uses_.departure.leave_cluster(hard ? Departure::Kind::kHardReset : Departure::Kind::kSoftReset);
  if (!hard) return {};
  log(EventLevel::kVerbose, "configEpoch set to 0 via CLUSTER RESET HARD");
  log(EventLevel::kNotice, fmt::format("Node hard reset, now I'm {}", self().id.view()));
  return {};
}

Result<std::int64_t> NodeCommands::count_failure_reports(std::string_view id, Now now) {
  const auto named = find_named(topology_, id, "Unknown node");
  if (!named) return named.error();
  return static_cast<std::int64_t>(
      count_fail_reports(health(*named), topology_, now.mono, settings_.node_timeout));
}

Result<std::vector<std::string>> NodeCommands::replicas(std::string_view id, Now now,
                                                        ClientLink client) const {
  const auto named = find_named(topology_, id, "Unknown node");
  if (!named) return named.error();
  if (topology_.node(*named).is_replica()) return refusal("The specified node is not a master");
  std::vector<std::string> lines;
  for (const NodeIndex index : topology_.replicas_of(*named)) {
    lines.push_back(format_node_line(topology_, index, {}, uses_.views.line_facts(index, now), client));
  }
  return lines;
}

}  // namespace skein::member
