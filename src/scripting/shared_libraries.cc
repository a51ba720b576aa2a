#include <skein/scripting/shared_libraries.h>

#include <skein/config/shared_document.h>
#include <skein/scripting/data_set_host.h>
#include <skein/scripting/shebang.h>

namespace skein {

namespace {

// A lookup with operator[] gives nullopt for a missing library, as SharedEntry::value does.
std::map<std::string, std::optional<std::string_view>> library_codes_by_name(const LibraryCodes& codes) {
  std::map<std::string, std::optional<std::string_view>> by_name;
  for (const LibraryCodes::Code& code : codes.all()) {
    if (const auto head = parse_library_shebang(*code)) by_name[head->name] = *code;
  }
  return by_name;
}

}  // namespace

const SharedEntry* enforced_library(const Settings& settings, std::string_view code) {
  const auto head = parse_library_shebang(code);
  return head ? enforced_entry(settings, shared_library_name(head->name)) : nullptr;
}

DifferingLibraries find_differing_libraries(const Settings& settings, const LibraryCodes& codes) {
  DifferingLibraries differing;
  if (settings.shared == nullptr) return differing;
  auto by_name = library_codes_by_name(codes);
  for (const auto& [name, entry] : settings.shared->entries) {
    const SharedName split = split_shared_name(name);
    if (split.kind != SharedKind::kLibrary || enforced_entry(settings, name) == nullptr) continue;
    if (by_name[std::string(split.subject)] != entry.value) differing.emplace(split.subject, &entry);
  }
  return differing;
}

Result<void> check_shared_libraries(const Settings& settings, const LibraryCodes& running,
                                    const LibraryCodes& next) {
  auto before = library_codes_by_name(running);
  auto after = library_codes_by_name(next);
  for (const auto& [name, entry] : find_differing_libraries(settings, next)) {
    if (before[name] != after[name]) return Error(describe_shared_name(shared_library_name(name)));
  }
  return {};
}

void LibraryTrial::add_existing(std::string_view code) {
  DataSetHost host;
  (void)load(code, true, host);
}

}  // namespace skein
