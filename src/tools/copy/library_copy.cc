#include "library_copy.h"

#include <fmt/format.h>

#include <skein/base/text.h>

namespace skein::copy {

namespace {

using Libraries = std::map<std::string, std::string>;  // The code of each library, by its name.

Result<Libraries> list_libraries(const Call& call) {
  const auto reply = call({"FUNCTION", "LIST", "WITHCODE"});
  if (!reply)
    return mentions(reply.error(), "unknown command") ? Result<Libraries>(Libraries()) : reply.error();
  Libraries libraries;
  for (const Reply& library : reply->parts)
    libraries.emplace(library.field("library_name"), library.field("library_code"));
  return libraries;
}

Result<Libraries> list_libraries(ShardLink& link) {
  return list_libraries([&](const BlockingClient::Words& command) { return link.call(command); });
}

// The target cannot equal a source whose shards have different versions of a library.
Result<Libraries> list_libraries(Context& context, Source& source, bool must_agree) {
  Libraries all;
  for (SourceNode& node : source.nodes()) {
    const auto own = list_libraries([&](const BlockingClient::Words& command) { return node.call(command); });
    if (!own) return own.error();
    for (const auto& [name, code] : *own) {
      if (all.try_emplace(name, code).first->second != code && must_agree)
        return context.console.fail(fmt::format(
            "the source's shards have different versions of the function library {}. Load one version on all of them",
            quote(name)));
    }
  }
  return all;
}

bool has_library(const Libraries& libraries, const Libraries::value_type& library) {
  const auto found = libraries.find(library.first);
  return found != libraries.end() && found->second == library.second;
}

}  // namespace

Result<void> copy_libraries(Context& context, Source& source, Target& target, bool must_agree) {
  const auto wanted = list_libraries(context, source, must_agree);
  if (!wanted) return wanted.error();
  for (ShardWriter& writer : target.writers()) {
    ShardLink& link = writer.link();
    const auto present = list_libraries(link);
    if (!present) return present.error();
    // The deletions come first, because a function may have moved to another library.
    for (const auto& library : *present) {
      if (!has_library(*wanted, library)) link.add({"FUNCTION", "DELETE", library.first});
    }
    for (const auto& library : *wanted) {
      if (!has_library(*present, library)) link.add({"FUNCTION", "LOAD", library.second});
    }
    if (auto loaded = link.flush(); !loaded) return loaded.error().within("function libraries");
  }
  return {};
}

Result<void> check_target_libraries(Context& context, Source& source, Target& target) {
  const auto wanted = list_libraries(context, source, true);
  if (!wanted) return wanted.error();
  for (Target::Node& node : target.nodes()) {
    const auto present = list_libraries(node.writer.link());
    if (!present) return present.error();
    for (const auto& library : *present) {
      if (!has_library(*wanted, library))
        return context.console.fail(fmt::format(
            "the target {} has the function library {}, which the source lacks or has in another version. Delete it there",
            node.name(), quote(library.first)));
    }
  }
  return {};
}

}  // namespace skein::copy
