#include "preflight.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/server/restore_marker.h>

#include "library_copy.h"

namespace skein::copy {

namespace {

using backup::kCopyMarker;

Result<void> check_marker(Context& context, Source& source, Target& target) {
  const std::string selection = context.selection.text();
  const auto marker = target.read_marker();
  if (!marker) return marker.error();
  if (*marker && !context.has_begun) {
    if (!context.options.resumes)
      return context.console.fail(fmt::format(
          "the target has the key {}, so another copy is running or was interrupted. Use --resume to continue an interrupted one",
          kCopyMarker));
    context.marker = Marker::parse(**marker);
    if (const std::string& earlier = context.marker.selection; !earlier.empty() && earlier != selection) {
      context.marker.shards.clear();  // Their numbers of keys belong to the other selection.
      return context.console.fail(fmt::format(
          "the interrupted copy has selected {}, but this one selects {}. Repeat its selection, or empty the target and start again",
          earlier, selection));
    }
    if (std::ranges::none_of(context.marker.shards, [&](const Marker::SourceShard& shard) {
          return shard.run_id == source.nodes().front().status().run_id;
        }))
      context.console.warn_once(
          "the source has restarted or failed over since the interrupted copy, or is another one. Its keys replace those of the target");
  }
  context.marker.selection = selection;
  if (*marker || context.may_lack_marker) return {};
  for (const Target::Node& node : target.nodes()) {
    // A shard that has restarted without its data has lost the marker, while the others have copied keys.
    if (node.status.databases.empty() || (context.has_begun && &node != &target.owner_of(kCopyMarker)))
      continue;
    const auto& [db, keys] = *node.status.databases.begin();
    return context.console.fail(fmt::format(
        "the target {} has {} in database {}, and no marker of an unfinished copy. {}", node.name(),
        counted(keys.total, "key", "keys"), db,
        context.options.resumes
            ? "If the earlier run has printed state=saving, it has copied everything, and only BGSAVE remains to be run there"
            : "Copy into an empty target"));
  }
  return {};
}

Result<void> check_distinct(Context& context, Source& source, Target& target) {
  for (const SourceNode& from : source.nodes()) {
    for (const Target::Node& to : target.nodes()) {
      if (from.status().run_id == to.status.run_id)
        return context.console.fail(fmt::format("{} belongs to both the source and the target", from.name()));
    }
  }
  return {};
}

Result<void> check_lost_keys(Context& context, Source& source, Target& /*target*/) {
  const std::string loss = context.marker.find_lost_keys(source.describe_shards());
  if (loss.empty()) return {};
  context.can_resume = false;
  return context.console.fail(
      loss +
      ". The target may have the last copy, and is left as it is. Restore the source's keys and use --resume, or empty the target and start again");
}

Result<void> check_target_databases(Context& context, Source& source, Target& target) {
  ShardLink& link = target.nodes().front().writer.link();
  for (const int db : source.databases()) {
    auto selected = link.select(context.selection.target_db(db));
    if (selected) continue;
    if (!is_permanent(selected.error())) return selected;
    return selected.error().within(fmt::format(
        "the source has keys in database {}, which the target lacks. Copy or merge databases into database 0 with --source-db, or use a target with more databases",
        db));
  }
  return {};
}

Result<void> check_versions(Context& context, Source& source, Target& target) {
  for (const SourceNode& node : source.nodes()) {
    if (node.status().is_before(6, 2))
      return context.console.fail(fmt::format(
          "the source {} is {}, but must be Redis 6.2 or later. Use --backup and --restore instead",
          node.name(), node.status().product));
  }
  for (const Target::Node& node : target.nodes()) {
    if (node.status.is_before(7, 0))
      return context.console.fail(fmt::format("the target {} is {}, but must be Redis 7.0 or later",
                                              node.name(), node.status.product));
  }
  return {};
}

// Names all of these commands that a node refuses.
Result<void> probe_commands(const Call& call, const std::vector<BlockingClient::Words>& commands,
                            const std::function<bool(const Error&)>& is_refusal) {
  std::string first;
  std::vector<std::string_view> others;
  for (const BlockingClient::Words& command : commands) {
    const auto reply = call(command);
    if (reply || !is_refusal(reply.error())) continue;
    if (first.empty()) {
      first = reply.error().message();
    } else {
      others.push_back(command[0]);
    }
  }
  if (first.empty()) return {};
  return Error(others.empty() ? first
                              : fmt::format("{}. It also refuses {}", first, fmt::join(others, ", ")));
}

// The commands name a key that does not exist.
Result<void> check_source_commands(Context& /*context*/, Source& source, Target& /*target*/) {
  const std::string_view key = kCopyMarker;
  SourceNode& node = source.nodes()[source.owner_of(key)];
  std::vector<BlockingClient::Words> reads{{"SCAN", "0", "COUNT", "1"}, {"GETRANGE", key, "0", "0"},
                                           {"LRANGE", key, "0", "0"},   {"ZRANGE", key, "0", "0"},
                                           {"SSCAN", key, "0"},         {"HSCAN", key, "0"},
                                           {"XRANGE", key, "-", "+"},   {"XINFO", "STREAM", key},
                                           {"XPENDING", key, "group"}};
  for (const char* const name : {"DUMP", "PEXPIRETIME", "TYPE", "STRLEN", "LLEN", "ZCARD", "SCARD", "HLEN"})
    reads.push_back({name, key});
  if (!node.abilities().has_expiry_times) reads.push_back({"TIME"});
  return probe_commands([&](const BlockingClient::Words& command) { return node.call(0, command); }, reads,
                        [](const Error& error) {
                          return is_permanent(error) && !mentions(error, "no such key");
                        });
}

// The commands have an invalid argument, so they change nothing.
Result<void> check_target_commands(Context& /*context*/, Source& /*source*/, Target& target) {
  const std::string_view key = kCopyMarker;
  ShardLink& link = target.owner_of(key).writer.link();
  return probe_commands([&](const BlockingClient::Words& command) { return link.call(command); },
                        {{"SCAN", "0", "COUNT", "1"},
                         {"SET", key, "", "EX", "0"},
                         {"RESTORE", key, "-1", ""},
                         {"WAIT", "0", "-1"}},
                        is_unavailable_command);
}

Result<void> check_source_patterns(Context& /*context*/, Source& source, Target& /*target*/) {
  for (SourceNode& node : source.nodes()) {
    if (auto sees_all = node.check_sees_all_keys(); !sees_all) return sees_all;
  }
  return {};
}

// A rescan must see all keys of the target, in order to remove the stale ones.
Result<void> check_target_patterns(Context& /*context*/, Source& /*source*/, Target& target) {
  for (Target::Node& node : target.nodes()) {
    const auto reply = node.writer.link().call({"GET", "\x01"});
    if (!reply && mentions(reply.error(), "NOPERM"))
      return reply.error().within("the target's user needs ~*");
  }
  return {};
}

Result<void> check_source_is_complete(Context& context, Source& source, Target& /*target*/) {
  for (const int db : source.databases()) {
    if (context.selection.target_db(db) != 0) continue;
    for (const std::string_view key : backup::kMarkers) {
      const auto type = source.nodes()[source.owner_of(key)].call(db, {"TYPE", key});
      if (!type) return type.error();
      if (type->text != "none")
        return context.console.fail(
            fmt::format("the source has the key {}, so it is the unfinished target of a copy or a restore",
                        key));
    }
  }
  return {};
}

// The libraries of an interrupted copy may be replaced.
Result<void> check_libraries(Context& context, Source& source, Target& target) {
  const auto marker = target.read_marker();
  if (!marker) return marker.error();
  return *marker ? Result<void>() : check_target_libraries(context, source, target);
}

constexpr std::array kEndChecks{check_distinct, check_marker, check_lost_keys, check_target_databases};
constexpr std::array kRequirementChecks{check_versions,        check_source_commands,
                                        check_target_commands, check_source_patterns,
                                        check_target_patterns, check_source_is_complete,
                                        check_libraries};

}  // namespace

Result<void> check_ends(Context& context, Source& source, Target& target) {
  for (const auto check : kEndChecks) {
    if (auto passed = check(context, source, target); !passed) return passed;
  }
  return {};
}

std::vector<Check> list_first_checks(Context& context, Source& source, Target& target) {
  std::vector<Check> checks;
  const auto add = [&](auto* check) {
    checks.emplace_back([check, &context, &source, &target] { return check(context, source, target); });
  };
  std::ranges::for_each(kEndChecks, add);
  std::ranges::for_each(kRequirementChecks, add);
  return checks;
}

// A server decides whether it accepts writes before it finds the invalid argument.
Result<std::string> find_write_refusal(Target& target) {
  for (Target::Node& node : target.nodes()) {
    std::string key(kCopyMarker);
    for (int i = 0; &target.owner_of(key) != &node; ++i) key = fmt::format("{}:{}", kCopyMarker, i);
    const auto reply = node.writer.link().call({"SET", key, "", "EX", "0"});
    if (reply || mentions(reply.error(), "with ERR ") || is_unavailable_command(reply.error())) continue;
    if (!mentions(reply.error(), "SET failed with")) return reply.error();
    return "the target refuses writes: " + reply.error().message();
  }
  return std::string();
}

std::string find_stopped_bystanders(const Context& context) {
  if (!context.options.fences || context.options.fences_all || !context.leaves_keys) return {};
  return "some keys stay at the source, and --fence would stop their applications too. Use --fence-all to accept that, or omit --fence";
}

std::string find_unfenced_scripts(Source& source) {
  for (const SourceNode& node : source.nodes()) {
    if (node.status().has_unfenced_scripts())
      return fmt::format("the source {} has run scripts, and the fence of {} does not stop their writes",
                         node.name(), node.status().product);
  }
  return {};
}

}  // namespace skein::copy
