#include "library_check.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>

#include <fmt/format.h>

#include <skein/keyspace/keyspace.h>
#include <skein/resp/output.h>
#include <skein/resp/reply_writer.h>
#include <skein/scripting/data_set_host.h>
#include <skein/scripting/functions.h>

namespace skein {

namespace {

// The global tables that Redis or Valkey gives to functions.
constexpr std::string_view kBuiltInTables[] = {"bit",   "cjson",  "cmsgpack", "coroutine", "math", "os",
                                               "redis", "server", "string",   "struct",    "table"};

// Returns the size of the [[...]] or [=[...]=] at the start of `text`, or 0 if there is none.
std::size_t long_bracket_size(std::string_view text) {
  if (!text.starts_with('[')) return 0;
  const std::size_t second = text.find_first_not_of('=', 1);
  if (second == std::string_view::npos || text[second] != '[') return 0;
  const std::string close = "]" + std::string(second - 1, '=') + "]";
  const std::size_t end = text.find(close);
  return end == std::string_view::npos ? text.size() : end + close.size();
}

// Returns the size of the comment, string, name or punctuation at the start of `text`. The result may be
// larger than `text.size()`.
std::size_t lua_token_size(std::string_view text) {
  if (text.starts_with("--")) {
    const std::size_t block = long_bracket_size(text.substr(2));
    return block != 0 ? block + 2 : text.find('\n');
  }
  if (const std::size_t block = long_bracket_size(text); block != 0) return block;
  if (text[0] == '.') return text.find_first_not_of('.');
  std::size_t size = 0;
  if (text[0] == '"' || text[0] == '\'') {
    for (size = 1; size < text.size() && text[size] != text[0]; ++size) {
      if (text[size] == '\\') ++size;
    }
    return size + 1;
  }
  while (is_function_name(text.substr(size, 1))) ++size;
  return std::max<std::size_t>(size, 1);
}

// Returns each "table.member" in the source. Skips a table whose name the source also declares as a variable
// or parameter, unless that is an alias such as `local cjson = cjson`.
std::set<std::string> built_in_members_in(std::string_view source) {
  std::vector<std::string_view> tokens{""};
  while (!source.empty()) {
    const std::string_view token = source.substr(0, lua_token_size(source));
    source.remove_prefix(token.size());
    if (token[0] > ' ' && !token.starts_with("--")) tokens.push_back(token);
  }
  std::set<std::string> members;
  for (const std::string_view table : kBuiltInTables) {
    std::set<std::string> used;
    bool is_shadowed = false;
    for (std::size_t i = 1; i + 2 < tokens.size(); ++i) {
      const std::string_view before = tokens[i - 1];
      if (tokens[i] != table || before == ".") continue;
      if (tokens[i + 1] == ".") {
        used.insert(fmt::format("{}.{}", table, tokens[i + 2]));
      } else if (tokens[i + 1] != "=" || tokens[i + 2] != table) {
        is_shadowed |= before == "local" || before == "for" || before == "(" || before == ",";
      }
    }
    if (!is_shadowed) members.merge(used);
  }
  return members;
}

// A stub command interface for the test function that engine_has() runs, which calls no Redis commands.
class NoCommands final : public ScriptCalls {
 public:
  std::string_view call(ScriptArguments) override { return "-ERR no commands\r\n"; }
  std::optional<bool> may_call(ScriptArguments) override { return std::nullopt; }
  void set_protocol(int) override {}
  [[nodiscard]] int protocol() const override { return 2; }
  void set_propagation(PropagationTargets) override {}
  void on_inner_error(std::string_view, bool) override {}
};

// Returns whether `member` exists either while a library loads or while a function runs.
bool engine_has(ScriptEngine& engine, const std::string& member) {
  DataSetHost host;
  if (engine.load_library(fmt::format("if {} == nil then fail() end", member), host)) return true;
  const auto probe = engine.load_library(
      fmt::format("redis.register_function('probe', function() assert({} ~= nil) end)", member), host);
  if (!probe) return false;
  NoCommands calls;
  Output output;
  ReplyWriter reply(output);
  constexpr std::string_view kCall[] = {"FCALL", "probe", "0"};
  const ScriptArguments words = kCall;
  return !engine.run({.code = probe->front().code,
                      .name = "probe",
                      .words = words,
                      .host = host,
                      .calls = calls,
                      .reply = reply});
}

}  // namespace

Result<std::vector<std::string>> check_library(const std::string& source, const Settings& settings) {
  Keyspace keyspace(1, false, 0);
  ScriptRandom chance(0);
  Functions functions(settings, chance, keyspace, [](std::string_view) {});
  DataSetHost host;
  if (const auto loaded = functions.load(source, false, host); !loaded) return loaded.error();
  std::vector<std::string> missing;
  for (const std::string& member : built_in_members_in(source)) {
    if (!engine_has(functions.engine(), member)) missing.push_back(member);
  }
  return missing;
}

}  // namespace skein
