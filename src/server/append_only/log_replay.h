// Carries out the commands of an append-only file, a piece at a time, as a replica does those of its primary.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <skein/command/session.h>
#include <skein/dispatch/request_batch.h>
#include <skein/server/append_only/command_file.h>

namespace skein {

class LogReplay final : public Peer {
 public:
  struct Parts {
    Keyspace& keyspace;
    Dispatcher& dispatcher;
    const NodeFacts& facts;
  };
  // The file from `at` on. `edits`: of the files in front of it.
  static Result<std::unique_ptr<LogReplay>> open(Parts parts, const std::string& path, std::uint64_t at,
                                                 append_only::Edits edits);

  // About a megabyte more; true at the file's end. The error names the offset.
  Result<bool> step();

  [[nodiscard]] const CommandFile& file() const { return file_; }
  // Returns nullopt if the last SELECT named a database that this server does not have.
  [[nodiscard]] std::optional<int> selected_db() const {
    return failed_select_ ? std::nullopt : std::optional(session_.db);
  }
  // Commands that were answered with an error: they would not have been written.
  [[nodiscard]] std::uint64_t errors() const { return errors_; }
  [[nodiscard]] const std::string& first_error() const { return first_error_; }

  void close(bool) override { session_.closing = true; }
  [[nodiscard]] InputFigures input_figures() const override { return {}; }
  void wake() override {}

 private:
  LogReplay(Parts parts, CommandFile file);
  void take(const Arguments& command);
  void run_batch();
  void run(const Prepared& request, std::uint64_t offset);
  // A call that is not understood ends the loading, as an unknown command does.
  void note_failure(const FailedCall& failed, std::uint64_t offset);
  [[nodiscard]] Error at_offset(std::string_view what) const;

  Parts parts_;
  CommandFile file_;
  Session session_;
  RequestBatch batch_;
  std::uint64_t errors_ = 0;
  std::string first_error_;
  std::string refusal_;
  struct FailedSelect {
    FailedCall call;
    std::uint64_t offset = 0;
  };
  std::optional<FailedSelect> failed_select_;
};

}  // namespace skein
