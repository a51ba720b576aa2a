// Reads and writes the file of the settings record, which is beside nodes.conf. All functions block, and take
// the resolved path of nodes.conf.
#pragma once

#include <string>

#include <skein/cluster/settings/record.h>

namespace skein {

[[nodiscard]] std::string settings_file_of(const std::string& nodes_path);

// See settings_record::decide_start. An error tells the operator what to do.
[[nodiscard]] Result<settings_record::State> load_settings_file(const std::string& nodes_path,
                                                                const NodeId& self, bool is_expected,
                                                                settings_record::Participation participation);
// The same for a node that has not started. It reads nodes.conf without locking it.
[[nodiscard]] Result<settings_record::State> peek_settings_file(const std::string& nodes_path,
                                                                bool takes_part = true);

// Replaces the file durably, or deletes it if `bytes` is empty.
[[nodiscard]] Result<void> write_settings_file(const std::string& nodes_path, std::string_view bytes);
// The same, but a file whose record does not continue in `bytes` is kept as a retired file.
[[nodiscard]] Result<void> update_settings_file(const std::string& nodes_path, std::string_view bytes);
// Copies the file if it exists.
[[nodiscard]] Result<void> copy_settings_file(const std::string& from_nodes_path,
                                              const std::string& to_nodes_path);

}  // namespace skein
