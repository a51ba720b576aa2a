#include "context.h"

#include <algorithm>

#include <skein/base/text.h>

namespace skein::copy {

Result<void> Context::count_failed_cutover(const Error& cause, bool has_fenced) {
  constexpr int kMostCutovers = 10;
  if (!has_fenced || console.has_failed() || ++failed_cutovers < kMostCutovers) return {};
  return console.fail(cause.within("ten cutovers have failed, and this ended the last one").message());
}

Result<NodeStatus> read_status(const Call& call, CommandKinds& kinds, const NodeStatus& previous) {
  // Redis 6.2 accepts only one section.
  const bool is_old = previous.is_before(7, 0);
  auto info = call(is_old ? BlockingClient::Words{"INFO", "everything"}
                          : BlockingClient::Words{"INFO", "server", "clients", "memory", "stats",
                                                  "replication", "keyspace", "commandstats"});
  if (!info && !is_old && mentions(info.error(), "with ERR ")) info = call({"INFO", "everything"});
  if (!info) return info.error();
  auto status = parse_node_status(info->text);
  if (!status) return status;
  for (const auto& command : status->commands) {
    if (kinds.knows(command.first)) continue;
    const auto reply = call({"COMMAND", "INFO", command.first});
    if (!reply && !is_permanent(reply.error())) return reply.error();
    kinds.learn(command.first, reply ? *reply : Reply{});
  }
  return status;
}

Result<void> scan_keys(const Call& call, const std::function<std::size_t()>& page_size,
                       const std::function<Result<void>(std::vector<std::string>)>& take) {
  std::string cursor = "0";
  do {
    const auto count = static_cast<std::int64_t>(page_size());
    if (count == 0) break;
    auto page = call({"SCAN", cursor, "COUNT", Digits(count)});
    if (!page) return page.error();
    if (page->parts.size() != 2) return Error("the reply to SCAN is invalid");
    cursor = page->parts[0].text;
    std::vector<std::string> keys;
    keys.reserve(page->parts[1].parts.size());
    for (Reply& key : page->parts[1].parts) keys.push_back(std::move(key.text));
    if (auto taken = take(std::move(keys)); !taken) return taken;
  } while (cursor != "0");
  return {};
}

bool is_permanent(const Error& error) {
  constexpr std::string_view kPermanent[] = {"NOPERM", "NOAUTH", "WRONGPASS",
                                             "OOM ",   "ERR ",   "reply is too long"};
  return !mentions(error, "max number of clients") &&
         std::ranges::any_of(kPermanent, [&](std::string_view text) { return mentions(error, text); });
}

}  // namespace skein::copy
