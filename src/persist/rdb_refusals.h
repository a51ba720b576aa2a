// How a file that cannot be taken is refused: what is wrong, with which key, at which offset.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <skein/base/result.h>

#include "rdb_framer.h"

namespace skein::rdb {

// The version of a file by its first nine bytes, one that has a lineage.
[[nodiscard]] Result<int> judge_header(std::string_view header);

// Whether they say which version it is, known or not.
[[nodiscard]] bool names_a_version(std::string_view header);

// A key as a person can read it, cut when it is long.
[[nodiscard]] std::string show_key(std::string_view key);
// The same without the quotes.
[[nodiscard]] std::string show_text(std::string_view text);

// After any look at `record`, which begins at `offset`, that found neither its end nor a need for more.
[[nodiscard]] std::string refuse_record(Lineage lineage, const Framer& framer, Framer::Look look,
                                        std::string_view record, std::uint64_t offset);
[[nodiscard]] std::string refuse_value(const TypeRow& type, std::string_view key, std::string_view problem);
// "of type 28 (array)". `module` is the name of a module's type, or empty.
[[nodiscard]] std::string show_type(const TypeRow& type, std::string_view module = {});

}  // namespace skein::rdb
