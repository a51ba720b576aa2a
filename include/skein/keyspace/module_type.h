// The interface between the value type of a built-in module (base/builtin_modules.h) and the rest of the
// server.
//
// Copying, memory accounting, lazy freeing and defragmentation are not part of it. Entry does those for a
// value that is stored as bytes, and ValueObject has virtual functions for them.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <string_view>

#include <skein/keyspace/entry.h>
#include <skein/keyspace/value_rules.h>

namespace skein {

// In an RDB file or DUMP payload, a module value is a sequence of these items.
struct ModuleItem {
  enum class Kind : std::uint8_t { kNumber, kDouble, kString };
  Kind kind = Kind::kNumber;
  std::uint64_t number = 0;
  double real = 0;
  std::string_view string{};  // Valid only during ModuleLoader::take().
  bool continues = false;     // Whether the next item has more of the same string.
};

class ModuleWriter {
 public:
  virtual ~ModuleWriter() = default;
  virtual void number(std::uint64_t value) = 0;
  virtual void real(double value) = 0;
  virtual void string(std::string_view bytes) = 0;
  // Like string(), for the next array of a value whose FrozenValue is a FrozenBytes.
  virtual void array(std::string_view bytes) = 0;
};

// A loader returns this for a value that is intact, but uses a variant of the format that it cannot load.
inline constexpr char kUnsupportedModuleValue[] = "this variant of the format is not supported";

// Builds one value from untrusted items, on any thread. take() and end() return null, or a static text that
// says what is wrong. Nothing is called after an error. A loader must not need more than twice the memory of
// its value, plus a constant. A string counts towards that, unless it arrives in pieces.
class ModuleLoader {
 public:
  virtual ~ModuleLoader() = default;
  // Returns whether a long string may be passed as several items.
  [[nodiscard]] virtual bool accepts_pieces() const { return false; }
  [[nodiscard]] virtual const char* take(const ModuleItem& item) = 0;
  [[nodiscard]] virtual const char* end() = 0;
  // Returns the entry, without an expiry. It is not called if the value is only being checked.
  [[nodiscard]] virtual OwnedEntry finish(std::string_view key) = 0;
};

using EmitCommand = std::function<void(std::initializer_list<std::string_view> arguments)>;

// A snapshot can call `save` and `write_commands` in the middle of another command.
struct ModuleType {
  unsigned version;  // The version of the format that `save` writes.
  void (*save)(const Entry& entry, ModuleWriter& out);
  // Returns null if that version of the format is not supported.
  std::unique_ptr<ModuleLoader> (*make_loader)(unsigned version, const ValueRules& rules);
  // Emits the commands that recreate the value, without its expiry, where the key does not exist.
  void (*write_commands)(const Entry& entry, const EmitCommand& emit);
  // Feeds the whole content to DEBUG DIGEST. The result must not depend on the encoding.
  void (*digest)(const Entry& entry, ValueDigest& digest);
  // Returns the bytes that `save` allocates. A type that converts its values to another form sets it, so that
  // DUMP can refuse a value for which there is no memory.
  std::size_t (*save_memory)(const Entry& entry) = nullptr;
  // A type whose value consists of arrays sets these two. `write_commands` then omits the arrays' content,
  // and `write_range` emits the commands for a range of it. `offset` counts through all arrays.
  std::size_t (*array_bytes)(const Entry& entry) = nullptr;
  void (*write_range)(std::string_view key, std::size_t offset, std::string_view bytes,
                      const EmitCommand& emit) = nullptr;
};

}  // namespace skein
