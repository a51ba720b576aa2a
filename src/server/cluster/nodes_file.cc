#include <skein/server/cluster/nodes_file.h>

#include <sys/stat.h>
#include <unistd.h>
#include <array>
#include <cerrno>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/node/types/slot_changes.h>
#include <skein/disk/file_reader.h>
#include <skein/server/cluster/settings_file.h>

namespace skein {

namespace {

// The file was made by this node and for this run alone: found later, it would be an identity out of date.
// The node has moved on from it, whether or not the disk lets it be removed.
void drop(LockedFile& file) {
  if (file.remove()) (void)write_settings_file(file.path(), {});
}

// The file at `path`, for the node whose present one is `from` and whose text is `text`.
Result<LockedFile> take_over(const std::string& path, const std::string& from, const std::string& text) {
  if (auto small = check_state_file_size(path); !small) return small.error();
  struct stat there{};
  const bool is_new = ::stat(path.c_str(), &there) != 0;
  auto file = LockedFile::open(path);
  if (!file) return file.error();
  const auto give_up = [&](Error error) {
    if (is_new) ::unlink(path.c_str());
    return error;
  };
  const auto content = (*file).read();
  if (!content) return give_up(content.error());
  if (!content->empty()) {
    const auto saved = parse_nodes_conf(*content);
    if (!saved) return saved.error().within("damaged cluster configuration file " + path);
    const auto own = parse_nodes_conf(text);
    if (!own || own->topology.self().id != saved->topology.self().id) {
      return Error(fmt::format("{} holds the identity of another node, {}; this node's is in {}", path,
                               saved->topology.self().id.view(), from));
    }
  }
  if (auto copied = copy_settings_file(from, path); !copied) return give_up(copied.error());
  if (auto written = (*file).replace(text); !written) return give_up(written.error());
  return std::move(*file);
}

}  // namespace

Result<NodesFile::Loaded> NodesFile::load(const std::string& path) {
  if (auto small = check_state_file_size(path); !small) return small.error();
  auto file = LockedFile::open(path);
  if (!file) return file.error();
  const auto text = (*file).read();
  if (!text) return text.error();
  // A note beside the file holds the last change that was promised and could not be saved any more.
  NoteFile note_file((*file).path());
  Result<std::string> noted = *text;
  if (const auto note = note_file.read(*text)) {
    noted = note->kind == NoteFile::Kind::kWhole ? note->text : apply_slot_changes(*text, note->text);
    if (!noted) return noted.error().within("corrupt file of pending slot changes next to " + (*file).path());
    if (auto replaced = (*file).replace(*noted); !replaced) return replaced.error();
  }
  // An operator may bring back the very content that an old one follows.
  note_file.clear();
  const std::string& content = *noted;
  Loaded loaded;
  if (!content.empty()) {
    auto saved = parse_nodes_conf(content);
    if (!saved) {
      return saved.error().within("damaged cluster configuration file " + (*file).path());
    }
    loaded.saved = std::move(*saved);
  }
  loaded.file = std::make_unique<NodesFile>(std::move(*file), content);
  return loaded;
}

NodesFile::NodesFile(LockedFile file, const std::string& content)
    : file_(std::move(file)),
      note_(std::make_unique<NoteFile>(file_.path())),
      content_(NoteFile::fingerprint(content)),
      announced_(content_) {}

Result<void> NodesFile::save(const std::string& text, std::uint64_t notes) {
  const std::lock_guard hold(mutex_);
  announce(text, notes);
  if (of_start_) {
    struct stat there{};
    if (::stat(of_start_->path().c_str(), &there) != 0 && errno == ENOENT) {
      of_start_.reset();  // its folder has gone, and no start finds it
    } else if (auto kept = of_start_->replace(text); !kept) {
      return kept.error().within("updating the previous cluster-config-file, needed until CONFIG REWRITE");
    }
  }
  auto done = file_.replace(text);
  if (!done) return done;
  const std::lock_guard hold_notes(note_mutex_);
  content_ = NoteFile::fingerprint(text);
  // A note that has been written since is newer than this text.
  if (notes_ == notes) note_->clear();
  return done;
}

Result<void> NodesFile::save_settings(std::string_view bytes, bool may_retire) {
  const std::lock_guard hold(mutex_);
  if (of_start_ && (::access(of_start_->path().c_str(), F_OK) == 0 || errno != ENOENT)) {
    if (auto kept = write_settings_file(of_start_->path(), bytes); !kept) return kept;
  }
  return may_retire ? update_settings_file(file_.path(), bytes) : write_settings_file(file_.path(), bytes);
}

Result<void> NodesFile::move_to(const std::string& path, const std::string& text) {
  const std::lock_guard hold(mutex_);
  const std::string where = LockedFile::resolve(path);
  if (where == file_.path()) return {};
  if (of_start_ && where == of_start_->path()) {
    if (auto saved = of_start_->replace(text); !saved) return saved;
    std::swap(file_, *of_start_);
    drop(*of_start_);
    of_start_.reset();
  } else {
    auto fresh = take_over(where, file_.path(), text);
    if (!fresh) return fresh.error();
    std::swap(file_, *fresh);
    if (of_start_) {
      drop(*fresh);
    } else {
      of_start_ = std::move(*fresh);
    }
  }
  const std::lock_guard hold_notes(note_mutex_);
  note_->clear();
  note_ = std::make_unique<NoteFile>(file_.path());
  note_->clear();
  content_ = announced_ = NoteFile::fingerprint(text);
  last_noted_ = 0;
  keeps_two_ = of_start_.has_value();
  return {};
}

void NodesFile::leave_first_place() {
  const std::lock_guard hold(mutex_);
  of_start_.reset();
  const std::lock_guard hold_notes(note_mutex_);
  keeps_two_ = false;
}

std::uint64_t NodesFile::notes() {
  const std::lock_guard hold(note_mutex_);
  return notes_;
}

// A note that is newer than this text has to follow it, too, before the text is in the file.
void NodesFile::announce(const std::string& text, std::uint64_t notes) {
  const std::uint64_t fingerprint = NoteFile::fingerprint(text);
  const std::lock_guard hold(note_mutex_);
  announced_ = fingerprint;
  // Where it cannot be written the next save has what it says.
  if (last_noted_ > notes) (void)note_->write(last_note_, std::array{content_, announced_});
}

Result<void> NodesFile::note(NoteFile::Note note) {
  const std::lock_guard hold(note_mutex_);
  if (keeps_two_) return Error("two cluster configuration files are in use");
  last_noted_ = ++notes_;
  last_note_ = std::move(note);
  return note_->write(last_note_, std::array{content_, announced_});
}

const Result<void>& PendingSave::finish() {
  const std::lock_guard hold(mutex_);
  if (!outcome_) outcome_ = file_.save(state_->text(), notes_);
  return *outcome_;
}

}  // namespace skein
