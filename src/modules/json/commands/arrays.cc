// The commands that change arrays.
#include <skein/base/text.h>

#include "json_family.h"
#include "query.h"
#include "writer.h"

namespace skein::json {

namespace {

bool open_arrays(Query& query) {
  return query.open_targets(path_argument(query.call, 2)) &&
         query.keep_targets(Kind::kArray, errors::kJsonNoArray);
}

// Calls `edit(writer, address, count)` for each array, and returns its results by rank.
template <typename Edit>
auto edit_arrays(Query& query, KeyEvent event, const Edit& edit) {
  std::vector<std::invoke_result_t<Edit, Writer&, Address, std::size_t>> results(query.match_count);
  Writer::run(query.call, 1, event, [&](Writer& writer) {
    for (const Target& target : query.targets.list) {
      const Address array = query.targets.address(target);
      results[target.rank] = edit(writer, array, writer.at(array).count());
    }
  });
  return results;
}

// Inserts the arguments from `first` on at `index`, or else at the end.
void insert_arguments(Call& call, KeyEvent event, std::size_t first, std::optional<std::int64_t> index) {
  Query query(call);
  Input elements;
  if (!elements.parse_elements(call, first) || !open_arrays(query)) return;
  const std::vector<Target>& arrays = query.targets.list;
  const auto lacks_index = [&](const Target& array) {
    const auto count = static_cast<std::int64_t>(array.value.count());
    return *index < -count || *index > count;
  };
  if (index && std::ranges::any_of(arrays, lacks_index))
    return call.reply.error(errors::kJsonIndexOutOfBounds);
  if (!query.may_grow({.added = elements.value(),
                       .copies = arrays.size(),
                       .depth = query.targets.max_depth() + elements.depth,
                       .other_text = -std::ssize(arrays)}))
    return;
  query.reply_sizes(edit_arrays(query, event, [&](Writer& writer, Address array, std::size_t count) {
    writer.insert(array, index ? clamp_index(*index, count) : count, elements.value());
    return count + call.size() - first;
  }));
}

void json_arrappend(Call& call) {
  if (call.size() < 4) return call.reply.error(errors::wrong_arity(call.command.name));
  insert_arguments(call, module_event("json.arrappend"), 3, std::nullopt);
}

constexpr ArgSpec kArrappendArgs[] = {key_arg(), kPathArg, multiple(text_arg("value"))};
constexpr CommandSpec kArrappend{
    .name = "JSON.ARRAPPEND",
    .summary = "Appends values to the arrays at a path.",
    .complexity = kPerByte,
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kDenyOom,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kInsert)},
    .args = kArrappendArgs,
    .handler = json_arrappend,
};

void json_arrinsert(Call& call) {
  if (const auto index = call.integer(3, kBadInteger))
    insert_arguments(call, module_event("json.arrinsert"), 4, index);
}

constexpr ArgSpec kArrinsertArgs[] = {key_arg(), kPathArg, int_arg("index"), multiple(text_arg("value"))};
constexpr CommandSpec kArrinsert{
    .name = "JSON.ARRINSERT",
    .summary = "Inserts values before an index of the arrays at a path.",
    .complexity = kPerByte,
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(5),
    .flags = flag::kWrite | flag::kDenyOom,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kInsert)},
    .args = kArrinsertArgs,
    .handler = json_arrinsert,
};

void json_arrpop(Call& call) {
  Query query(call);
  if (!has_at_most(call, 4) || !open_arrays(query)) return;
  // As in Redis, an index that is not a number selects the last element.
  const std::int64_t index = call.size() > 3 ? parse_int64(call.arg(3)).value_or(-1) : -1;
  const auto popped =
      edit_arrays(query, module_event("json.arrpop"), [&](Writer& writer, Address array, std::size_t count) {
        if (count == 0) return std::string();
        const std::size_t position = std::min(clamp_index(index, count), count - 1);
        std::string text(printed(writer.at(array).child(position)->value).text());
        writer.pop(array, position);
        return text;
      });
  query.reply_for_targets(
      [&](std::size_t rank) { popped[rank].empty() ? call.reply.null() : call.reply.bulk(popped[rank]); });
}

constexpr ArgSpec kArrpopPath[] = {kPathArg, optional(int_arg("index"))};
constexpr ArgSpec kArrpopArgs[] = {key_arg(), optional(block_arg("path", kArrpopPath))};
constexpr CommandSpec kArrpop{
    .name = "JSON.ARRPOP",
    .summary = "Removes and returns one element of the arrays at a path.",
    .complexity = kPerByte,
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(2),
    .flags = flag::kWrite,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete)},
    .args = kArrpopArgs,
    .handler = json_arrpop,
};

void json_arrtrim(Call& call) {
  const auto start = call.integer(3, kBadInteger);
  if (!start) return;
  const auto stop = call.integer(4, kBadInteger);
  Query query(call);
  if (!stop || !open_arrays(query)) return;
  query.reply_sizes(
      edit_arrays(query, module_event("json.arrtrim"), [&](Writer& writer, Address array, std::size_t count) {
        const std::size_t begin = clamp_index(*start, count);
        const std::size_t end = std::clamp(clamp_index(*stop, count) + 1, begin, count);
        writer.trim(array, begin, end);
        return end - begin;
      }));
}

constexpr ArgSpec kArrtrimArgs[] = {key_arg(), kPathArg, int_arg("start"), int_arg("stop")};
constexpr CommandSpec kArrtrim{
    .name = "JSON.ARRTRIM",
    .summary = "Keeps only a range of elements in the arrays at a path.",
    .complexity = kPerByte,
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = exactly(5),
    .flags = flag::kWrite,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete)},
    .args = kArrtrimArgs,
    .handler = json_arrtrim,
};

}  // namespace

SpecList array_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kArrappend, &kArrinsert, &kArrpop, &kArrtrim};
  return kSpecs;
}

}  // namespace skein::json
