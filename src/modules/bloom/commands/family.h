// Declarations that the Bloom filter commands share.
#pragma once

#include <skein/command/handling/typed_key.h>
#include <skein/command/table/grammar.h>
#include <skein/modules/bloom/filter.h>
#include <skein/modules/bloom/formats.h>
#include <skein/resp/key_errors.h>

namespace skein::bloom {

inline constexpr ArgSpec kKeyAndItem[] = {key_arg(), text_arg("item")};
inline constexpr ArgSpec kKeyAndItems[] = {key_arg(), multiple(text_arg("item"))};

[[nodiscard]] SpecList filter_read_commands();
[[nodiscard]] SpecList filter_write_commands();

}  // namespace skein::bloom
