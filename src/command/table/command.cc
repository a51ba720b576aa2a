#include <skein/command/table/command.h>
#include <skein/command/table/spec.h>

#include <algorithm>
#include <bit>
#include <cstring>

#include <skein/base/assert.h>
#include <skein/base/text.h>
#include <skein/command/table/gates.h>
#include <skein/command/table/spec_words.h>

namespace skein {

namespace {

// A name's first sixteen bytes as two words with the letters' case folded. Other bytes of
// command names (digits, `-`, `:`, `_`) survive the fold or are told apart by the full compare.
struct Folded {
  std::uint64_t low = 0;
  std::uint64_t high = 0;
};

Folded fold(std::string_view name) {
  constexpr std::uint64_t kLower = 0x2020202020202020;
  Folded f;
  if (name.size() >= 8) {
    std::memcpy(&f.low, name.data(), 8);
    std::memcpy(&f.high, name.data() + 8, std::min<std::size_t>(name.size() - 8, 8));
  } else if (name.size() >= 4) {
    std::uint32_t a = 0;
    std::uint32_t b = 0;
    std::memcpy(&a, name.data(), 4);
    std::memcpy(&b, name.data() + name.size() - 4, 4);
    f.low = a;
    f.high = b;
  } else {
    for (std::size_t i = 0; i < name.size(); ++i)
      f.low |= std::uint64_t{static_cast<unsigned char>(name[i])} << (8 * i);
  }
  f.low |= kLower;
  f.high |= kLower;
  return f;
}

// Whether a name's folded words tell it from every other text of its size: a letter can
// only come from its two cases, other bytes from several.
bool is_whole(std::string_view called) {
  return called.size() <= 16 &&
         std::all_of(called.begin(), called.end(), [](char c) { return c >= 'a' && c <= 'z'; });
}

std::uint64_t mix(const Folded& f, std::size_t size) {
  std::uint64_t h = (f.low ^ (f.high * 0x9e3779b97f4a7c15) ^ size) * 0xff51afd7ed558ccd;
  return h ^ (h >> 32);
}

// Which gates a command has to pass.
std::uint32_t gates_of(const CommandSpec& spec, std::uint32_t flags) {
  std::uint32_t gates =
      gate::kReplyMode | gate::kOneShot | gate::kReceivesPushes | gate::kImport | gate::kDiscovery;
  const auto has = [&](std::uint32_t f) { return (flags & f) != 0; };
  if (!has(flag::kNoAuth)) gates |= gate::kAuth | gate::kRights;
  if (!spec.traits.runs_in_multi) gates |= gate::kMulti;
  if (!spec.keys.empty() || spec.movable_keys) gates |= gate::kCluster | gate::kFlight;
  if (!spec.traits.never_paused) gates |= gate::kPauseAll;
  if (has(flag::kWrite | flag::kMayReplicate) || spec.traits.updates_cached_value) gates |= gate::kPauseWrite;
  // In a cluster messages are no part of the stream.
  if (has(flag::kWrite | flag::kMayReplicate) && !has(flag::kPubsub)) gates |= gate::kLease;
  if (has(flag::kWrite | flag::kReadOnly)) gates |= gate::kRedirect;
  if (has(flag::kWrite | flag::kReadOnly) || spec.traits.runs_script || spec.traits.reads_by_pattern ||
      spec.traits.reads_libraries)
    gates |= gate::kReadLease;
  if (has(flag::kDenyOom)) gates |= gate::kMemory;
  if (has(flag::kWrite)) gates |= gate::kReadOnly | gate::kDisk | gate::kFewReplicas;
  // The calls of a script are judged one by one.
  const bool only_reads = has(flag::kReadOnly) || (spec.traits.reads_by_pattern && !has(flag::kWrite));
  if ((only_reads && !spec.traits.runs_script) || spec.traits.reads_libraries) gates |= gate::kUnwritten;
  // A fast command without keys, such as DBSIZE, shows no key. On a writable replica, a write can show one.
  const bool shows_keys =
      spec.keys.empty() ? has(flag::kReadOnly) && !has(flag::kFast) : has(flag::kReadOnly | flag::kWrite);
  if (shows_keys && !spec.traits.runs_script) gates |= gate::kNoData;
  if (spec.traits.tells_disk_trouble) gates |= gate::kDisk;
  if (!has(flag::kStale)) gates |= gate::kStale;
  if (!has(flag::kLoading)) gates |= gate::kLoading;
  if (!has(flag::kAllowBusy)) gates |= gate::kBusy;
  if (spec.traits.is_debug) gates |= gate::kDebug;
  if (spec.traits.executes) gates |= gate::kCluster | gate::kFlight | gate::kJudgedByCalls;
  if ((gates & (gate::kCluster | gate::kReadLease)) != 0 || has(flag::kPubsub))
    gates |= gate::kGroup | gate::kOverLimit;
  return gates;
}

std::uint32_t acl_categories(const CommandSpec& spec) {
  std::uint32_t c = spec.acl_also;
  const auto has = [&](std::uint32_t f) { return (spec.flags & f) != 0; };
  if (has(flag::kWrite)) c |= category::kWrite;
  // Reading commands without keys (as scripts' containers) are no @read; redis excludes @scripting.
  if (has(flag::kReadOnly) && (c & category::kScripting) == 0) c |= category::kRead;
  if (has(flag::kAdmin)) c |= category::kAdmin | category::kDangerous;
  if (has(flag::kPubsub)) c |= category::kPubsub;
  // As in Redis, a module command is @fast only if it says so, and is never @slow.
  if (spec.group == Group::kModule) return c;
  if (has(flag::kFast)) c |= category::kFast;
  if (has(flag::kBlocking)) c |= category::kBlocking;
  if ((c & category::kFast) == 0) c |= category::kSlow;
  return c;
}

// The bits of a form's index. The form behind all of these is that of a script which declares nothing.
constexpr std::uint32_t kDeclarable[] = {flag::kWrite, flag::kDenyOom, flag::kStale};
constexpr std::size_t kDeclaredForms = std::size_t{1} << std::size(kDeclarable);

std::vector<Command> forms_of(Command command) {
  command.declared_flags = nullptr;
  std::vector<Command> forms(kDeclaredForms + 1, command);
  for (std::size_t index = 0; index < kDeclaredForms; ++index) {
    std::uint32_t flags = command.flags & ~flag::kMayReplicate;
    for (std::size_t bit = 0; bit < std::size(kDeclarable); ++bit)
      flags = (index >> bit & 1) != 0 ? flags | kDeclarable[bit] : flags & ~kDeclarable[bit];
    forms[index].flags = flags;
    forms[index].gates = gates_of(*command.spec, flags);
  }
  return forms;
}

}  // namespace

const Command& Command::form_of(NodeView& node, std::span<const std::string_view> arguments) const {
  const auto declared = declared_flags(node, arguments);
  if (!declared) return forms[kDeclaredForms];
  std::size_t place = 0;
  for (std::size_t bit = 0; bit < std::size(kDeclarable); ++bit)
    place |= (*declared & kDeclarable[bit]) != 0 ? std::size_t{1} << bit : 0;
  return forms[place];
}

bool Command::is_audited() const {
  const bool is_keyless_write = is(flag::kWrite) && spec->keys.empty() && !spec->movable_keys;
  return (is(flag::kAdmin) || is_keyless_write) && !traits.skips_audit && spec->handler != nullptr;
}

void CommandTable::wrap_audited(Handler wrapper) {
  for (const auto& command : all_) {
    if (command->is_audited()) command->handler = wrapper;
  }
}

CommandTable::CommandTable(std::span<const CommandSpec* const> specs, const Compat& compat) {
  for (const CommandSpec* spec : specs)
    (spec->traits.replication_only ? words_of_primaries_ : top_level_).push_back(add(*spec, nullptr));
  SKEIN_ASSERT(all_.size() <= kMaxCommands);
  for (const auto& [name, arity] : compat.command_arities) {
    const auto found =
        std::ranges::find(all_, name, [](const auto& command) { return std::string_view(command->name); });
    if (found != all_.end()) (*found)->arity = arity;
  }
  rebuild_index();
}

Command* CommandTable::add(const CommandSpec& spec, Command* container) {
  all_.push_back(std::make_unique<Command>());
  Command* command = all_.back().get();
  command->spec = &spec;
  command->handler = spec.handler;
  command->flags = spec.flags;
  command->categories = acl_categories(spec);
  command->traits = spec.traits;
  command->unroutable = spec.unroutable;
  command->arity = spec.arity;
  command->gates = gates_of(spec, spec.flags);
  command->index = static_cast<std::uint16_t>(all_.size() - 1);
  command->changes_connection = spec.traits.changes_connection || (spec.flags & flag::kBlocking) != 0;
  command->container = container;
  command->name = (container != nullptr ? container->name + "|" : "") + to_lower(spec.name);
  command->called = to_lower(spec.name);
  if (spec.group == Group::kModule) {
    command->module = module_of_command(command->name);
    SKEIN_ASSERT(command->module.has_value());
    command->flags |= flag::kModule;
    command->categories |= categories_of(ModuleSet::only(*command->module));
  }
  if (!spec.keys.empty() && !spec.movable_keys) {
    const KeySpec& first = *spec.keys.begin();
    if (first.search == KeySpec::Search::kIndex && first.find == KeySpec::Find::kRange) {
      command->first_key = static_cast<std::uint16_t>(first.index);
      command->first_key_use = first.use;
      command->single_key = spec.keys.size() == 1 && first.last == 0 && spec.names_no_keys == nullptr;
    }
  }
  // A script mostly works on its first key, which is then fetched with the batch.
  if (spec.traits.runs_script) command->first_key = static_cast<std::uint16_t>(spec.keys.begin()->index + 1);
  command->declared_flags = spec.declared_flags;
  if (spec.declared_flags != nullptr) command->forms = forms_of(*command);
  for (const CommandSpec* sub : spec.subcommands) {
    Command* const added = add(*sub, command);
    sub->traits.replication_only ? words_of_primaries_.push_back(added)
                                 : command->subcommands.push_back(added);
  }
  return command;
}

void CommandTable::rebuild_index() {
  const std::size_t size = std::bit_ceil(top_level_.size() * 4 + 16);
  cells_.assign(size, {});
  cell_mask_ = size - 1;
  listed_.clear();
  disabled_.clear();
  for (const Command* command : top_level_) {
    if (command->called.empty()) continue;
    if (!is_enabled(*command)) {
      disabled_.push_back(command);
      continue;
    }
    if (command->is_listed()) listed_.push_back(command);
    const Folded f = fold(command->called);
    std::uint64_t at = mix(f, command->called.size()) & cell_mask_;
    while (cells_[at].command != nullptr) at = (at + 1) & cell_mask_;
    cells_[at] = {f.low, f.high, static_cast<std::uint32_t>(command->called.size()),
                  is_whole(command->called), command};
  }
}

const Command* CommandTable::find(std::string_view name) const {
  const Folded f = fold(name);
  for (std::uint64_t at = mix(f, name.size()) & cell_mask_;; at = (at + 1) & cell_mask_) {
    const Cell& cell = cells_[at];
    if (cell.command == nullptr) return nullptr;
    if (cell.low == f.low && cell.high == f.high && cell.size == name.size() &&
        (cell.whole || equals_ignore_case(name, cell.command->called))) {
      return cell.command;
    }
  }
}

void CommandTable::enable_modules(ModuleSet modules) {
  if (modules == enabled_modules_) return;
  enabled_modules_ = modules;
  rebuild_index();
}

const Command* CommandTable::find_disabled(std::string_view name) const {
  const auto found = std::ranges::find_if(disabled_, [&](const Command* command) {
    return command->called.size() == name.size() && equals_ignore_case(command->called, name);
  });
  return found == disabled_.end() ? nullptr : *found;
}

const Command* CommandTable::find_sub(const Command& container, std::string_view name) {
  for (const Command* sub : container.subcommands) {
    if (sub->called.size() == name.size() && equals_ignore_case(sub->called, name)) return sub;
  }
  return nullptr;
}

const Command* CommandTable::within(const Command* command, std::span<const std::string_view> arguments) {
  if (command == nullptr || command->subcommands.empty() || arguments.size() < 2) return command;
  return find_sub(*command, arguments[1]);
}

const Command* CommandTable::resolve_original(std::span<const std::string_view> arguments) const {
  const Command* command = find(arguments[0]);
  if (command == nullptr) command = find_disabled(arguments[0]);
  if (command == nullptr) {
    const auto known = std::find_if(renamed_.begin(), renamed_.end(), [&](const Command* c) {
      return equals_ignore_case(c->name, arguments[0]);
    });
    if (known == renamed_.end()) return find_word_of_primaries(nullptr, arguments[0]);
    command = *known;
  }
  if (const Command* const meant = within(command, arguments);
      meant != nullptr && !meant->traits.differs_in_stream)
    return meant;
  // Such words may have steps of their own: CLUSTER SYNCSLOTS CONF ASM-TASK.
  for (std::size_t at = 1; command != nullptr && !command->spec->subcommands.empty(); ++at)
    command = at < arguments.size() ? find_word_of_primaries(command, arguments[at]) : nullptr;
  return command;
}

const Command* CommandTable::find_word_of_primaries(const Command* container, std::string_view name) const {
  for (const Command* word : words_of_primaries_) {
    if (word->container == container && equals_ignore_case(word->called, name)) return word;
  }
  return nullptr;
}

const Command* CommandTable::find_full(std::string_view full_name) const {
  const std::size_t bar = full_name.find('|');
  const Command* command = find(full_name.substr(0, bar));
  if (bar == std::string_view::npos || command == nullptr) return command;
  return find_sub(*command, full_name.substr(bar + 1));
}

Result<void> CommandTable::rename(std::string_view name, std::string_view to) {
  const Command* found = find(name);
  if (found == nullptr) return Error("No such command in rename-command");
  if (!to.empty() && find(to) != nullptr) return Error("Target command name already exists");
  const auto at = std::find_if(all_.begin(), all_.end(), [&](const auto& c) { return c.get() == found; });
  (*at)->called = to_lower(to);
  std::erase(renamed_, found);
  if (found->called != found->name) renamed_.push_back(found);
  rebuild_index();
  return {};
}

}  // namespace skein
