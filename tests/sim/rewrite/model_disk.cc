#include "model_disk.h"

namespace skein::rewrite_sim {

Result<void> ModelDisk::room() const { return is_full ? Error("No space left on device") : Result<void>(); }

File ModelDisk::create(const std::string& name) {
  File& file = files_[name];
  if (!file) file = std::make_shared<Writes>();
  file->clear();
  return file;
}

Result<void> ModelDisk::rename(const std::string& from, const std::string& to) {
  const auto found = files_.find(from);
  if (found == files_.end()) return Error("No such file or directory");
  files_[to] = found->second;
  files_.erase(found);
  return {};
}

void ModelDisk::remove(const std::vector<ListedFile>& files) {
  for (const ListedFile& file : files) remove(file.name);
}

void ModelDisk::remove_unnamed(const ListedFile& file) {
  if (!manifest_ || !manifest_->names(file.name)) remove(file.name);
}

// Through its text, which forgets the numbers that were given to files it does not name.
Result<void> ModelDisk::write(const Manifest& manifest) {
  if (is_full) return room();
  manifest_.reset();
  if (!manifest.empty()) manifest_ = Manifest::parse(kFileName, manifest.text()).value();
  return {};
}

std::vector<const ListedFile*> ModelDisk::listed() const {
  std::vector<const ListedFile*> files;
  if (!manifest_) return files;
  if (manifest_->base()) files.push_back(&*manifest_->base());
  for (const ListedFile& file : manifest_->increments()) files.push_back(&file);
  return files;
}

Result<Writes> ModelDisk::load() const {
  Writes writes;
  for (const ListedFile* file : listed()) {
    const auto found = files_.find(file->name);
    if (found == files_.end()) return Error("the manifest names " + file->name + ", which is not there");
    writes.insert(writes.end(), found->second->begin(), found->second->end());
  }
  return writes;
}

std::string ModelDisk::fingerprint() const {
  std::string text;
  for (const ListedFile* file : listed())
    text += file->name + " " + std::to_string(open(file->name)->size()) + "\n";
  return text;
}

}  // namespace skein::rewrite_sim
