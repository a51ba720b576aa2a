// Chooses one version of each function library, because the shards of a backup may disagree.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace skein {

class LibraryVersions {
 public:
  struct Version {
    std::string name;
    std::string code;
    std::vector<std::string> origins;  // The nodes or files that have this version.
  };

  void add(const std::string& origin, const std::vector<std::string>& codes);
  // For each library, returns the version that the most shards have. In a tie, the version that was found
  // last wins. The result is sorted by the number of shards, highest first.
  [[nodiscard]] std::vector<Version> choose() const;
  // Returns whether any library has several versions.
  bool warn_of_differences() const;

 private:
  std::map<std::string, std::vector<Version>> by_name_;
};

}  // namespace skein
