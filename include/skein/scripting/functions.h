// The function libraries, compiled. Their codes are the keyspace's (skein/keyspace/library_codes.h): a change
// made here is made there too, and codes that have come with a data set are compiled when they are first
// needed.
//
// Every change is all or nothing. Errors are redis's, without their code.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <skein/keyspace/library_codes.h>
#include <skein/scripting/lazy_engine.h>

namespace skein {

class Keyspace;

struct Library {
  LibraryCodes::Code code;
  std::vector<RegisteredFunction> functions;
};

// Libraries by their names, and their functions by theirs in any case.
class LibrarySet {
 public:
  using Map = std::map<std::string, Library, std::less<>>;

  [[nodiscard]] const Map& all() const { return libraries_; }
  [[nodiscard]] const RegisteredFunction* find(std::string_view function) const;
  [[nodiscard]] std::size_t functions() const { return index_.size(); }
  // A function of `library` whose name is taken here, other than by a library that `goes`.
  [[nodiscard]] Result<void> check_names(const Library& library,
                                         const std::function<bool(const std::string&)>& goes) const;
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

  Functions(const Settings& settings, ScriptChance& chance, Keyspace& keyspace, Warn warn);

  [[nodiscard]] const LibrarySet& libraries() {
    if (revision_ != codes_.revision() && !place_.is_at_work()) [[unlikely]]
      compile_codes();
    return set_;
  }
  // The library's name.
  [[nodiscard]] Result<std::string> load(std::string code, bool replaces, ScriptHost& host);
  [[nodiscard]] Result<void> restore(std::vector<std::string> codes, Policy policy, ScriptHost& host);
  [[nodiscard]] bool remove(std::string_view name);
  void flush();

  [[nodiscard]] ScriptEngine& engine() const { return place_.engine(); }
  [[nodiscard]] std::size_t engine_memory() const { return place_.memory(); }
  [[nodiscard]] std::size_t table_memory() const;

 private:
  // Into `set`, where it may replace a library of its name.
  [[nodiscard]] Result<std::string> compile(LibraryCodes::Code code, LibrarySet& set, bool replaces,
                                            ScriptHost& host);
  [[nodiscard]] Result<void> check_restored(const LibrarySet& restored, Policy policy) const;
  void compile_codes();
  // Of the engine and of the codes, as far as they have it.
  void forget(const Library& library);
  void count_change();

  Keyspace& keyspace_;
  LibraryCodes& codes_;
  Warn warn_;
  LazyEngine place_;
  LibrarySet set_;
  std::uint64_t revision_ = 0;  // of the codes that `set_` was made from
};

}  // namespace skein
