#include "config_check.h"

#include <skein/base/server_address.h>
#include <skein/base/text.h>
#include <skein/server/dry_start.h>

namespace skein {

namespace {

// Blanks the line that the error message refers to. Returns false if it refers to no line of this file.
bool blank_line(std::string& text, const std::string& file, std::string_view fault) {
  if (file.empty() || !fault.starts_with(file + ":")) return false;
  fault.remove_prefix(file.size() + 1);
  const auto number = parse_uint64(fault.substr(0, fault.find(':')));
  if (!number) return false;
  std::size_t begin = 0;
  for (std::uint64_t line = 1; line < *number; ++line) begin = text.find('\n', begin) + 1;
  const std::size_t length = std::min(text.find('\n', begin), text.size()) - begin;
  text.erase(begin, length);
  return length > 0;
}

}  // namespace

CheckedConfig check_config(const CommandLine& command_line, const std::optional<std::string>& standard_input,
                           const std::function<std::unique_ptr<ConfigFiles>()>& files,
                           const std::function<Result<void>(const LoadedConfig&)>& check_machine) {
  const std::string& file = command_line.config_file;
  auto text = file.empty() ? std::string() : files()->read(file);
  if (!text) {
    const std::string shown = file.contains("://") ? without_credentials(file) : file;
    return {{"can't open config file '" + shown + "': " + text.error().message()}, std::nullopt};
  }
  CheckedConfig checked;
  do {
    const auto disk = files();
    auto loaded = load_config(*text, command_line, standard_input, *disk);
    Result<void> valid = loaded ? check_with_commands(*loaded, command_line) : loaded.error();
    if (loaded) {
      loaded->config.found_directory(disk->directory());
      if (valid) valid = check_machine(*loaded);
      checked.loaded = std::move(*loaded);
    }
    if (valid) break;
    checked.faults.push_back(valid.error().message());
  } while (blank_line(*text, file, checked.faults.back()));
  return checked;
}

}  // namespace skein
