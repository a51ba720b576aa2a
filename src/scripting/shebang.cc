#include <skein/scripting/shebang.h>

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/scripting/engine/script_engine.h>

namespace skein {

namespace {

constexpr std::string_view kFirstLineMark = "#!";

// Returns the offset of the first newline, or npos if a NUL byte precedes it or it is not in the first 1 MiB.
std::size_t end_of_first_line(std::string_view source) {
  constexpr std::size_t kMaxShebangBytes = 1024 * 1024;
  const std::size_t end = source.substr(0, kMaxShebangBytes).find_first_of(std::string_view("\n\0", 2));
  return end != std::string_view::npos && source[end] == '\n' ? end : std::string_view::npos;
}

Result<ScriptFlags> parse_flag_list(std::string_view list) {
  ScriptFlags flags = 0;
  for (std::size_t at = 0; !list.empty() && at <= list.size();) {
    const std::string_view name = list.substr(at, list.find(',', at) - at);
    if (find_script_flag(name) == 0) return Error(fmt::format("Unexpected flag in script shebang: {}", name));
    flags |= find_script_flag(name);
    at += name.size() + 1;
  }
  return flags;
}

}  // namespace

Result<ScriptShebang> parse_script_shebang(std::string_view source) {
  if (!source.starts_with(kFirstLineMark)) return ScriptShebang{};
  ScriptShebang head{.flags = 0, .code_at = end_of_first_line(source)};
  if (head.code_at == std::string_view::npos) return Error("Invalid script shebang");
  const auto words = split_words(source.substr(0, head.code_at));
  if (!words) return Error("Invalid engine in script shebang");
  if (words->front() != "#!lua")
    return Error(fmt::format("Unexpected engine in script shebang: {}", words->front()));
  for (const std::string_view word : std::span(*words).subspan(1)) {
    constexpr std::string_view kOption = "flags=";
    if (!word.starts_with(kOption)) return Error(fmt::format("Unknown lua shebang option: {}", word));
    const auto flags = parse_flag_list(word.substr(kOption.size()));
    if (!flags) return flags.error();
    head.flags |= *flags;
  }
  return head;
}

Result<LibraryShebang> parse_library_shebang(std::string_view source) {
  if (!source.starts_with(kFirstLineMark)) return Error("Missing library metadata");
  const std::size_t end = end_of_first_line(source);
  const auto words = end != std::string_view::npos ? split_words(source.substr(0, end)) : std::nullopt;
  if (!words) return Error("Invalid library metadata");
  std::optional<std::string> name;
  for (const std::string_view word : std::span(*words).subspan(1)) {
    constexpr std::string_view kOption = "name=";
    if (!equals_ignore_case(word.substr(0, kOption.size()), kOption))
      return Error(fmt::format("Invalid metadata value given: {}", word));
    if (name) return Error("Invalid metadata value, name argument was given multiple times");
    name = word.substr(kOption.size());
  }
  if (!name) return Error("Library name was not given");
  if (!is_function_name(*name)) return Error(std::string(kBadFunctionName));
  const std::string_view engine = std::string_view(words->front()).substr(kFirstLineMark.size());
  if (!equals_ignore_case(engine, "lua")) return Error(fmt::format("Engine '{}' not found", engine));
  return LibraryShebang{std::move(*name), end};
}

}  // namespace skein
