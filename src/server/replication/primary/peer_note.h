// The file that says how far replicas have lowered oldest-peer, and which one did.
//
// The note lies in `dir` and not in the configuration: other servers must be able to start with that.
#pragma once

#include <string>

#include <skein/base/redis_version.h>
#include <skein/base/result.h>
#include <skein/config/settings.h>

namespace skein {

class PeerNote {
 public:
  explicit PeerNote(const Settings& settings) : settings_(settings) {}

  // A file that cannot be understood counts as 7.0.
  void load();
  // The note counts from now on, also where the file could not be written.
  Result<void> write(PeerAge age, std::string by);
  // The file goes where `dir` and `port` lead now.
  Result<void> follow_settings();
  Result<void> remove();

  [[nodiscard]] PeerAge age() const { return age_; }
  [[nodiscard]] const std::string& by() const { return by_; }

 private:
  [[nodiscard]] std::string place() const;

  const Settings& settings_;
  PeerAge age_ = PeerAge::kCurrent;
  std::string by_;
  std::string path_;  // empty: there is no note
};

}  // namespace skein
