// JSON.GET and JSON.MGET, which reply with JSON text.
#include <set>

#include "json_family.h"
#include "query.h"

namespace skein::json {

namespace {

std::size_t packed_size(std::span<const Value> matches) {
  std::size_t size = 0;
  for (const Value& value : matches) size += value.size;
  return size;
}

// Replies with the text that `print` produces from `packed` bytes of matches. If the text is much larger than
// the matches or the document, its length is computed first, so that refusing it takes no memory.
template <typename Print>
void reply_text(Call& call, const Value& root, std::size_t packed, const TextStyle& style,
                const Print& print) {
  constexpr std::size_t kAlwaysKept = 1024 * 1024;
  const std::size_t limit = call.node.settings.proto_max_bulk_len;
  if (min_text_size({.size = packed}) > limit) return call.reply.error(kReplyTooLong);
  const std::size_t expected = 3 * std::min(packed, root.size);
  Printer printer(expected > kAlwaysKept && can_allocate(3 * expected) ? expected : kAlwaysKept, limit,
                  style);
  for (print(printer); !printer.has_text(); print(printer)) {
    const std::size_t size = printer.size();
    if (size > limit) return call.reply.error(kReplyTooLong);
    if (!can_allocate(2 * size + size / 4)) return call.reply.error(errors::kOutOfMemory);
    printer = Printer(SIZE_MAX, limit, style);
    printer.reserve(size);
  }
  call.reply.bulk(printer.text());
}

void print_matches(Printer& printer, std::span<const Value> matches, bool is_legacy) {
  is_legacy ? printer.print(matches[0]) : printer.print_array(matches);
}

// Returns false, without replying, if a legacy path has no match.
bool reply_matches(Query& query, const Value& root, const TextStyle& style) {
  std::span<const Value> matches(&root, 1);
  std::optional<std::vector<Value>> found;
  if (!query.path.is_root()) {
    found = query.find_values();
    if (!found) return true;
    matches = *found;
  }
  if (query.path.is_legacy && matches.empty()) return false;
  reply_text(query.call, root, packed_size(matches), style,
             [&](Printer& printer) { print_matches(printer, matches, query.path.is_legacy); });
  return true;
}

// Replies with an object that has a member for each path. The legacy format applies only if all paths use
// that syntax.
void reply_paths(Query& query, std::span<const std::string_view> paths, const TextStyle& style) {
  const bool is_legacy =
      std::ranges::none_of(paths, [](std::string_view path) { return path.starts_with('$'); });
  std::set<std::string_view> seen;
  std::size_t packed = 0;
  std::vector<std::pair<std::string_view, std::vector<Value>>> results;
  for (const std::string_view path : paths) {
    if (!seen.insert(path).second) continue;
    if (!query.parse(path)) return;
    query.path.is_legacy = is_legacy;
    auto matches = query.find_values();
    if (!matches) return;
    if (is_legacy && matches->empty()) return query.call.reply.error(errors::kJsonNoPath);
    packed += packed_size(*matches);
    results.emplace_back(path, std::move(*matches));
  }
  reply_text(query.call, root_of(*query.entry), packed, style, [&](Printer& printer) {
    printer.open('{');
    for (const auto& [path, matches] : results) {
      printer.next(Value::of_string(path));
      print_matches(printer, matches, is_legacy);
    }
    printer.close('}');
  });
}

constexpr std::pair<std::string_view, std::string_view TextStyle::*> kStyleOptions[] = {
    {"indent", &TextStyle::indent}, {"newline", &TextStyle::newline}, {"space", &TextStyle::space}};

void json_get(Call& call) {
  TextStyle style;
  std::vector<std::string_view> paths;
  for (std::size_t i = 2; i < call.size(); ++i) {
    const auto* option =
        std::ranges::find_if(kStyleOptions, [&](const auto& row) { return call.is_word(i, row.first); });
    if (option != std::end(kStyleOptions)) {
      if (++i == call.size()) return call.reply.error(errors::wrong_arity(call.command.name));
      style.*option->second = call.arg(i);
    } else if (call.is_word(i, "format") && i + 1 < call.size()) {
      return call.reply.error("ERR the FORMAT option is not supported");
    } else if (!call.is_word(i, "noescape")) {
      paths.push_back(call.arg(i));
    }
  }
  Query query(call);
  if (!query.open(1, paths.size() == 1 ? paths[0] : ".")) return;
  if (query.entry == nullptr) return call.reply.null();
  if (paths.size() > 1) return reply_paths(query, paths, style);
  if (!reply_matches(query, root_of(*query.entry), style)) call.reply.error(errors::kJsonNoPath);
}

constexpr ArgSpec kGetArgs[] = {key_arg(), optional(text_arg("indent", "INDENT")),
                                optional(text_arg("newline", "NEWLINE")),
                                optional(text_arg("space", "SPACE")), optional(multiple(kPathArg))};
constexpr CommandSpec kGet{
    .name = "JSON.GET",
    .summary = "Returns the values at one or more paths as JSON text.",
    .complexity = kPerByte,
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(2),
    .flags = flag::kReadOnly,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kGetArgs,
    .handler = json_get,
};

void json_mget(Call& call) {
  const std::size_t last = call.size() - 1;
  Query query(call);
  // As in Redis, a syntax error gives null for every key. Only an exceeded limit is reported.
  auto path = parse_path(call.arg(last), sender_of(call));
  if (!path && path.error().message().starts_with("ERR")) return call.reply.error(path.error().message());
  if (path) query.path = std::move(*path);
  call.reply.array(last - 1);
  for (std::size_t i = 1; i < last; ++i) {
    const Entry* const entry = call.db().find(call.key(i), Use::kRead);
    if (path && entry != nullptr && entry->type() == kJsonType) {
      query.evaluator.open(root_of(*entry));
      if (reply_matches(query, root_of(*entry), {})) continue;
    }
    call.reply.null();
  }
}

constexpr ArgSpec kMgetArgs[] = {multiple(key_arg()), kPathArg};
constexpr CommandSpec kMget{
    .name = "JSON.MGET",
    .summary = "Returns the values at a path in several documents.",
    .complexity = kPerByte,
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .keys = {keys_from(1, -2, 1, key_use::kReadOnly | key_use::kAccess)},
    .args = kMgetArgs,
    .handler = json_mget,
};

}  // namespace

SpecList get_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kGet, &kMget};
  return kSpecs;
}

}  // namespace skein::json
