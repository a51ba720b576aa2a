// An append-only folder in memory. A file is a list of writes, and a write is a number that is given once.
//
// Each operation is whole or fails, and a kill loses nothing that was written: power cuts are not modelled.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <skein/append_only/manifest.h>
#include <skein/base/result.h>

namespace skein::rewrite_sim {

using append_only::ListedFile;
using append_only::Manifest;
using Writes = std::vector<int>;
using File = std::shared_ptr<Writes>;  // stays open when its name is removed

inline constexpr const char* kFileName = "aof";

class ModelDisk {
 public:
  bool is_full = false;
  std::string replaced;  // the folder's note: the fingerprint of files whose data are not the node's

  [[nodiscard]] Result<void> room() const;
  // A file of that name is emptied, also for a process that has it open.
  File create(const std::string& name);
  [[nodiscard]] Result<void> rename(const std::string& from, const std::string& to);
  void remove(const std::string& name) { files_.erase(name); }
  void remove(const std::vector<ListedFile>& files);
  void remove_unnamed(const ListedFile& file);
  [[nodiscard]] File open(const std::string& name) const { return files_.at(name); }

  [[nodiscard]] Result<void> write(const Manifest& manifest);
  // Nothing: there is no manifest, or it names no file.
  [[nodiscard]] const std::optional<Manifest>& manifest() const { return manifest_; }
  // The writes that a start would find; an error where the manifest names a file that is not there.
  [[nodiscard]] Result<Writes> load() const;
  [[nodiscard]] std::string fingerprint() const;
  [[nodiscard]] bool is_replaced() const { return !replaced.empty() && replaced == fingerprint(); }

 private:
  [[nodiscard]] std::vector<const ListedFile*> listed() const;

  std::map<std::string, File> files_;
  std::optional<Manifest> manifest_;
};

}  // namespace skein::rewrite_sim
