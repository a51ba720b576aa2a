#include "query.h"

#include <skein/base/concat.h>
#include <skein/command/handling/room.h>
#include <skein/command/table/spec_list.h>
#include <skein/modules/json/parser.h>

#include "json_family.h"

namespace skein {

SpecList json_commands() {
  static const auto all = joined({json::get_commands(), json::inspect_commands(), json::set_commands(),
                                  json::remove_commands(), json::scalar_commands(), json::array_commands()});
  return all;
}

namespace json {

namespace {

std::size_t depth_limit(const Call& call) {
  return sender_of(call) == Sender::kClient ? kMaxDepth : kMaxLoadedDepth;
}

bool is_parsed(Call& call, const char* error) {
  if (error == std::data(kNoMemoryToParse)) return refuse(call, errors::kOutOfMemory);
  return error == nullptr || refuse(call, concat({"ERR invalid JSON: ", error}));
}

// Measures texts only if the document may be near the limit. A document above the limit may still shrink.
bool exceeds_text_limit(const Entry* entry, const Growth& growth, std::size_t limit) {
  const auto added_with = [&](std::size_t each) { return Integer{each} * growth.copies + growth.other_text; };
  if ((entry != nullptr ? max_text_size(root_of(*entry)) : 0) + added_with(max_text_size(growth.added)) <=
      limit)
    return false;
  Integer added = added_with(text_size(growth.added));
  for (const Target& target : growth.replaced) added -= text_size(target.value);
  return added > 0 && (entry != nullptr ? text_size(*entry) : 0) + added > limit;
}

}  // namespace

bool has_at_most(Call& call, std::size_t arguments) {
  return call.size() <= arguments || refuse(call, errors::wrong_arity(call.command.name));
}

bool Input::parse(Call& call, std::size_t position) {
  const std::string_view text = call.arg(position);
  if (sender_of(call) == Sender::kClient && !can_allocate(kParserMemoryFactor * text.size()))
    return refuse(call, errors::kOutOfMemory);
  const ParseOutcome outcome = parse_text(text, depth_limit(call), packed);
  depth = std::max(depth, outcome.depth);
  return is_parsed(call, outcome.error);
}

bool Input::parse_document(Call& call, std::size_t position) {
  const std::string_view text = call.arg(position);
  if (text.size() <= kMaxUnstreamedText) return parse(call, position);
  const bool may_refuse = sender_of(call) == Sender::kClient;
  streamed = make_text_stream_parser({layout_of(call), depth_limit(call), may_refuse});
  if (!is_parsed(call, streamed->feed(text, true))) return false;
  // Propagating or saving the document takes another copy of its text.
  return !may_refuse || can_allocate(text.size()) || refuse(call, errors::kOutOfMemory);
}

bool Input::parse_elements(Call& call, std::size_t first) {
  const std::size_t start = packed.open();
  for (std::size_t position = first; position < call.size(); ++position) {
    if (!parse(call, position)) return false;
  }
  packed.close_array(start);
  ++depth;
  return true;
}

bool Query::open(std::size_t position, std::string_view path_text) {
  // A write updates the access clock later, when it changes the key.
  entry = call.db().find(call.key(position), call.command.is(flag::kWrite) ? Use::kCheck : Use::kRead);
  if (entry != nullptr) {
    if (entry->type() != kJsonType) return refuse(call, kNotADocument);
    evaluator.open(root_of(*entry));
  }
  return parse(path_text);
}

bool Query::parse(std::string_view path_text) {
  auto parsed = parse_path(path_text, sender_of(call));
  if (!parsed) return refuse(call, parsed.error().message());
  path = std::move(*parsed);
  return true;
}

bool Query::open_targets(std::string_view path_text) {
  return open(1, path_text) && (entry != nullptr || refuse(call, errors::kJsonNoKey)) &&
         find_targets(path.selectors);
}

std::optional<std::vector<Value>> Query::find_values() {
  auto values = evaluator.find(path.selectors, path.is_legacy);
  if (!is_within_budget()) return std::nullopt;
  return values;
}

bool Query::find_targets(Evaluator::Selectors selectors) {
  targets = evaluator.find_targets(selectors);
  match_count = targets.list.size();
  return is_within_budget();
}

bool Query::keep_targets(Kind kind, std::string_view legacy_error) {
  std::erase_if(targets.list, [&](const Target& target) { return target.value.kind() != kind; });
  targets.sort_for_editing();
  return !targets.list.empty() || !path.is_legacy || refuse(call, legacy_error);
}

bool Query::is_within_budget() {
  return evaluator.budget.error().empty() || refuse(call, evaluator.budget.error());
}

bool Query::may_grow(const Growth& growth) {
  if (growth.copies == 0) return true;
  if (growth.depth > depth_limit(call)) return refuse(call, concat({"ERR ", kNestedTooDeeply}));
  if (exceeds_text_limit(entry, growth,
                         std::min<std::size_t>(longest_string(call.node.settings, call.origin),
                                               kMaxTextSize)))
    return refuse(call, "ERR JSON document exceeds maximum allowed size (proto-max-bulk-len)");
  // One copy is no larger than the request, so the check of maxmemory before the command covers it.
  return growth.copies == 1 || has_room_for_copies(call, growth.copies * (growth.added.size + 1));
}

bool has_room_for_copies(Call& call, std::size_t bytes) {
  // The propagated effects need further copies for a moment.
  return has_room(call, bytes, (call.effects != nullptr ? 5 : 2) * bytes);
}

void Query::reply_sizes(std::span<const std::size_t> by_rank) {
  reply_for_targets([&](std::size_t rank) { call.reply.integer(static_cast<std::int64_t>(by_rank[rank])); });
}

void reply_number(Call& call, const Value& number) {
  if (number.form == Form::kInteger) return call.reply.integer(static_cast<std::int64_t>(number.integer()));
  if (number.form == Form::kUnsigned) return call.reply.real_text(printed(number).text());
  call.reply.real(number.real(), DoubleFormat::kShort);
}

}  // namespace json
}  // namespace skein
