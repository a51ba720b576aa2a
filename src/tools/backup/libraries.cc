#include "libraries.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/text.h>
#include <skein/scripting/shebang.h>

#include "progress.h"

namespace skein {

void LibraryVersions::add(const std::string& origin, const std::vector<std::string>& codes) {
  for (const std::string& code : codes) {
    // A library for an engine other than Lua is identified by its first line.
    const auto head = parse_library_shebang(code);
    const std::string name = head ? head->name : code.substr(0, code.find('\n'));
    std::vector<Version>& versions = by_name_[name];
    auto version = std::ranges::find(versions, code, &Version::code);
    if (version == versions.end()) version = versions.insert(versions.begin(), Version{name, code, {}});
    version->origins.push_back(origin);
  }
}

std::vector<LibraryVersions::Version> LibraryVersions::choose() const {
  const auto shards = [](const Version& version) { return version.origins.size(); };
  std::vector<Version> chosen;
  chosen.reserve(by_name_.size());
  for (const auto& library : by_name_)
    chosen.push_back(*std::ranges::max_element(library.second, {}, shards));
  std::ranges::sort(chosen, std::greater{}, shards);
  return chosen;
}

bool LibraryVersions::warn_of_differences() const {
  for (const Version& version : choose()) {
    if (const std::size_t count = by_name_.at(version.name).size(); count > 1)
      print_warning(fmt::format(
          "the shards have {} versions of the function library {}. A restore gives all shards the version of {}",
          count, quote(version.name), fmt::join(version.origins, ", ")));
  }
  return std::ranges::any_of(by_name_, [](const auto& library) { return library.second.size() > 1; });
}

}  // namespace skein
