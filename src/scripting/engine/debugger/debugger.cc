#include "debugger.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/text.h>

#include "sandbox.h"
#include "shown_values.h"
#include "stack.h"

namespace skein::lua {

namespace {

constexpr std::size_t kMaxBreakpoints = 64;
// Limits the buffered debugger output. Output is sent only when the script stops, so a long-running script
// could otherwise fill memory.
constexpr std::size_t kMaxDebugOutput = 16 * kLongestShown;

constexpr std::string_view kHelp[] = {
    "Redis Lua debugger help:",
    "[h]elp               Shows this help.",
    "[s]tep, [n]ext       Runs one line.",
    "[c]ontinue           Runs on to a breakpoint, or to the end.",
    "[l]ist [line] [ctx]  Shows ctx lines (5) on both sides of a line (0: the current one).",
    "[w]hole              Shows the whole script.",
    "[p]rint [var]        Shows the local variables, or one of them, or KEYS or ARGV.",
    "[b]reak              Shows the breakpoints.",
    "[b]reak <line> ...   Sets a breakpoint; -<line> removes one, 0 all.",
    "[t]race              Shows the call stack.",
    "[e]val <code>        Runs Lua code, which does not see local variables.",
    "[r]edis <cmd> ...    Runs a command.",
    "[m]axlen [len]       Truncates values and replies to len bytes; 0 means no limit.",
    "[a]bort              Stops the script. In sync mode, its writes are kept.",
    "",
    "In a script:",
    "redis.debug(...)     Shows its arguments.",
    "redis.breakpoint()   Stops at the next line.",
};

bool is_of_script(const lua_Debug& frame) { return std::strcmp(frame.source, "@user_script") == 0; }

// Returns whether `request` is the debugger command `name`, in full or abbreviated to its first letter.
bool is_debug_command(std::span<const std::string> request, std::string_view name) {
  return equals_ignore_case(request[0], name) || equals_ignore_case(request[0], name.substr(0, 1));
}

int number_at(std::span<const std::string> request, std::size_t index, int otherwise) {
  if (index >= request.size()) return otherwise;
  return static_cast<int>(
      std::clamp<std::int64_t>(parse_int64(request[index]).value_or(0), -INT32_MAX, INT32_MAX));
}

}  // namespace

Debugger::Debugger(DebugTransport& line) : connection_(line) {
  std::string_view rest = line.source();
  rest = rest.substr(0, rest.find_last_not_of("\r\n") + 1);
  while (!rest.empty()) {
    source_.push_back(rest.substr(0, rest.find('\n')));
    rest.remove_prefix(std::min(source_.back().size() + 1, rest.size()));
  }
}

void Debugger::output(std::string line) {
  output_bytes_ += sizeof(std::string) + line.size();
  if (output_bytes_ <= kMaxDebugOutput) output_.push_back(std::move(line));
}

void Debugger::output_truncated(std::string line) {
  if (maxlen_ == 0 || line.size() <= maxlen_) return output(std::move(line));
  output(line.substr(0, maxlen_) + " ...");
  if (!std::exchange(has_shown_maxlen_hint_, true))
    output("<hint> The above reply was trimmed. Use 'maxlen 0' to disable trimming.");
}

void Debugger::send(bool is_last) {
  if (std::exchange(output_bytes_, 0) > kMaxDebugOutput)
    output_.emplace_back("<hint> Further lines were left out.");
  connection_.answer(std::exchange(output_, {}), is_last);
}

bool Debugger::has_breakpoint(std::int64_t number) const {
  return std::find(breakpoints_.begin(), breakpoints_.end(), number) != breakpoints_.end();
}

void Debugger::output_source(int number) {
  const bool is_there = number >= 1 && number <= std::ssize(source_);
  output(fmt::format("{}{}{:<3} {}", number == current_ ? "->" : "  ", has_breakpoint(number) ? '#' : ' ',
                     number,
                     is_there ? source_[static_cast<std::size_t>(number - 1)]
                              : "<out of range source code line>"));
}

void Debugger::list(int around, int context) {
  for (int number = 1; number <= std::ssize(source_); ++number) {
    if (std::abs(around - number) <= context) output_source(number);
  }
}

void Debugger::on_hook(lua_State* state, bool is_count) {
  lua_Debug frame{};
  if (is_serving_ || lua_getstack(state, 0, &frame) == 0 || lua_getinfo(state, "Sl", &frame) == 0) return;
  const bool is_stuck = is_count && connection_.has_run_long();
  if (!is_stuck && (is_count || !is_of_script(frame))) return;
  current_ = frame.currentline;
  const std::string_view reason = is_asked_to_stop_          ? "redis.breakpoint() called"
                                  : has_breakpoint(current_) ? "break point"
                                  : is_stuck                 ? "timeout reached, infinite loop?"
                                  : is_stepping_             ? "step over"
                                                             : "";
  if (reason.empty()) return;
  is_stepping_ = is_asked_to_stop_ = false;
  output(fmt::format("* Stopped at {}, stop reason = {}", current_, reason));
  output_source(current_);
  send(false);
  if (serve(state)) return;
  // The client has disconnected. Let the script finish, unless it appears to be in an infinite loop.
  breakpoints_.clear();
  Sandbox::of(state).check_interrupt(state);
  if (is_stuck)
    Sandbox::of(state).abort_script(state, "timeout during Lua debugging with client closing connection");
}

bool Debugger::serve(lua_State* state) {
  struct Serving {
    bool& is_so;
    ~Serving() { is_so = false; }
  } const serving{is_serving_ = true};
  while (const auto request = connection_.read()) {
    is_stepping_ = is_debug_command(*request, "step") || is_debug_command(*request, "next");
    if (is_stepping_ || is_debug_command(*request, "continue")) return true;
    if (is_debug_command(*request, "abort"))
      Sandbox::of(state).abort_script(state, "script aborted for user request");
    answer(state, *request);
    send(false);
  }
  return false;
}

void Debugger::answer(lua_State* state, Request request) {
  if (is_debug_command(request, "help")) {
    for (const std::string_view line : kHelp) output(std::string(line));
  } else if (is_debug_command(request, "trace")) {
    trace(state);
  } else if (is_debug_command(request, "maxlen")) {
    set_maxlen(request);
  } else if (is_debug_command(request, "break")) {
    set_breakpoints(request);
  } else if (is_debug_command(request, "eval")) {
    evaluate(state, request);
  } else if (is_debug_command(request, "redis") && request.size() > 1) {
    call(state, request);
  } else if (is_debug_command(request, "print")) {
    request.size() == 2 ? print(state, request[1]) : print_locals(state);
  } else if (is_debug_command(request, "list")) {
    const int around = number_at(request, 1, 0);
    list(around > 0 ? around : current_, number_at(request, 2, 5));
  } else if (is_debug_command(request, "whole")) {
    list(1, INT32_MAX);
  } else {
    output("<error> Unknown Redis Lua debugger command or wrong number of arguments.");
  }
}

void Debugger::set_breakpoints(Request request) {
  if (request.size() == 1) {
    if (breakpoints_.empty()) return output("No breakpoints set. Use 'b <line>' to add one.");
    output(fmt::format("{} breakpoints set:", breakpoints_.size()));
    for (const int number : breakpoints_) output_source(number);
  }
  for (const std::string& word : request.subspan(1)) {
    const auto number = parse_int64(word);
    number ? set_breakpoint(*number) : output(fmt::format("Invalid argument:'{}'", word));
  }
}

void Debugger::set_breakpoint(std::int64_t number) {
  if (number == 0) {
    breakpoints_.clear();
    output("All breakpoints removed.");
  } else if (number < 0) {
    const bool was_there = std::erase_if(breakpoints_, [&](int set) { return -set == number; }) != 0;
    output(was_there ? "Breakpoint removed." : "No breakpoint in the specified line.");
  } else if (breakpoints_.size() == kMaxBreakpoints) {
    output("Too many breakpoints set.");
  } else if (number > std::ssize(source_) || has_breakpoint(number)) {
    output("Wrong line number.");
  } else {
    breakpoints_.push_back(static_cast<int>(number));
    list(breakpoints_.back(), 1);
  }
}

void Debugger::set_maxlen(Request request) {
  constexpr int kShortest = 60;
  if (request.size() == 2) {
    const int given = number_at(request, 1, 0);
    maxlen_ = given == 0 ? 0 : static_cast<std::size_t>(std::max(given, kShortest));
    has_shown_maxlen_hint_ = true;
  }
  output(maxlen_ == 0 ? "<value> replies are unlimited."
                      : fmt::format("<value> replies are truncated at {} bytes.", maxlen_));
}

void Debugger::print(lua_State* state, std::string_view name) {
  const auto output_top = [&] {
    output_truncated("<value> " + show_value(state, -1));
    lua_pop(state, 1);
  };
  lua_Debug frame{};
  for (int level = 0; lua_getstack(state, level, &frame) != 0; ++level) {
    // Skip the frames of native functions, whose stack slots hold values that scripts must not see.
    if (lua_getinfo(state, "S", &frame) == 0 || std::strcmp(frame.what, "C") == 0) continue;
    for (int i = 1; const char* local = lua_getlocal(state, &frame, i); ++i, lua_pop(state, 1)) {
      if (local == name) return output_top();
    }
  }
  if (name != "KEYS" && name != "ARGV") return output("No such variable.");
  lua_getglobal(state, std::string(name).c_str());
  output_top();
}

void Debugger::print_locals(lua_State* state) {
  lua_Debug frame{};
  lua_getstack(state, 0, &frame);
  const std::size_t before = output_bytes_;
  for (int i = 1; const char* local = lua_getlocal(state, &frame, i); ++i, lua_pop(state, 1)) {
    if (std::strcmp(local, "(*temporary)") != 0)
      output_truncated(fmt::format("<value> {} = {}", local, show_value(state, -1)));
  }
  if (output_bytes_ == before) output("No local variables in the current context.");
}

void Debugger::trace(lua_State* state) {
  lua_Debug frame{};
  for (int level = 0; lua_getstack(state, level, &frame) != 0; ++level) {
    if (lua_getinfo(state, "Snl", &frame) == 0 || !is_of_script(frame)) continue;
    output(
        fmt::format("{} {}:", level == 0 ? "In" : "From", frame.name != nullptr ? frame.name : "top level"));
    output_source(frame.currentline);
  }
}

// Implements the debugger's `eval`. The code runs in a new coroutine so that it can be interrupted: Lua
// disables hooks on the script's own thread, which is currently stopped inside a hook.
void Debugger::evaluate(lua_State* state, Request request) {
  const std::string code = fmt::format("{}", fmt::join(request.subspan(1), " "));
  Sandbox& box = Sandbox::of(state);
  const int top = lua_gettop(state);
  lua_State* const thread = lua_newthread(state);
  int status = box.load(state, "return " + code, "@ldb_eval");
  if (status != 0) status = box.load(state, code, "@ldb_eval");
  if (status == 0) {
    lua_xmove(state, thread, 1);
    lua_setlevel(state, thread);
    status = lua_resume(thread, 0);
    if (status == 0) lua_settop(thread, 1);
    lua_gettop(thread) > 0 ? lua_xmove(thread, state, 1) : lua_pushnil(state);
  }
  box.raise_if_aborting(state);
  if (status == 0) {
    output_truncated("<retval> " + show_value(state, -1));
  } else {
    if (lua_istable(state, -1)) push_field(state, -1, "err");
    output(fmt::format("<error> {}", to_text(state, -1).substr(0, kLongestShown)));
  }
  lua_settop(state, top);
}

void Debugger::call(lua_State* state, Request request) {
  const std::vector<std::string_view> words(request.begin() + 1, request.end());
  is_stepping_ = true;
  on_call(words, Sandbox::of(state).calls->call(words));
  is_stepping_ = false;
}

void Debugger::on_call(ScriptArguments words, std::string_view reply) {
  constexpr std::size_t kWordsShown = 10;
  if (!is_stepping_) return;
  std::string line = "<redis>";
  for (const std::string_view word : words.first(std::min(words.size(), kWordsShown)))
    line += fmt::format(" {}", word.substr(0, kLongestShown));
  if (words.size() > kWordsShown) line += fmt::format(" ... ({} more)", words.size() - kWordsShown - 1);
  output(std::move(line));
  if (reply.starts_with('-')) output(fmt::format("<error> {}", reply.substr(0, reply.size() - 2)));
  output_truncated("<reply> " + show_reply(reply));
}

void Debugger::show_arguments(lua_State* state) {
  std::string line = fmt::format("<debug> line {}: ", current_);
  for (int i = 1; i <= lua_gettop(state) && line.size() < kLongestShown; ++i)
    line += (i > 1 ? ", " : "") + show_value(state, i);
  output(std::move(line));
}

}  // namespace skein::lua
