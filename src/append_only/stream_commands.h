// Implements key_commands.h for streams.
#pragma once

#include <skein/append_only/key_commands.h>

namespace skein::append_only {

void write_stream_commands(const Entry& entry, const KeyCommandOptions& options, CommandSink& out);

}  // namespace skein::append_only
