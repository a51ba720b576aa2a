#include "aof_replay.h"

#include <memory>
#include <utility>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/dispatch/stream_calls.h>
#include <skein/resp/reply_errors.h>

namespace skein {

Result<std::unique_ptr<AofReplay>> AofReplay::open(Parts parts, const std::string& path, std::uint64_t at,
                                                   append_only::Edits edits, std::uint64_t until) {
  auto file = CommandFile::open(path, at, until, std::move(edits));
  if (!file) return file.error();
  return std::unique_ptr<AofReplay>(new AofReplay(parts, std::move(*file)));
}

AofReplay::AofReplay(Parts parts, CommandFile file)
    : parts_(parts), file_(std::move(file)), session_(0, this), batch_(parts.keyspace, parts.facts) {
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

void AofReplay::take(const Arguments& command) {
  if (!refusal_.empty()) return;
  Arguments& arguments = batch_.arguments();
  const std::size_t first = arguments.size();
  arguments.insert(arguments.end(), command.begin(), command.end());
  Prepared& request = batch_.add(session_, first, file_.offset()).request;
  parts_.dispatcher.prepare_original(request, session_.db);
  const std::string why = request.command == nullptr
                              ? fmt::format("Unknown command '{}' reading the append only file. {}",
                                            errors::shown(command[0], 64), kUnsupportedAdvice)
                              : refuse_in_stream(request, "which is not valid in an AOF");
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
  batch_.start();
  parts_.dispatcher.begin_batch();
  for (std::size_t i = 0; i < batch_.size(); ++i) {
    batch_.fetch_ahead(i);
    run(batch_[i].request, batch_[i].end);
  }
  session_.suspended.reset();
  session_.output().clear();
  batch_.finish();
  batch_.clear();
}

}  // namespace skein
