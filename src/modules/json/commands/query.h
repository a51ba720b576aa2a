// The steps that JSON commands share: parsing arguments, finding the document and the matches, and checking
// limits. A function that returns false or nothing has replied with an error.
#pragma once

#include <skein/command/call.h>
#include <skein/modules/json/evaluator.h>
#include <skein/modules/json/printer.h>
#include <skein/modules/json/stream_parser.h>
#include <skein/resp/key_errors.h>

namespace skein::json {

inline constexpr std::string_view kNotADocument = "Existing key has wrong Redis type";
inline constexpr std::string_view kBadInteger = "Couldn't parse as integer";
inline constexpr std::string_view kExpectedString = "WRONGTYPE wrong type of path value - expected string";
inline constexpr std::string_view kReplyTooLong =
    "ERR JSON reply exceeds maximum allowed size (proto-max-bulk-len)";

inline bool refuse(Call& call, std::string_view error) {
  call.reply.error(error);
  return false;
}
[[nodiscard]] inline Sender sender_of(const Call& call) {
  if (call.origin != CallOrigin::kPrimary) return Sender::kClient;
  return call.session.id() != 0 ? Sender::kPrimary : Sender::kAof;  // The AOF's session has no client ID.
}
[[nodiscard]] inline Layout layout_of(const Call& call) { return {call.db().value_rules().hash_seed}; }
// Returns the path at `position`, which defaults to the root in the legacy syntax.
[[nodiscard]] inline std::string_view path_argument(const Call& call, std::size_t position) {
  return position < call.size() ? call.arg(position) : ".";
}
[[nodiscard]] bool has_at_most(Call& call, std::size_t arguments);

// A parsed JSON argument.
struct Input {
  Builder packed;
  std::unique_ptr<StreamParser>
      streamed;  // If this is set, it has the value, and the other members are unused.
  std::size_t depth = 0;

  [[nodiscard]] bool parse(Call& call, std::size_t position);
  // Parses an argument that becomes a whole document. A long one is built directly in its stored form.
  [[nodiscard]] bool parse_document(Call& call, std::size_t position);
  // Parses all arguments from `first` on as the elements of one array.
  [[nodiscard]] bool parse_elements(Call& call, std::size_t first);
  [[nodiscard]] Value value() const { return streamed ? streamed->root() : packed.value(); }
};

// An upper bound for the effect of a write on its document.
struct Growth {
  Value added;
  std::size_t copies = 1;
  std::size_t depth = 0;               // The greatest nesting of the added values, counted from the root.
  std::span<const Target> replaced{};  // Values that the write removes.
  std::ptrdiff_t other_text = 0;       // A correction for names and punctuation.
};

class Query {
 public:
  explicit Query(Call& command) : call(command), evaluator(sender_of(command)) {}

  // Looks up the key at `position`, which may be missing, and parses the path.
  [[nodiscard]] bool open(std::size_t position, std::string_view path_text);
  [[nodiscard]] bool parse(std::string_view path_text);
  // Opens the first argument, which must exist, and finds the targets.
  [[nodiscard]] bool open_targets(std::string_view path_text);

  [[nodiscard]] std::optional<std::vector<Value>> find_values();
  [[nodiscard]] bool find_targets(Evaluator::Selectors selectors);
  // Keeps only the targets of this kind, in the order for editing. A legacy path that has none gets
  // `legacy_error`.
  [[nodiscard]] bool keep_targets(Kind kind, std::string_view legacy_error);
  [[nodiscard]] bool is_within_budget();
  [[nodiscard]] bool may_grow(const Growth& growth);

  // Replies with a result for each match, by its rank, or with null if keep_targets() dropped it. A legacy
  // path gets only the last result.
  template <typename Reply>
  void reply_for_targets(Reply&& reply) {
    std::ranges::sort(targets.list, {}, &Target::rank);
    if (path.is_legacy) return reply(targets.list.back().rank);
    call.reply.array(match_count);
    auto next = targets.list.begin();
    for (std::size_t rank = 0; rank < match_count; ++rank)
      next != targets.list.end() && next->rank == rank ? reply(next++->rank) : call.reply.null();
  }
  void reply_sizes(std::span<const std::size_t> by_rank);

  Call& call;
  Evaluator evaluator;
  const Entry* entry = nullptr;  // Valid until the document changes.
  Path path;
  Targets targets;
  std::size_t match_count = 0;
};

// Checks the memory for a value that is written to several matches.
[[nodiscard]] bool has_room_for_copies(Call& call, std::size_t bytes);
// Replies with a number as an integer or a double.
void reply_number(Call& call, const Value& number);

}  // namespace skein::json
