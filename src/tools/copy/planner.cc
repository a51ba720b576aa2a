#include "planner.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/builtin_modules.h>
#include <skein/base/clock.h>

#include "differences.h"
#include "find_workers.h"
#include "preflight.h"
#include "survey.h"

namespace skein::copy {

namespace {

using Topic = Plan::Topic;

std::string describe_end(const LiveShard& first, const NodeStatus& status, std::size_t shards) {
  const std::string shape = !first.config_epoch.empty() ? "a cluster of " + counted(shards, "shard", "shards")
                            : !first.node_id.empty()    ? "a replica group"
                                                        : "standalone";
  return fmt::format("{}, {}, {}", name_of(first), status.product, shape);
}

std::string describe_clients(const std::vector<ClientConnection>& connections) {
  std::set<std::string> hosts;
  std::set<int> databases;
  for (const ClientConnection& connection : connections) {
    hosts.insert(connection.address.substr(0, connection.address.rfind(':')));
    databases.insert(connection.db);
  }
  if (connections.empty()) return "No other client is connected now";
  return fmt::format("{} connected now, from {}, to {} {}",
                     counted(connections.size(), "client is", "clients are"),
                     list_some({hosts.begin(), hosts.end()}, 10),
                     databases.size() == 1 ? "database" : "databases", fmt::join(databases, ", "));
}

class Planner {
 public:
  Planner(Context& context, Source& source, Target& target, Fence& fence, ChangeFeed& feed)
      : context_(context),
        options_(context.options),
        source_(source),
        target_(target),
        fence_(fence),
        feed_(feed) {}

  Result<Plan> run() {
    // The clients are listed before the fence opens its connections.
    for (const auto step :
         {&Planner::check_requirements, &Planner::compare_ends, &Planner::list_clients, &Planner::check_data,
          &Planner::check_foreign_types, &Planner::check_types, &Planner::check_fence}) {
      if (auto done = collect((this->*step)()); !done) return done.error();
    }
    describe_method();
    for (std::string& warning : context_.console.release_warnings())
      plan_.add(Topic::kNote, std::move(warning));
    return std::move(plan_);
  }

 private:
  // Turns an error that a retry would not remove into an obstacle.
  Result<void> collect(const Result<void>& checked) {
    if (checked || context_.console.is_interrupted()) return checked;
    if (!context_.console.take_failure() && !is_permanent(checked.error())) return checked;
    plan_.add_obstacle(checked.error().message());
    return {};
  }

  Result<void> check_requirements() {
    for (const Check& check : list_first_checks(context_, source_, target_)) {
      if (auto collected = collect(check()); !collected) return collected;
    }
    // A real copy waits for such a target, because the cause may pass.
    const auto refusal = find_write_refusal(target_);
    if (!refusal) return refusal.error();
    if (!refusal->empty() && options_.is_dry_run) plan_.add_obstacle(*refusal);
    if (!refusal->empty() && !options_.is_dry_run) plan_.add(Topic::kNote, *refusal);
    if (!source_.is_tracked() && !options_.cuts_over_at_once)
      plan_.add_obstacle(source_.tracking_refusal() +
                             ". The source does not report its changes. Allow that command",
                         "stop the writers and use --cutover");
    return {};
  }

  Result<void> compare_ends() {
    const SourceNode& from = source_.nodes().front();
    const Target::Node& to = target_.nodes().front();
    plan_.add(Topic::kSource, describe_end(from.shard(), from.status(), source_.nodes().size()));
    plan_.add(Topic::kTarget, describe_end(to.writer.link().shard(), to.status, target_.nodes().size()));
    // The statuses are read again, so that little time lies between the two clock readings.
    Result<void> done = collect(source_.refresh(LayoutCheck::kSlots));
    if (done) done = collect(target_.refresh(LayoutCheck::kSlots));
    return done ? find_differences(context_, source_, target_, plan_) : done;
  }

  Result<void> list_clients() {
    const auto connections = list_connections(source_);
    if (!connections) return connections.error();
    if (!*connections)
      plan_.add(Topic::kUnchecked,
                "the clients, because the source refuses CLIENT LIST. The cutover may miss busy job workers");
    plan_.add(Topic::kFence,
              !options_.fences
                  ? "none, so the source keeps accepting writes after the cutover"
                  : "from the cutover on, every client's writes get NOREPLICAS, in all databases" +
                        (*connections ? ". " + describe_clients(**connections) : ""));
    if (source_.count_calls(is_pop) > 0)
      plan_.add(Topic::kWorkers,
                "the source has run pop commands, so it may have job workers, which hold up the cutover");
    return {};
  }

  // Limits the load as the scan does, and receives signals.
  Result<void> pace(std::size_t keys) {
    static_cast<void>(feed_.take(SIZE_MAX));
    if (options_.keys_per_second)
      resumes_at_ =
          std::max(resumes_at_ + std::chrono::microseconds(keys * 1'000'000 / *options_.keys_per_second),
                   read_boot_clock());
    const MonoTime now = context_.healthy_at = read_boot_clock();
    if (now - began_at_ > seconds{2} && !std::exchange(has_announced_survey_, true))
      print_line("Reading the source's keys for the plan");
    return context_.console.wait(
        std::max(std::chrono::ceil<milliseconds>(resumes_at_ - now), milliseconds{0}));
  }

  [[nodiscard]] std::vector<Capacity> list_capacities() const {
    std::vector<Capacity> shards;
    for (const Target::Node& node : target_.nodes())
      shards.push_back({node.status.capacity, node.writer.link().shard().slots.count()});
    return shards;
  }

  [[nodiscard]] SurveyJob survey_job() {
    return {context_, source_,
            [this](std::uint64_t bytes) {
              return decide_fit(bytes, 0, list_capacities()) == Fit::kMayNotFit;
            },
            [this](std::size_t keys) { return pace(keys); }};
  }

  Result<void> check_data() {
    const auto survey = survey_keys(survey_job());
    if (!survey) return survey.error();
    survey_ = *survey;
    const Selection& selection = context_.selection;
    const bool is_selective = selection.has_filters() || !options_.source_dbs.empty();
    plan_.add(Topic::kData,
              fmt::format("{}, about {}{}{}", counted(survey_.keys, "key", "keys"), show_bytes(survey_.bytes),
                          is_selective ? ", selected by " + selection.text() : "",
                          options_.source_dbs.empty() ? "" : ", into database 0"));
    if (const auto others = source_.list_other_databases(); !others.empty())
      plan_.add(Topic::kData, fmt::format("these databases of the source have keys, and are not copied: {}",
                                          fmt::join(others, ", ")));
    if (survey_.filtered_keys > 0) {
      context_.leaves_keys = true;
      plan_.add(Topic::kData,
                "the filters leave " + counted(survey_.filtered_keys, "key", "keys") + " behind");
    }
    if (!survey_.collision.empty()) plan_.add_obstacle(survey_.collision);
    check_fit();
    return {};
  }

  void check_fit() {
    const std::vector<Capacity> shards = list_capacities();
    std::uint64_t sum = 0;
    for (const Capacity& shard : shards) sum += shard.bytes == UINT64_MAX ? 0 : shard.bytes;
    const std::string limit =
        fmt::format("the target's maxmemory, which leaves {} for keys", show_bytes(sum));
    switch (decide_fit(survey_.bytes, survey_.least_bytes, shards)) {
      case Fit::kNoLimit:
        return plan_.add(Topic::kMemory,
                         "the target has no maxmemory, so the keys fit if its hosts have that much memory");
      case Fit::kFits: return plan_.add(Topic::kMemory, "the keys fit " + limit);
      case Fit::kMayNotFit:
        return plan_.add(Topic::kMemory,
                         "the keys may not fit " + limit + ". The copy fails if a node becomes full");
      case Fit::kDoesNotFit:
        plan_.add(Topic::kMemory, "the keys do not fit " + limit);
        return plan_.add_obstacle(fmt::format(
            "the keys need at least {}, and do not fit {}. Raise it, or leave keys behind with --exclude",
            show_bytes(survey_.least_bytes), limit));
    }
  }

  // Looking up the type of each key takes long, so this happens only if a command may have created such a
  // key.
  Result<void> check_foreign_types() {
    const auto is_foreign_write = [&](const std::string& name) {
      return context_.kinds[name].is_foreign && context_.kinds[name].is_write;
    };
    if (source_.count_calls(is_foreign_write) == 0) return {};
    const auto key = find_foreign_key(survey_job());
    if (!key) return key.error();
    if (!key->empty())
      plan_.add_obstacle(*key +
                         ", which cannot be copied. Delete such keys, or leave them behind with --exclude");
    return {};
  }

  // Looks for values that the target cannot store.
  Result<void> check_types() {
    const auto is_unknown = [](const Result<Reply>& reply) {
      return !reply && mentions(reply.error(), "unknown command") &&
             !mentions(reply.error(), "builtin-modules");
    };
    ShardLink& link = target_.nodes().front().writer.link();
    for (const BuiltinModule& module : kBuiltinModules) {
      if (!is_unknown(link.call({module.probe_command})) ||
          is_unknown(source_.nodes().front().call({module.probe_command})))
        continue;
      const auto key = find_key_of_type(survey_job(), module.type_name);
      if (!key && !is_permanent(key.error())) return key.error();
      if (!key) plan_.add(Topic::kUnchecked, fmt::format("the {}: {}", module.values, key.error().message()));
      if (key && *key)
        plan_.add_obstacle(
            fmt::format("key {}: {} cannot load the source's {}. Upgrade that server, or use --exclude",
                        show_key(**key), name_of(link.shard()), module.values));
    }
    if (!source_.has_expiring_fields() || !is_unknown(link.call({"HPEXPIREAT"}))) return {};
    const std::string text = "the source has hash fields with TTLs, which the target cannot store";
    context_.selection.has_filters() ? plan_.add(Topic::kNote, text) : plan_.add_obstacle(text);
    return {};
  }

  Result<void> check_fence() {
    if (!options_.fences) {
      if (!context_.marker.unfenced.empty())
        plan_.add(
            Topic::kNote,
            "if the interrupted copy has fenced the source, it stays fenced. Use --fence to lift that fence during the scan");
      return {};
    }
    context_.leaves_keys = context_.leaves_keys || feed_.has_skipped_names();
    constexpr const char* kAdvice = "omit --fence and stop the writers yourself";
    if (const std::string cause = find_stopped_bystanders(context_); !cause.empty())
      plan_.add_obstacle(cause);
    if (const std::string cause = find_unfenced_scripts(source_); !cause.empty())
      plan_.add_obstacle(cause + ". Upgrade it to Redis 7.0", kAdvice);
    auto able = fence_.prepare(source_);
    if (able) able = fence_.rehearse();
    // A managed service may have CONFIG, but hide the directive.
    if (able || (!is_permanent(able.error()) && !mentions(able.error(), "CONFIG GET does not show")))
      return able;
    plan_.add_obstacle(able.error().message() + ". The source cannot be fenced. Allow that command", kAdvice);
    return {};
  }

  void describe_method() {
    if (!source_.is_tracked()) {
      // These rates are a third of those on loopback.
      const std::uint64_t keys_per_second =
          std::min<std::uint64_t>(options_.keys_per_second.value_or(UINT64_MAX), 100'000);
      const std::uint64_t time = 3 + survey_.keys / keys_per_second + survey_.bytes / 100'000'000;
      plan_.add(
          Topic::kMethod,
          "one scan, because the source refuses CLIENT TRACKING. A write to any key during the scan fails the copy");
      plan_.add(Topic::kPause, fmt::format("the whole scan, which takes about {} s on a fast network", time));
    } else {
      plan_.add(Topic::kMethod, "scan the keys, follow their changes, and cut over " +
                                    std::string(options_.cuts_over_at_once ? "at once" : "on request"));
      plan_.add(Topic::kPause,
                fmt::format(
                    "about {}, plus the time to switch the clients. Large keys that keep changing add to it",
                    options_.fences ? "a second" : "3 s from the last write"));
    }
    const auto lacks = [&](bool Abilities::* ability) {
      return std::ranges::any_of(source_.nodes(),
                                 [&](const SourceNode& node) { return !(node.abilities().*ability); });
    };
    if (lacks(&Abilities::has_memory_usage))
      plan_.add(Topic::kMethod, "sizes are estimated from lengths, because the source refuses MEMORY USAGE");
    if (lacks(&Abilities::has_expiry_times))
      plan_.add(
          Topic::kMethod,
          "expiry times can differ by milliseconds, and a stream's entries-added becomes its length, because Redis 6.2 shows neither");
  }

  Context& context_;
  const CopyOptions& options_;
  Source& source_;
  Target& target_;
  Fence& fence_;
  ChangeFeed& feed_;
  Plan plan_;
  Survey survey_;
  MonoTime began_at_ = read_boot_clock();
  MonoTime resumes_at_ = began_at_;
  bool has_announced_survey_ = false;
};

}  // namespace

Result<Plan> make_plan(Context& context, Source& source, Target& target, Fence& fence, ChangeFeed& feed) {
  return Planner(context, source, target, fence, feed).run();
}

}  // namespace skein::copy
