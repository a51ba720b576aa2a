#include <skein/tools/check/checking.h>

#include <filesystem>

#include <fmt/format.h>

#include <skein/base/compat.h>
#include <skein/base/text.h>

#include "aof_check.h"
#include "rdb_check.h"

namespace skein {

namespace {

// Returns the exit code, which is 0 only if the user asked for the text.
int show_usage(std::string_view text, bool is_requested) {
  fmt::print(is_requested ? stdout : stderr, "Usage: {}\n", text);
  return is_requested ? 0 : 1;
}

int run_rdb_check(const std::string& name, std::span<const std::string> words) {
  if (words.size() != 1 || words[0] == "--help")
    return show_usage(name + " <rdb-file-name>", words.size() == 1);
  if (words[0] == "-v" || words[0] == "--version") {
    fmt::print("{} {}\n", name, kDefaultCompat.version);
    return 0;
  }
  return check_rdb_file(words[0], words[0], false) ? 0 : 1;
}

int run_aof_check(const std::string& name, std::span<const std::string> words) {
  AofCheckOptions options;
  if (!words.empty()) options.path = words.back();
  const bool is_usual = words.size() == 1 && words[0] != "--help";
  options.fix = words.size() == 2 && words[0] == "--fix";
  if (words.size() == 3 && words[0] == "--truncate-to-timestamp") options.until = parse_int64(words[1]);
  if (is_usual || options.fix || options.until) return check_aof(options);
  return show_usage(name + " [--fix|--truncate-to-timestamp $timestamp] <file.manifest|file.aof>",
                    words.size() == 1);
}

}  // namespace

std::optional<int> run_check(std::span<const std::string> words) {
  const std::string name = std::filesystem::path(words[0]).filename();
  if (name.find("-check-rdb") != std::string::npos) return run_rdb_check(name, words.subspan(1));
  if (name.find("-check-aof") != std::string::npos) return run_aof_check(name, words.subspan(1));
  return std::nullopt;
}

}  // namespace skein
