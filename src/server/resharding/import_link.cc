#include "import_link.h"

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/module_id.h>
#include <skein/command/table/key_finder.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/dispatch/stream_calls.h>
#include <skein/resp/request_text.h>
#include <skein/scripting/shared_libraries.h>

#include "import_saver.h"
#include "keyspace/memory_limit.h"
#include "migration_gate.h"

namespace skein {

ImportLink::ImportLink(Parts parts, Session& client, const SlotBitmap& slots, MonoTime now)
    : parts_(parts), client_(client), applier_(0, this), slots_(slots), acked_at_(now) {
  applier_.is_primary_link = true;
  client_.no_evict = true;
  client_.shut(gate::kImport, true);
}

void ImportLink::push(std::span<const std::string_view> words) {
  std::string bytes;
  request_text::append(bytes, words);
  client_.begin_push().append(bytes);
}

void ImportLink::send(LinkMessage message, const MigrationShardId& shard) {
  if (message != LinkMessage::kAccept) return push(link_messages::command_for(message, shard));
  client_.begin_push().append("+OK\r\n");
  is_accepted_ = takes_data_ = true;
  const std::string modules = (ModuleSet::all() - parts_.dispatcher.facts().refused_modules()).names();
  const std::string_view note[] = {"CLUSTER", "SYNCSLOTS", link_messages::kAck, link_messages::kCanSave,
                                   modules};
  push(note);
}

void ImportLink::end(std::string_view reason) {
  takes_data_ = false;
  parts_.saver.cancel();
  parts_.gate.resume(SuspendReason::kImport);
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

std::string_view ImportLink::describe_wait() const {
  if (parts_.saver.is_pending()) return link_messages::kWaitsForSave;
  return parts_.gate.do_replicas_lag() ? "a replica of the target is lagging" : "";
}

bool ImportLink::run_or_delay(std::span<const std::string_view> arguments) {
  Prepared request{.arguments = arguments};
  parts_.dispatcher.prepare_original(request, 0);
  if (parts_.gate.delay_import(client_, request)) return false;
  run(request);
  return true;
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
  if (equals_ignore_case(arguments[2], link_messages::kAck)) {
    if (arguments.size() > 3 && takes_data_) on_note(arguments[3], arguments.back());
    return;
  }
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

void ImportLink::on_note(std::string_view note, std::string_view value) {
  // Allow eviction only if the announced size of the import can fit in maxmemory. Otherwise the import would
  // evict this node's keys and then fail anyway.
  if (note == link_messages::kSize) may_evict_ = parts_.memory.fits(parse_uint64(value).value_or(0));
  if (note != link_messages::kSave) return;
  // With an AOF, confirm the save immediately, because the slot handover waits for an AOF fsync anyway.
  if (parts_.settings.appendonly) return report_saved(link_messages::kInAof);
  parts_.saver.request([this](const Result<void>& saved) {
    if (saved) return report_saved(link_messages::kInRdb);
    // Tolerate the failed save if persistence is turned off, because such a node need not have a writable
    // disk.
    if (parts_.settings.save.empty()) return report_saved(link_messages::kInNoFile);
    parts_.listener.on_link_failed("the target could not save its RDB file: " + saved.error().message());
  });
}

void ImportLink::report_saved(std::string_view file) {
  const std::string_view note[] = {"CLUSTER", "SYNCSLOTS", link_messages::kAck, link_messages::kSaved, file};
  push(note);
}

// Loads a function library from the source, unless this node already has an identical one. If a different
// library has the same name, FUNCTION LOAD fails and so does the migration.
void ImportLink::import_library(std::string_view code) {
  // This node loads a shared library itself, and the source may still have an earlier version of it.
  if (enforced_library(parts_.settings, code) != nullptr) return;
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
  if (!command->is(flag::kWrite) && !command->traits.updates_cached_value) return false;
  if (command->is(flag::kBlocking) || command->traits.moves_slot || command->traits.runs_script) return false;
  if (command->single_key && request.hinted) return slots_.has(request.slot);
  found_.clear();
  return find_keys(*command, request.arguments, found_) && !found_.empty() &&
         std::ranges::all_of(found_, [&](const FoundKey& key) {
           return slots_.has(slot_of_key(request.arguments[key.position]));
         });
}

std::size_t ImportLink::memory_margin(const Settings& settings) {
  return settings.effective_maxmemory() / 32;
}

// Returns whether `bytes` more can be imported within maxmemory, counting the memory that eviction can free
// between batches of requests. Eviction skips the keys being imported, so the import must stop when no other
// key can be evicted.
bool ImportLink::has_memory_for(std::size_t bytes) {
  constexpr std::size_t kBytesPerCheck = std::size_t{16} << 10;
  if (parts_.memory.has_free(bytes + memory_margin(parts_.settings))) return true;
  const auto rule = eviction_rule(parts_.settings.maxmemory_policy, parts_.settings.maxmemory_samples);
  if (!rule || !may_evict_) return false;
  unchecked_bytes_ += bytes;
  if (unchecked_bytes_ < kBytesPerCheck) return true;
  unchecked_bytes_ = 0;
  const Database::Counts own = parts_.keyspace.db(0).count_visible();
  return (rule->expiring_only ? own.expiring : own.keys) > 0 && parts_.memory.fits(bytes);
}

void ImportLink::apply(const Prepared& request) {
  const bool is_restore = request.command->name.starts_with("restore");
  if (const auto module = is_restore ? module_of_payload(request.arguments[3]) : request.command->module) {
    const std::string& replica = parts_.dispatcher.facts().replica_without_module[*module];
    if (!replica.empty())
      return parts_.listener.on_link_failed(describe_module_refusal(ModuleSet::only(*module), replica));
  }
  std::size_t bytes = 0;
  for (const std::string_view argument : request.arguments) bytes += argument.size();
  if (!has_memory_for(bytes)) {
    return parts_.listener.on_link_failed(
        "the keys do not fit into the target's maxmemory, and its maxmemory-policy cannot evict enough. Raise "
        "maxmemory there, or its container's memory limit");
  }
  // Disable expiry while applying the command, because the source decides when a key expires, as a primary
  // does for its replica.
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
