// DOCTOR checks for conditions that block or reject clients.
#include <fmt/format.h>

#include "checks.h"

namespace skein::doctor {

namespace {

std::int64_t whole_seconds(milliseconds span) { return std::chrono::ceil<seconds>(span).count(); }

std::optional<Problem> full_of_clients(const NodeCondition& node) {
  if (node.max_clients == 0) return std::nullopt;
  return Problem{
      fmt::format("new connections are refused: maxclients is {}", node.max_clients),
      "raise the limit with CONFIG SET maxclients, or find idle connections with CLIENT LIST; CONFIG SET "
      "timeout closes them automatically"};
}

std::optional<Problem> other_hosts_refused(const NodeCondition& node) {
  if (node.protected_mode_refusals == 0) return std::nullopt;
  return Problem{
      fmt::format("{} connections from other hosts were refused (DENIED): protected-mode is on and no "
                  "password is set",
                  node.protected_mode_refusals),
      "CONFIG SET requirepass; or CONFIG SET protected-mode no if only trusted hosts can "
      "reach this port"};
}

std::optional<Problem> unused_requirepass(const NodeCondition& node) {
  if (!node.is_requirepass_unused) return std::nullopt;
  return Problem{
      "requirepass is set but has no effect: the default user's ACL rules override it and lack this password",
      "check ACL GETUSER default. Run ACL SETUSER default resetpass >password, then ACL SAVE or CONFIG "
      "REWRITE; or remove requirepass from the configuration"};
}

std::optional<Problem> loading(const NodeCondition& node) {
  if (node.recovers_from && node.recovers_from->empty()) {
    return Problem{
        "clients get LOADING: this primary has crashed, and is recovering the writes of its replicas",
        "none: it waits only a few seconds for them; see crash_recovery in INFO persistence"};
  }
  if (node.recovers_from) {
    return Problem{
        "clients get LOADING: this primary has crashed, and is copying the dataset of replica " +
            *node.recovers_from,
        "none: wait for the copy to finish. To serve without the replica's later writes, stop that replica"};
  }
  if (!node.loading_percent) return std::nullopt;
  return Problem{fmt::format("data is being loaded, {} % so far, and clients get LOADING",
                             *node.loading_percent),
                 "none: wait for loading to finish; see loading_eta_seconds in INFO persistence"};
}

std::optional<Problem> paused(const NodeCondition& node) {
  if (!node.pause) return std::nullopt;
  return Problem{fmt::format("{} are blocked for another {} s by CLIENT PAUSE",
                             node.pause->of_all ? "all commands" : "writes", whole_seconds(node.pause->left)),
                 "CLIENT UNPAUSE"};
}

std::optional<Problem> slow_script(const NodeCondition& node) {
  // Short scripts are not reported, because a busy node is nearly always running one.
  constexpr milliseconds kSlow{100};
  if (!node.script || (node.script->runs_for < kSlow && !node.script->refuses)) return std::nullopt;
  const NodeCondition::Script& script = *node.script;
  const std::string text =
      fmt::format("the script {} from client {} has run for {} ms, and other clients {}", script.name,
                  script.client, script.runs_for.count(), script.refuses ? "get BUSY" : "wait");
  if (!script.has_written) return Problem{text, script.kill_command};
  const std::string_view handover = node.replicas == 0 ? ""
                                    : node.in_cluster
                                        ? "CLUSTER FAILOVER at a replica, then "
                                        : "SENTINEL FAILOVER, or REPLICAOF NO ONE at a replica, then ";
  return Problem{
      text + "; it has written, and cannot be killed",
      fmt::format(
          "wait for it to finish, or run {}SHUTDOWN NOSAVE: its writes have not been replicated or "
          "persisted. Without an AOF or a failover, that also loses all writes since the last snapshot",
          handover)};
}

std::optional<Problem> failing_over(const NodeCondition& node) {
  if (!node.is_failing_over) return std::nullopt;
  return Problem{"writes are paused while FAILOVER waits for a replica to catch up",
                 "check the replica offsets in INFO replication; FAILOVER ABORT resumes writes"};
}

std::optional<Problem> shutting_down(const NodeCondition& node) {
  if (!node.shutdown_in) return std::nullopt;
  return Problem{
      fmt::format("this server is shutting down: it waits for replicas for up to {} s more, and pauses "
                  "writes while they catch up",
                  whole_seconds(*node.shutdown_in)),
      "SHUTDOWN ABORT resumes writes; SHUTDOWN NOW exits without waiting for replicas, so a failover loses the writes that they lack"};
}

std::optional<Problem> shutdown_refused(const NodeCondition& node) {
  if (!node.shutdown_refused_ago) return std::nullopt;
  if (node.shutdown_was_unsafe) {
    return Problem{
        fmt::format("a SAFE shutdown was refused {} s ago, because this primary owned slots",
                    whole_seconds(*node.shutdown_refused_ago)),
        "let a replica take over with CLUSTER FAILOVER, or move the slots, and shut down again. SHUTDOWN FORCE "
        "exits although the slots then have no primary, and loses any data that it does not save"};
  }
  return Problem{
      fmt::format("a shutdown was refused {} s ago, since the data could not be saved",
                  whole_seconds(*node.shutdown_refused_ago)),
      "fix the error shown in the log and shut down again. SHUTDOWN NOSAVE or SHUTDOWN FORCE exits without "
      "the save, and loses the writes that are only in memory"};
}

std::optional<Problem> io_threads_are_capped(const NodeCondition& node) {
  if (!node.capped_io_threads) return std::nullopt;
  const auto [configured, cores] = *node.capped_io_threads;
  return Problem{
      fmt::format("io-threads is {}, but it acts as {}, the number of CPU cores that this process may use",
                  configured, cores),
      fmt::format("set io-threads to {} in the configuration, or allow the server more cores and restart it",
                  cores)};
}

constexpr Check kClientChecks[] = {
    {FindingId::kFullOfClients, full_of_clients},
    {FindingId::kOtherHostsRefused, other_hosts_refused},
    {FindingId::kRequirepassIdle, unused_requirepass},
    {FindingId::kLoading, loading},
    {FindingId::kPaused, paused},
    {FindingId::kSlowScript, slow_script},
    {FindingId::kFailingOver, failing_over},
    {FindingId::kEnding, shutting_down},
    {FindingId::kEndRefused, shutdown_refused},
    {FindingId::kIoThreadsCapped, io_threads_are_capped},
};

}  // namespace

std::span<const Check> client_checks() { return kClientChecks; }

}  // namespace skein::doctor
