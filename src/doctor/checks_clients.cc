// What keeps clients waiting, or does not let them in.
#include <fmt/format.h>

#include "checks.h"

namespace skein::doctor {

namespace {

std::int64_t whole_seconds(milliseconds span) { return std::chrono::ceil<seconds>(span).count(); }

std::optional<Complaint> full_of_clients(const NodeCondition& node) {
  if (node.max_clients == 0) return std::nullopt;
  return Complaint{
      fmt::format("no further client is let in: maxclients is {}", node.max_clients),
      "CONFIG SET maxclients to more; CLIENT LIST shows who is connected and idle, and CONFIG SET "
      "timeout ends idle connections"};
}

std::optional<Complaint> other_hosts_refused(const NodeCondition& node) {
  if (node.strangers_refused == 0) return std::nullopt;
  return Complaint{
      fmt::format("{} connections of other hosts were refused (DENIED): protected-mode is on, and "
                  "there is no password",
                  node.strangers_refused),
      "CONFIG SET requirepass, and masterauth with it; or CONFIG SET protected-mode no where only "
      "friends reach this port"};
}

std::optional<Complaint> idle_requirepass(const NodeCondition& node) {
  if (!node.is_requirepass_idle) return std::nullopt;
  return Complaint{
      "requirepass is set and has no effect: the rules of the default user hold, and do not have this password",
      "ACL GETUSER default shows them. ACL SETUSER default resetpass >password, then ACL SAVE or CONFIG REWRITE; or take requirepass out of the configuration"};
}

std::optional<Complaint> loading(const NodeCondition& node) {
  if (!node.loading_percent) return std::nullopt;
  return Complaint{fmt::format("data is being loaded, {} % so far, and clients get LOADING",
                               *node.loading_percent),
                   "none needed: it ends by itself; INFO persistence has loading_eta_seconds"};
}

std::optional<Complaint> paused(const NodeCondition& node) {
  if (!node.pause) return std::nullopt;
  return Complaint{fmt::format("{} wait for {} s more: CLIENT PAUSE",
                               node.pause->of_all ? "all commands" : "writes",
                               whole_seconds(node.pause->left)),
                   "CLIENT UNPAUSE"};
}

std::optional<Complaint> slow_script(const NodeCondition& node) {
  // A node that is kept busy by short scripts is nearly always inside one.
  constexpr milliseconds kSlow{100};
  if (!node.script || (node.script->runs_for < kSlow && !node.script->refuses)) return std::nullopt;
  const NodeCondition::Script& script = *node.script;
  const std::string text =
      fmt::format("the script {} of {} has run for {} ms, and other clients {}", script.name, script.client,
                  script.runs_for.count(), script.refuses ? "get BUSY" : "wait");
  if (!script.has_written) return Complaint{text, script.kill_command};
  const std::string_view handover = node.replicas == 0 ? ""
                                    : node.in_cluster
                                        ? "CLUSTER FAILOVER at a replica, then "
                                        : "SENTINEL FAILOVER, or REPLICAOF NO ONE at a replica, then ";
  return Complaint{
      text + "; it has written, and cannot be killed",
      fmt::format(
          "wait for its end, or {}SHUTDOWN NOSAVE: no replica and no file has any of its writes. Without an AOF or a failover, that also loses all writes since the last snapshot",
          handover)};
}

std::optional<Complaint> failing_over(const NodeCondition& node) {
  if (!node.is_failing_over) return std::nullopt;
  return Complaint{"writes wait for FAILOVER, and that for a replica which has everything",
                   "see INFO replication for how far replicas are; FAILOVER ABORT lets writes go on"};
}

std::optional<Complaint> ending(const NodeCondition& node) {
  if (!node.ends_within) return std::nullopt;
  return Complaint{
      fmt::format("this server is shutting down, and writes wait: its replicas have {} s more to "
                  "get everything",
                  whole_seconds(*node.ends_within)),
      "SHUTDOWN ABORT lets writes go on, SHUTDOWN NOW ends without the replicas"};
}

std::optional<Complaint> end_refused(const NodeCondition& node) {
  if (!node.end_refused_before) return std::nullopt;
  return Complaint{
      fmt::format("a shutdown was refused {} s ago, since the data could not be saved",
                  whole_seconds(*node.end_refused_before)),
      "the log says what failed; mend that and stop it again. SHUTDOWN NOSAVE, or SHUTDOWN FORCE, "
      "ends it without the save, and loses the writes that are only in memory"};
}

constexpr Check kClientChecks[] = {
    {"kFullOfClients", Severity::kCritical, full_of_clients},
    {"kOtherHostsRefused", Severity::kWarning, other_hosts_refused},
    {"kRequirepassIdle", Severity::kWarning, idle_requirepass},
    {"kLoading", Severity::kWarning, loading},
    {"kPaused", Severity::kWarning, paused},
    {"kSlowScript", Severity::kCritical, slow_script},
    {"kFailingOver", Severity::kWarning, failing_over},
    {"kEnding", Severity::kWarning, ending},
    {"kEndRefused", Severity::kWarning, end_refused},
};

}  // namespace

std::span<const Check> client_checks() { return kClientChecks; }

}  // namespace skein::doctor
