#include "library_loader.h"

#include <algorithm>

#include <skein/config/shared_document.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/persist/dump_payload.h>
#include <skein/scripting/data_set_host.h>
#include <skein/scripting/shared_libraries.h>
#include <skein/server/cluster/cluster_runner.h>

#include "roles/role.h"

namespace skein {

std::string_view LibraryLoader::find_obstacle() const {
  if ((parts_.facts.gates & gate::kLoading) != 0) return "the dataset is loading";
  if (!parts_.role.is_in_cluster()) return "this node has not joined yet";
  if (parts_.role.is_replica()) return "this replica gets its libraries from its primary";
  if (!holds_functions(std::max(parts_.settings.oldest_peer(), parts_.facts.oldest_replica)))
    return "oldest-peer or an old replica does not allow functions";
  // The rule for expiry also covers pauses, and a restarted primary whose replication offset must not move.
  const ClusterNode& node = parts_.role.cluster().node();
  const bool may_write = parts_.keyspace.context().rules.delete_expired && !node.recovery.is_holding_back() &&
                         (parts_.facts.gates & (gate::kDisk | gate::kLease | gate::kGroup)) == 0 &&
                         (node.state() == ClusterState::kOk || node.topology().self().slot_count == 0);
  return may_write ? "" : "this primary accepts no writes at present";
}

bool LibraryLoader::is_outdated() const {
  return revision_ != parts_.keyspace.libraries().revision() || obstacle_ != find_obstacle();
}

Result<void> LibraryLoader::load(const std::vector<std::string>& codes) {
  DataSetHost host;
  if (auto restored = parts_.functions.restore(codes, Functions::Policy::kReplace, host); !restored)
    return restored;
  const std::string payload = dump_libraries(codes, parts_.settings.rdbcompression);
  const std::string_view effect[] = {"FUNCTION", "RESTORE", payload, "REPLACE"};
  parts_.dispatcher.propagate_unrequested(effect);
  return {};
}

UnappliedNames LibraryLoader::update() {
  obstacle_ = find_obstacle();
  UnappliedNames unapplied;
  std::vector<std::string> names;
  std::vector<std::string> codes;
  for (const auto& [name, entry] : find_differing_libraries(parts_.settings, parts_.keyspace.libraries())) {
    if (parts_.settings.cluster_witness) break;
    if (!obstacle_.empty()) {
      unapplied.emplace(shared_library_name(name), obstacle_);
    } else if (entry->value) {
      names.push_back(shared_library_name(name));
      codes.push_back(*entry->value);
    } else if (parts_.functions.remove(name)) {
      const std::string_view effect[] = {"FUNCTION", "DELETE", name};
      parts_.dispatcher.propagate_unrequested(effect);
    }
  }
  // The libraries are loaded together, because a function may have moved from one to another.
  if (codes.size() < 2 || !load(codes)) {
    for (std::size_t i = 0; i < codes.size(); ++i) {
      if (const auto loaded = load({codes[i]}); !loaded)
        unapplied.emplace(names[i], loaded.error().message());
    }
  }
  revision_ = parts_.keyspace.libraries().revision();
  return unapplied;
}

}  // namespace skein
