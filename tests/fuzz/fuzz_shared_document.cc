// Fuzzes the document of the cluster-wide settings, and the users in it.
#include <skein/acl/shared_users.h>
#include <skein/command/table/command.h>
#include <skein/commands/table.h>
#include <skein/config/shared_document.h>

#include "targets.h"

namespace skein::fuzz {

void fuzz_shared_document(Input input) {
  static const CommandTable commands(all_command_specs());
  const ExactBytes bytes(text_of(input));
  const auto document = decode_shared_document(bytes.view());
  if (!document) return expect(document.error().message().size() < 100, "an error does not quote the input");
  const auto again = decode_shared_document(encode_shared_document(*document));
  expect(again && again->entries == document->entries && again->caller == document->caller,
         "a written document can be read back");
  for (const auto& [name, entry] : document->entries) {
    const auto user = decode_shared_user(name, entry.value.value_or(""), {commands});
    if (!user) continue;
    const auto copy =
        decode_shared_user(name, encode_shared_user(*user), {.commands = commands, .grants_channels = true});
    expect(copy && !revokes_login(*user, *copy) && !revokes_login(*copy, *user),
           "a user keeps its logins on another node");
    const auto is_same = [](const Selector& a, const Selector& b) {
      // A final ~* replaces the key patterns before it, which it includes.
      const bool keeps_keys =
          describe_keys(a) == describe_keys(b) || (b.has_all_keys && describe_keys(a).ends_with(" ~*"));
      return a.commands == b.commands && keeps_keys && describe_channels(a) == describe_channels(b);
    };
    expect(copy && std::ranges::equal(user->selectors, copy->selectors, is_same),
           "a user keeps its permissions on another node");
  }
}

}  // namespace skein::fuzz
