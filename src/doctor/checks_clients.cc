// DOCTOR checks for conditions that block or reject clients.
#include <fmt/format.h>

#include "checks.h"

namespace skein::doctor {

namespace {

std::int64_t whole_seconds(milliseconds span) { return std::chrono::ceil<seconds>(span).count(); }

std::optional<Complaint> full_of_clients(const NodeCondition& node) {
  if (node.max_clients == 0) return std::nullopt;
  return Complaint{
      fmt::format("new connections are refused: maxclients is {}", node.max_clients),
      "raise the limit with CONFIG SET maxclients, or find idle connections with CLIENT LIST; CONFIG SET "
      "timeout closes them automatically"};
}

std::optional<Complaint> other_hosts_refused(const NodeCondition& node) {
  if (node.strangers_refused == 0) return std::nullopt;
  return Complaint{
      fmt::format("{} connections from other hosts were refused (DENIED): protected-mode is on and no "
                  "password is set",
                  node.strangers_refused),
      "CONFIG SET requirepass and masterauth; or CONFIG SET protected-mode no if only trusted hosts can "
      "reach this port"};
}

std::optional<Complaint> idle_requirepass(const NodeCondition& node) {
  if (!node.is_requirepass_idle) return std::nullopt;
  return Complaint{
      "requirepass is set but has no effect: the default user's ACL rules override it and lack this password",
      "check ACL GETUSER default. Run ACL SETUSER default resetpass >password, then ACL SAVE or CONFIG "
      "REWRITE; or remove requirepass from the configuration"};
}

std::optional<Complaint> loading(const NodeCondition& node) {
  if (!node.loading_percent) return std::nullopt;
  return Complaint{fmt::format("data is being loaded, {} % so far, and clients get LOADING",
                               *node.loading_percent),
                   "none: wait for loading to finish; see loading_eta_seconds in INFO persistence"};
}

std::optional<Complaint> paused(const NodeCondition& node) {
  if (!node.pause) return std::nullopt;
  return Complaint{fmt::format("{} are blocked for another {} s by CLIENT PAUSE",
                               node.pause->of_all ? "all commands" : "writes",
                               whole_seconds(node.pause->left)),
                   "CLIENT UNPAUSE"};
}

std::optional<Complaint> slow_script(const NodeCondition& node) {
  // Short scripts are not reported, because a busy node is nearly always running one.
  constexpr milliseconds kSlow{100};
  if (!node.script || (node.script->runs_for < kSlow && !node.script->refuses)) return std::nullopt;
  const NodeCondition::Script& script = *node.script;
  const std::string text =
      fmt::format("the script {} from client {} has run for {} ms, and other clients {}", script.name,
                  script.client, script.runs_for.count(), script.refuses ? "get BUSY" : "wait");
  if (!script.has_written) return Complaint{text, script.kill_command};
  const std::string_view handover = node.replicas == 0 ? ""
                                    : node.in_cluster
                                        ? "CLUSTER FAILOVER at a replica, then "
                                        : "SENTINEL FAILOVER, or REPLICAOF NO ONE at a replica, then ";
  return Complaint{
      text + "; it has written, and cannot be killed",
      fmt::format(
          "wait for it to finish, or run {}SHUTDOWN NOSAVE: its writes have not been replicated or "
          "persisted. Without an AOF or a failover, that also loses all writes since the last snapshot",
          handover)};
}

std::optional<Complaint> failing_over(const NodeCondition& node) {
  if (!node.is_failing_over) return std::nullopt;
  return Complaint{"writes are paused while FAILOVER waits for a replica to catch up",
                   "check the replica offsets in INFO replication; FAILOVER ABORT resumes writes"};
}

std::optional<Complaint> ending(const NodeCondition& node) {
  if (!node.ends_within) return std::nullopt;
  return Complaint{
      fmt::format("this server is shutting down: writes are paused for up to {} s more while replicas catch "
                  "up",
                  whole_seconds(*node.ends_within)),
      "SHUTDOWN ABORT resumes writes; SHUTDOWN NOW exits without waiting for replicas"};
}

std::optional<Complaint> end_refused(const NodeCondition& node) {
  if (!node.end_refused_before) return std::nullopt;
  return Complaint{
      fmt::format("a shutdown was refused {} s ago, since the data could not be saved",
                  whole_seconds(*node.end_refused_before)),
      "fix the error shown in the log and shut down again. SHUTDOWN NOSAVE or SHUTDOWN FORCE exits without "
      "the save, and loses the writes that are only in memory"};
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
