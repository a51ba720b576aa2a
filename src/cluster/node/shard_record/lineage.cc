#include <skein/cluster/node/shard_record/lineage.h>

#include <utility>

namespace skein::insync {

namespace {

bool add_ids(std::vector<ReplicationId>& list, Lineage::Ids ids) {
  bool has_changed = false;
  for (const ReplicationId& id : ids) {
    if (id.is_none() || std::ranges::find(list, id) != list.end()) continue;
    if (list.size() >= Lineage::kMaxIds) list.erase(list.begin());
    list.push_back(id);
    has_changed = true;
  }
  return has_changed;
}

}  // namespace

// If `current` or `abandoned` already contains one of `ids`, the other IDs are added to the same list. So a
// restarted primary's new replication ID is classified like the ID of the file that it loaded.
bool Lineage::update(Ids ids, bool is_confirmed) {
  const bool continues = std::ranges::find_first_of(ids, current) != ids.end();
  if (!continues && !is_confirmed) return is_abandoned(ids) && add_ids(abandoned, ids);
  if (!continues) add_ids(abandoned, std::exchange(current, {}));
  if (!add_ids(current, ids)) return false;
  for (const ReplicationId& id : ids) std::erase(abandoned, id);
  return true;
}

}  // namespace skein::insync
