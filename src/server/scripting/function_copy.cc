#include "function_copy.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include <skein/base/redis_version.h>
#include <skein/cluster/node/diagnosis/doctor.h>
#include <skein/config/config.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/keyspace/keyspace.h>
#include <skein/persist/dump_payload.h>
#include <skein/resp/reply_errors.h>
#include <skein/scripting/shared_libraries.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>

#include "roles/role.h"

namespace skein {

namespace {

constexpr seconds kFunctionCopyTimeout{10};
constexpr seconds kFunctionCopyRetry{1};

}  // namespace

void FunctionCopy::on_cluster_changed() {
  const ClusterNode& node = parts_.role.cluster().node();
  const Topology& topology = node.topology();
  const bool is_spare =
      topology.self().is_primary() && topology.self().slot_count == 0 && topology.importing().empty();
  if (std::exchange(was_spare_, is_spare) && !is_spare && !parts_.config->cluster_seeds.empty())
    start_attempt();
}

bool FunctionCopy::is_shared(std::string_view code) const {
  return enforced_library(parts_.config.settings(), code) != nullptr;
}

bool FunctionCopy::is_needed() const {
  return !was_spare_ && !parts_.role.is_replica() &&
         std::ranges::all_of(parts_.keyspace.libraries().all(),
                             [this](const LibraryCodes::Code& code) { return is_shared(*code); });
}

void FunctionCopy::start_attempt() {
  client_.reset();
  const ClusterNode& node = parts_.role.cluster().node();
  const std::vector<NodeIndex> sources = node.views.primaries_with_functions();
  if (!is_needed() || sources.empty()) return;
  const Node& source = node.topology().node(sources[attempts_++ % sources.size()]);
  source_ = name_node(source);
  timer_.cancel();
  client_ = std::make_unique<NodeClient>(
      parts_.loop, parts_.config.settings(), node, source,
      NodeClient::Options{.on_reply = [this](const Reply& reply) { on_reply(reply); },
                          .on_failed = [this](const std::string& why) { retry_later(why); },
                          .timeout = kFunctionCopyTimeout,
                          .max_reply_bytes = parts_.config->proto_max_bulk_len,
                          .max_reply_elements = 1});
  client_->send_command({"FUNCTION", "DUMP"});
}

void FunctionCopy::on_reply(const Reply& reply) {
  client_.reset();
  if (!is_needed()) return;
  if (const auto installed = install(reply); !installed) retry_later(installed.error().message());
}

Result<void> FunctionCopy::install(const Reply& dump) {
  if (dump.kind == Reply::Kind::kError) return Error(std::string(errors::shown(dump.text, 256)));
  if (!is_dump_payload(dump.text)) return Error("the reply is not a FUNCTION DUMP payload");
  auto codes = restore_libraries(dump.text);
  if (!codes) return codes.error();
  if (codes->empty()) return Error("that node no longer has any libraries");
  std::erase_if(*codes, [this](const std::string& code) { return is_shared(code); });
  if (codes->empty()) return {};
  if (!holds_functions(std::max(parts_.config->oldest_peer(), parts_.facts.oldest_replica)))
    return Error("oldest-peer does not allow functions");
  // Fail this attempt during a pause, loading or a script. Installing the libraries advances the replication
  // offset, which must not move during a manual failover or in the middle of a script.
  if (parts_.keyspace.context().rules.is_call_suspended ||
      (parts_.facts.gates & (gate::kPauseAll | gate::kPauseWrite | gate::kLoading)) != 0)
    return Error("writes are paused on this node");

  parts_.keyspace.libraries().add_texts(*codes);
  parts_.keyspace.count_library_change();
  const std::string payload = dump_libraries(*codes, parts_.config->rdbcompression);
  const std::string_view effect[] = {"FUNCTION", "RESTORE", payload, "REPLACE"};
  parts_.dispatcher.tell(0, effect, nullptr);
  parts_.log.notice(fmt::format("Copied {} function libraries from {}", codes->size(), source_));
  return {};
}

void FunctionCopy::retry_later(const std::string& why) {
  if (std::exchange(last_error_, why) != why) {
    parts_.log.warning(fmt::format(
        "Could not copy the function libraries from {}: {}. FCALL fails on this shard until a retry succeeds "
        "or you load them with FUNCTION LOAD. The copy uses masteruser and masterauth, and needs +function|dump",
        source_, why));
  }
  client_.reset();
  timer_.expires_after(kFunctionCopyRetry);
  timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) start_attempt();
  });
}

}  // namespace skein
