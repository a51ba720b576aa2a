// The key that shows that a restore is running or was interrupted.
#pragma once

#include <string_view>

namespace skein::backup {

// --restore writes this key to database 0 before any data, and deletes it when the restore is complete. The
// value holds the backup's checksums, so that a later run can recognize an interrupted restore of the same
// backup.
inline constexpr std::string_view kRestoreMarker = "skein:restore-in-progress";

}  // namespace skein::backup
