#include <skein/commands/table.h>

#include <algorithm>
#include <deque>
#include <iterator>

#include <skein/base/builtin_modules.h>
#include <skein/command/table/spec_list.h>
#include <skein/commands/bitmaps/specs.h>
#include <skein/commands/cluster/specs.h>
#include <skein/commands/connection/specs.h>
#include <skein/commands/debug/specs.h>
#include <skein/commands/geo/specs.h>
#include <skein/commands/hashes/specs.h>
#include <skein/commands/hyperloglogs/specs.h>
#include <skein/commands/introspection/specs.h>
#include <skein/commands/keys/specs.h>
#include <skein/commands/lists/specs.h>
#include <skein/commands/pubsub/specs.h>
#include <skein/commands/replication/specs.h>
#include <skein/commands/reports/specs.h>
#include <skein/commands/scripting/specs.h>
#include <skein/commands/sentinel/specs.h>
#include <skein/commands/server/specs.h>
#include <skein/commands/sets/specs.h>
#include <skein/commands/streams/specs.h>
#include <skein/commands/strings/specs.h>
#include <skein/commands/transactions/specs.h>
#include <skein/commands/transfer/specs.h>
#include <skein/commands/zsets/specs.h>

namespace skein {

std::span<const CommandSpec* const> all_command_specs() {
  static const auto of_modules = [] {
    std::vector<const CommandSpec*> specs;
    for (const auto commands : registered(&ModuleRegistration::commands)) {
      std::ranges::copy(commands(), std::back_inserter(specs));
    }
    return specs;
  }();
  static const auto all = joined({string_commands(),        hash_commands(),
                                  set_commands(),           list_commands(),
                                  zset_commands(),          stream_commands(),
                                  bitmap_commands(),        hyperloglog_commands(),
                                  geo_commands(),           key_commands(),
                                  dump_commands(),          migrate_commands(),
                                  connection_commands(),    transaction_commands(),
                                  pubsub_commands(),        server_commands(),
                                  debug_commands(),         report_commands(),
                                  introspection_commands(), cluster_commands(),
                                  replicaof_commands(),     replication_stream_commands(),
                                  role_commands(),          persistence_commands(),
                                  scripting_commands(),     of_modules});
  return all;
}

std::span<const CommandSpec* const> all_sentinel_specs() {
  static const auto all = [] {
    std::vector<const CommandSpec*> specs = joined({sentinel_commands()});
    const auto servers = all_command_specs();
    std::copy_if(servers.begin(), servers.end(), std::back_inserter(specs),
                 [](const CommandSpec* spec) { return spec->traits.in_sentinel; });
    return specs;
  }();
  return all;
}

namespace {

// Owns copies of the specs that discovery_commands() names.
class DiscoverySpecs {
 public:
  // If several specs have the same name, the first one is selected.
  SpecList select(SpecList from, const std::string& prefix) {
    std::vector<const CommandSpec*>& selected = lists_.emplace_back();
    for (const DiscoveryCommand& wanted : discovery_commands()) {
      if (!wanted.name.starts_with(prefix)) continue;
      const auto found = std::ranges::find(from, wanted.name.substr(prefix.size()), &CommandSpec::name);
      if (found == from.end()) continue;
      CommandSpec& copy = specs_.emplace_back(**found);
      if (wanted.handler != nullptr) copy.handler = wanted.handler;
      copy.subcommands = select(copy.subcommands, std::string(wanted.name) + " ");
      selected.push_back(&copy);
    }
    return selected;
  }

 private:
  std::deque<CommandSpec> specs_;
  std::deque<std::vector<const CommandSpec*>> lists_;
};

}  // namespace

std::span<const CommandSpec* const> all_discovery_specs() {
  static DiscoverySpecs storage;
  static const SpecList all = storage.select(joined({sentinel_commands(), all_command_specs()}), "");
  return all;
}

}  // namespace skein
