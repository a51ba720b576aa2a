// --resize: makes the listed nodes a balanced cluster with a given number of shards.
#pragma once

#include <skein/base/result.h>

namespace skein {

struct CommandLine;
struct LoadedConfig;

// Prints each step. Succeeds only after all nodes that stay have reported the requested layout.
Result<void> resize_cluster(const CommandLine& command_line, const LoadedConfig& loaded);

}  // namespace skein
