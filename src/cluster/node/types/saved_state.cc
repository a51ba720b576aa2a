// Reading nodes.conf. Whatever cannot be put back exactly as it was is refused: guessing
// would mean lost slots, a second identity or a vote given twice.
#include <skein/cluster/node/types/saved_state.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

#include <skein/base/host_text.h>
#include <skein/base/text.h>
#include <skein/cluster/bus/packet.h>
#include <skein/cluster/node/shard_record/message.h>

namespace skein {

namespace {

// Beyond what others may show: who has heard the greatest and counted on must find its own file whole.
constexpr std::uint64_t kMaxSavedEpoch = std::uint64_t{1} << 63;

struct OpenMark {
  Slot slot;
  bool leaves = false;
  NodeId other;
};

struct NodeLine {
  std::size_t number = 0;
  Node node;
  NodeId primary;
  NodeId shard_id;  // Only Redis 7.2 and later write it here.
  SlotBitmap slots;
  std::vector<OpenMark> open;
};

std::vector<std::string_view> split_fields(std::string_view line) {
  std::vector<std::string_view> fields;
  while (!line.empty()) {
    const auto blank = std::min(line.find(' '), line.size());
    if (blank > 0) fields.push_back(line.substr(0, blank));
    line.remove_prefix(std::min(blank + 1, line.size()));
  }
  return fields;
}

std::optional<std::uint16_t> parse_port(std::string_view text) {
  const auto number = parse_uint64(text);
  if (!number || *number > 65535) return std::nullopt;
  return static_cast<std::uint16_t>(*number);
}

std::optional<Slot> parse_slot(std::string_view text) {
  const auto number = parse_uint64(text);
  if (!number || *number >= kSlotCount) return std::nullopt;
  return Slot{static_cast<std::uint16_t>(*number)};
}

std::optional<Epoch> parse_epoch(std::string_view text) {
  const auto number = parse_uint64(text);
  if (!number || *number > kMaxSavedEpoch) return std::nullopt;
  return Epoch{*number};
}

// The host name, then name=value pairs of later versions, of which this one needs the TLS port.
Result<void> parse_names(std::string_view text, Node& node) {
  const auto end = std::min(text.find(','), text.size());
  node.hostname = text.substr(0, end);
  if (!is_hostname(node.hostname)) return Error(fmt::format("malformed host name '{}'", node.hostname));
  for (std::size_t at = end; at < text.size();) {
    const auto next = std::min(text.find(',', at + 1), text.size());
    const auto pair = text.substr(at + 1, next - at - 1);
    const auto equals = pair.find('=');
    if (equals == std::string_view::npos || equals == 0)
      return Error(fmt::format("malformed pair '{}'", pair));
    if (pair.substr(0, equals) == "tls-port")
      node.address.other_port = parse_port(pair.substr(equals + 1)).value_or(0);
    at = next;
  }
  return {};
}

// ip:port[@bus-port][,host name[,name=value]...]
Result<void> parse_address(std::string_view text, Node& node) {
  const auto comma = text.find(',');
  if (comma != std::string_view::npos) {
    if (auto names = parse_names(text.substr(comma + 1), node); !names) return names;
    text = text.substr(0, comma);
  }
  const auto malformed = [&] { return Error(fmt::format("malformed address '{}'", text)); };
  const auto at = text.find('@');
  const auto colon = text.substr(0, at).rfind(':');  // an IPv6 address has colons of its own
  if (colon == std::string_view::npos) return malformed();
  const auto ip = text.substr(0, colon);
  const auto port = parse_port(text.substr(0, at).substr(colon + 1));
  if (!port || (!ip.empty() && !is_host(ip))) return malformed();
  // Before 4.0 the bus port was not written.
  const auto bus_port = at == std::string_view::npos ? parse_port(std::to_string(*port + kBusPortAbove))
                                                     : parse_port(text.substr(at + 1));
  if (!bus_port) return malformed();
  const std::uint16_t tls_port = node.address.other_port;
  node.address = {std::string(ip), *port, tls_port, *bus_port};
  if (*port == 0 && tls_port != 0) node.address = {std::string(ip), tls_port, 0, *bus_port, true};
  return {};
}

Result<void> parse_flags(std::string_view text, Node& node) {
  const auto flags = parse_node_flags(text);
  if (!flags) return flags.error();
  node.flags = *flags;
  if (node.is_primary() && node.is_replica()) return Error("the node is flagged as both master and slave");
  if (node.in_handshake()) return Error("the handshake flag is not allowed in this file");
  if (node.flags.has(NodeFlag::kMyself) && !node.is_primary() && !node.is_replica()) {
    return Error("myself is neither master nor slave");
  }
  return {};
}

// [slot->-id] or [slot-<-id]
Result<void> parse_open_mark(std::string_view text, NodeLine& line) {
  const auto malformed = [&] { return Error(fmt::format("malformed open slot '{}'", text)); };
  if (text.size() < 2 || text.back() != ']') return malformed();
  const auto inner = text.substr(1, text.size() - 2);
  const auto dash = inner.find('-');
  if (dash == std::string_view::npos || inner.size() < dash + 3) return malformed();
  const auto arrow = inner.substr(dash, 3);
  const auto slot = parse_slot(inner.substr(0, dash));
  const auto other = NodeId::parse(inner.substr(dash + 3));
  if (!slot || !other || (arrow != "->-" && arrow != "-<-")) return malformed();
  if (!line.node.flags.has(NodeFlag::kMyself))
    return Error("only the 'myself' node can have migrating or importing slots");
  // Valkey's replicas save the marks of their primary, which has gone on since.
  if (line.node.is_replica()) return {};
  line.open.push_back({*slot, arrow == "->-", *other});
  return {};
}

Result<void> parse_slots(std::string_view text, NodeLine& line) {
  if (text.starts_with('[')) return parse_open_mark(text, line);
  const auto dash = text.find('-');
  const auto first = parse_slot(text.substr(0, dash));
  const auto last = dash == std::string_view::npos ? first : parse_slot(text.substr(dash + 1));
  if (!first || !last || *last < *first) return Error(fmt::format("malformed slots '{}'", text));
  if (!line.node.is_primary()) return Error("slots are assigned to a node that is not a master");
  for (std::uint16_t s = first->value; s <= last->value; ++s) {
    if (line.slots.has({s})) return Error(fmt::format("slot {} is listed twice", s));
    line.slots.set({s});
  }
  return {};
}

Result<NodeLine> parse_node_line(const std::vector<std::string_view>& fields) {
  if (fields.size() < 8) return Error("too few fields");
  NodeLine line;
  const auto id = NodeId::parse(fields[0]);
  if (!id || id->is_none()) return Error(fmt::format("malformed node id '{}'", fields[0]));
  line.node.id = *id;
  if (auto parsed = parse_address(fields[1], line.node); !parsed) return parsed.error();
  if (auto parsed = parse_flags(fields[2], line.node); !parsed) return parsed.error();
  if (fields[3] != "-") {
    const auto primary = NodeId::parse(fields[3]);
    if (!primary || *primary == *id) return Error(fmt::format("malformed master id '{}'", fields[3]));
    if (!line.node.is_replica()) return Error("a master ID is set for a node that is not a slave");
    line.primary = *primary;
  }
  if (!parse_uint64(fields[4]) || !parse_uint64(fields[5])) return Error("malformed ping or pong time");
  const auto epoch = parse_epoch(fields[6]);
  if (!epoch) return Error(fmt::format("malformed epoch '{}'", fields[6]));
  line.node.config_epoch = *epoch;
  if (fields[7] != "connected" && fields[7] != "disconnected") {
    return Error(fmt::format("invalid link state '{}'", fields[7]));
  }
  for (std::size_t i = 8; i < fields.size(); ++i) {
    if (auto parsed = parse_slots(fields[i], line); !parsed) return parsed.error();
  }
  return line;
}

struct Vars {
  Epoch current_epoch;
  Epoch last_vote_epoch;
  std::optional<Epoch> sure_epoch;
  forming::FormingState forming;
  NodeId handed_over_to;
  NodeId exchange_partner;
  bool was_replaced = false;
  NodeId shard_id;
  Generation highest_generation;
  RecoveryPoints recovery_points;
  std::vector<std::pair<NodeId, NodeId>> peer_shards;
  insync::SavedRecords sync;
  MigrationMarks migration;
  bool is_migration_unclaimed = false;
  bool has_settings_file = false;
  bool has_protected_peers = false;
  std::vector<std::pair<NodeId, NodeId>> open_votes;  // primary and candidate
  std::vector<SavedVote> last_votes;
  std::vector<NodeId> witnesses;
  SavedGroup group;
};

std::optional<std::pair<NodeId, NodeId>> parse_id_pair(std::string_view text) {
  const auto comma = text.find(',');
  if (comma == std::string_view::npos) return std::nullopt;
  const auto primary = NodeId::parse(text.substr(0, comma));
  const auto candidate = NodeId::parse(text.substr(comma + 1));
  if (!primary || !candidate) return std::nullopt;
  return std::pair{*primary, *candidate};
}

std::optional<SavedVote> parse_last_vote(std::string_view text) {
  const auto comma = text.rfind(',');
  const auto nodes = parse_id_pair(text.substr(0, comma));
  if (!nodes) return std::nullopt;
  const auto epoch = parse_epoch(text.substr(comma + 1));
  if (!epoch) return std::nullopt;
  return SavedVote{nodes->first, nodes->second, *epoch};
}

// Malformed pairs are skipped, because an unknown shard only makes a recovery wait longer.
std::vector<std::pair<NodeId, NodeId>> parse_peer_shards(std::string_view text) {
  constexpr std::size_t kPairSize = 2 * NodeId::kSize + 1;
  std::vector<std::pair<NodeId, NodeId>> shards;
  for (std::size_t at = 0; at < text.size(); at += kPairSize + 1) {
    if (const auto pair = parse_id_pair(text.substr(at, kPairSize))) shards.push_back(*pair);
  }
  return shards;
}

// Returns false if the variable is about witnesses or the replica group, and its value is malformed.
bool read_membership_variable(std::string_view name, std::string_view value, Vars& vars) {
  if (name == "groupName") vars.group.name = value;
  if (name == "groupLeft") vars.group.stays_plain = value == "1";
  if (name == "groupReplicaOf") {
    const auto primary = parse_server_address(value);
    vars.group.last_primary = primary ? *primary : ServerAddress{};
    return primary || value == "-";
  }
  if (name != "witness" && name != "groupDissolvedBy") return true;
  const auto id = NodeId::parse(value);
  (name == "witness" ? vars.witnesses.emplace_back() : vars.group.dissolved_by) = id.value_or(NodeId{});
  return id.has_value();
}

Result<Vars> parse_vars_line(const std::vector<std::string_view>& fields) {
  Vars vars;
  if (fields.size() % 2 == 0) return Error("a variable without a value");
  auto forming =
      forming::parse_forming_state(fmt::format("{}", fmt::join(fields.begin() + 1, fields.end(), " ")));
  if (!forming) return Error("malformed formStage, formPromised, formAccepted or formPlan");
  vars.forming = std::move(*forming);
  for (std::size_t i = 1; i < fields.size(); i += 2) {
    if (!read_membership_variable(fields[i], fields[i + 1], vars))
      return Error(fmt::format("malformed {} '{}'", fields[i], fields[i + 1]));
    if (fields[i] == "openVote") {
      const auto vote = parse_id_pair(fields[i + 1]);
      if (!vote) return Error(fmt::format("malformed open vote '{}'", fields[i + 1]));
      vars.open_votes.push_back(*vote);
      continue;
    }
    if (fields[i] == "lastVote") {
      const auto vote = parse_last_vote(fields[i + 1]);
      if (!vote) return Error(fmt::format("malformed lastVote '{}'", fields[i + 1]));
      vars.last_votes.push_back(*vote);
      continue;
    }
    if (fields[i] == "syncRecords") {
      auto records = insync::parse_saved_records(fields[i + 1]);
      if (!records) {
        return Error(
            "malformed syncRecords. Do not edit this variable or restore the file from a backup, because it holds this node's "
            "votes. Move it and the data files away, add the server to the cluster as a new node, and remove its old ID with CLUSTER FORGET. The cluster then loses the writes that only this node had");
      }
      vars.sync = std::move(*records);
      continue;
    }
    if (fields[i] == "slotMigration") {
      auto marks = parse_migration_marks(fields[i + 1]);
      if (!marks) {
        return Error(
            "malformed slotMigration. If no slot migration involves this node's shard, remove the variable and its value");
      }
      vars.migration = std::move(*marks);
      continue;
    }
    if (fields[i] == "slotMigrationUnclaimed") vars.is_migration_unclaimed = fields[i + 1] == "1";
    if (fields[i] == "settingsFile") vars.has_settings_file = true;
    if (fields[i] == "protectedPeers") vars.has_protected_peers = true;
    if (fields[i] == "shardId") vars.shard_id = NodeId::parse(fields[i + 1]).value_or(NodeId{});
    if (fields[i] == "peerShards") vars.peer_shards = parse_peer_shards(fields[i + 1]);
    if (fields[i] == "recoveries") vars.recovery_points = RecoveryPoints::parse(fields[i + 1]);
    if (fields[i] == "generation") {
      const auto generation = Generation::parse(fields[i + 1]);
      if (!generation) return Error(fmt::format("malformed generation '{}'", fields[i + 1]));
      vars.highest_generation = *generation;
      continue;
    }
    if (fields[i] == "exchangePartner") {
      vars.exchange_partner = NodeId::parse(fields[i + 1]).value_or(NodeId{});
      continue;
    }
    if (fields[i] == "handedOverTo" || fields[i] == "replacedBy") {
      const auto id = NodeId::parse(fields[i + 1]);
      if (!id) return Error(fmt::format("malformed {} '{}'", fields[i], fields[i + 1]));
      vars.handed_over_to = *id;
      vars.was_replaced = fields[i] == "replacedBy";
      continue;
    }
    Epoch* named = nullptr;
    if (fields[i] == "currentEpoch") named = &vars.current_epoch;
    if (fields[i] == "lastVoteEpoch") named = &vars.last_vote_epoch;
    if (fields[i] == "sureEpoch") named = &vars.sure_epoch.emplace();
    if (named == nullptr) continue;  // of a later version
    const auto epoch = parse_epoch(fields[i + 1]);
    if (!epoch) return Error(fmt::format("malformed epoch '{}'", fields[i + 1]));
    *named = *epoch;
  }
  return vars;
}

struct Parsed {
  std::vector<NodeLine> lines;  // this node's own first
  std::optional<Vars> vars;
};

Error at_line(std::size_t number, const Error& error) { return error.within(fmt::format("line {}", number)); }

Result<Parsed> parse_lines(std::string_view text) {
  Parsed parsed;
  bool own_found = false;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const auto end = text.find('\n');
    if (end == std::string_view::npos) return at_line(number, Error("the line is truncated"));
    const bool has_crlf = text.substr(0, end).ends_with('\r');  // An editor may have saved the file.
    const auto fields = split_fields(text.substr(0, has_crlf ? end - 1 : end));
    text.remove_prefix(end + 1);
    if (fields.empty()) continue;
    if (fields[0] == "vars") {
      if (parsed.vars) return at_line(number, Error("a second vars line"));
      auto vars = parse_vars_line(fields);
      if (!vars) return at_line(number, vars.error());
      parsed.vars = *vars;
      continue;
    }
    auto line = parse_node_line(fields);
    if (!line) return at_line(number, line.error());
    line->number = number;
    constexpr std::string_view kShardId = ",shard-id=";
    if (const auto at = fields[1].find(kShardId); at != std::string_view::npos)
      line->shard_id =
          NodeId::parse(fields[1].substr(at + kShardId.size(), NodeId::kSize)).value_or(NodeId{});
    if (line->node.flags.has(NodeFlag::kMyself)) {
      if (own_found) return at_line(number, Error("duplicate 'myself' node"));
      own_found = true;
      parsed.lines.insert(parsed.lines.begin(), std::move(*line));
    } else {
      parsed.lines.push_back(std::move(*line));
    }
  }
  if (!own_found) return Error("no node has the 'myself' flag");
  return parsed;
}

Result<void> put_slots(const NodeLine& line, NodeIndex index, Topology& topology) {
  std::optional<Error> error;
  line.slots.for_each([&](Slot slot) {
    if (!topology.owner(slot).is_none() && !error) {
      error = Error(fmt::format("slot {} has an owner already", slot.value));
    }
    topology.set_owner(slot, index);
  });
  if (error) return *error;
  return {};
}

Result<void> put_references(const NodeLine& line, NodeIndex index, Topology& topology) {
  if (!line.primary.is_none()) {
    const NodeIndex primary = topology.find(line.primary);
    if (primary.is_none()) return Error(fmt::format("unknown master {}", line.primary.view()));
    topology.edit(index, [&](Node& node) { node.primary = primary; });
    topology.edit(primary, [](Node& node) { node.flags.set(NodeFlag::kMigrateTo); });
  }
  for (const auto& mark : line.open) {
    const NodeIndex other = topology.find(mark.other);
    if (other.is_none())
      return Error(fmt::format("a slot migration refers to unknown node {}", mark.other.view()));
    mark.leaves ? topology.set_migrating(mark.slot, other) : topology.set_importing(mark.slot, other);
  }
  return {};
}

}  // namespace

Result<SavedState> parse_nodes_conf(std::string_view text) {
  auto parsed = parse_lines(text);
  if (!parsed) return parsed.error();

  auto& lines = parsed->lines;
  SavedState state{Topology(lines.front().node), {}, {}};
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (i > 0) {
      if (!state.topology.find(lines[i].node.id).is_none()) {
        return at_line(lines[i].number,
                       Error(fmt::format("node {} is listed twice", lines[i].node.id.view())));
      }
      if (!state.topology.add(lines[i].node)) return at_line(lines[i].number, Error("too many nodes"));
    }
    const NodeIndex index = state.topology.find(lines[i].node.id);
    if (auto put = put_slots(lines[i], index, state.topology); !put)
      return at_line(lines[i].number, put.error());
  }
  for (const auto& line : lines) {
    const NodeIndex index = state.topology.find(line.node.id);
    if (auto put = put_references(line, index, state.topology); !put)
      return at_line(line.number, put.error());
  }

  const Vars vars = parsed->vars.value_or(Vars{});
  state.current_epoch = vars.current_epoch;
  state.last_vote_epoch = vars.last_vote_epoch;
  state.sure_epoch = vars.sure_epoch;
  state.forming = vars.forming;
  state.group = vars.group;
  for (const NodeId& id : vars.witnesses) {
    if (const NodeIndex index = state.topology.find(id); !index.is_none())
      state.topology.edit(index, [](Node& node) { node.is_witness = true; });
  }
  state.peer_shards = vars.peer_shards;
  state.recovery_points = vars.recovery_points;
  state.highest_generation = vars.highest_generation;
  state.handed_over_to = vars.handed_over_to;
  state.exchange_partner = vars.exchange_partner;
  state.was_replaced = vars.was_replaced;
  state.shard_id = vars.shard_id.is_none() ? lines.front().shard_id : vars.shard_id;
  state.last_votes = vars.last_votes;
  state.has_settings_file = vars.has_settings_file;
  state.has_protected_peers = vars.has_protected_peers;
  state.sync = vars.sync;
  state.migration = vars.migration;
  state.is_migration_unclaimed = vars.is_migration_unclaimed;
  for (const auto& [primary, candidate] : vars.open_votes) {
    const OpenVote vote{state.topology.find(primary), state.topology.find(candidate)};
    // A line that was taken out of the file is a node that was forgotten.
    if (vote.primary.is_none() || vote.candidate.is_none() || vote.primary == kSelf) continue;
    state.open_votes.push_back(vote);
  }
  for (const auto& line : lines) state.current_epoch = std::max(state.current_epoch, line.node.config_epoch);
  if (state.last_vote_epoch > state.current_epoch) return Error("lastVoteEpoch is greater than currentEpoch");
  return state;
}

}  // namespace skein
