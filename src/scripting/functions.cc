#include <skein/scripting/functions.h>

#include <utility>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/keyspace/keyspace.h>
#include <skein/scripting/data_set_host.h>
#include <skein/scripting/shebang.h>

namespace skein {

std::size_t LibrarySet::AnyCase::operator()(std::string_view name) const {
  std::size_t hash = 0;
  for (const char byte : name) hash = hash * 131 + static_cast<unsigned char>(byte | 0x20);
  return hash;
}

bool LibrarySet::AnyCase::operator()(std::string_view a, std::string_view b) const {
  return equals_ignore_case(a, b);
}

const RegisteredFunction* LibrarySet::find(std::string_view function) const {
  const auto found = index_.find(function);
  return found != index_.end() ? found->second.function : nullptr;
}

Result<void> LibrarySet::check_names(const Library& library,
                                     const std::function<bool(const std::string&)>& is_replaced) const {
  for (const RegisteredFunction& function : library.functions) {
    const auto found = index_.find(function.name);
    if (found != index_.end() && !is_replaced(*found->second.library))
      return Error(fmt::format("Function {} already exists", function.name));
  }
  return {};
}

// If two functions in a library have names that differ only in case, FCALL runs the first one.
void LibrarySet::add(std::string name, Library library) {
  const auto& [kept_name, kept] = *libraries_.emplace(std::move(name), std::move(library)).first;
  for (const RegisteredFunction& function : kept.functions)
    index_.emplace(function.name, Found{&function, &kept_name});
}

Library LibrarySet::take(const std::string& name) {
  auto node = libraries_.extract(name);
  for (const RegisteredFunction& function : node.mapped().functions) index_.erase(function.name);
  return std::move(node.mapped());
}

Functions::Functions(const Settings& settings, ScriptRandom& random, Keyspace& keyspace, Warn warn)
    : keyspace_(keyspace),
      codes_(keyspace.libraries()),
      warn_(std::move(warn)),
      engine_(EngineOptions::Kind::kFunctions, settings, random) {}

void Functions::forget(const Library& library) {
  for (const RegisteredFunction& function : library.functions) engine().forget(function.code);
  codes_.remove(library.code);
  revision_ = codes_.revision();
}

void Functions::count_change() {
  revision_ = codes_.revision();
  keyspace_.count_library_change();
}

Result<std::string> Functions::compile(LibraryCodes::Code code, LibrarySet& set, bool replaces,
                                       ScriptHost& host) {
  auto head = parse_library_shebang(*code);
  if (!head) return head.error();
  const bool is_there = set.all().contains(head->name);
  if (is_there && !replaces) return Error(fmt::format("Library '{}' already exists", head->name));
  const auto opened = engine_.open();
  if (!opened) return opened.error();
  auto functions = engine().load_library(std::string_view(*code).substr(head->code_at), host);
  if (!functions) return functions.error();
  if (functions->empty()) return Error("No functions registered");
  Library library{.functions = std::move(*functions)};
  if (auto free = set.check_names(library, [&](const std::string& name) { return name == head->name; });
      !free) {
    forget(library);
    return free.error();
  }
  if (is_there) forget(set.take(head->name));
  library.code = std::move(code);
  set.add(head->name, std::move(library));
  return std::move(head->name);
}

// Recompiles all libraries from their stored source. A library that fails to compile stays in the dataset,
// because a later version or another server may be able to run it.
void Functions::compile_codes() {
  set_ = {};
  engine_.close();
  for (const LibraryCodes::Code& code : std::vector(codes_.all())) {
    DataSetHost host;
    if (const auto name = compile(code, set_, true, host); !name) {
      constexpr std::size_t kQuotedCodeBytes = 80;
      warn_(fmt::format(
          "The function library {} is kept, but cannot be called: {}. FUNCTION FLUSH removes it, along with all other libraries.",
          quote(std::string_view(*code).substr(0, std::min(code->find('\n'), kQuotedCodeBytes))),
          name.error().message()));
    }
  }
  revision_ = codes_.revision();
}

Result<std::string> Functions::load(std::string code, bool replaces, ScriptHost& host) {
  (void)libraries();
  auto kept = std::make_shared<const std::string>(std::move(code));
  auto name = compile(kept, set_, replaces, host);
  if (!name) return name;
  codes_.add(std::move(kept));
  count_change();
  return name;
}

Result<void> Functions::check_restored(const LibrarySet& restored, Policy policy) const {
  if (policy == Policy::kFlush) return {};
  for (const auto& [name, library] : restored.all()) {
    if (policy == Policy::kAppend && set_.all().contains(name))
      return Error(fmt::format("Library {} already exists", name));
  }
  for (const auto& [name, library] : restored.all()) {
    auto free =
        set_.check_names(library, [&](const std::string& other) { return restored.all().contains(other); });
    if (!free) return free;
  }
  return {};
}

Result<void> Functions::restore(std::vector<std::string> codes, Policy policy, ScriptHost& host) {
  (void)libraries();
  LibrarySet restored;
  Result<void> outcome;
  for (auto code = codes.begin(); outcome && code != codes.end(); ++code) {
    const auto name = compile(std::make_shared<const std::string>(std::move(*code)), restored, false, host);
    if (!name) outcome = name.error();
  }
  if (outcome) outcome = check_restored(restored, policy);
  if (!outcome) {
    for (const auto& [name, library] : restored.all()) forget(library);
    return outcome;
  }
  if (policy == Policy::kFlush) {
    codes_.clear();
    while (!set_.all().empty()) forget(set_.take(set_.all().begin()->first));
  }
  for (const auto& [name, library] : restored.all()) {
    if (set_.all().contains(name)) forget(set_.take(name));
  }
  for (const auto& [name, library] : restored.all()) {
    codes_.add(library.code);
    set_.add(name, library);
  }
  count_change();
  return {};
}

bool Functions::remove(std::string_view name) {
  const auto found = libraries().all().find(name);
  if (found == set_.all().end()) return false;
  forget(set_.take(found->first));
  count_change();
  return true;
}

std::shared_ptr<void> Functions::flush() {
  std::pair old{std::exchange(set_, {}), engine_.close()};
  codes_.clear();
  count_change();
  return std::make_shared<decltype(old)>(std::move(old));
}

std::size_t Functions::table_memory() const {
  constexpr std::size_t kNodeBytes = 64;
  std::size_t bytes = 0;
  for (const auto& [name, library] : set_.all()) {
    bytes += kNodeBytes + sizeof library + name.size() + library.code->size();
    for (const RegisteredFunction& function : library.functions)
      bytes += kNodeBytes + sizeof function + function.name.size() +
               (function.description ? function.description->size() : 0);
  }
  return bytes;
}

}  // namespace skein
