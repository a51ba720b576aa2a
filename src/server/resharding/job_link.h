// Owns this node's end of the connection between the source and the target of the current slot migration, and
// reports the connection's events to the SlotMigrator.
#pragma once

#include <skein/keyspace/key_events.h>

#include "export_link.h"
#include "import_link.h"
#include "loaded_keys.h"
#include "migration_check.h"

namespace skein {

class JobLink final : public link_messages::Listener, private KeyListener {
 public:
  struct Parts {
    asio::io_context& loop;
    KeyEvents& key_events;
    const Role& role;
    const MigrationCheck& check;
    LoadedKeys& loaded;
    std::function<std::shared_ptr<ExportLink>(const MigrationJob&)> make_export;
    std::function<std::shared_ptr<ImportLink>(Session&, const SlotBitmap&)> make_import;
    std::function<void()> advance;  // Called after a link event, to run the SlotMigrator.
  };
  explicit JobLink(Parts parts) : parts_(std::move(parts)) {}
  ~JobLink() override { parts_.key_events.stop(*this); }
  JobLink(const JobLink&) = delete;
  JobLink& operator=(const JobLink&) = delete;

  // `exporting` returns null unless this node is the source of a migration, and `importing` unless it is the
  // target.
  [[nodiscard]] ExportLink* exporting() const { return export_.get(); }
  [[nodiscard]] ImportLink* importing() const { return import_.get(); }

  void connect();
  void accept(Session& session, const SlotBitmap& slots);
  void send(LinkMessage message, const MigrationShardId& shard);
  void close(std::string_view reason);
  // Executes a request that the source node of a slot migration has sent on `session`. If the import must
  // wait, blocks the request instead and returns false.
  bool run_import(Session& session, std::span<const std::string_view> arguments);

  // Returns the size in bytes of the writes that are buffered for the target.
  [[nodiscard]] std::size_t buffered() const { return export_ != nullptr ? export_->buffered() : 0; }
  [[nodiscard]] std::string_view describe_wait() const;
  [[nodiscard]] SlotMigrationActions::LinkFigures figures() const;
  [[nodiscard]] bool has_data_on_disk() const override { return parts_.loaded.has_data_on_disk(); }

 private:
  [[nodiscard]] SlotMigrator& migrator() const;
  void on_link_message(LinkMessage message, std::string_view detail) override;
  void on_link_failed(std::string reason) override;
  void on_link_drained() override { parts_.advance(); }
  void on_changed(const KeyChange& /*change*/) override {}
  void on_flushed(int db) override;

  Parts parts_;
  // These are shared pointers so that `close` can defer their destruction to the event loop, because a link
  // may be closed from inside its own callback.
  std::shared_ptr<ExportLink> export_;
  std::shared_ptr<ImportLink> import_;
};

}  // namespace skein
