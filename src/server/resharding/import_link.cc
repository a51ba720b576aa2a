#include "import_link.h"

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/command/table/key_finder.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/dispatch/stream_calls.h>
#include <skein/resp/request_text.h>

#include "node/memory_limit.h"

namespace skein {

ImportLink::ImportLink(Parts parts, Session& client, const SlotBitmap& slots, MonoTime now)
    : parts_(parts), client_(client), applier_(0, this), slots_(slots), acked_at_(now) {
  applier_.is_primary_link = true;
  client_.no_evict = true;
  client_.shut(gate::kImport, true);
}

void ImportLink::push(std::span<const std::string_view> words) {
  std::string bytes;
  request_text::append_head(bytes, '*', words.size());
  for (const std::string_view word : words) request_text::append_word(bytes, word);
  client_.begin_push().append(bytes);
}

void ImportLink::send(LinkMessage message, const ShardId& shard) {
  if (message != LinkMessage::kAccept) return push(link_messages::command_for(message, shard));
  client_.begin_push().append("+OK\r\n");
  is_accepted_ = takes_data_ = true;
}

void ImportLink::end(std::string_view reason) {
  takes_data_ = false;
  if (!reason.empty()) ReplyWriter(client_.begin_push()).error(fmt::format("ERR {}", reason));
}

void ImportLink::poll(MonoTime now) {
  if (client_.suspended == nullptr && now - client_.last_active > parts_.settings.repl_timeout)
    return parts_.listener.on_link_failed("the source was silent for repl-timeout");
  if (!is_accepted_ || now - acked_at_ < link_messages::kAckInterval) return;
  acked_at_ = now;
  const std::string_view ack[] = {"CLUSTER", "SYNCSLOTS", link_messages::kAck};
  push(ack);
}

void ImportLink::run(const Prepared& request) {
  const auto arguments = request.arguments;
  if (arguments.size() > 2 && equals_ignore_case(arguments[0], "cluster") &&
      equals_ignore_case(arguments[1], "syncslots"))
    return run_control(arguments);
  if (arguments.size() == 2 && equals_ignore_case(arguments[0], "select") && arguments[1] == "0") return;
  if (takes_data_ && is_write_to_slots(request)) return apply(request);
  parts_.listener.on_link_failed(
      fmt::format("the link sent {}, which is out of order or is not a write to the slots being migrated",
                  quote(arguments[0].substr(0, 64))));
}

void ImportLink::run_control(std::span<const std::string_view> arguments) {
  if (equals_ignore_case(arguments[2], link_messages::kAck)) return;
  if (equals_ignore_case(arguments[2], link_messages::kLibrary) && takes_data_)
    return import_library(arguments.back());
  const auto message = link_messages::parse(arguments[2]);
  if (!message) {
    return parts_.listener.on_link_failed(fmt::format("the SYNCSLOTS message {} is unknown or out of order",
                                                      quote(arguments[2].substr(0, 64))));
  }
  if (message == LinkMessage::kPaused) takes_data_ = false;
  parts_.listener.on_link_message(*message, arguments.back());
}

// FUNCTION LOAD fails, and so ends the job, if this node has a different library with the same name.
void ImportLink::import_library(std::string_view code) {
  const std::vector<std::string> known = parts_.keyspace.libraries().texts();
  if (std::ranges::find(known, code) != known.end()) return;
  const std::string_view load[] = {"FUNCTION", "LOAD", code};
  Prepared request{.arguments = load};
  parts_.dispatcher.prepare_original(request, 0);
  apply(request);
}

bool ImportLink::is_write_to_slots(const Prepared& request) {
  const Command* const command = request.command;
  if (command == nullptr || !command->takes(request.arguments.size())) return false;
  if (!command->is(flag::kWrite) && !command->traits.keeps_notes) return false;
  if (command->is(flag::kBlocking) || command->traits.moves_slot || command->traits.runs_script) return false;
  if (command->single_key && request.hinted) return slots_.has(request.slot);
  found_.clear();
  return find_keys(*command, request.arguments, found_) && !found_.empty() &&
         std::ranges::all_of(found_, [&](const FoundKey& key) {
           return slots_.has(slot_of_key(request.arguments[key.position]));
         });
}

void ImportLink::apply(const Prepared& request) {
  // The margin keeps the growth of tables from evicting this node's own keys.
  std::size_t bytes = parts_.settings.maxmemory / 32;
  for (const std::string_view argument : request.arguments) bytes += argument.size();
  if (!parts_.memory.has_free(bytes))
    return parts_.listener.on_link_failed(
        "the keys do not fit into the target's maxmemory. Raise it, or move fewer slots");
  // The source decides when a key expires, as a primary does for its replica.
  bool& deletes_expired = parts_.keyspace.context().rules.delete_expired;
  const bool before = std::exchange(deletes_expired, false);
  parts_.dispatcher.apply(applier_, request);
  deletes_expired = before;
  applier_.output().clear();
  if (const auto failures = parts_.dispatcher.failures(); !failures.empty())
    return parts_.listener.on_link_failed(describe_failure(failures.front()));
  parts_.dispatcher.tell(0, request.arguments, nullptr);
}

}  // namespace skein
