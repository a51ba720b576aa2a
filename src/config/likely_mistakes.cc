#include "likely_mistakes.h"

#include <algorithm>
#include <set>

#include <skein/base/text.h>

#include "values.h"

namespace skein {

// Several lines may list the same seed, because a file and one that it includes may both need it.
std::string find_mistake_in_line(const Directive& row, std::span<const std::string> values) {
  if (row.name != "cluster-seeds") return {};
  std::set<std::string> seeds;
  for (const std::string& seed : split_at_blanks(join_words({values.begin(), values.end()}))) {
    if (!seeds.insert(to_lower(seed)).second)
      return "cluster-seeds lists " + seed + " twice. Was another node meant?";
  }
  return {};
}

std::vector<LikelyMistake> find_likely_mistakes(const LoadedConfig& loaded) {
  const Settings& settings = loaded.config.settings();
  std::vector<LikelyMistake> found;
  if (!settings.is_on_bus() && !settings.cluster_seeds.empty())
    found.push_back(
        {"cluster-seeds", "cluster-seeds has no effect without cluster-enabled yes or group-name"});
  if (settings.cluster_enabled && settings.sync_replication == SyncMode::kAuto &&
      settings.min_sync_replicas > 0)
    found.push_back({"min-sync-replicas", "min-sync-replicas has no effect without sync-replication yes"});
  // ACL rules can give the default user several passwords.
  const bool has_acl_rules = !loaded.user_lines.empty() || !settings.aclfile.empty();
  if (settings.is_on_bus() && !has_acl_rules && settings.masteruser.empty() &&
      !settings.requirepass.empty() && !settings.masterauth.empty() &&
      settings.masterauth != settings.requirepass) {
    found.push_back(
        {"masterauth",
         "masterauth differs from requirepass, so this node cannot log in to a node that has the same "
         "requirepass"});
  }
  if (std::ranges::any_of(settings.cluster_secret,
                          [](const std::string& secret) { return secret.starts_with('#'); })) {
    found.push_back(
        {"cluster-secret",
         "a word that begins with # is taken as a secret. To start a comment, put a space after the #"});
  }
  return found;
}

}  // namespace skein
