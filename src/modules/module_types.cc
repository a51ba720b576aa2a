#include <skein/modules/module_types.h>

namespace skein {

const ModuleType& module_type(ModuleIndex module) {
  static constexpr auto kTypes = registered(&ModuleRegistration::type);
  return kTypes[module]();
}

void digest_value(const Entry& entry, ValueDigest& digest) {
  if (is_module_type(entry.type())) return module_type(module_of(entry.type())).digest(entry, digest);
  row_of(entry.encoding()).digest(entry, digest);
}

}  // namespace skein
