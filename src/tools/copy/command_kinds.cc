#include "command_kinds.h"

#include <algorithm>

#include <skein/base/text.h>
#include <skein/command/table/spec.h>
#include <skein/commands/table.h>
#include <skein/resp/reply.h>

namespace skein::copy {

namespace {

CommandKind kind_of(const CommandSpec& spec) {
  const auto is_list = [](const KeySpec& keys) {
    return keys.find != KeySpec::Find::kRange || keys.last != 0;
  };
  return {.is_write = (spec.flags & flag::kWrite) != 0,
          .is_blocking = (spec.flags & flag::kBlocking) != 0,
          .has_several_keys =
              spec.keys.size() > 1 || std::any_of(spec.keys.begin(), spec.keys.end(), is_list)};
}

}  // namespace

CommandKinds::CommandKinds() {
  for (const CommandSpec* const spec : all_command_specs()) {
    const std::string name = to_lower(spec->name);
    kinds_[name] = kind_of(*spec);
    for (const CommandSpec* const sub : spec->subcommands)
      kinds_[name + '|' + to_lower(sub->name)] = kind_of(*sub);
  }
  // Redis 6.2 counts all subcommands under this name.
  kinds_["xgroup"].is_write = true;
}

void CommandKinds::learn(const std::string& name, const Reply& reply) {
  constexpr std::size_t kFlags = 2;
  CommandKind& kind = kinds_[name];
  if (reply.parts.empty() || reply.parts[0].parts.size() <= kFlags) return;
  const auto has = [&](std::string_view wanted) {
    const std::vector<Reply>& flags = reply.parts[0].parts[kFlags].parts;
    return std::ranges::find(flags, wanted, &Reply::text) != flags.end();
  };
  kind = {.is_write = has("write"), .is_blocking = has("blocking"), .is_foreign = true};
}

CommandKind CommandKinds::operator[](const std::string& name) const {
  const auto found = kinds_.find(name);
  return found != kinds_.end() ? found->second : CommandKind{};
}

}  // namespace skein::copy
