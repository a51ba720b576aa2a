// The 64-bit ID that precedes a module's value in an RDB file or DUMP payload. It holds a type name of nine
// 6-bit characters, followed by the version of the format.
#pragma once

#include <algorithm>

#include <skein/base/builtin_modules.h>

namespace skein {

inline constexpr std::uint8_t kModuleValueByte = 7;
inline constexpr std::string_view kModuleIdAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
inline constexpr int kModuleVersionBits = 10;

// The IDs of the built-in modules, with version 0.
inline constexpr auto kModuleIds = [] {
  std::array<std::uint64_t, kBuiltinModules.size()> ids{};
  for (ModuleIndex module = 0; module < ids.size(); ++module) {
    for (const char letter : kBuiltinModules[module].type_name) {
      const auto digit = std::ranges::find(kModuleIdAlphabet, letter) - kModuleIdAlphabet.begin();
      ids[module] = ids[module] << 6 | static_cast<std::uint64_t>(digit);
    }
    ids[module] <<= kModuleVersionBits;
  }
  return ids;
}();

[[nodiscard]] constexpr std::optional<ModuleIndex> module_of_id(std::uint64_t id) {
  for (ModuleIndex module = 0; module < kModuleIds.size(); ++module) {
    if (kModuleIds[module] >> kModuleVersionBits == id >> kModuleVersionBits) return module;
  }
  return std::nullopt;
}

// The type byte, the marker of a 64-bit length, and the big-endian ID.
inline constexpr std::size_t kModulePayloadHead = 10;

// Returns the built-in module whose value a DUMP payload holds. It reads only kModulePayloadHead bytes.
[[nodiscard]] constexpr std::optional<ModuleIndex> module_of_payload(std::string_view payload) {
  if (payload.size() < kModulePayloadHead || payload[0] != kModuleValueByte) return std::nullopt;
  std::uint64_t id = 0;
  for (const char byte : payload.substr(2, sizeof id)) id = id << 8 | static_cast<std::uint8_t>(byte);
  return module_of_id(id);
}

}  // namespace skein
