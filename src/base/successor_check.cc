#include <skein/base/successor_check.h>

#include <algorithm>
#include <array>
#include <sstream>

#include <fmt/format.h>

#include <skein/base/hmac.h>

namespace skein {

namespace {

// The rows are in the order of Obstacle.
constexpr auto kObstacleTexts = std::to_array<ObstacleText>({
    {"none", "", ""},
    {"unchecked", "its primary has not checked it yet", "wait a moment"},
    {"not-in-sync", "it is not in sync", "wait for its sync, or see CLUSTER DOCTOR there"},
    {"forbidden", "it has replica-priority 0 or cluster-replica-no-failover yes",
     "change that setting there"},
    {"client-port", "its primary cannot connect to its client port",
     "open that port in every firewall, and check bind and the announced address there"},
    {"tls", "its TLS settings do not let its primary connect to it",
     "give both nodes the same tls-replication, tls-port and tls-ca-cert-file settings"},
    {"login", "its primary could not log in to it afterwards",
     "set masterauth on the primary too, and check masteruser there, and the replica's users and protected-mode"},
    {"storage", "it cannot write its files", "free disk space there, or make its directory writable"},
    {"maxmemory", "its maxmemory is lower than its primary's and than the memory that it uses",
     "raise maxmemory there, in the configuration file too, or its container's memory limit"},
    {"no-restart", "it would not return with its data after a restart", "see CLUSTER DOCTOR there"},
});
static_assert(kObstacleTexts.size() == static_cast<std::size_t>(Obstacle::kNoRestart) + 1);

// A replica ignores its limit, but would evict keys or refuse writes as a primary.
bool lacks_memory(const SuccessorReport& replica, std::uint64_t primary_maxmemory) {
  return replica.maxmemory != 0 && replica.maxmemory < replica.used_memory &&
         (primary_maxmemory == 0 || replica.maxmemory < primary_maxmemory);
}

}  // namespace

std::string SuccessorReport::encode() const {
  return fmt::format("{} {} {:d} {:d} {:d}", maxmemory, used_memory, can_write, is_forbidden, would_restart);
}

std::optional<SuccessorReport> SuccessorReport::parse(std::string_view text) {
  SuccessorReport report;
  std::istringstream words{std::string(text)};
  words >> report.maxmemory >> report.used_memory >> report.can_write >> report.is_forbidden >>
      report.would_restart;
  return words ? std::optional(report) : std::nullopt;
}

std::string prove_listener(std::string_view key, std::string_view nonce) {
  const Hmac::Sum sum = Hmac(key).of({nonce});
  return {sum.begin(), sum.end()};
}

Obstacle check_successor(const SuccessorFacts& facts) {
  using enum SuccessorFacts::Contact;
  if (facts.contact == kNoConnection) return Obstacle::kClientPort;
  if (facts.contact == kNoHandshake) return Obstacle::kTls;
  if (facts.contact == kRefused) return Obstacle::kLogin;
  if (const auto& report = facts.report) {
    if (report->is_forbidden) return Obstacle::kForbidden;
    if (!report->can_write) return Obstacle::kStorage;
    if (lacks_memory(*report, facts.primary_maxmemory)) return Obstacle::kMaxmemory;
    if (!report->would_restart) return Obstacle::kNoRestart;
  }
  if (!facts.is_in_sync) return Obstacle::kNotInSync;
  return facts.contact == kPending ? Obstacle::kUnchecked : Obstacle::kNone;
}

ObstacleText describe(Obstacle obstacle) { return kObstacleTexts[static_cast<std::size_t>(obstacle)]; }

Obstacle decode_obstacle(std::uint64_t value) {
  return value < kObstacleTexts.size() ? static_cast<Obstacle>(value) : Obstacle::kNone;
}

Obstacle parse_obstacle(std::string_view name) {
  const auto* const row = std::ranges::find(kObstacleTexts, name, &ObstacleText::name);
  return decode_obstacle(static_cast<std::uint64_t>(row - kObstacleTexts.begin()));
}

std::string describe_flaw(std::string_view replica, Obstacle obstacle) {
  return fmt::format(
      "replica {} is not fit to take over, because {}. A shutdown does not hand over to it, but a failure can "
      "still promote it",
      replica, describe(obstacle).cause);
}

std::string describe_forbidden_primary(std::string_view primary) {
  return fmt::format(
      "once the primary {} has been replaced, as after a restart, no node can take over from its successor, because {}",
      primary, describe(Obstacle::kForbidden).cause);
}

}  // namespace skein
