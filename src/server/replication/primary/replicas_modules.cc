// Stops clients from creating values of a built-in module while a replica could not load them.
//
// A replica counts from its PSYNC on. Once it is in sync it is also remembered, on disk and by the other
// replicas, until it returns with the module, leaves the cluster, or an operator sets oldest-peer. Nothing
// counts for a module that already has keys here, because a server without that module is refused anyway.
#include "replicas_state.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iomanip>

#include <fmt/format.h>

#include <skein/command/node_facts.h>
#include <skein/disk/new_file.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/replication/effect_feed.h>

namespace skein {

namespace {

bool counts_for_modules(const Follower& follower) {
  return !follower.doomed && !follower.is_tool() && (follower.is_admitted || follower.hands_over);
}

std::string module_peers_path(const Settings& settings) {
  return (std::filesystem::path(settings.dir) / fmt::format(".module-peers-{}", settings.main_port()))
      .string();
}

Result<void> write_module_peers(const std::string& path, const ModulePeers& peers) {
  auto file = NewFile::create(path + ".new", false);
  if (!file) return file.error();
  if (auto written = file->write(peers.encode() + "\n"); !written) return written;
  return file->commit(path);
}

}  // namespace

ModuleSet Replicas::stored_modules() const { return ModuleSet::with_keys(parts_.keyspace.module_keys()); }

ModuleSet Replicas::refused_modules() const { return parts_.facts.refused_modules(); }

// This runs in every event loop iteration, so it does the work only if a replica's state has changed.
void Replicas::refresh_module_peers() {
  constexpr std::uint64_t kMultiplier = 0x9e3779b97f4a7c15;
  std::uint64_t state = 0;
  for (const auto& follower : followers_) {
    if (!counts_for_modules(*follower)) continue;
    const ModuleSet lacked = follower->lacked_modules | follower->facts().lacked_behind;
    state = (state + follower->session.id()) * kMultiplier;
    state =
        (state + 2 * std::uint64_t{lacked.bits} + (follower->facts().has_data_set() ? 1 : 0)) * kMultiplier;
  }
  if (std::exchange(module_state_, state) != state) update_module_peers(module_peers_);
}

void Replicas::update_module_peers(ModulePeers peers) {
  for (const auto& follower : followers_) {
    if (!counts_for_modules(*follower) || !follower->facts().has_data_set()) continue;
    // A node's ID is preferred, because an upgrade may change its address.
    const Session& session = follower->session;
    const NodeId id = parts_.node.member_at(ip_of_replica(session), follower->facts().listening_port);
    peers.set(origin_of_replica(session), {});
    peers.set(name_of_replica(session), {});
    peers.set(id.is_none() ? name_of_replica(session) : id.str(), follower->lacked_modules);
  }
  // Only a primary decides this, because a new replica may not have met all nodes yet.
  if (!owner_.follows_primary()) {
    peers.remove_if([this](std::string_view name) {
      const auto id = NodeId::parse(name);
      return id && parts_.node.has_left_cluster(*id);
    });
  }
  const ModuleSet stored = stored_modules();
  peers.forget(stored);
  if (peers != module_peers_) {
    module_peers_ = std::move(peers);
    has_had_module_peers_ = true;
    has_told_module_peers_ = false;
    save_module_peers();
  }
  refuse_lacked_modules(stored);
}

void Replicas::refuse_lacked_modules(ModuleSet stored) {
  parts_.facts.lacked_by_connected_replicas = {};
  for (ModuleIndex module = 0; module < kBuiltinModules.size(); ++module) {
    std::string name = module_peers_.find_without(module);
    for (const auto& follower : followers_) {
      if (!counts_for_modules(*follower) || stored.has(module)) continue;
      if (!(follower->lacked_modules | follower->facts().lacked_behind).has(module)) continue;
      name =
          (follower->lacked_modules.has(module) ? "" : "a replica of ") + name_of_replica(follower->session);
      parts_.facts.lacked_by_connected_replicas.add(module);
    }
    std::string& current = parts_.facts.replica_without_module[module];
    if (name.empty() != current.empty() && parts_.config->builtin_modules.has(module) &&
        !owner_.follows_primary()) {
      notice(name.empty() ? fmt::format("{} can be created again", kBuiltinModules[module].values)
                          : describe_module_refusal(ModuleSet::only(module), name));
    }
    current = std::move(name);
  }
}

void Replicas::load_module_peers() {
  constexpr int kMaxFileSize = 16 * 1024;
  const std::string path = module_peers_path(parts_.config.settings());
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return;
  std::string text;
  std::ifstream(path) >> std::setw(kMaxFileSize) >> text;
  module_peers_ = ModulePeers::decode(text);
  module_peers_path_ = path;
  has_had_module_peers_ = true;
  refuse_lacked_modules({});
}

void Replicas::save_module_peers() {
  const std::string path = module_peers_.empty() ? "" : module_peers_path(parts_.config.settings());
  if (const auto written = path.empty() ? Result<void>() : write_module_peers(path, module_peers_); !written)
    warning("Could not save the list of replicas that lack a built-in module, so a restart forgets it: " +
            written.error().message());
  std::error_code ignored;
  if (const std::string before = std::exchange(module_peers_path_, path); !before.empty() && before != path)
    std::filesystem::remove(before, ignored);
}

void Replicas::apply_module_peer_settings() {
  const Settings& settings = parts_.config.settings();
  if (std::exchange(oldest_peer_assignments_, settings.oldest_peer_assignments) !=
      settings.oldest_peer_assignments)
    update_module_peers({});
  if (!module_peers_.empty() && module_peers_path_ != module_peers_path(settings)) save_module_peers();
}

void Replicas::tell_module_peers() {
  if (!has_had_module_peers_ || has_told_module_peers_ || owner_.follows_primary()) return;
  const auto listens = [](const auto& follower) {
    return follower->stream && !follower->facts().modules.empty();
  };
  if (std::ranges::none_of(followers_, listens)) return;
  parts_.feed.add_capability(wire_words::kModulePeersAre, module_peers_.encode());
  has_told_module_peers_ = true;
}

}  // namespace skein
