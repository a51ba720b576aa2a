// The HELP subcommand of containers, rendered from their specs.
#pragma once

#include <string>

#include <skein/command/call.h>
#include <skein/command/table/spec.h>

namespace skein {

// How a call is written: "GETRANGE <key> <start> <end>", options in brackets.
[[nodiscard]] std::string syntax_of(const CommandSpec& spec);

// Answers a container's HELP: its subcommands with what they do. To be used as the
// handler of its HELP.
void reply_help(Call& call);

// Returns the spec of a container's HELP subcommand.
[[nodiscard]] constexpr CommandSpec help_spec(std::string_view since, Group group,
                                              std::uint32_t acl_also = 0) {
  return {
      .name = "HELP",
      .summary = "Lists the subcommands.",
      .complexity = "O(1)",
      .since = since,
      .group = group,
      .arity = exactly(2),
      .flags = flag::kLoading | flag::kStale,
      .acl_also = acl_also,
      .handler = reply_help,
  };
}

// The refusal of a subcommand that its handler knows, called with what it cannot take:
// "unknown subcommand or wrong number of arguments for ...".
void refuse_subcommand(Call& call);

}  // namespace skein
