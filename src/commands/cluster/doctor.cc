// CLUSTER DOCTOR: for people as text, for programs as JSON. Alone among its family it answers without a
// cluster, too: what is wrong with the node itself.
#include <skein/command/table/grammar.h>
#include <skein/doctor/condition.h>
#include <skein/services/process_actions.h>

#include "doctor_json.h"
#include "family.h"

namespace skein {

namespace {

template <typename Report>
void answer(Call& call, const Report& report) {
  if (call.size() == 2) {
    call.reply.verbatim("txt", format_report(report));
  } else {
    call.reply.bulk(to_json(report));
  }
}

void cluster_doctor(Call& call) {
  if (call.size() > 3 || (call.size() == 3 && !call.is_word(2, "json"))) {
    call.reply.error(errors::wrong_arity("cluster|doctor"));
    return;
  }
  if (waits_for_password_hashes(call)) return;
  const Services& services = services_of(call);
  const NodeCondition own = services.process.condition();
  if (services.cluster == nullptr || services.cluster->group.group_state() == GroupState::kPlain) {
    answer(call, own);
    return;
  }
  DoctorReport report = diagnose(own, services.cluster->views.doctor_report(call.now));
  report.survival = describe_survival(own.safeguards, services.cluster->views.predict_loss());
  report.guarantees = services.cluster->views.guarantees();
  answer(call, report);
}

void summary(Call& call) {
  ProcessActions& process = services_of(call).process;
  if (call.size() == 2) return call.reply.bulk(process.node_summary());
  if (call.size() > 3 || !call.is_word(2, "passwords"))
    return call.reply.error(errors::wrong_arity("cluster|summary"));
  const auto hash = process.password_hash_for(call.session);
  if (!hash)
    return call.reply.error("NOPERM CLUSTER SUMMARY PASSWORDS also needs permission to run ACL LIST");
  call.reply.bulk(std::to_string(*hash));
}

constexpr ArgSpec kSummaryArgs[] = {
    {.name = "passwords", .type = ArgType::kPureToken, .token = "PASSWORDS", .flags = arg_flag::kOptional}};

constexpr ArgSpec kDoctorArgs[] = {
    {.name = "json", .type = ArgType::kPureToken, .token = "JSON", .flags = arg_flag::kOptional}};

}  // namespace

bool waits_for_password_hashes(Call& call) {
  if (call.origin != CallOrigin::kClient || !services_of(call).process.fetch_password_hashes()) return false;
  call.suspend(SuspendReason::kSeeds);
  return true;
}

constexpr CommandSpec kClusterDoctor{
    .name = "DOCTOR",
    .summary =
        "Reports problems with this node and its cluster, their fixes, and the node's recent decisions, as "
        "text or JSON.",
    .complexity = "O(N) where N is the number of slots and nodes",
    .since = "7.0.0",
    .group = Group::kCluster,
    .arity = at_least(2),
    .flags = flag::kAdmin | flag::kLoading | flag::kStale | flag::kAllowBusy,
    .traits = {.skips_audit = true},
    .args = kDoctorArgs,
    .tips = {"nondeterministic_output"},
    .handler = cluster_doctor,
};

constexpr CommandSpec kClusterSummary{
    .name = "SUMMARY",
    .summary =
        "An internal command that returns this node's figures and findings for the dashboard, as JSON.",
    .complexity = "O(N) where N is the number of slots and nodes",
    .since = "7.0.0",
    .group = Group::kCluster,
    .arity = at_least(2),
    .flags = flag::kAdmin | flag::kLoading | flag::kStale | flag::kAllowBusy,
    .traits = {.skips_audit = true},
    .args = kSummaryArgs,
    .tips = {"nondeterministic_output"},
    .handler = summary,
};

}  // namespace skein
