// The keys that show that a restore or a live copy is running or was interrupted.
#pragma once

#include <string_view>

namespace skein::backup {

// --restore writes this key to database 0 before any data, and deletes it when the restore is complete. The
// value holds the backup's checksums, so that a later run can recognize an interrupted restore of the same
// backup.
inline constexpr std::string_view kRestoreMarker = "skein:restore-in-progress";
// --copy does the same with this key. Its value is described in tools/copy/marker.h.
inline constexpr std::string_view kCopyMarker = "skein:copy-in-progress";
inline constexpr std::string_view kMarkers[] = {kRestoreMarker, kCopyMarker};

}  // namespace skein::backup
