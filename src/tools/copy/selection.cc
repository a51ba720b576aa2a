#include "selection.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/text.h>
#include <skein/server/restore_marker.h>

namespace skein::copy {

bool Selection::has_key(std::string_view key) const {
  // As in KEYS, a single star also matches the empty name.
  const auto matches = [&](const std::string& glob) { return glob == "*" || glob_match(glob, key); };
  return ((options_.matches.empty() || std::ranges::any_of(options_.matches, matches)) &&
          std::ranges::none_of(options_.excludes, matches)) ||
         key == backup::kCopyMarker;
}

std::string Selection::text() const {
  std::string text;
  if (!options_.source_dbs.empty())
    text = fmt::format(" --source-db {}", fmt::join(options_.source_dbs, ","));
  for (const std::string& glob : options_.matches) text += " --match " + quote(glob);
  for (const std::string& glob : options_.excludes) text += " --exclude " + quote(glob);
  return text.empty() ? "all keys" : text.substr(1);
}

}  // namespace skein::copy
