// Helpers shared by the SENTINEL subcommands.
#pragma once

#include <skein/command/audit.h>
#include <skein/command/table/grammar.h>
#include <skein/services/sentinel_actions.h>
#include <skein/services/services.h>

namespace skein {

[[nodiscard]] SpecList sentinel_views();
[[nodiscard]] SpecList sentinel_changes();

[[nodiscard]] inline SentinelActions& actions_of(Call& call) { return *services_of(call).sentinel; }
[[nodiscard]] inline sentinel::Sentinel& sentinel_of(Call& call) { return actions_of(call).sentinel(); }
[[nodiscard]] inline sentinel::Listing& listing_of(Call& call) {
  DiscoveryActions* const discovery = services_of(call).discovery;
  return discovery != nullptr ? discovery->listing() : sentinel_of(call);
}

// Writes the positive reply of CKQUORUM.
void reply_has_quorum(Call& call, std::size_t usable);

// Looks up the monitored primary named by argument 2. Replies with an error and returns null if it is
// unknown.
[[nodiscard]] inline sentinel::Shard* find_shard(Call& call) {
  sentinel::Shard* const shard = listing_of(call).find(call.arg(2));
  if (shard == nullptr) call.reply.error("ERR No such master with that name");
  return shard;
}

// Saves the Sentinel's configuration file, and replies with OK or with an error if that fails.
inline void reply_saved(Call& call) {
  if (actions_of(call).save_state()) return call.reply.ok();
  audit_now(call, call.secrets);
  call.reply.error("ERR Failed to save config file. Check server logs.");
}

inline constexpr std::uint32_t kSentinelFlags = flag::kAdmin;
inline constexpr ArgSpec kPrimaryNameArgs[] = {text_arg("master-name")};

// Builds the spec of a SENTINEL subcommand.
constexpr CommandSpec sentinel_sub(std::string_view name, std::string_view summary, int arity,
                                   Handler handler, std::span<const ArgSpec> args = {}) {
  return {.name = name,
          .summary = summary,
          .complexity = "O(1)",
          .since = "2.8.4",
          .group = Group::kSentinel,
          .arity = arity,
          .flags = kSentinelFlags,
          .args = args,
          .handler = handler};
}

// The same for a subcommand that is not logged.
constexpr CommandSpec sentinel_view(std::string_view name, std::string_view summary, int arity,
                                    Handler handler, std::span<const ArgSpec> args = {}) {
  return without_audit(sentinel_sub(name, summary, arity, handler, args));
}

}  // namespace skein
