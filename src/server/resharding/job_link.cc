#include "job_link.h"

#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/server/cluster/cluster_runner.h>

#include "roles/role.h"

namespace skein {

SlotMigrator& JobLink::migrator() const { return parts_.role.cluster().node().migrator(); }

void JobLink::connect() {
  if (const auto disk = parts_.check.check_nodes_file(); !disk)
    return migrator().on_link_failed("the source " + disk.error().message(), read_clocks());
  parts_.key_events.listen(*this, 0);
  export_ = parts_.make_export(*migrator().current_job());
}

void JobLink::accept(Session& session, const SlotBitmap& slots) {
  parts_.key_events.listen(*this, 0);
  import_ = parts_.make_import(session, slots);
  if (const auto disk = parts_.check.check_nodes_file(); !disk)
    migrator().on_link_failed("the target " + disk.error().message(), read_clocks());
}

void JobLink::send(LinkMessage message, const MigrationShardId& shard) {
  // Tell LoadedKeys that it need not back up these slots before deleting their keys. When the source sends
  // kGrant, the target already has the keys. When the target sends kAccept, it has no keys in the slots.
  if (message == LinkMessage::kGrant || message == LinkMessage::kAccept)
    parts_.loaded.release(migrator().marks().slots);
  if (export_ != nullptr) export_->send(message, shard);
  if (import_ != nullptr) import_->send(message, shard);
}

void JobLink::close(std::string_view reason) {
  if (export_ != nullptr) export_->close();
  if (import_ != nullptr) import_->end(reason);
  asio::post(parts_.loop,
             [exported = std::exchange(export_, nullptr), imported = std::exchange(import_, nullptr)] {});
}

// After a migration has ended, requests on its connection are discarded until the source disconnects. Closing
// the socket here could reset the connection before the source has read the error message.
bool JobLink::run_import(Session& session, std::span<const std::string_view> arguments) {
  return import_ == nullptr || &import_->client() != &session || import_->run_or_delay(arguments);
}

void JobLink::on_link_message(LinkMessage message, std::string_view detail) {
  migrator().on_link_message(message, detail, read_clocks());
  parts_.advance();
}

void JobLink::on_link_failed(std::string reason) {
  migrator().on_link_failed(std::move(reason), read_clocks());
  parts_.advance();
}

// Fails the migration when database 0 is flushed. `advance` is left to the end of the event loop iteration,
// because the migration's steps must not run inside a keyspace callback.
void JobLink::on_flushed(int db) {
  if (db <= 0) migrator().on_link_failed("the data was flushed during the migration", read_clocks());
}

std::string_view JobLink::describe_wait() const {
  return export_ != nullptr ? export_->describe_wait() : import_ != nullptr ? import_->describe_wait() : "";
}

SlotMigrationActions::LinkFigures JobLink::figures() const {
  const Now now = read_clocks();
  const MonoTime heard = export_ != nullptr   ? export_->heard_at()
                         : import_ != nullptr ? import_->client().last_active
                                              : now.mono;
  return {.last_ack = now.wall + std::chrono::duration_cast<milliseconds>(heard - now.mono),
          .cow_bytes = export_ != nullptr ? export_->cow_bytes() : 0,
          .queued_bytes = buffered()};
}

}  // namespace skein
