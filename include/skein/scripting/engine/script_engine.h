// ScriptEngine compiles and runs scripts, which reach the server only through ScriptHost and ScriptCalls.
//
// These interfaces hide Lua from the other layers. An engine must accept untrusted source code, stay within
// its memory limit, and poll its host every few microseconds so that a script can be interrupted.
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

class DebugTransport;
class ReplyWriter;

using ScriptArguments = std::span<const std::string_view>;

// Where a script's writes are propagated. The values match the REPL_* constants of redis.set_repl.
enum class PropagationTargets : std::uint8_t { kNobody, kFile, kReplicas, kAll };

// The interface through which a running script executes Redis commands.
class ScriptCalls {
 public:
  virtual ~ScriptCalls() = default;
  // Runs a command and returns its RESP-encoded reply, which is valid until the next call. A rejected command
  // returns an error reply.
  [[nodiscard]] virtual std::string_view call(ScriptArguments words) = 0;
  // Returns whether the ACL allows the script's user to run the command, or nullopt if the command is
  // unknown.
  [[nodiscard]] virtual std::optional<bool> may_call(ScriptArguments words) = 0;
  // Sets the RESP version (2 or 3) of the replies that redis.call receives.
  virtual void set_protocol(int version) = 0;
  [[nodiscard]] virtual int protocol() const = 0;
  // Returns the format of doubles in arguments and in the script's reply.
  [[nodiscard]] virtual DoubleFormat double_format() const { return DoubleFormat::kSeventeenDigits; }
  virtual void set_propagation(PropagationTargets targets) = 0;
  // Reports an error nested inside the script's reply, for the error statistics. If the error came from a
  // command that the script called, the statistics already include it and `is_counted` is true.
  virtual void on_inner_error(std::string_view text, bool is_counted) = 0;
};

class ScriptHost {
 public:
  virtual ~ScriptHost() = default;
  // Returns the reason to abort the script, or "" to continue. The server may serve other clients during this
  // call, which invalidates the string views that were passed to the engine.
  [[nodiscard]] virtual std::string_view interruption() = 0;
  // Writes a redis.log() message to the server log. `level` is 0 (debug) to 3 (warning).
  virtual void log(int level, std::string_view text) = 0;
};

// The generator for math.random. It implements POSIX lrand48, so that a given math.randomseed produces the
// same sequence as in Redis.
class ScriptRandom {
 public:
  explicit ScriptRandom(std::uint64_t start) : state_(start & kMask) {}
  void seed(std::uint32_t value) { state_ = std::uint64_t{value} << 16 | 0x330e; }
  // Returns a random 31-bit number.
  std::int32_t next() {
    state_ = (state_ * 0x5deece66d + 0xb) & kMask;
    return static_cast<std::int32_t>(state_ >> 17);
  }

 private:
  static constexpr std::uint64_t kMask = (std::uint64_t{1} << 48) - 1;
  std::uint64_t state_;
};

// A handle to a compiled script or function, valid only in the engine that compiled it.
enum class ScriptCode : int {};

struct RegisteredFunction {
  std::string name;
  std::optional<std::string> description;
  ScriptFlags flags = 0;
  ScriptCode code{};
};

// Returns whether `name` is a valid name for a function or a library.
[[nodiscard]] inline bool is_function_name(std::string_view name) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
  return !name.empty() && name.find_first_not_of(kAllowed) == std::string_view::npos;
}
inline constexpr std::string_view kBadFunctionName =
    "Library names can only contain letters, numbers, or underscores(_) and must be at least one character long";

struct ScriptError {
  std::string text;         // The message, including its error code prefix, such as "ERR".
  bool is_counted = false;  // True if the failed command already counted this error in the statistics.
};

struct ScriptStart {
  ScriptCode code{};
  std::string_view name;  // The script's name in error messages. Must stay valid until the script ends.
  // The arguments of EVAL or FCALL. This is a reference because the host may repoint the span at a copy of
  // the arguments when the script yields.
  const ScriptArguments& words;
  std::size_t keys = 0;
  ScriptHost& host;
  ScriptCalls& calls;
  ReplyWriter& reply;               // If the script fails, the caller must discard anything written here.
  DebugTransport* debug = nullptr;  // Set if the script runs under the debugger.
};

class ScriptEngine {
 public:
  // The size limit for a script, a library or a chunk passed to loadstring. Lua's lexer uses 32-bit counters.
  static constexpr std::size_t kLargestSource = 64UL * 1024 * 1024;

  virtual ~ScriptEngine() = default;
  // Errors from compile() and load_library() have no "ERR" prefix.
  [[nodiscard]] virtual Result<ScriptCode> compile(std::string_view source, ScriptHost& host) = 0;
  [[nodiscard]] virtual Result<std::vector<RegisteredFunction>> load_library(std::string_view source,
                                                                             ScriptHost& host) = 0;
  [[nodiscard]] virtual std::optional<ScriptError> run(const ScriptStart& start) = 0;
  virtual void forget(ScriptCode code) = 0;
  [[nodiscard]] virtual std::size_t memory() const = 0;
  // Returns whether compile(), load_library() or run() is in progress. If so, the engine must not be
  // destroyed.
  [[nodiscard]] virtual bool is_running() const = 0;
};

struct EngineOptions {
  enum class Kind : std::uint8_t { kScripts, kFunctions };
  Kind kind = Kind::kScripts;
  bool has_deprecated_api = false;
  const std::uint64_t& memory_limit;  // Refers to the live lua-memory-limit setting. 0 means no limit.
  ScriptRandom& random;
  // Fault injection for tests: each allocation decrements this counter, and fails if that brings it to 0.
  std::uint64_t* fails_in = nullptr;
  const Compat* compat = &kDefaultCompat;
};

// Creates a Lua 5.1 engine with the libraries that Redis provides. Returns null if memory runs out.
[[nodiscard]] std::unique_ptr<ScriptEngine> make_lua_engine(const EngineOptions& options);

}  // namespace skein
