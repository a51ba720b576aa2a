// The connection of --restore or --copy to one primary. Commands are pipelined: the primary executes one
// batch while the next one is being built. If the primary has closed an idle connection, the link reconnects.
#pragma once

#include <memory>
#include <string>

#include <skein/append_only/key_commands.h>

#include "layout.h"

namespace skein {

class ShardLink final : public append_only::CommandSink {
 public:
  struct Use {
    std::string_view activity;  // Names the tool's job in error messages.
    seconds timeout;            // Limits each wait for replies.
  };

  ShardLink(const Login& login, LiveShard shard, Use use)
      : login_(login), shard_(std::move(shard)), use_(use) {}

  [[nodiscard]] const LiveShard& shard() const { return shard_; }

  // Queues a command. After an error, commands are dropped until `flush` has returned that error.
  void write_command(std::span<const std::string_view> arguments) override;
  [[nodiscard]] bool has_failed() const { return !status_; }
  // Waits for the replies to all queued commands, and returns the first error.
  Result<void> flush();
  // Returns how many queued commands have succeeded.
  [[nodiscard]] std::uint64_t successful_writes() const { return successful_writes_; }

  // These functions call flush() and then run one command. An error reply from the server is returned as an
  // Error.
  Result<Reply> call(const BlockingClient::Words& arguments);
  Result<void> select(int db);
  // Returns an empty string if INFO lacks the field.
  Result<std::string> read_info(std::string_view section, std::string_view field);
  // See recheck_shard().
  Result<std::size_t> recheck(LayoutCheck check);

  // Opens a new connection. Fails if the primary has restarted or its slots have changed since the first
  // connection.
  Result<void> connect();

 private:
  Result<void> ensure_connected();
  Result<void> receive_replies();
  Result<void> send_batch();

  const Login& login_;
  LiveShard shard_;
  Use use_;
  std::unique_ptr<BlockingClient> client_;
  std::string run_id_;
  int db_ = 0;
  MonoTime used_at_{};
  std::string batch_;
  std::size_t batched_ = 0;
  std::size_t unanswered_ = 0;
  std::uint64_t successful_writes_ = 0;
  Result<void> status_;
};

}  // namespace skein
