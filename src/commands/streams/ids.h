// Parses stream IDs and ID ranges from command arguments.
#pragma once

#include <optional>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/keyspace/values/stream_id.h>

namespace skein {

struct Call;

// Parses "<ms>-<seq>" or "<ms>". The second form gets the sequence number `missing_seq`.
[[nodiscard]] std::optional<StreamId> parse_stream_id(std::string_view text, std::uint64_t missing_seq = 0);
// Parses an ID of the form "<ms>-*" and returns the milliseconds, or nullopt for any other form.
[[nodiscard]] std::optional<std::uint64_t> parse_stream_ms(std::string_view text);

// Parses the stream ID at argument `position`. Replies with an error and returns nullopt if it is invalid.
[[nodiscard]] std::optional<StreamId> read_stream_id(Call& call, std::size_t position);
// Like read_stream_id(), but also accepts "-" and "+" for the minimum and maximum ID.
[[nodiscard]] std::optional<StreamId> read_any_stream_id(Call& call, std::size_t position,
                                                         std::uint64_t missing_seq = 0);
// These parse a range bound and return it as an inclusive ID. A leading "(" marks an exclusive bound.
[[nodiscard]] std::optional<StreamId> read_range_start(Call& call, std::size_t position);
[[nodiscard]] std::optional<StreamId> read_range_end(Call& call, std::size_t position);
// Parses all arguments from `first` on as stream IDs. Replies with an error and returns false if one is
// invalid.
[[nodiscard]] bool read_stream_ids(Call& call, std::size_t first, std::vector<StreamId>& ids);

}  // namespace skein
