// Counts and measures the selected keys for the plan. It reads all names only if a filter or a merge of
// databases needs that, and otherwise uses INFO and a sample.
#pragma once

#include "source.h"

namespace skein::copy {

struct Survey {
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;          // The estimated memory of these keys at the source.
  std::uint64_t least_bytes = 0;    // The estimated size of their contents, or 0 if it was not needed.
  std::uint64_t filtered_keys = 0;  // The keys in the selected databases that a filter leaves behind.
  std::string collision{};          // Describes a name that is in two of the merged databases.
};

struct SurveyJob {
  Context& context;
  Source& source;
  // Returns whether this many bytes may be too much for the target, so that `least_bytes` is needed.
  std::function<bool(std::uint64_t)> is_tight;
  // Runs after each round trip, with the number of keys that it has looked up.
  std::function<Result<void>(std::size_t)> pace;
};

[[nodiscard]] Result<Survey> survey_keys(const SurveyJob& job);

// Returns a selected key of this type, or nullopt. It may have to scan all keys.
[[nodiscard]] Result<std::optional<std::string>> find_key_of_type(const SurveyJob& job,
                                                                  std::string_view type);
// Describes a selected key whose type this program cannot read, or returns an empty string. It may have to
// look up all keys.
[[nodiscard]] Result<std::string> find_foreign_key(const SurveyJob& job);

}  // namespace skein::copy
