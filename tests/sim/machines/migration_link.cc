#include "migration_link.h"

#include <cstring>
#include <memory>

#include <skein/cluster/topology/slot_ranges.h>

#include "host.h"

namespace skein::sim {

namespace {

// The model has no ACK messages, so this limit on a link's age stands in for repl-timeout.
constexpr seconds kLinkLifetime{10};

}  // namespace

void MigrationLink::reset() {
  link_ = {};
  is_streaming_ = takes_data_ = pauses_writes_ = false;
}

bool MigrationLink::may_write() const {
  return !data_.is_replica() && !data_.is_loading() && host_.node().recovery.id_grant() &&
         !data_.pauses_writes();
}

void MigrationLink::advance() {
  for (bool has_steps = true; has_steps;) {
    data_.update_commit();
    const std::vector<MigrationStep> steps = host_.advance_migration({.may_write = may_write(),
                                                                      .end = data_.data().offset(),
                                                                      .fsynced = host_.fsynced(),
                                                                      .is_caught_up = true});
    for (const MigrationStep& step : steps) perform(step);
    data_.witness_.migrations().after_step(host_, !steps.empty());
    has_steps = !steps.empty();
  }
}

void MigrationLink::perform(const MigrationStep& step) {
  using Kind = MigrationStep::Kind;
  switch (step.kind) {
    case Kind::kReplicateMarks:
      host_.note("replicates the marks " +
                 step.text.substr(std::min(step.text.size(), 2 * NodeId::kSize - 4), 40));
      return data_.change({data_.witness_.migrations().number_of(step.text), 0, kMarksSlot});
    case Kind::kConnect: {
      const MigrationJob& job = *host_.migrator().current_job();
      const Topology& topology = host_.node().topology();
      const NodeAddress& target = topology.node(topology.find(job.target)).address;
      slots_ = job.slots;
      link_ = LinkId::outbound(++data_.last_link_);
      opened_at_ = host_.now().mono;
      return data_.network_.open(data_.machine_, link_, target.ip, target.port);
    }
    case Kind::kCopy:
      is_streaming_ = true;
      for (const Change& key : data_.data().contents()) on_change(key);
      return send(link_, {.message = LinkMessage::kSnapshotEnd});
    case Kind::kSend:
      takes_data_ = takes_data_ || step.message == LinkMessage::kAccept;
      if (step.message == LinkMessage::kGrant || step.message == LinkMessage::kAccept)
        std::erase_if(data_.loaded_slots_,
                      [&](Slot slot) { return host_.migrator().marks().slots.has(slot); });
      if (step.message == LinkMessage::kPaused) is_streaming_ = false;
      return send(link_, {.message = step.message, .id = step.shard});
    case Kind::kPauseWrites: pauses_writes_ = true; return;
    case Kind::kResumeWrites: pauses_writes_ = false; return;
    case Kind::kSyncAof: return host_.fsync_soon();
    case Kind::kCloseLink:
      if (!link_.is_none()) data_.network_.close(data_.machine_, link_);
      link_ = {};
      is_streaming_ = takes_data_ = false;
      return;
  }
}

// One key per tick leaves time for faults in the middle of the deletion.
void MigrationLink::tick() {
  if (!link_.is_none() && host_.now().mono - opened_at_ > kLinkLifetime) {
    host_.migrator().on_link_failed("the link timed out", host_.now());
    opened_at_ = host_.now().mono;
  }
  if (!may_write() || pauses_writes_ || host_.node().recovery.refuses_replicas()) return;
  const SlotAccess& access = host_.migrator().slot_access();
  for (const auto& [slot, keys] : data_.data().slots()) {
    if (access.to_delete.has(slot)) return data_.erase(slot, keys.begin()->first);
  }
}

void MigrationLink::on_change(const Change& change) {
  if (is_streaming_ && change.slot != kMarksSlot && slots_.has(change.slot))
    send(link_, {.type = Type::kChange, .change = change});
}

KeyValue MigrationLink::own_marks() const {
  return data_.witness_.migrations().number_of(encode(host_.migrator().marks()));
}

void MigrationLink::follow_marks(KeyValue marks) {
  host_.migrator().follow_marks(data_.witness_.migrations().text_of(marks));
  host_.settle_migration();
}

void MigrationLink::send(LinkId link, const Packet& packet) {
  if (link.is_none()) return;
  auto bytes = std::make_shared<std::string>(sizeof(Packet), '\0');
  std::memcpy(bytes->data(), &packet, sizeof(Packet));
  data_.network_.send(data_.machine_, link, std::move(bytes));
}

void MigrationLink::fail(const std::string& reason) {
  host_.migrator().on_link_failed(reason, host_.now());
  host_.settle_migration();
}

void MigrationLink::on_link_up(LinkId link) {
  const MigrationJob* const job = link == link_ ? host_.migrator().current_job() : nullptr;
  if (job == nullptr) return;
  send(link, {.type = Type::kEstablish,
              .id = job->source,
              .job = job->id,
              .slots = data_.witness_.migrations().number_of(format_slot_ranges(slots_))});
}

void MigrationLink::on_link_down(LinkId link) {
  if (link != link_) return;
  link_ = {};
  fail("the link was lost");
}

void MigrationLink::on_establish(LinkId link, const Packet& packet) {
  const SlotBitmap slots =
      parse_slot_ranges(data_.witness_.migrations().text_of(packet.slots)).value_or(SlotBitmap{});
  const auto started = host_.migrator().start_import(packet.id, packet.job, slots, host_.now());
  if (!started) {
    host_.note("refuses an import: " + started.error().message());
    const bool is_busy = started.error().message().starts_with("TRYAGAIN");
    return send(link, {.type = is_busy ? Type::kControl : Type::kError, .message = LinkMessage::kBusy});
  }
  // An export that has given way closes its link first.
  for (const MigrationStep& step : host_.advance_migration({})) perform(step);
  link_ = link;
  opened_at_ = host_.now().mono;
  host_.settle_migration();
}

void MigrationLink::on_packet(LinkId link, std::string_view bytes) {
  Packet packet;
  std::memcpy(&packet, bytes.data(), sizeof(Packet));
  if (packet.type == Type::kEstablish) return on_establish(link, packet);
  if (link != link_) return;
  if (packet.type == Type::kError) return fail("the target refused");
  if (packet.type == Type::kChange)
    return takes_data_ && may_write() ? data_.change(packet.change) : fail("unexpected data");
  host_.migrator().on_link_message(packet.message, packet.id.view(), host_.now());
  host_.settle_migration();
}

}  // namespace skein::sim
