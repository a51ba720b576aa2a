#include <skein/server/cluster/settings_file.h>

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <sstream>

#include <fmt/format.h>

#include <skein/cluster/node/types/saved_state.h>
#include <skein/disk/file_reader.h>
#include <skein/disk/retired_file.h>
#include <skein/disk/safe_file.h>
#include <skein/disk/system_error.h>

namespace skein {

namespace {

// Returns nullopt if the file does not exist.
Result<std::optional<std::string>> read_settings_bytes(const std::string& path) {
  if (::access(path.c_str(), F_OK) != 0 && (errno == ENOENT || errno == ENAMETOOLONG))
    return std::optional<std::string>();
  const auto file = FileReader::open(path);
  if (!file) return file.error();
  if (file->size() > settings_record::kMaxFileBytes) return Error("the file is corrupt: it is too large");
  std::string bytes(file->size(), '\0');
  const auto size = file->read_at(0, bytes);
  if (!size) return size.error();
  bytes.resize(*size);
  return std::optional(whole_text(path, std::move(bytes)));
}

bool ends_record(std::string_view old_bytes, std::string_view new_bytes) {
  const auto before = settings_record::parse_file(old_bytes);
  if (!before) return true;
  const auto after = settings_record::parse_file(new_bytes);
  return before->record && (!after || id_of(after->record).cluster != before->record->id.cluster);
}

}  // namespace

std::string settings_file_of(const std::string& nodes_path) { return nodes_path + ".settings"; }

Result<settings_record::State> load_settings_file(const std::string& nodes_path, const NodeId& self,
                                                  bool is_expected,
                                                  settings_record::Participation participation) {
  const std::string path = settings_file_of(nodes_path);
  const auto bytes = read_settings_bytes(path);
  auto state =
      bytes ? settings_record::decide_start(*bytes, self, is_expected, participation) : bytes.error();
  if (state) return state;
  return Error(fmt::format(
      "Cannot load the cluster-wide settings from {}: {}. Without them, this node could accept revoked passwords. Copy "
      "that file from another node that is up to date, not from a backup, and start again. Or remove it together with "
      "{} and the data files, add this server as a new node, and remove its old ID with CLUSTER FORGET. That loses the writes that only this node has",
      path, state.error().message(), nodes_path));
}

Result<settings_record::State> peek_settings_file(const std::string& nodes_path, bool takes_part) {
  if (auto small = check_state_file_size(nodes_path); !small) return small.error();
  std::ostringstream text;
  text << std::ifstream(nodes_path).rdbuf();
  const auto saved = parse_nodes_conf(text.view());
  return load_settings_file(nodes_path, saved ? saved->topology.self().id : NodeId{},
                            saved && saved->has_settings_file,
                            {takes_part, saved && saved->topology.node_count() == 1 &&
                                             saved->topology.assigned_slots() == 0});
}

Result<void> write_settings_file(const std::string& nodes_path, std::string_view bytes) {
  const std::string path = settings_file_of(nodes_path);
  if (bytes.empty()) {
    if (::unlink(path.c_str()) == 0 || errno == ENOENT) return {};
    return system_error("cannot delete").within(path);
  }
  // The new file inherits the mode of the old one, which an operator may have copied here.
  (void)::chmod(path.c_str(), S_IRUSR | S_IWUSR);
  return write_whole_file(path, bytes);
}

Result<void> update_settings_file(const std::string& nodes_path, std::string_view bytes) {
  const std::string path = settings_file_of(nodes_path);
  if (const auto old = read_settings_bytes(path); old && *old && ends_record(**old, bytes)) {
    // A file that nodes.conf still notes is copied, because a crash must not leave the node without one.
    if (bytes.empty()) {
      if (const auto renamed = retire_file(path); !renamed) return renamed.error();
    } else if (auto copied = write_whole_file(retired_path(path), **old); !copied) {
      return copied;
    }
  }
  return write_settings_file(nodes_path, bytes);
}

Result<void> copy_settings_file(const std::string& from_nodes_path, const std::string& to_nodes_path) {
  const auto bytes = read_settings_bytes(settings_file_of(from_nodes_path));
  if (!bytes) return bytes.error().within(settings_file_of(from_nodes_path));
  return *bytes ? write_settings_file(to_nodes_path, **bytes) : Result<void>();
}

}  // namespace skein
