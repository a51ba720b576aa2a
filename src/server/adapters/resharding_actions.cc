// Forwards the commands of atomic slot migration and rebalancing to the components that handle them.
#include "components.h"

namespace skein {

namespace {

class ReshardingActions final : public Adapter<SlotMigrationActions> {
 public:
  void advance() override { node_->slot_migrations.advance(); }
  void accept_link(Session& session) override { node_->slot_migrations.accept_link(session); }
  void follow_marks(std::string_view text) override { node_->slot_migrations.follow_marks(text); }
  [[nodiscard]] LinkFigures link_figures() const override { return node_->job_link.figures(); }

  [[nodiscard]] std::optional<Slot> find_leaving_slot(Slot from) const override {
    return node_->cluster->node().migrator().find_leaving_slot(from);
  }
  [[nodiscard]] std::string redirect_from_leaving_slot(Slot slot, const Session& client) const override {
    return node_->cluster->router().redirect_from_leaving_slot(slot, client);
  }

  Result<void> check_step(Session& client, const NodeId& target, const SlotBitmap& slots) override {
    return node_->dry_runs.check_step(client, target, slots);
  }
  void check_import(const NodeId& source, const SlotBitmap& slots, const SlotSizes& sizes,
                    ReplyWriter& reply) override {
    CheckReport report;
    slots.empty() ? node_->migration_check.check_member(report)
                  : node_->migration_check.check_target(source, slots, sizes, report);
    report.write(reply);
  }

  Result<std::string> start_rebalance(const RebalanceRequest& request, Session& client) override {
    return node_->rebalancer.start(request, client);
  }
  Result<void> stop_rebalance() override { return node_->rebalancer.stop(); }
  [[nodiscard]] RebalanceStatus rebalance_status() const override { return node_->rebalancer.status(); }
};

}  // namespace

std::unique_ptr<Adapter<SlotMigrationActions>> make_resharding_actions() {
  return std::make_unique<ReshardingActions>();
}

}  // namespace skein
