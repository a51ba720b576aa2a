// The key that shows that a restore is running or was interrupted.
#pragma once

#include <string_view>

namespace skein::backup {

// --restore writes this key to database 0 first, and deletes it last. It holds the backup's checksums, so
// that a later run can tell an interrupted restore of the same backup from other data.
inline constexpr std::string_view kRestoreMarker = "skein:restore-in-progress";

}  // namespace skein::backup
