#include "find_workers.h"

namespace skein::copy {

namespace {

// A Sidekiq process whose threads are all busy may have reused each connection for another command than the
// pop. It is still a member of this set until it exits, and renews the TTL of the hash with that member's
// name every 5 or 10 s.
constexpr std::string_view kSidekiqProcesses = "processes";

Result<void> find_heartbeats(SourceNode& node, int db, std::vector<std::string>& found) {
  constexpr std::int64_t kFullTtlMillis = 60'000;
  constexpr std::int64_t kLongestPauseMillis = 12'000;
  // An error reply means that another application uses these names.
  const auto page = node.ask_unchecked(db, {{"SSCAN", kSidekiqProcesses, "0", "COUNT", "1000"}});
  if (!page) return page.error();
  if (page->front().parts.size() != 2) return {};
  const std::vector<Reply>& processes = page->front().parts[1].parts;
  std::vector<BlockingClient::Words> commands;
  for (const Reply& process : processes) {
    commands.push_back({"PTTL", process.text});
    commands.push_back({"HEXISTS", process.text, "beat"});
  }
  const auto replies = node.ask_unchecked(db, commands);
  if (!replies) return replies.error();
  for (std::size_t i = 0; i < processes.size(); ++i) {
    const std::int64_t age = kFullTtlMillis - (*replies)[2 * i].number;
    if (age >= 0 && age < kLongestPauseMillis && (*replies)[2 * i + 1].number == 1)
      found.push_back(show_key(processes[i].text));
  }
  return {};
}

// Adds the connections and heartbeats of the workers that a cutover would disturb. Without a fence, those in
// other databases are left out. Returns false if the source refuses CLIENT LIST.
Result<bool> find_workers(const Context& context, Source& source, WorkerSigns::Observation& found) {
  const auto is_disturbed = [&](int db) {
    return context.options.fences || context.selection.has_database(db);
  };
  SourceNode& node = source.nodes()[source.owner_of(kSidekiqProcesses)];
  for (const auto& database : node.status().databases) {
    if (!is_disturbed(database.first)) continue;
    if (!context.options.fences && !context.selection.has_key(kSidekiqProcesses)) continue;
    if (auto asked = find_heartbeats(node, database.first, found.heartbeats); !asked) return asked.error();
  }
  const auto connections = list_connections(source);
  if (!connections) return connections.error();
  if (!*connections) return false;
  for (const ClientConnection& connection : **connections) {
    if (std::string text = describe_worker(connection); !text.empty() && is_disturbed(connection.db))
      found.connections.push_back(std::move(text));
  }
  return true;
}

}  // namespace

Result<std::optional<std::vector<ClientConnection>>> list_connections(Source& source) {
  std::optional<std::vector<ClientConnection>> all{std::in_place};
  for (SourceNode& node : source.nodes()) {
    const auto list = node.call({"CLIENT", "LIST"});
    if (!list && is_permanent(list.error())) return decltype(all)();
    if (!list) return list.error();
    for (ClientConnection& connection : parse_client_list(list->text)) all->push_back(std::move(connection));
  }
  return all;
}

Result<void> observe_workers(Context& context, Source& source, bool looks_closely, MonoTime now) {
  WorkerSigns::Observation found{.pops = source.list_calls(is_pop),
                                 .has_blocked_clients = source.has_blocked_clients()};
  context.console.note_pops(source.count_calls(is_pop) > 0 || found.has_blocked_clients);
  if (looks_closely) {
    const auto has_list = find_workers(context, source, found);
    if (!has_list) return has_list.error();
    if (!*has_list)
      context.console.warn_once("the source refuses CLIENT LIST, so the cutover may miss busy job workers");
    // Pops that change no selected key belong to an application that stays at the source.
    found.ignores_totals = *has_list && !context.options.fences && context.leaves_keys &&
                           !context.writers.has_key_changed_within(WorkerSigns::kQuietTime);
  }
  context.workers.observe(std::move(found), now);
  return {};
}

}  // namespace skein::copy
