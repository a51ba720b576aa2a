#include <skein/replication/history.h>

#include <algorithm>
#include <utility>

#include <skein/base/data_version.h>

namespace skein {

History History::begin(Random& random) { return {.id = make_unversioned_id(random), .former = std::nullopt}; }

void History::branch(Random& random, ReplOffset at) {
  rename(make_unversioned_id(random), at);
  ancestry.back().ended_by_promotion = true;
}

void History::rename(const ReplicationId& new_name, ReplOffset at) {
  if (new_name == id) return;
  if (!ancestry.empty()) ancestry.back().until = std::max(ancestry.back().until, std::min(at, former_end));
  if (former && VersionedId::decode(new_name)) {
    if (earlier.size() == kMaxEarlier) earlier.erase(earlier.begin());
    earlier.push_back(*former);
  }
  former = Former{id, at};
  add_ancestor({id, at});
  id = new_name;
}

void History::add_ancestor(const DatasetPosition::Ancestor& ancestor) {
  while (ancestry.size() >= kMaxAncestry) ancestry.erase(ancestry.begin());
  ancestry.push_back(ancestor);
  former_end = {};
}

void History::forget_former_ids() {
  former.reset();
  earlier.clear();
}

DatasetPosition History::position_at(const DataStamp& stamp) const {
  std::vector<DatasetPosition::Ancestor> ancestors;
  ancestors.reserve(earlier.size() + 1);
  for (const Former& one : earlier) ancestors.push_back({one.id, one.until});
  if (former) ancestors.push_back({former->id, former->until});
  return DatasetPosition::of(stamp, std::move(ancestors));
}

bool History::includes(const ReplicationId& other, ReplOffset at) const {
  if (other.is_none()) return false;
  const auto covers = [&](const Former& one) { return other == one.id && at <= one.until; };
  return other == id || (former && covers(*former)) || std::ranges::any_of(earlier, covers);
}

}  // namespace skein
