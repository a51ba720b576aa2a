// Makes a primary refuse writes for a while after it has asked a Sentinel for a failover.
//
// The primary may have been replaced, but its configuration does not say so. If it keeps running or restarts,
// clients could write to it until the Sentinels demote it, and those writes would be lost. A marker
// file in `dir` carries the state across a restart.
//
// The node does not make itself a replica of the new primary, because if both were restarted with their
// original configurations, each would replicate the other.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include <skein/base/time.h>
#include <skein/config/settings.h>
#include <skein/sentinel/address.h>
#include <skein/sentinel/hello.h>

namespace skein {

class WriteFence {
 public:
  // Writes are refused for this long. Sentinels need 8 s plus one or two INFO periods to demote an old
  // primary.
  static constexpr seconds kRefusesFor{30};

  explicit WriteFence(const Settings& settings) : settings_(settings) {}

  // Writes the marker file, which makes a restarted server refuse writes. Call it as soon as the Sentinel
  // with this ID may be promoting one of `candidates`. If the file cannot be written, a restarted server
  // accepts writes, as it does after a crash.
  void arm(std::string sentinel_id, std::vector<sentinel::Address> candidates);
  void on_promoted(const sentinel::Address& promoted);
  // Records that the Sentinel has aborted the failover. Another may still promote one of the candidates.
  void on_aborted();
  // Refreshes the marker file's timestamp, because the final save at shutdown may have taken long.
  void renew() {
    if (is_armed()) write();
  }
  // Removes the marker file and allows writes. It is called when no failover happened or this node's role has
  // been decided.
  void disarm();
  // Reads the marker file at startup. A file older than a minute is deleted, unless it names the new primary.
  void load();
  [[nodiscard]] bool is_armed() const { return !path_.empty(); }

  // Starts the period of refusing writes. It is called when the node starts or resumes serving as a primary.
  void take_effect(MonoTime now) { until_ = now + kRefusesFor; }
  [[nodiscard]] const std::optional<MonoTime>& refuses_until() const { return until_; }
  // Returns whether this node may accept writes again. That is so after kRefusesFor, and if the promoted node
  // is among this node's `replicas`. If none is known, all candidates must be among them, and the Sentinel
  // must have aborted the failover or be among those that this process has `heard` from. A Sentinel that
  // reaches the primary promotes a replica only through the FAILOVER command, which loses no write.
  [[nodiscard]] bool is_over(std::span<const sentinel::Address> replicas,
                             std::span<const sentinel::Hello> heard, MonoTime now);

 private:
  [[nodiscard]] std::string file_path() const;
  void write();

  const Settings& settings_;
  std::string path_;  // The path of the marker file. It is empty unless the fence is armed.
  sentinel::Address promoted_;
  std::vector<sentinel::Address> candidates_;
  std::string sentinel_id_;  // It is empty once the failover can no longer come from that Sentinel.
  MonoTime settled_at_{};    // By then, a promotion that was already on its way has arrived.
  std::optional<MonoTime> until_;
};

}  // namespace skein
