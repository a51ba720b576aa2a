#include "preflight.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/clock.h>
#include <skein/server/restore_marker.h>

#include "library_copy.h"

namespace skein::copy {

namespace {

using backup::kCopyMarker;

Result<void> check_marker(Context& context, Source& source, Target& target) {
  const auto marker = target.read_marker();
  if (!marker) return marker.error();
  if (*marker && !context.has_begun) {
    if (!context.options.resumes)
      return context.console.fail(fmt::format(
          "the target has the key {}, so another copy is running or was interrupted. Use --resume to continue an interrupted one",
          kCopyMarker));
    context.marker = Marker::parse(**marker);
    if (std::ranges::none_of(context.marker.shards, [&](const Marker::SourceShard& shard) {
          return shard.run_id == source.nodes().front().status().run_id;
        }))
      context.console.warn_once(
          "the source has restarted or failed over since the interrupted copy, or is another one. Its keys replace those of the target");
  }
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
  return context.has_begun ? Result<void>() : check_target_libraries(context, source, target);
}

// The commands name a key that does not exist, or have an invalid argument, so they change nothing.
Result<void> check_permissions(Source& source, Target& target, int db) {
  const std::string_view key = kCopyMarker;
  const std::vector<BlockingClient::Words> reads{{"SCAN", "0", "COUNT", "1"},
                                                 {"MEMORY", "USAGE", key},
                                                 {"DUMP", key},
                                                 {"PEXPIRETIME", key},
                                                 {"TYPE", key},
                                                 {"GETRANGE", key, "0", "0"},
                                                 {"LRANGE", key, "0", "0"},
                                                 {"ZRANGE", key, "0", "0"},
                                                 {"SSCAN", key, "0"},
                                                 {"HSCAN", key, "0"},
                                                 {"XRANGE", key, "-", "+"},
                                                 {"XINFO", "STREAM", key},
                                                 {"XPENDING", key, "group"},
                                                 {"STRLEN", key},
                                                 {"LLEN", key},
                                                 {"ZCARD", key},
                                                 {"SCARD", key},
                                                 {"HLEN", key}};
  for (const BlockingClient::Words& command : reads) {
    const auto reply = source.nodes()[source.owner_of(key)].call(db, command);
    if (!reply && is_unavailable_command(reply.error())) return reply.error();
  }
  const std::vector<BlockingClient::Words> writes{{"SCAN", "0", "COUNT", "1"},
                                                  {"SET", key, "", "EX", "0"},
                                                  {"RESTORE", key, "-1", ""},
                                                  {"WAIT", "0", "-1"}};
  for (const BlockingClient::Words& command : writes) {
    const auto reply = target.owner_of(key).writer.link().call(command);
    if (!reply && is_unavailable_command(reply.error())) return reply.error();
  }
  for (SourceNode& node : source.nodes()) {
    if (auto sees_all = node.check_sees_all_keys(); !sees_all) return sees_all;
  }
  // A rescan must see all keys of the target, in order to remove the stale ones.
  for (Target::Node& node : target.nodes()) {
    const auto reply = node.writer.link().call({"GET", "\x01"});
    if (!reply && mentions(reply.error(), "NOPERM"))
      return reply.error().within("the target's user needs ~*");
  }
  return {};
}

Result<void> check_source_is_complete(Context& context, Source& source, int db) {
  for (const std::string_view key : backup::kMarkers) {
    const auto type = source.nodes()[source.owner_of(key)].call(db, {"TYPE", key});
    if (!type) return type.error();
    if (type->text != "none")
      return context.console.fail(
          fmt::format("the source has the key {}, so it is the unfinished target of a copy or a restore",
                      key));
  }
  return {};
}

void warn_of_clocks(Context& context, Source& source, Target& target) {
  constexpr std::int64_t kToleratedMillis = 1000;
  const std::int64_t at_source = source.nodes().back().status().time.value;
  const std::int64_t at_target = target.nodes().back().status.time.value;
  if (at_source != 0 && at_target != 0 && std::abs(at_target - at_source) > kToleratedMillis)
    context.console.warn_once(
        fmt::format("the target's clock is {} s {} the source's, so keys will expire {} there",
                    std::abs(at_target - at_source) / 1000, at_target > at_source ? "ahead of" : "behind",
                    at_target > at_source ? "earlier" : "later"));
}

void warn_of_commands(Context& context, Source& source, Target& target) {
  const bool becomes_cluster = !target.nodes().front().writer.link().shard().config_epoch.empty() &&
                               source.nodes().front().shard().config_epoch.empty();
  std::set<std::string> used;
  for (const SourceNode& node : source.nodes()) {
    for (const auto& [name, calls] : node.status().commands) {
      if (calls.total > calls.failed && name.find('|') == std::string::npos) used.insert(name);
    }
  }
  std::vector<std::string> missing;
  std::vector<std::string> crossing;
  for (const std::string& name : used) {
    const auto info = target.nodes().front().writer.link().call({"COMMAND", "INFO", name});
    if (info && info->parts.size() == 1 && info->parts[0].kind == Reply::Kind::kNull) missing.push_back(name);
    if (context.kinds[name].has_several_keys || name == "exec") crossing.push_back(name);
  }
  if (!missing.empty())
    context.console.warn_once(
        fmt::format("the target lacks commands that the source has run: {}", fmt::join(missing, ", ")));
  if (becomes_cluster && !crossing.empty())
    context.console.warn_once(fmt::format(
        "the target is a cluster, where these commands that the source has run fail if their keys are in different slots: {}",
        fmt::join(crossing, ", ")));
  std::set<int> skipped;
  for (const SourceNode& node : source.nodes()) {
    for (const auto& database : node.status().databases) {
      if (!context.is_copied(database.first)) skipped.insert(database.first);
    }
  }
  if (!skipped.empty())
    context.console.warn_once(fmt::format("these databases of the source have keys, and are not copied: {}",
                                          fmt::join(skipped, ", ")));
}

}  // namespace

Result<void> check_ends(Context& context, Source& source, Target& target) {
  for (const SourceNode& from : source.nodes()) {
    for (const Target::Node& to : target.nodes()) {
      if (from.status().run_id == to.status.run_id)
        return context.console.fail(fmt::format("{} belongs to both the source and the target", from.name()));
    }
  }
  if (auto marked = check_marker(context, source, target); !marked) return marked;
  if (const std::string loss = context.marker.find_lost_keys(source.describe_shards()); !loss.empty()) {
    context.can_resume = false;
    return context.console.fail(
        loss +
        ". The target may have the last copy, and is left as it is. Restore the source's keys and use --resume, or empty the target and start again");
  }
  ShardLink& link = target.nodes().front().writer.link();
  for (const int db : source.databases()) {
    auto selected = link.select(context.target_db(db));
    if (selected) continue;
    if (!is_permanent(selected.error())) return selected;
    return selected.error().within(fmt::format(
        "the source has keys in database {}, which the target lacks. Copy one database with --source-db, or use a target with more databases",
        db));
  }
  return {};
}

Result<void> check_requirements(Context& context, Source& source, Target& target) {
  const int db = context.options.source_db.value_or(0);
  if (auto allowed = check_permissions(source, target, db); !allowed) return allowed;
  if (auto complete = check_source_is_complete(context, source, db); !complete) return complete;
  // The statuses are read again, so that little time lies between the two clock readings.
  if (auto refreshed = source.refresh(LayoutCheck::kSlots); !refreshed) return refreshed;
  if (auto refreshed = target.refresh(LayoutCheck::kSlots); !refreshed) return refreshed;
  warn_of_clocks(context, source, target);
  warn_of_commands(context, source, target);
  return {};
}

}  // namespace skein::copy
