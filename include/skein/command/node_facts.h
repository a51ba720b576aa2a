// The plain facts about the node that the gates ask for. `server` refreshes them once a turn.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <skein/base/builtin_modules.h>
#include <skein/base/ids.h>
#include <skein/base/read_verdict.h>
#include <skein/base/redis_version.h>
#include <skein/base/serving_role.h>
#include <skein/base/time.h>

namespace skein {

class Session;
struct Command;
struct Transaction;
enum class LogLevel;

// Whether a call with keys may run here; asked only in cluster mode.
class Router {
 public:
  virtual ~Router() = default;
  // Nothing to serve it; else the error reply (MOVED, ASK, CROSSSLOT, ...) without `-`.
  [[nodiscard]] virtual std::optional<std::string> refuse(const Command& command,
                                                          std::span<const std::string_view> arguments,
                                                          const Session& session) = 0;
  // As `refuse`, for all calls of a transaction together.
  [[nodiscard]] virtual std::optional<std::string> refuse_transaction(const Transaction& transaction,
                                                                      const Session& session) = 0;
  // Whether some keys of the slot may be here and others elsewhere.
  [[nodiscard]] virtual bool is_moving(Slot slot) const = 0;
  // Returns the primary to which the slot is migrating key by key, if there is one.
  [[nodiscard]] virtual std::optional<NodeId> migration_target(Slot /*slot*/) const { return std::nullopt; }
  // Returns whether this node or its primary owns the slot, and no handover is deciding about it.
  [[nodiscard]] virtual bool has_all_keys_of(Slot /*slot*/) const { return true; }
  // Whether a member is there whose port speaks TLS alone.
  [[nodiscard]] virtual bool is_tls_only(std::string_view /*host*/, std::uint64_t /*port*/) const {
    return false;
  }
};

struct NodeFacts {
  // Gates the node shuts (skein/command/table/gates.h).
  std::uint32_t gates = 0;
  Now now;
  // Cluster mode: one byte a slot, 1 where this node serves every request at once (its own
  // slot, not moving, cluster up). Anything else asks the router.
  const std::uint8_t* served_slots = nullptr;
  Router* router = nullptr;
  // Asked before a call is refused for lack of memory: what ran since the gate was shut may have made
  // room, and some may be made now by evicting keys. Not set: the gate's word stands.
  std::function<bool()> is_memory_short;
  // Asked for a call that takes much: whether so many bytes more, and so many of them in one piece, cannot be
  // had whatever is evicted. Changes nothing, so that handlers may ask. Not set: nobody takes much.
  std::function<bool(std::size_t bytes, std::size_t in_one_piece)> lacks_room;
  // Calls that take less than this are small beside what is not counted to the byte anyway.
  static constexpr std::size_t kMuch = 16 * 1024;
  // Why nothing can be written to the append-only file; empty: it can. Else snapshots fail where kDisk is
  // shut.
  std::string file_trouble;
  // Whether a call that reads would show a change which that file has not got; asked where kUnwritten is
  // shut.
  std::function<bool(int db, const Command& command, std::span<const std::string_view> arguments)>
      shows_unwritten;
  // Decides about the session's current command while gate::kReadLease is closed.
  std::function<ReadVerdict(Session& session)> admit_command;
  // Runs a request of a session that shuts gate::kImport. Returns false if it has suspended the request.
  std::function<bool(Session& session, std::span<const std::string_view> arguments)> run_import;
  // Of the replicas that are connected, and of theirs.
  PeerAge oldest_replica = PeerAge::kCurrent;
  // For each built-in module, the name of a replica that could not load its values. Empty if there is none.
  std::array<std::string, kBuiltinModules.size()> replica_without_module;
  ModuleSet lacked_by_connected_replicas{};
  // Called when a JSON.DEL from the primary has emptied a document. Returns whether the primary keeps the
  // key.
  std::function<bool(std::string_view key)> primary_keeps_emptied_root;
  // The error for calls that meet kBusy; empty: they wait.
  std::string busy_refusal;
  bool file_is_replaced = false;  // a new file is being begun, which may end the trouble
  MonoTime pause_until{};         // for kPauseWrite and kPauseAll
  // The "host:port" of a standalone replica's primary, for clients that accept redirects. Otherwise empty.
  std::string primary_address;
  double ticks_per_micro = 1000;

  // Returns the modules whose values must not be created now.
  [[nodiscard]] ModuleSet refused_modules() const {
    ModuleSet refused;
    for (ModuleIndex module = 0; module < replica_without_module.size(); ++module) {
      if (!replica_without_module[module].empty()) refused.add(module);
    }
    return refused;
  }
  // It changes only on a node with `group-name`.
  ServingRole group_role = ServingRole::kPrimary;
  DiscoveryState discovery = DiscoveryState::kOff;
  // Runs a request from the discovery port. It is empty for that port's own dispatcher.
  std::function<void(Session& session, std::span<const std::string_view> arguments)> run_discovery;
  // Logs a line of command/audit.h about the named command, with `level` in place of `loglevel`.
  std::function<void(std::string_view command, std::string_view line, LogLevel level)> log_audited;
};

}  // namespace skein
