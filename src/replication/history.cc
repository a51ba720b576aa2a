#include <skein/replication/history.h>

#include <algorithm>

#include <skein/base/data_version.h>

namespace skein {

History History::begin(Random& random) { return {.id = make_unversioned_id(random), .former = std::nullopt}; }

void History::branch(Random& random, ReplOffset at) { rename(make_unversioned_id(random), at); }

void History::rename(const ReplicationId& new_name, ReplOffset at) {
  if (new_name == id) return;
  if (former && VersionedId::decode(new_name)) {
    if (earlier.size() == kMaxEarlier) earlier.erase(earlier.begin());
    earlier.push_back(*former);
  }
  former = Former{id, at};
  id = new_name;
}

bool History::includes(const ReplicationId& other, ReplOffset at) const {
  if (other.is_none()) return false;
  const auto covers = [&](const Former& one) { return other == one.id && at <= one.until; };
  return other == id || (former && covers(*former)) || std::ranges::any_of(earlier, covers);
}

}  // namespace skein
