// Persists the detected value of oldest-peer (the oldest Redis version that must be able to load this node's
// data), and the name of the replica that required it.
//
// The value is stored in a separate file in `dir`, because Redis and Valkey must still be able to start with
// the configuration file.
#pragma once

#include <string>

#include <skein/base/redis_version.h>
#include <skein/base/result.h>
#include <skein/config/settings.h>

namespace skein {

class OldestPeerFile {
 public:
  explicit OldestPeerFile(const Settings& settings) : settings_(settings) {}

  // Reads the file if it exists. Unrecognized contents are treated as version 7.0.
  void load();
  // Stores the version and the replica's name. They take effect in memory even if the write fails.
  Result<void> write(PeerAge age, std::string by);
  // Moves the file if `dir` or `port` has changed.
  Result<void> follow_settings();
  Result<void> remove();

  [[nodiscard]] PeerAge age() const { return age_; }
  [[nodiscard]] const std::string& by() const { return by_; }

 private:
  [[nodiscard]] std::string file_path() const;

  const Settings& settings_;
  PeerAge age_ = PeerAge::kCurrent;
  std::string by_;
  std::string path_;  // The file's current path, or empty if there is no file.
};

}  // namespace skein
