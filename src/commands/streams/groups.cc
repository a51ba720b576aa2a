// Implements XGROUP, and the consumer group lookups that other stream commands use.
#include <skein/command/handling/help.h>
#include <skein/command/handling/typed_key.h>
#include <skein/resp/key_errors.h>

#include "family.h"

#include "ids.h"

namespace skein {

std::optional<GroupLookup> find_group(Call& call, std::size_t key, std::size_t group, Use use) {
  GroupLookup found{.entry = call.db().find(call.key(key), use)};
  if (found.entry == nullptr) return found;
  if (!is_of_type(call, *found.entry, ValueType::kStream)) return std::nullopt;
  const auto at = found.stream().groups().find(call.arg(group));
  if (at != found.stream().groups().end()) found.group = &at->second;
  return found;
}

std::optional<GroupLookup> require_group(Call& call, std::size_t key, std::size_t group, Use use) {
  const auto found = find_group(call, key, group, use);
  if (!found || found->group != nullptr) return found;
  call.reply.error(fmt::format("NOGROUP No such key '{}' or consumer group '{}'",
                               errors::shown(call.arg(key)), errors::shown(call.arg(group))));
  return std::nullopt;
}

GroupChange::GroupChange(Call& call, const KeyRef& key, const Entry& found, std::string_view name)
    : call_(call),
      key_(key),
      name_(name),
      change_(call.db().before_change(key_, found)),
      group_(change_.as<Stream>().groups().find(name)->second) {}

GroupChange::~GroupChange() = default;

StreamConsumer& GroupChange::touch_consumer(std::string_view consumer_name, bool& is_new) {
  StreamConsumer* consumer = group_.add_consumer(consumer_name, call_.now.wall);
  is_new = consumer != nullptr;
  if (is_new) {
    count(1);
    call_.db().tell(key_, KeyEvent::kXgroupCreateconsumer);
    return *consumer;
  }
  consumer = group_.find_consumer(consumer_name);
  consumer->seen = call_.now.wall;
  return *consumer;
}

void GroupChange::touch_idle_consumer(std::string_view consumer_name) {
  if (!call_.compat().empty_read_touches_consumer) return;
  bool is_new = false;
  touch_consumer(consumer_name, is_new);
  if (is_new) propagate_new_consumer(call_, key(), name_, consumer_name);
}

const StreamGroup* require_group_of(Call& call, const Entry& entry) {
  const StreamGroups& groups = stream_of(entry).groups();
  const auto at = groups.find(call.arg(3));
  if (at != groups.end()) return &at->second;
  call.reply.error(fmt::format("NOGROUP No such consumer group '{}' for key name '{}'",
                               errors::shown(call.arg(3)), errors::shown(call.arg(2))));
  return nullptr;
}

namespace {

// The options of XGROUP CREATE and XGROUP SETID.
struct GroupOptions {
  bool mkstream = false;
  std::optional<std::uint64_t> entries_read;
};

std::optional<GroupOptions> read_group_options(Call& call, bool creates) {
  GroupOptions options;
  for (std::size_t i = 5; i < call.size(); ++i) {
    if (creates && call.is_word(i, "mkstream")) {
      options.mkstream = true;
    } else if (i + 1 < call.size() && call.is_word(i, "entriesread")) {
      const auto read = call.integer(++i);
      if (!read) return std::nullopt;
      if (*read < -1) {
        call.reply.error("ERR value for ENTRIESREAD must be positive or -1");
        return std::nullopt;
      }
      options.entries_read = *read >= 0 ? std::optional(static_cast<std::uint64_t>(*read)) : std::nullopt;
    } else {
      call.reply.error(errors::unknown_subcommand(errors::shown(call.arg(1), 128), "XGROUP"));
      return std::nullopt;
    }
  }
  return options;
}

// Looks up XGROUP's stream. Replies with an error and returns null if the key is missing or has the wrong
// type.
const Entry* require_stream(Call& call) {
  const Entry* entry = call.db().find(call.key(2), Use::kChange);
  if (entry != nullptr) return is_of_type(call, *entry, ValueType::kStream) ? entry : nullptr;
  call.reply.error(errors::kGroupNeedsStream);
  return nullptr;
}

void xgroup_create(Call& call) {
  const auto options = read_group_options(call, true);
  if (!options) return;
  const KeyRef key = call.key(2);
  const Entry* before = call.db().find(key, Use::kChange);
  if (before != nullptr ? !is_of_type(call, *before, ValueType::kStream)
                        : !options->mkstream && require_stream(call) == nullptr)
    return;
  StreamGroup made;
  made.entries_read = options->entries_read;
  if (errors::shown(call.arg(4)) == "$") {
    if (before != nullptr) made.last_id = stream_of(*before).last_id();
  } else {
    const auto id = read_stream_id(call, 4);
    if (!id) return;
    made.last_id = *id;
  }
  edit_typed<StreamEditor>(call, key, ValueType::kStream, KeyEvent::kXgroupCreate, [&](StreamEditor& editor) {
    const bool is_new = editor.make().groups().try_emplace(std::string(call.arg(3)), made).second;
    is_new ? call.reply.ok() : call.reply.error("BUSYGROUP Consumer Group name already exists");
    return is_new ? 1U : 0U;
  });
  if (before == nullptr) call.db().tell(key, KeyEvent::kRecounted);
}

constexpr ArgSpec kXgroupCreateId[] = {text_arg("id"), word_arg("new_id", "$")};
constexpr ArgSpec kXgroupCreateArgs[] = {key_arg(), text_arg("groupname"), one_of("id", kXgroupCreateId),
                                         optional(word_arg("mkstream", "MKSTREAM")),
                                         optional(int_arg("entries_read", "ENTRIESREAD"))};
constexpr HistoryEntry kXgroupCreateHistory[] = {{"7.0.0", "The option `ENTRIESREAD`."}};
constexpr CommandSpec kXgroupCreate{
    .name = "CREATE",
    .summary = "Adds a consumer group to a stream.",
    .complexity = "O(1)",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = at_least(5),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kStream,
    .keys = {key_at(2, key_use::kReadWrite | key_use::kInsert)},
    .args = kXgroupCreateArgs,
    .history = kXgroupCreateHistory,
    .handler = xgroup_create,
};

void xgroup_setid(Call& call) {
  const auto options = read_group_options(call, false);
  if (!options) return;
  const Entry* entry = require_stream(call);
  if (entry == nullptr || require_group_of(call, *entry) == nullptr) return;
  const auto id = errors::shown(call.arg(4)) == "$" ? std::optional(stream_of(*entry).last_id())
                                                    : read_any_stream_id(call, 4);
  if (!id) return;
  GroupChange change(call, call.key(2), *entry, call.arg(3));
  change.group().last_id = *id;
  change.group().entries_read = options->entries_read;
  change.count(1, KeyEvent::kXgroupSetid);
  call.reply.ok();
}

constexpr ArgSpec kXgroupSetidArgs[] = {key_arg(), text_arg("groupname"), one_of("id", kXgroupCreateId),
                                        optional(int_arg("entries_read", "ENTRIESREAD"))};
constexpr CommandSpec kXgroupSetid{
    .name = "SETID",
    .summary = "Changes a consumer group's last delivered ID.",
    .complexity = "O(1)",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = at_least(5),
    .flags = flag::kWrite,
    .acl_also = category::kStream,
    .keys = {key_at(2, key_use::kReadWrite | key_use::kUpdate)},
    .args = kXgroupSetidArgs,
    .history = kXgroupCreateHistory,
    .handler = xgroup_setid,
};

void xgroup_destroy(Call& call) {
  const Entry* entry = require_stream(call);
  if (entry == nullptr) return;
  const KeyRef key = call.key(2);
  auto change = call.db().before_change(key, *entry);
  StreamGroups& groups = change.as<Stream>().groups();
  const auto at = groups.find(call.arg(3));
  if (at == groups.end()) return call.reply.integer(0);
  groups.erase(at);
  change.count(1, KeyEvent::kXgroupDestroy);
  call.reply.integer(1);
}

constexpr CommandSpec kXgroupDestroy{
    .name = "DESTROY",
    .summary = "Removes a consumer group.",
    .complexity = "O(N), N being the entries that it has not acknowledged",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = exactly(4),
    .flags = flag::kWrite,
    .acl_also = category::kStream,
    .keys = {key_at(2, key_use::kReadWrite | key_use::kDelete)},
    .args = kGroupArgs,
    .handler = xgroup_destroy,
};

void xgroup_createconsumer(Call& call) {
  const Entry* entry = require_stream(call);
  if (entry == nullptr || require_group_of(call, *entry) == nullptr) return;
  GroupChange change(call, call.key(2), *entry, call.arg(3));
  const bool is_new = change.group().add_consumer(call.arg(4), call.now.wall) != nullptr;
  change.count(is_new ? 1 : 0, KeyEvent::kXgroupCreateconsumer);
  call.reply.integer(is_new ? 1 : 0);
}

constexpr ArgSpec kXgroupCreateconsumerArgs[] = {key_arg(), text_arg("groupname"), text_arg("consumername")};
constexpr CommandSpec kXgroupCreateconsumer{
    .name = "CREATECONSUMER",
    .summary = "Adds a consumer to a group.",
    .complexity = "O(1)",
    .since = "6.2.0",
    .group = Group::kStream,
    .arity = exactly(5),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kStream,
    .keys = {key_at(2, key_use::kReadWrite | key_use::kInsert)},
    .args = kXgroupCreateconsumerArgs,
    .handler = xgroup_createconsumer,
};

void xgroup_delconsumer(Call& call) {
  const Entry* entry = require_stream(call);
  if (entry == nullptr || require_group_of(call, *entry) == nullptr) return;
  GroupChange change(call, call.key(2), *entry, call.arg(3));
  StreamConsumer* consumer = change.group().find_consumer(call.arg(4));
  if (consumer == nullptr || consumer->is_placeholder()) return call.reply.integer(0);
  const std::size_t pending = consumer->pending.size();
  change.group().remove_consumer(*consumer);
  change.count(1, KeyEvent::kXgroupDelconsumer);
  call.reply.integer(static_cast<std::int64_t>(pending));
}

constexpr CommandSpec kXgroupDelconsumer{
    .name = "DELCONSUMER",
    .summary = "Removes a consumer from a group.",
    .complexity = "O(1)",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = exactly(5),
    .flags = flag::kWrite,
    .acl_also = category::kStream,
    .keys = {key_at(2, key_use::kReadWrite | key_use::kDelete)},
    .args = kXgroupCreateconsumerArgs,
    .handler = xgroup_delconsumer,
};

constexpr CommandSpec kXgroupHelp = help_spec("5.0.0", Group::kStream, category::kStream);

constexpr const CommandSpec* kXgroupSubcommands[] = {&kXgroupCreate,      &kXgroupCreateconsumer,
                                                     &kXgroupDelconsumer, &kXgroupDestroy,
                                                     &kXgroupHelp,        &kXgroupSetid};
constexpr CommandSpec kXgroup{
    .name = "XGROUP",
    .summary = "Manages a stream's consumer groups.",
    .complexity = "Depends on the subcommand.",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = at_least(2),
    .subcommands = kXgroupSubcommands,
};

}  // namespace

SpecList stream_group_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kXgroup};
  return kSpecs;
}

}  // namespace skein
