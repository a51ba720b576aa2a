// How a spec is told to clients: the rows of COMMAND INFO and the entries of COMMAND DOCS.
#pragma once

#include <cstdint>

namespace skein {

class Compat;
class ReplyWriter;
struct Command;

// A row of COMMAND INFO, with the rows of subcommands.
void write_command_row(ReplyWriter& reply, const Command& command, const Compat& compat);
// A pair of COMMAND DOCS: the name and a map.
void write_command_docs(ReplyWriter& reply, const Command& command);
// "RW", "access", ...: a set of what is done with a key.
void write_key_use(ReplyWriter& reply, std::uint32_t use);

}  // namespace skein
