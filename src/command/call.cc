#include <skein/command/call.h>

#include <skein/base/text.h>
#include <skein/command/node_facts.h>
#include <skein/session/waiting_room.h>

namespace skein {

void tell_owed_removals(KeyspaceContext& context, EffectSink& effects) {
  auto& owed = context.owed.removals;
  if (owed.empty()) [[likely]]
    return;
  std::vector<std::string_view> words;
  for (const auto& [db, command, key, fields] : owed) {
    words.assign({command, key});
    words.insert(words.end(), fields.begin(), fields.end());
    effects.add_removal(db, words);
  }
  owed.clear();
}

std::optional<std::int64_t> Call::integer(std::size_t position, std::string_view refusal) {
  const auto value = parse_int64(arguments[position]);
  if (!value) reply.error(refusal);
  return value;
}

bool Call::is_word(std::size_t position, std::string_view word) const {
  return equals_ignore_case(arguments[position], word);
}

void Call::propagate(std::span<const std::string_view> effect) {
  propagated = true;
  if (effects == nullptr) return;
  tell_owed_removals(keyspace.context(), *effects);
  effects->add(session.db, effect);
}

void Call::tell_replicas() {
  propagated = true;
  if (effects == nullptr) return;
  tell_owed_removals(keyspace.context(), *effects);
  effects->add_for_replicas(session.db, arguments);
}

SuspendedCall& Call::suspend(SuspendReason reason) {
  suspended = true;
  return node.waiting.admit(session, reason, command, arguments);
}

void Call::yield_to_long_call() {
  if (!node.facts.busy_refusal.empty()) return reply.error(node.facts.busy_refusal);
  suspend(SuspendReason::kBusy);
}

}  // namespace skein
