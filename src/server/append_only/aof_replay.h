// Executes the commands of one AOF file in chunks, in the same way as a replica applies its primary's stream.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <skein/dispatch/request_batch.h>
#include <skein/server/append_only/command_file.h>
#include <skein/session/session.h>

namespace skein {

class AofReplay final : public Peer {
 public:
  struct Parts {
    Keyspace& keyspace;
    Dispatcher& dispatcher;
    NodeFacts& facts;
  };
  // Opens the file for replay from offset `at`. `edits` describes the manual edits found in the preceding
  // files. `base_writer` is the Redis version in the AOF's RDB base, or empty if there is none.
  static Result<std::unique_ptr<AofReplay>> open(Parts parts, const std::string& path, std::uint64_t at,
                                                 append_only::Edits edits, std::string_view base_writer,
                                                 std::uint64_t until = UINT64_MAX);

  // Replays about one megabyte, and returns true at the end of the file. An error includes the file offset.
  Result<bool> step();

  [[nodiscard]] const CommandFile& file() const { return file_; }
  // Returns nullopt if the last SELECT named a database that this server does not have.
  [[nodiscard]] std::optional<int> selected_db() const {
    return failed_select_ ? std::nullopt : std::optional(session_.db);
  }
  // Returns the number of commands that failed. This is normally 0, because only successful writes are
  // logged.
  [[nodiscard]] std::uint64_t errors() const { return errors_; }
  [[nodiscard]] const std::string& first_error() const { return first_error_; }

  void close(bool) override { session_.closing = true; }
  [[nodiscard]] InputFigures input_figures() const override { return {}; }
  void wake() override {}

 private:
  // Servers log JSON commands as they were typed, but differ in their effects.
  enum class JsonRules : std::uint8_t { kRedis8, kRedisStack, kUnknown };
  [[nodiscard]] static JsonRules json_rules_of(std::string_view base_writer);

  AofReplay(Parts parts, CommandFile file, JsonRules foreign_rules);
  void take(const Arguments& command);
  // Returns the reason why the command cannot be replayed, or an empty string.
  [[nodiscard]] std::string check_command(const Prepared& request, std::string_view name) const;
  void run_batch();
  void run(const Prepared& request, std::uint64_t offset);
  // Counts a failed command. An unsupported option or payload aborts loading, as an unknown command does.
  void note_failure(const FailedCall& failed, std::uint64_t offset);
  [[nodiscard]] Error at_offset(std::string_view what) const;

  Parts parts_;
  CommandFile file_;
  Session session_;
  RequestBatch batch_;
  JsonRules foreign_rules_;  // For the commands that Skein did not write.
  JsonRules batch_rules_ = JsonRules::kRedis8;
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
