// The compiled libraries of FUNCTION LOAD and FCALL. Their source code is stored with the dataset
// (skein/keyspace/library_codes.h), and every change here also updates it. Libraries loaded from an RDB file
// are compiled on first use.
//
// Every operation is atomic. Error messages match Redis's, without the "ERR" prefix.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <skein/keyspace/library_codes.h>
#include <skein/scripting/lazy_engine.h>

namespace skein {

class Keyspace;

// The time that a client's library may take to load.
inline constexpr milliseconds kLibraryTimeout{500};
inline constexpr std::string_view kLibraryTimeoutError = "FUNCTION LOAD timeout";

struct Library {
  LibraryCodes::Code code;
  std::vector<RegisteredFunction> functions;
};

// A set of libraries indexed by name, with a case-insensitive index of their functions.
class LibrarySet {
 public:
  using Map = std::map<std::string, Library, std::less<>>;

  [[nodiscard]] const Map& all() const { return libraries_; }
  [[nodiscard]] const RegisteredFunction* find(std::string_view function) const;
  [[nodiscard]] std::size_t functions() const { return index_.size(); }
  // Fails if a library in this set already uses one of the function names in `library`. Libraries for which
  // `is_replaced` returns true are not checked.
  [[nodiscard]] Result<void> check_names(const Library& library,
                                         const std::function<bool(const std::string&)>& is_replaced) const;
  void add(std::string name, Library library);
  [[nodiscard]] Library take(const std::string& name);

 private:
  struct AnyCase {
    using is_transparent = void;
    std::size_t operator()(std::string_view name) const;
    bool operator()(std::string_view a, std::string_view b) const;
  };
  struct Found {
    const RegisteredFunction* function;
    const std::string* library;
  };

  Map libraries_;
  std::unordered_map<std::string_view, Found, AnyCase, AnyCase> index_;
};

class Functions {
 public:
  enum class Policy : std::uint8_t { kAppend, kReplace, kFlush };
  using Warn = std::function<void(std::string_view line)>;

  Functions(const Settings& settings, ScriptRandom& random, Keyspace& keyspace, Warn warn);

  [[nodiscard]] const LibrarySet& libraries() {
    if (revision_ != codes_.revision() && !engine_.is_running()) [[unlikely]]
      compile_codes();
    return set_;
  }
  // Implements FUNCTION LOAD, and returns the library's name.
  [[nodiscard]] Result<std::string> load(std::string code, bool replaces, ScriptHost& host);
  [[nodiscard]] Result<void> restore(std::vector<std::string> codes, Policy policy, ScriptHost& host);
  [[nodiscard]] bool remove(std::string_view name);
  // Removes all libraries. Destroying the result frees them, and any thread may do that.
  std::shared_ptr<void> flush();

  [[nodiscard]] ScriptEngine& engine() const { return engine_.engine(); }
  [[nodiscard]] std::size_t engine_memory() const { return engine_.memory(); }
  [[nodiscard]] std::size_t table_memory() const;

 private:
  // Compiles a library into `set` and returns its name. An existing library with that name is an error unless
  // `replaces` is true.
  [[nodiscard]] Result<std::string> compile(LibraryCodes::Code code, LibrarySet& set, bool replaces,
                                            ScriptHost& host);
  [[nodiscard]] Result<void> check_restored(const LibrarySet& restored, Policy policy) const;
  void compile_codes();
  // Releases the library's compiled functions, and removes its source from the dataset if it is stored there.
  void forget(const Library& library);
  void count_change();

  Keyspace& keyspace_;
  LibraryCodes& codes_;
  Warn warn_;
  LazyEngine engine_;
  LibrarySet set_;
  std::uint64_t revision_ = 0;  // The revision of the library sources that `set_` was compiled from.
};

}  // namespace skein
