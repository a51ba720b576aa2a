// A simulated host's seal file. It drives the product's SealMachine as the server's SealKeeper does, and
// checks that every seal that a restart could find covers what its incarnation has acknowledged.
#pragma once

#include <skein/cluster/node/shard_record/seal_machine.h>

#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace skein::sim {

class Host;

class SealStore {
 public:
  enum class Fault : std::uint8_t { kNone, kWritesFail, kErasuresFailToo, kHangsUntilRestart };

  explicit SealStore(Host& host) : host_(host) {}

  // CONFIG SET appendfsync always, or any change that ends it, such as appendonly no.
  void set_fsync_always(bool is_on) { is_fsync_always_ = is_on; }
  [[nodiscard]] bool is_fsync_always() const { return is_fsync_always_; }
  void set_fault(Fault fault) { fault_ = fault; }
  // Makes the next start find the file that the last start found.
  void put_back_loaded_file() { puts_back_file_ = true; }
  // Returns whether the host has started with a seal of this incarnation, and with data that reaches it.
  [[nodiscard]] bool has_provable_files(insync::Incarnation listed) const { return proven_ == listed; }

  // Returns whether a power cut during a write had left only a part of the file at the last start.
  [[nodiscard]] bool was_torn() const { return was_torn_; }

  void on_start();
  void update();
  void on_clean_stop();
  // Reports a replica's acknowledgement or a primary's new commit offset.
  void on_acknowledged(insync::Incarnation incarnation, ReplOffset offset);

 private:
  void after_disk_wait(std::function<void()> action);
  void write(const std::optional<insync::Seal>& seal);
  void fsync();
  void finish(const Result<void>& outcome);
  void check() const;

  Host& host_;
  bool was_torn_ = false;
  bool is_fsync_always_ = false;
  bool puts_back_file_ = false;
  std::optional<std::string> loaded_file_;
  bool is_fsyncing_data_ = false;
  Fault fault_ = Fault::kNone;
  std::optional<insync::Incarnation> proven_;
  // The file's contents at the last fsync, and all that have been written since.
  std::vector<std::optional<insync::Seal>> findable_;
  // The version is unset from an acknowledgement of unversioned data until the node takes a generation.
  std::map<insync::Incarnation, std::optional<DataVersion>> acknowledged_;
  std::optional<std::uint64_t> acknowledged_shard_;  // The shard hash of the last acknowledged data.
};

}  // namespace skein::sim
