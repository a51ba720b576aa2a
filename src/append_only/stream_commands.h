// Writes the commands that recreate a stream and its consumer groups, for write_key_commands().
#pragma once

#include <skein/append_only/key_commands.h>

namespace skein::append_only {

void write_stream_commands(const Entry& entry, const KeyCommandOptions& options, CommandSink& out);

}  // namespace skein::append_only
