#include "aof_replay.h"

#include <memory>
#include <utility>

#include <fmt/format.h>

#include <skein/base/builtin_modules.h>
#include <skein/base/compat.h>
#include <skein/base/text.h>
#include <skein/command/node_facts.h>
#include <skein/dispatch/stream_calls.h>
#include <skein/resp/reply_errors.h>

namespace skein {

Result<std::unique_ptr<AofReplay>> AofReplay::open(Parts parts, const std::string& path, std::uint64_t at,
                                                   append_only::Edits edits, std::string_view base_writer,
                                                   std::uint64_t until) {
  auto file = CommandFile::open(path, at, until, std::move(edits));
  if (!file) return file.error();
  return std::unique_ptr<AofReplay>(new AofReplay(parts, std::move(*file), json_rules_of(base_writer)));
}

// Valkey writes no Redis version. Skein's own version does not identify a server that appended later.
AofReplay::JsonRules AofReplay::json_rules_of(std::string_view base_writer) {
  const auto version = parse_int64(base_writer.substr(0, base_writer.find('.')));
  if (!version || base_writer == kDefaultCompat.version) return JsonRules::kUnknown;
  return *version >= 8 ? JsonRules::kRedis8 : JsonRules::kRedisStack;
}

AofReplay::AofReplay(Parts parts, CommandFile file, JsonRules foreign_rules)
    : parts_(parts),
      file_(std::move(file)),
      session_(0, this),
      batch_(parts.keyspace, parts.facts),
      foreign_rules_(foreign_rules) {
  session_.is_primary_link = true;
}

Error AofReplay::at_offset(std::string_view what) const {
  return Error(fmt::format("at offset {}: {}", file_.offset(), what));
}

Result<bool> AofReplay::step() {
  auto at_end = file_.step([this](const Arguments& command) { take(command); });
  run_batch();
  if (!at_end) return at_end;
  if (!refusal_.empty()) return Error(refusal_);
  if (file_.reader().is_broken()) return at_offset(file_.reader().trouble());
  return at_end;
}

std::string AofReplay::check_command(const Prepared& request, std::string_view name) const {
  if (request.command == nullptr) {
    return fmt::format("Unknown command '{}' reading the append only file. {}", errors::shown(name, 64),
                       kUnsupportedAdvice);
  }
  if (batch_rules_ == JsonRules::kUnknown &&
      request.command->module == find_module(&BuiltinModule::name, "json")) {
    return fmt::format(
        "'{}' was logged by Valkey, or by a server that the base file does not identify. It cannot be "
        "replayed, because Valkey's JSON commands have other effects than Redis's. On that server, stop all "
        "writes and run CONFIG SET aof-use-rdb-preamble yes, then BGREWRITEAOF",
        request.command->name);
  }
  return refuse_in_stream(request, "which is not valid in an AOF");
}

void AofReplay::take(const Arguments& command) {
  const JsonRules rules = file_.reader().is_ours() ? JsonRules::kRedis8 : foreign_rules_;
  if (rules != batch_rules_) {
    run_batch();
    batch_rules_ = rules;
  }
  if (!refusal_.empty()) return;
  Arguments& arguments = batch_.arguments();
  const std::size_t first = arguments.size();
  arguments.insert(arguments.end(), command.begin(), command.end());
  Prepared& request = batch_.add(session_, first, file_.offset()).request;
  parts_.dispatcher.prepare_original(request, session_.db);
  const std::string why = check_command(request, command[0]);
  if (!why.empty()) {
    batch_.drop_last();
    if (!is_ignored_in_stream(command)) refusal_ = at_offset(why).message();
    return;
  }
  if (batch_.is_full()) run_batch();
}

void AofReplay::note_failure(const FailedCall& failed, std::uint64_t offset) {
  const auto text = [&] { return fmt::format("at offset {}: {}", offset, describe_failure(failed)); };
  if (errors_++ == 0) first_error_ = text();
  if (refusal_.empty() && classify_failure(failed) == FailureVerdict::kNotUnderstood)
    refusal_ = fmt::format("{}. {}", text(), kUnsupportedAdvice);
}

// Executes one command from the AOF. A failed SELECT counts as an error only if a write follows, because that
// write would go to the wrong database. The SELECT alone is harmless: each AOF file starts by selecting the
// database of the last write, even if that database is empty by then.
void AofReplay::run(const Prepared& request, std::uint64_t offset) {
  const Command& command = *request.command;
  if (failed_select_ && (command.is(flag::kWrite) || command.traits.runs_script))
    return note_failure(failed_select_->call, failed_select_->offset);
  parts_.dispatcher.apply(session_, request);
  const bool selects = command.changes_connection && equals_ignore_case(command.name, "select");
  if (selects) failed_select_.reset();
  for (const FailedCall& failed : parts_.dispatcher.failures()) {
    if (selects) {
      failed_select_ = FailedSelect{failed, offset};
    } else {
      note_failure(failed, offset);
    }
  }
}

void AofReplay::run_batch() {
  if (batch_.empty()) return;
  auto link_rule = std::exchange(parts_.facts.primary_keeps_emptied_root,
                                 [this](std::string_view) { return batch_rules_ == JsonRules::kRedisStack; });
  batch_.start();
  parts_.dispatcher.begin_batch();
  for (std::size_t i = 0; i < batch_.size(); ++i) {
    batch_.fetch_ahead(i);
    run(batch_[i].request, batch_[i].end);
  }
  parts_.facts.primary_keeps_emptied_root = std::move(link_rule);
  session_.suspended.reset();
  session_.output().clear();
  batch_.finish();
  batch_.clear();
}

}  // namespace skein
