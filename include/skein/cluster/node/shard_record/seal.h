// A seal lets a restarted member of an in-sync set prove that a dataset has every acknowledged write.
// See docs/internals/seal.md.
#pragma once

#include <skein/base/data_version.h>
#include <skein/cluster/node/shard_record/record.h>

namespace skein::insync {

// States that `incarnation` has acknowledged no write beyond `version`, as a primary or as a replica.
struct Seal {
  Incarnation incarnation = 0;
  DataVersion version;

  friend bool operator==(const Seal&, const Seal&) = default;
};

}  // namespace skein::insync
