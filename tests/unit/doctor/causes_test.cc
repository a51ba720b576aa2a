#include <skein/doctor/finding.h>

#include <gtest/gtest.h>

namespace skein {
namespace {

// Each character of `nodes` stands for one node.
Diagnosis finding_about(const char* name, Severity severity, std::string_view nodes) {
  Diagnosis found{doctor::find_finding(name).value(), "text", std::string("fix ") + name, {}, severity};
  for (const char node : nodes)
    found.nodes.push_back(NodeId::parse(std::string(NodeId::kSize, node)).value());
  return found;
}

std::string outline_causes(const std::vector<Diagnosis>& findings) {
  std::string text;
  for (const Diagnosis& finding : order_by_cause(findings))
    text += (finding.caused_by ? " >" : " ") + std::string(finding.name());
  return text;
}

TEST(Causes, AConsequenceIsListedUnderItsCauseAndAnUnrelatedFindingIsNot) {
  const auto ordered = order_by_cause({finding_about("kNoReplica", Severity::kWarning, "b"),
                                       finding_about("kFailedNodeKnown", Severity::kNotice, "a"),
                                       finding_about("kNoReplica", Severity::kWarning, "a"),
                                       finding_about("kNodesUnreachable", Severity::kNotice, "a")});
  EXPECT_EQ(format_findings(ordered), R"(
1. warning: text [kNodesUnreachable]
   cure: fix kNodesUnreachable
   consequences:
   - warning: text [kNoReplica]
     if the nodes cannot be brought back: fix kNoReplica
   - notice: text [kFailedNodeKnown]

2. warning: text [kNoReplica]
   cure: fix kNoReplica
)");
  EXPECT_EQ(count_findings(ordered).all, 4U);
  EXPECT_EQ(count_findings(ordered).warning, 3U);
}

TEST(Causes, ASilentNodeWithoutConsequencesIsNoFinding) {
  EXPECT_EQ(outline_causes({finding_about("kNodesUnreachable", Severity::kNotice, "a")}), "");
}

TEST(Causes, ARejectedNodeDoesNotHideADeadOne) {
  const auto outline = [](std::string_view silent) {
    return outline_causes({finding_about("kCallRefused", Severity::kWarning, "a"),
                           finding_about("kNodesUnreachable", Severity::kNotice, silent),
                           finding_about("kFailedPrimary", Severity::kCritical, silent)});
  };
  EXPECT_EQ(outline("a"), " kCallRefused >kFailedPrimary >kNodesUnreachable");
  EXPECT_EQ(outline("ab"), " kNodesUnreachable >kFailedPrimary kCallRefused");
}

TEST(Causes, AQuotedFaultHasTheKeyOfTheOriginalUnlessItsNameIsUnknown) {
  Diagnosis quoted = finding_about("kOtherNodeFault", Severity::kWarning, "a");
  const Viewpoint other{.self = finding_about("kLoading", Severity::kNotice, "b").nodes[0]};
  const Diagnosis own = finding_about("kDiskFull", Severity::kWarning, "");
  quoted.quoted_name = own.name();
  EXPECT_EQ(order_by_cause({quoted}, other)[0].key, order_by_cause({own}, {.self = quoted.nodes[0]})[0].key);
  EXPECT_NE(order_by_cause({quoted}, other)[0].key, order_by_cause({own}, other)[0].key);
  quoted.quoted_name = "kFromALaterRelease";
  EXPECT_EQ(order_by_cause({quoted}, other)[0].title, "Another node has a problem");
}

TEST(Causes, OnlySharedNamesGetClusterApply) {
  const IsShared is_shared = [](std::string_view name) { return name == "save" || name == "user:app"; };
  const std::string adapted = "CLUSTER APPLY CONFIG SET save, CONFIG SET hz 1; CLUSTER APPLY ACL SETUSER app";
  EXPECT_EQ(adapt_to_shared_names("CONFIG SET save, CONFIG SET hz 1; ACL SETUSER app", is_shared), adapted);
  EXPECT_EQ(adapt_to_shared_names(adapted, is_shared), adapted);
}

}  // namespace
}  // namespace skein
