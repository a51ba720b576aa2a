// ScriptEngine compiles and runs scripts; ScriptHost is all that a script can reach of the node.
//
// No other layer knows the language. An engine takes any bytes as source, holds no more memory than it is
// allowed, and asks its host every few microseconds whether it may go on.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/compat.h>
#include <skein/base/result.h>
#include <skein/scripting/engine/script_flags.h>

namespace skein {

class DebugLine;
class ReplyWriter;

using ScriptWords = std::span<const std::string_view>;

// The readers of a script's effects, numbered as redis.set_repl numbers them.
enum class EffectReaders : std::uint8_t { kNobody, kFile, kReplicas, kAll };

// The commands that a running script calls.
class ScriptCalls {
 public:
  virtual ~ScriptCalls() = default;
  // The reply as bytes of the protocol, good until the next call. A refusal is an error reply.
  [[nodiscard]] virtual std::string_view call(ScriptWords words) = 0;
  // Whether the script's user may make this call; nothing where there is no such command.
  [[nodiscard]] virtual std::optional<bool> may_call(ScriptWords words) = 0;
  // Of the replies to its calls: 2 or 3.
  virtual void set_protocol(int version) = 0;
  [[nodiscard]] virtual int protocol() const = 0;
  // Returns the format of doubles in arguments and in the script's reply.
  [[nodiscard]] virtual DoubleFormat double_format() const { return DoubleFormat::kSeventeenDigits; }
  virtual void set_readers(EffectReaders readers) = 0;
  // The script's reply has an error among its elements. `is_counted`: a call has given it, and counted it.
  virtual void on_inner_error(std::string_view text, bool is_counted) = 0;
};

class ScriptHost {
 public:
  virtual ~ScriptHost() = default;
  // Empty, or why the script has to end. The node may serve others before this returns, and the views that
  // the engine was given end then.
  [[nodiscard]] virtual std::string_view interruption() = 0;
  // `level` is 0 (debug) to 3 (warning).
  virtual void log(int level, std::string_view text) = 0;
};

// The generator behind math.random, which is POSIX's lrand48: after math.randomseed it gives what redis
// gives.
class ScriptChance {
 public:
  explicit ScriptChance(std::uint64_t start) : state_(start & kMask) {}
  void seed(std::uint32_t value) { state_ = std::uint64_t{value} << 16 | 0x330e; }
  // 31 bits.
  std::int32_t next() {
    state_ = (state_ * 0x5deece66d + 0xb) & kMask;
    return static_cast<std::int32_t>(state_ >> 17);
  }

 private:
  static constexpr std::uint64_t kMask = (std::uint64_t{1} << 48) - 1;
  std::uint64_t state_;
};

// A compiled script or function, known to the engine that has made it.
enum class ScriptCode : int {};

struct RegisteredFunction {
  std::string name;
  std::optional<std::string> description;
  ScriptFlags flags = 0;
  ScriptCode code{};
};

// Of a function, and of a library too.
[[nodiscard]] inline bool is_function_name(std::string_view name) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
  return !name.empty() && name.find_first_not_of(kAllowed) == std::string_view::npos;
}
inline constexpr std::string_view kBadFunctionName =
    "Library names can only contain letters, numbers, or underscores(_) and must be at least one character long";

struct ScriptError {
  std::string text;         // begins with its code, as "ERR ..."
  bool is_counted = false;  // a call of the script has given it, and counted it
};

struct ScriptStart {
  ScriptCode code{};
  std::string_view name;  // for errors; this view has to last
  // The words of EVAL or FCALL. The host may have this span show copies of them during an interruption.
  const ScriptWords& words;
  std::size_t keys = 0;
  ScriptHost& host;
  ScriptCalls& calls;
  ReplyWriter& reply;          // what is in it after an error is to be dropped
  DebugLine* debug = nullptr;  // the script runs under the debugger
};

class ScriptEngine {
 public:
  // Of a script or library, and of what one of them loads. Lua's lexer counts in 32 bits.
  static constexpr std::size_t kLargestSource = 64UL * 1024 * 1024;

  virtual ~ScriptEngine() = default;
  // The errors of these two are without a code.
  [[nodiscard]] virtual Result<ScriptCode> compile(std::string_view source, ScriptHost& host) = 0;
  [[nodiscard]] virtual Result<std::vector<RegisteredFunction>> load_library(std::string_view source,
                                                                             ScriptHost& host) = 0;
  [[nodiscard]] virtual std::optional<ScriptError> run(const ScriptStart& start) = 0;
  virtual void forget(ScriptCode code) = 0;
  [[nodiscard]] virtual std::size_t memory() const = 0;
  // Whether one of the first three is under way: the engine must not be destroyed then.
  [[nodiscard]] virtual bool is_at_work() const = 0;
};

struct EngineOptions {
  enum class Kind : std::uint8_t { kScripts, kFunctions };
  Kind kind = Kind::kScripts;
  bool has_deprecated_api = false;
  const std::uint64_t& memory_limit;  // read at each allocation; 0: none
  ScriptChance& chance;
  // For tests: counted down by each allocation, and the one that finds 1 fails.
  std::uint64_t* fails_in = nullptr;
  const Compat* compat = &kDefaultCompat;
};

// Lua 5.1 with redis's libraries. Null where there is no memory for it.
[[nodiscard]] std::unique_ptr<ScriptEngine> make_lua_engine(const EngineOptions& options);

}  // namespace skein
