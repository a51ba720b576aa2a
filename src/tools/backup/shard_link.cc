#include "shard_link.h"

#include <utility>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/text.h>
#include <skein/resp/request_text.h>

#include "node_replies.h"

namespace skein {

Result<void> ShardLink::connect() {
  client_.reset();
  auto primary = connect_to_primary(login_, shard_, use_.timeout);
  if (!primary) return primary.error().within(name_of(shard_));
  if (primary->shard.slots != shard_.slots)
    return Error(fmt::format("{}: its slots changed during the {}", name_of(shard_), use_.activity));
  const auto info = primary->client->call({"INFO", "server"});
  if (!info) return info.error().within(name_of(shard_));
  const std::string run_id = value_in_info(info->text, "run_id");
  if (!run_id_.empty() && run_id != run_id_)
    return Error(fmt::format("{}: it restarted during the {}, or another server answers at that address",
                             name_of(shard_), use_.activity));
  run_id_ = run_id;
  if (db_ != 0) {
    if (auto selected = primary->client->call({"SELECT", Digits(db_)}); !selected)
      return selected.error().within(name_of(shard_));
  }
  client_ = std::move(primary->client);
  return {};
}

// Reconnects if necessary before commands are sent. Failed writes cannot be retried, because some are not
// idempotent. An idle connection is therefore tested first, in case the server's `timeout` (one second or
// more) has closed it. The test uses DBSIZE, so that the ACL user needs no permission for PING.
Result<void> ShardLink::ensure_connected() {
  constexpr milliseconds kTestAfter{250};
  const MonoTime now = read_boot_clock();
  const bool was_idle = now - std::exchange(used_at_, now) > kTestAfter;
  if (client_ != nullptr && (!was_idle || client_->call({"DBSIZE"}))) return {};
  return connect();
}

Result<void> ShardLink::receive_replies() {
  if (unanswered_ == 0) return {};
  const auto replies = client_->receive(std::exchange(unanswered_, 0));
  if (!replies) {
    client_.reset();
    return replies.error().within(name_of(shard_));
  }
  for (const Reply& reply : *replies) successful_writes_ += reply.kind != Reply::Kind::kError ? 1 : 0;
  for (const Reply& reply : *replies) {
    if (reply.kind == Reply::Kind::kError)
      return Error(fmt::format(
          "{} replied {}{}", name_of(shard_), quote(reply.text.substr(0, 512)),
          reply.text.starts_with("ERR DUMP payload version")
              ? ". That server is too old for a value: the target needs Redis 7.0, and Redis 7.4 or Valkey 9 for hash field TTLs"
              : ""));
  }
  return {};
}

Result<void> ShardLink::send_batch() {
  const std::string batch = std::exchange(batch_, {});
  const std::size_t commands = std::exchange(batched_, 0);
  if (auto received = receive_replies(); !received || commands == 0) return received;
  if (auto connected = ensure_connected(); !connected) return connected;
  if (auto sent = client_->send(batch); !sent) {
    client_.reset();
    return sent.error().within(name_of(shard_));
  }
  unanswered_ = commands;
  return {};
}

void ShardLink::write_command(std::span<const std::string_view> arguments) {
  constexpr std::size_t kBatchBytes = std::size_t{128} << 10;
  if (!status_) return;
  request_text::append_head(batch_, '*', arguments.size());
  for (const std::string_view argument : arguments) request_text::append_word(batch_, argument);
  ++batched_;
  if (batch_.size() >= kBatchBytes) status_ = send_batch();
}

Result<void> ShardLink::flush() {
  if (status_) status_ = send_batch();
  if (status_) status_ = receive_replies();
  return std::exchange(status_, {});
}

Result<Reply> ShardLink::call(const BlockingClient::Words& arguments) {
  if (auto flushed = flush(); !flushed) return flushed.error();
  if (auto connected = ensure_connected(); !connected) return connected.error();
  auto reply = client_->call(arguments);
  if (client_->has_failed()) client_.reset();
  if (!reply) return reply.error().within(name_of(shard_));
  return reply;
}

Result<std::size_t> ShardLink::recheck(LayoutCheck check) {
  if (auto flushed = flush(); !flushed) return flushed.error();
  if (auto connected = ensure_connected(); !connected) return connected.error();
  return recheck_shard(*client_, shard_, check);
}

Result<void> ShardLink::select(int db) {
  if (db == db_) return {};
  if (auto selected = call({"SELECT", Digits(db)}); !selected) return selected.error();
  db_ = db;
  return {};
}

Result<std::string> ShardLink::read_info(std::string_view section, std::string_view field) {
  const auto info = call({"INFO", section});
  if (!info) return info.error();
  return value_in_info(info->text, field);
}

}  // namespace skein
