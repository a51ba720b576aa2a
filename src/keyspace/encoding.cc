#include <skein/keyspace/encoding.h>

#include <skein/base/text.h>

namespace skein {

std::optional<ValueType> parse_type_name(std::string_view name) {
  for (const EncodingRow& row : kEncodings) {
    if (const ValueType type = type_of_encoding(row.encoding); equals_ignore_case(name, name_of(type)))
      return type;
  }
  for (ModuleIndex module = 0; module < kBuiltinModules.size(); ++module) {
    if (equals_ignore_case(name, kBuiltinModules[module].type_name))
      return static_cast<ValueType>(kModuleTypeBit + module);
  }
  return std::nullopt;
}

}  // namespace skein
