#include <skein/base/builtin_modules.h>

#include <skein/base/text.h>

namespace skein {

namespace {

std::string join_modules(ModuleSet modules, std::string_view BuiltinModule::*member,
                         std::string_view separator) {
  std::string text;
  for (ModuleIndex module = 0; module < kBuiltinModules.size(); ++module) {
    if (!modules.has(module)) continue;
    if (!text.empty()) text += separator;
    text += kBuiltinModules[module].*member;
  }
  return text;
}

}  // namespace

std::optional<ModuleIndex> module_of_command(std::string_view command) {
  for (ModuleIndex module = 0; module < kBuiltinModules.size(); ++module) {
    const std::string_view prefix = kBuiltinModules[module].command_prefix;
    if (equals_ignore_case(command.substr(0, prefix.size()), prefix)) return module;
  }
  return std::nullopt;
}

std::optional<ModuleIndex> module_of_library(std::string_view path) {
  const std::string_view file = path.substr(path.rfind('/') + 1);
  const std::string_view base_name = file.substr(0, file.find_first_of(".-"));
  std::optional<ModuleIndex> found;
  for (ModuleIndex module = 0; module < kBuiltinModules.size(); ++module) {
    for_each_listed(kBuiltinModules[module].libraries, ' ', [&](std::string_view library) {
      if (equals_ignore_case(library, base_name)) found = module;
    });
  }
  return found;
}

std::string disabled_module_hint(ModuleIndex module) {
  return "(to enable this command, add " + std::string(kBuiltinModules[module].name) +
         " to the builtin-modules setting)";
}

ModuleSet ModuleSet::with_keys(const ModuleCounts& counts) {
  ModuleSet modules;
  for (ModuleIndex module = 0; module < counts.size(); ++module) {
    if (counts[module] != 0) modules.add(module);
  }
  return modules;
}

ModuleSet ModuleSet::parse(std::string_view names) {
  ModuleSet modules;
  for_each_listed(names, ',', [&](std::string_view name) {
    if (const auto module = find_module(&BuiltinModule::name, name)) modules.add(*module);
  });
  return modules;
}

std::string ModuleSet::names(std::string_view separator) const {
  return join_modules(*this, &BuiltinModule::name, separator);
}

std::string ModuleSet::values() const { return join_modules(*this, &BuiltinModule::values, " and "); }

std::string describe_module_refusal(ModuleSet modules, std::string_view replica) {
  return modules.values() + " cannot be created, because " + std::string(replica) +
         " could not replicate them. Upgrade that server, or remove it and run CONFIG SET oldest-peer none on this one";
}

}  // namespace skein
