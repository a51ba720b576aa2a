// The state of a live copy that survives a rescan.
#pragma once

#include <skein/config/command_line.h>

#include "activity.h"
#include "backup/completeness.h"
#include "command_kinds.h"
#include "console.h"
#include "locator.h"
#include "marker.h"
#include "node_status.h"
#include "selection.h"
#include "worker_signs.h"

namespace skein::copy {

struct Context {
  const CopyOptions& options;
  seconds stall_timeout;
  Completeness& completeness;
  Locator source;
  Locator target;
  Selection selection{options};
  Console console{options.cuts_over_at_once};
  CommandKinds kinds{};
  Marker marker{};
  WorkerSigns workers{};
  WriterSigns writers{};
  MonoTime healthy_at{};         // When both ends last answered, or slots last moved.
  bool has_connected = false;    // Until then, an unreachable node ends the copy at once.
  bool has_begun = false;        // The initial checks have passed, and the target may have been written.
  bool may_lack_marker = false;  // The command that deletes the marker has been sent.
  bool can_resume = true;        // A failure advises --resume.
  bool leaves_keys = false;      // The source has had a key that is not selected.
  int overflows = 0;
  int failed_cutovers = 0;
  int count_mismatches = 0;

  // Fails if the source has been fenced too often without success, because each attempt refuses writes.
  Result<void> count_failed_cutover(const Error& cause, bool has_fenced);
};

using Call = std::function<Result<Reply>(const BlockingClient::Words&)>;

// Reads INFO, and asks the node about the commands in it that `kinds` does not know. `previous` is the
// node's last status, if there is one.
[[nodiscard]] Result<NodeStatus> read_status(const Call& call, CommandKinds& kinds,
                                             const NodeStatus& previous);

// Calls `take` for each page of a SCAN, and `page_size` before each page. The size 0 ends the scan.
Result<void> scan_keys(const Call& call, const std::function<std::size_t()>& page_size,
                       const std::function<Result<void>(std::vector<std::string>)>& take);

// Returns whether a node has refused a command for a reason that a retry will not remove.
[[nodiscard]] bool is_permanent(const Error& error);

}  // namespace skein::copy
