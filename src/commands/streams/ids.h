// Ids of entries as they are given: "ms-seq", "ms", and where a range begins or ends.
#pragma once

#include <optional>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/keyspace/values/stream_id.h>

namespace skein {

struct Call;

// `missing_seq` stands for what is not given behind the milliseconds.
[[nodiscard]] std::optional<StreamId> parse_stream_id(std::string_view text, std::uint64_t missing_seq = 0);
// "ms-*": the milliseconds alone are given. Nothing where it is none.
[[nodiscard]] std::optional<std::uint64_t> parse_stream_ms(std::string_view text);

// These write the refusal.
[[nodiscard]] std::optional<StreamId> read_stream_id(Call& call, std::size_t position);
// The same, but that "-" and "+" stand for the first and the last id there can be.
[[nodiscard]] std::optional<StreamId> read_any_stream_id(Call& call, std::size_t position,
                                                         std::uint64_t missing_seq = 0);
// An end of a range, which "(" leaves out.
[[nodiscard]] std::optional<StreamId> read_range_start(Call& call, std::size_t position);
[[nodiscard]] std::optional<StreamId> read_range_end(Call& call, std::size_t position);
// Of several, all or none.
[[nodiscard]] bool read_stream_ids(Call& call, std::size_t first, std::vector<StreamId>& ids);

}  // namespace skein
