// SAVE, BGSAVE, LASTSAVE and BGREWRITEAOF: what may be asked for when. Writing the files is the node's.
#include <skein/command/table/grammar.h>
#include <skein/commands/server/specs.h>
#include <skein/services/append_only_actions.h>
#include <skein/services/services.h>
#include <skein/services/snapshot_actions.h>

namespace skein {

namespace {

// Why it failed is in the log.
constexpr std::string_view kFailed = "ERR";
constexpr std::string_view kUnderWay = "ERR Background save already in progress";

// The one snapshot may also be writing the append-only file's base.
bool is_save_under_way(SnapshotActions& snapshots) {
  snapshots.end_stalled_snapshot();
  return snapshots.is_running() && !snapshots.persistence_facts().rewriting;
}

void save(Call& call) {
  // Nothing in the data changes, though the count of changes does.
  call.propagate_nothing();
  SnapshotActions& snapshots = services_of(call).snapshots;
  if (is_save_under_way(snapshots)) {
    call.reply.error(kUnderWay);
  } else if (snapshots.save()) {
    call.reply.ok();
  } else {
    call.reply.error(kFailed);
  }
}

constexpr CommandSpec kSave{
    .name = "SAVE",
    .summary = "Writes an RDB snapshot, blocking all clients.",
    .complexity = "O(N), N being the keys of all databases",
    .since = "1.0.0",
    .group = Group::kServer,
    .arity = exactly(1),
    .flags = flag::kAdmin | flag::kNoScript | flag::kNoAsyncLoading | flag::kNoMulti,
    .handler = save,
};

void bgsave_cancel(Call& call) {
  using enum SnapshotActions::Cancelled;
  switch (services_of(call).snapshots.cancel_save()) {
    case kRunning: return call.reply.status("Background saving cancelled");
    case kScheduled: return call.reply.status("Scheduled background saving cancelled");
    case kNothing: break;
  }
  call.reply.error("ERR Background saving is currently not in progress or scheduled");
}

// Inside a transaction, later calls of it would not be in the snapshot: it is made after it.
void bgsave(Call& call) {
  if (call.size() == 2 && call.is_word(1, "cancel")) return bgsave_cancel(call);
  if (call.size() > 2 || (call.size() == 2 && !call.is_word(1, "schedule"))) {
    call.reply.error(errors::kSyntax);
    return;
  }
  SnapshotActions& snapshots = services_of(call).snapshots;
  if (is_save_under_way(snapshots)) {
    call.reply.error(kUnderWay);
  } else if (call.origin == CallOrigin::kNested || (snapshots.is_running() && call.size() == 2)) {
    snapshots.schedule_save();
    call.reply.status("Background saving scheduled");
  } else if (snapshots.is_running()) {
    call.reply.error(
        "ERR Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE in order to "
        "schedule a BGSAVE whenever possible.");
  } else if (snapshots.save_in_background()) {
    call.reply.status("Background saving started");
  } else {
    call.reply.error(kFailed);
  }
}

constexpr ArgSpec kBgsaveArgs[] = {
    {.name = "schedule",
     .type = ArgType::kPureToken,
     .token = "SCHEDULE",
     .flags = arg_flag::kOptional,
     .since = "3.2.2"},
    optional(since("8.1.0", word_arg("cancel", "CANCEL"))),
};
constexpr HistoryEntry kBgsaveHistory[] = {
    {"3.2.2", "The option SCHEDULE."},
};
constexpr CommandSpec kBgsave{
    .name = "BGSAVE",
    .summary = "Writes an RDB snapshot in the background.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kServer,
    .arity = at_least(1),
    .flags = flag::kAdmin | flag::kNoScript | flag::kNoAsyncLoading,
    .args = kBgsaveArgs,
    .history = kBgsaveHistory,
    .handler = bgsave,
};

void bgrewriteaof(Call& call) {
  using Rewrite = AppendOnlyActions::Rewrite;
  switch (services_of(call).append_only.rewrite(call.origin == CallOrigin::kNested)) {
    case Rewrite::kStarted: return call.reply.status("Background append only file rewriting started");
    case Rewrite::kScheduled: return call.reply.status("Background append only file rewriting scheduled");
    case Rewrite::kUnderWay:
      return call.reply.error("ERR Background append only file rewriting already in progress");
    case Rewrite::kFailed: break;
  }
  call.reply.error(
      "ERR Can't execute an AOF background rewriting. Please check the server logs for more information.");
}

constexpr CommandSpec kBgrewriteaof{
    .name = "BGREWRITEAOF",
    .summary = "Rewrites the AOF in the background to compact it.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kServer,
    .arity = exactly(1),
    .flags = flag::kAdmin | flag::kNoScript | flag::kNoAsyncLoading,
    .handler = bgrewriteaof,
};

void lastsave(Call& call) {
  call.reply.integer(services_of(call).snapshots.persistence_facts().last_save_unix);
}

constexpr CommandSpec kLastsave{
    .name = "LASTSAVE",
    .summary = "Returns the Unix time of the latest RDB save.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kServer,
    .arity = exactly(1),
    .flags = flag::kLoading | flag::kStale | flag::kFast,
    .acl_also = category::kAdmin | category::kDangerous,
    .tips = {"nondeterministic_output"},
    .handler = lastsave,
};

}  // namespace

SpecList persistence_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kBgrewriteaof, &kBgsave, &kLastsave, &kSave};
  return kSpecs;
}

}  // namespace skein
