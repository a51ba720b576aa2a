#include "sandbox.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include <skein/base/assert.h>
#include <skein/base/memory.h>

#include "debugger/debugger.h"
#include "long_brackets.h"
#include "stack.h"
#include "string_interning.h"

namespace skein::lua {

namespace {

// The default number of Lua instructions between interrupt checks. That many instructions take about 5
// microseconds.
constexpr int kDefaultCheckInterval = 1000;
// One Lua instruction can copy, hash or compare a whole string. While large strings exist, interrupt checks
// become more frequent, so that at most about this many bytes are processed between two checks.
constexpr std::size_t kBytesBetweenChecks = 64UL * 1024 * 1024;
constexpr std::size_t kLargeBlock = kBytesBetweenChecks / kDefaultCheckInterval;
constexpr int kStepsAnInstruction = 4;
// The availability of system memory is checked each time the Lua heap grows by this much.
constexpr std::size_t kGrant = 4UL * 1024 * 1024;
// Lua's default garbage collector settings, in percent.
constexpr int kCollectorPause = 200;
constexpr int kCollectorSpeed = 200;

constexpr const char* kGlobalsKey = "globals";
constexpr const char* kKeptKey = "kept";
constexpr const char* kCodesKey = "codes";
constexpr int kCodesSlot = 1;

// Estimates how many bytes of an allocation a single Lua instruction may process. Tables count less than
// strings, because no instruction scans a whole table. The allocator is not given the type, so it assumes
// that a size divisible by 16 is a table.
std::size_t weight_of(std::size_t size) { return size < kLargeBlock ? 0 : size % 16 == 0 ? size / 16 : size; }

struct Source {
  Sandbox& box;
  std::string_view rest;
  bool may_pause = true;
  int pieces = 0;
};

const char* read_piece(lua_State*, void* data, std::size_t* size) {
  Source& source = *static_cast<Source*>(data);
  // Prepend a space so that Lua never treats the source as bytecode, which it detects by the first byte and
  // runs without validation.
  if (source.pieces++ == 0) {
    *size = 1;
    return " ";
  }
  if (source.rest.empty() || (source.may_pause && source.pieces > 2 && source.box.should_abort()))
    return nullptr;
  const std::string_view piece = source.rest.substr(0, Sandbox::kSourcePiece);
  source.rest.remove_prefix(piece.size());
  *size = piece.size();
  return piece.data();
}

int parse_chunk(lua_State* state, Source source, const char* chunk_name) {
  // Keep the chunk name on the stack and stop the garbage collector while parsing. Debian's Lua parser does
  // not anchor the name, and could otherwise use it after it is freed.
  lua_pushstring(state, chunk_name);
  lua_gc(state, LUA_GCSTOP, 0);
  const int status = lua_load(state, read_piece, &source, chunk_name);
  lua_gc(state, LUA_GCRESTART, 0);
  lua_remove(state, -2);
  source.box.raise_if_aborting(state);
  return status;
}

}  // namespace

Sandbox::Sandbox(const EngineOptions& engine_options)
    : options(engine_options), check_interval_(kDefaultCheckInterval) {
  set_marks();
  state_ = lua_newstate(allocate, this);
  // Install the hook before any coroutine exists, because a coroutine inherits the hook of its creator.
  if (state_ != nullptr) set_hook(state_, check_interval_);
  SKEIN_ASSERT(state_ == nullptr || has_expected_layout(state_));
}

Sandbox::~Sandbox() {
  if (state_ != nullptr) lua_close(state_);
}

void* Sandbox::allocate(void* self, void* memory, std::size_t from, std::size_t to) {
  return static_cast<Sandbox*>(self)->resize(memory, from, to);
}

void* Sandbox::resize(void* memory, std::size_t from, std::size_t to) {
  if (to > from && used_ + to > mark_ && !may_grow(to - from, to)) [[unlikely]]
    return nullptr;
  void* moved = nullptr;
  if (to == 0) {
    std::free(memory);
  } else if (moved = memory == nullptr ? std::malloc(to) : std::realloc(memory, to); moved == nullptr)
      [[unlikely]] {
    if (to > from) return nullptr;
    moved = memory;
  }
  used_ += to - from;  // Unsigned wraparound makes this correct for a shrinking block too.
  if (std::max(from, to) >= kLargeBlock) [[unlikely]]
    count_large(from, to);
  return moved;
}

void Sandbox::count_large(std::size_t from, std::size_t to) {
  large_ += weight_of(to) - weight_of(from);
  if (!is_aborting()) check_interval_ = normal_check_interval();
  if (to <= from) return;
  has_made_large_ = true;
  request_check();
}

int Sandbox::normal_check_interval() const {
  return static_cast<int>(kBytesBetweenChecks / std::max(large_, kLargeBlock)) +
         (large_ > kLargeBlock ? 1 : 0);
}

// Requests an interrupt check at the next Lua instruction. A running coroutine has its own instruction
// counter, so it notices only when its hook next fires.
void Sandbox::request_check() {
  steps_left_ = 0;
  if (state_ != nullptr) set_hook(state_, 1);
}

bool Sandbox::may_grow(std::size_t by, std::size_t to) {
  if (options.fails_in != nullptr && *options.fails_in != 0 && --*options.fails_in == 0) return false;
  if (is_unbounded_) return true;
  const std::size_t limit = options.memory_limit != 0 ? options.memory_limit : SIZE_MAX;
  const bool fits = by <= limit - std::min(limit, used_) &&
                    (used_ + by <= granted_ || (to < SIZE_MAX / 2 && can_allocate(to + kGrant)));
  if (fits && used_ + by > granted_) {
    granted_ = used_ + by + kGrant;
    if (options.fails_in == nullptr) mark_ = std::min(granted_, collect_at_);
  }
  // Lua 5.1 has no emergency garbage collection, and the allocator cannot run the collector. Schedule a
  // collection for the next interrupt check instead.
  wants_collection_ = wants_collection_ || !fits || used_ + by > collect_at_;
  if (wants_collection_) request_check();
  return fits;
}

// Schedules the next full garbage collection about halfway between the current usage and the memory limit, so
// that garbage alone does not exhaust the limit.
void Sandbox::set_marks() {
  const std::size_t limit = options.memory_limit != 0 ? options.memory_limit : SIZE_MAX;
  const std::size_t left = limit - std::min(limit, used_);
  collect_at_ = used_ + std::min(left, std::max(left / 2, limit / 32));
  granted_ = std::min(granted_, used_ + kGrant);
  mark_ = options.fails_in == nullptr ? std::min(granted_, collect_at_) : 0;
}

void Sandbox::collect(lua_State* state) {
  struct Unbounded {
    bool& is_so;
    ~Unbounded() { is_so = false; }
  } const unbounded{is_unbounded_ = true};
  wants_collection_ = false;
  lua_gc(state, LUA_GCCOLLECT, 0);
  set_marks();
}

void Sandbox::set_hook(lua_State* state, int count) {
  lua_sethook(state, on_hook, LUA_MASKCOUNT | (debugger != nullptr ? LUA_MASKLINE : 0), count);
}

void Sandbox::set_debugger(Debugger* attached) {
  debugger = attached;
  set_hook(state_, check_interval_);
}

void Sandbox::on_hook(lua_State* state, lua_Debug* where) {
  Sandbox& box = of(state);
  if (box.host == nullptr) return;
  const bool is_count = where->event == LUA_HOOKCOUNT;
  if (is_count) {
    if (lua_gethookcount(state) != box.check_interval_) box.set_hook(state, box.check_interval_);
    box.check_interrupt(state);
  }
  if (box.debugger != nullptr) box.debugger->on_hook(state, is_count);
}

void Sandbox::check_interrupt(lua_State* state) {
  steps_left_ = check_interval_ * kStepsAnInstruction;
  if (should_abort()) raise_abort(state);
  if (wants_collection_) collect(state);
}

bool Sandbox::should_abort() {
  if (abort_reason_.empty() && host != nullptr) abort_reason_ = host->interruption();
  return is_aborting();
}

void Sandbox::abort_script(lua_State* state, std::string_view why) {
  abort_reason_ = why;
  raise_abort(state);
}

// Raises the error that aborts the script. The hook then fires on every instruction, so that the error is
// raised again if a pcall catches it.
void Sandbox::raise_abort(lua_State* state) {
  check_interval_ = 1;
  steps_left_ = 0;
  set_hook(state, check_interval_);
  set_hook(state_, check_interval_);
  raise_error_table(state, abort_reason_);
}

int Sandbox::load(lua_State* state, std::string_view text, const char* chunk_name) {
  if (text.size() > ScriptEngine::kLargestSource) {
    lua_pushfstring(state, "the source is longer than %d bytes",
                    static_cast<int>(ScriptEngine::kLargestSource));
    return LUA_ERRSYNTAX;
  }
  const int status = parse_chunk(state, {*this, text}, chunk_name);
  if (status != LUA_ERRSYNTAX || !is_nested_bracket_error(to_text(state, -1))) return status;
  lua_pop(state, 1);
  Text rewritten(state);
  rewrite_nested_brackets(state, text, rewritten);
  return parse_chunk(state, {*this, rewritten.view(), text.size() > kSourcePiece}, chunk_name);
}

ScriptCode Sandbox::keep_code(lua_State* state) {
  const ScriptCode code = free_codes_.empty() ? ScriptCode{codes_ + 1} : free_codes_.back();
  push_codes(state);
  lua_insert(state, -2);
  lua_rawseti(state, -2, static_cast<int>(code));
  lua_pop(state, 1);
  free_codes_.empty() ? void(++codes_) : free_codes_.pop_back();
  return code;
}

void Sandbox::forget_code(ScriptCode code) {
  lua_pushboolean(state_, 0);
  lua_rawseti(state_, kCodesSlot, static_cast<int>(code));
  free_codes_.push_back(code);
}

void Sandbox::push_codes(lua_State* state) const { lua_getfield(state, LUA_REGISTRYINDEX, kCodesKey); }

// pin() needs no protected call, because it cannot run out of memory: both registry keys are already interned
// strings.
void Sandbox::pin(const char* runner) {
  push_codes(state_);
  lua_getfield(state_, LUA_REGISTRYINDEX, runner);
}

void Sandbox::prepare(lua_State* state) {
  lua_newtable(state);
  lua_setfield(state, LUA_REGISTRYINDEX, kCodesKey);
  lua_pushvalue(state, LUA_GLOBALSINDEX);
  lua_setfield(state, LUA_REGISTRYINDEX, kGlobalsKey);
  lua_newtable(state);
  lua_setfield(state, LUA_REGISTRYINDEX, kKeptKey);
}

void Sandbox::keep_until_end(lua_State* state) {
  needs_cleanup_ = true;
  lua_getfield(state, LUA_REGISTRYINDEX, kKeptKey);
  lua_pushvalue(state, -2);
  lua_pushboolean(state, 1);
  lua_rawset(state, -3);
  lua_pop(state, 1);
}

void Sandbox::clean_up(lua_State* state) {
  lua_gc(state, LUA_GCSETPAUSE, kCollectorPause);
  lua_gc(state, LUA_GCSETSTEPMUL, kCollectorSpeed);
  lua_gc(state, LUA_GCRESTART, 0);
  lua_getfield(state, LUA_REGISTRYINDEX, kGlobalsKey);
  lua_replace(state, LUA_GLOBALSINDEX);
  lua_getfield(state, LUA_REGISTRYINDEX, kKeptKey);
  for (lua_pushnil(state); lua_next(state, -2) != 0;) {
    lua_pop(state, 1);
    lua_pushnil(state);
    lua_setmetatable(state, -2);
  }
  lua_newtable(state);
  lua_setfield(state, LUA_REGISTRYINDEX, kKeptKey);
  needs_cleanup_ = false;
}

void Sandbox::enter(ScriptHost& script_host) {
  host = &script_host;
  steps_left_ = check_interval_ * kStepsAnInstruction;
  set_marks();  // lua-memory-limit may have changed since the last script.
}

void Sandbox::leave() {
  host = nullptr;
  calls = nullptr;
  registrations = nullptr;
  abort_reason_.clear();
  lua_settop(state_, kRunnerSlot);
  // Lua collects garbage only while scripts allocate, so free this script's large values now.
  const bool has_held_much = std::exchange(has_made_large_, false) && large_ > std::max(used_ / 2, kGrant);
  if (needs_cleanup_ || wants_collection_ || has_held_much) [[unlikely]] {
    is_unbounded_ = true;
    (void)protect([&](lua_State* state) {
      if (needs_cleanup_) clean_up(state);
      if (wants_collection_ || has_held_much) collect(state);
    });
    is_unbounded_ = false;
    lua_settop(state_, kRunnerSlot);
  }
  check_interval_ = normal_check_interval();
}

}  // namespace skein::lua
