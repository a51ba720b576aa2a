#include <skein/server/scratch_node.h>

#include <algorithm>

#include <skein/commands/renaming.h>
#include <skein/commands/table.h>
#include <skein/server/append_only/read_only_replay.h>

#include "components.h"

namespace skein {

namespace {

struct ScratchNode final : ProcessEvents {
  explicit ScratchNode(LoadedConfig config)
      : components(std::move(config), {}, *this, log, all_command_specs()) {
    log.set_level(LogLevel::kWarning);
    // No event loop runs, so scripts cannot yield and values must be freed at once.
    components.services.long_calls = nullptr;
    components.keyspace.context().owed.collects_discarded = false;
    components.turn.begin();
  }

  void on_settings_changed(const Settings&) override {}
  void on_ready() override {}
  void on_startup_failed(std::string_view) override {}

  Log log;
  Components components;
};

Result<std::shared_ptr<ScratchNode>> make_scratch_node(const LoadedConfig& config, bool cluster_mode) {
  // Use generous values for `databases` and `proto-max-bulk-len`, because the settings of the server that
  // wrote the AOF are usually unknown.
  constexpr int kMinDatabases = 1024;
  const int databases = cluster_mode ? 1 : std::max<int>(config.config->databases, kMinDatabases);
  LoadedConfig own;
  Result<void> set = own.config.set("databases", std::to_string(databases));
  if (set) set = own.config.set("proto-max-bulk-len", "1024gb");
  if (set) set = own.config.set("cluster-enabled", cluster_mode ? "yes" : "no");
  if (!set) return set.error();
  auto node = std::make_shared<ScratchNode>(std::move(own));
  node->components.commands.enable_modules(ModuleSet::all());
  if (auto renamed = rename_commands(node->components.commands, config.renamed_commands); !renamed)
    return renamed.error();
  return node;
}

}  // namespace

Result<ReplayedAof> replay_in_scratch_node(const std::vector<std::string>& paths, const LoadedConfig& config,
                                           bool before_last_flush,
                                           const std::function<void(std::uint64_t)>& progress) {
  const auto replay = [&](bool cluster_mode) -> Result<ReplayedAof> {
    const auto owner = make_scratch_node(config, cluster_mode);
    if (!owner) return owner.error();
    Components& node = (*owner)->components;
    auto outcome = replay_read_only(
        {node.keyspace, node.dispatcher, node.facts, node.loading, paths, before_last_flush, progress});
    if (!outcome) return outcome.error();
    return ReplayedAof{{*owner, &node.keyspace}, std::move(*outcome)};
  };
  // An AOF does not say whether a cluster node wrote it. Try standalone mode first, and retry in cluster mode
  // if a command requires it, as commands that delete whole slots do.
  auto replayed = replay(false);
  if (replayed || replayed.error().message().find("needs cluster-enabled") == std::string::npos)
    return replayed;
  return replay(true);
}

}  // namespace skein
