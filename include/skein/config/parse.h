// Configuration text to a Config: redis.conf's syntax, `include`, the options of the
// command line.
//
// Opens nothing: whatever it needs from the disk it asks a ConfigFiles for.
#pragma once

#include <skein/base/result.h>
#include <skein/config/config.h>

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein {

struct CommandLine;

// The files on disk, as far as reading a configuration needs them.
class ConfigFiles {
 public:
  virtual ~ConfigFiles() = default;
  // Returns the whole file after normalize_text(). The error does not name the path.
  virtual Result<std::string> read(const std::string& path) = 0;
  // The paths that match, sorted; none is no error.
  virtual std::vector<std::string> expand(const std::string& pattern) = 0;
  // Makes `path` the current directory: `dir` acts where it stands, so that relative
  // includes after it are found from there.
  virtual Result<void> enter_directory(const std::string& path) = 0;
  // The current directory, absolute and without links.
  virtual std::string directory() = 0;
  // Returns whether the file holds a certificate that is valid for TLS client authentication.
  virtual bool is_client_certificate(const std::string& path) { return read(path).has_value(); }
};

// Where a line of configuration stands. `file` is what a reader would call it.
struct Origin {
  std::string file;
  int line = 0;
  std::string hint = {};  // from describe_lookalike(); config_error() adds it to any error about the line
  [[nodiscard]] std::string str() const;  // "skein.conf:12"
};

struct ConfigNotice {
  Origin origin;
  std::string text;
};

struct RenamedCommand {
  std::string from;
  std::string to;  // empty: the command is gone
  Origin origin;
};

// A line whose directive belongs to another part: `sentinel`.
struct ForeignLine {
  std::vector<std::string> words;  // without the directive's name
  Origin origin;
};

struct UserLine {
  std::vector<std::string> words;  // the user's name and its rules
  Origin origin;
  bool is_elsewhere = false;  // in an included file or among the options
  [[nodiscard]] const std::string& name() const { return words.front(); }
};

// The configuration file, one that it includes, or `aclfile`.
struct FileRead {
  std::string path;
  bool is_blank = false;
  friend bool operator==(const FileRead&, const FileRead&) = default;
};

// A line of a directive whose last line decides.
struct SettingLine {
  const Directive* row = nullptr;
  std::string value;
  Origin origin;
};

struct LoadedConfig {
  Config config;
  Config as_read;  // a start's copy of it, from before it fits values to the machine
  std::vector<RenamedCommand> renamed_commands;
  std::vector<ForeignLine> sentinel_lines;
  std::vector<UserLine> user_lines;
  std::string user_file;  // the text of `aclfile`
  std::vector<FileRead> files;
  std::vector<std::string> searched_directories;  // A new file in one of these may match an `include`.
  std::vector<SettingLine> lines;                 // In the order in which they were read.
  bool has_port_forms = false;                    // A port is given relative to `port`.
  // Comments behind values that were cut.
  std::vector<ConfigNotice> notices;
  // Directives set to other than the default that have no effect yet: one sentence each.
  std::vector<ConfigNotice> warnings;
};

// Everything a server starts from: the file, then standard input, then the options; the
// last word wins. The error is ready to print: file, line, directive, reason, and the near
// name when a directive is unknown.
[[nodiscard]] Result<LoadedConfig> load_config(const CommandLine& command_line,
                                               const std::optional<std::string>& standard_input,
                                               ConfigFiles& files);

// The same with this text in place of the file's.
[[nodiscard]] Result<LoadedConfig> load_config(std::string_view file_text, const CommandLine& command_line,
                                               const std::optional<std::string>& standard_input,
                                               ConfigFiles& files);

// One text alone, as if it were the file `name`.
[[nodiscard]] Result<LoadedConfig> parse_config(std::string_view text, const std::string& name,
                                                ConfigFiles& files);

// The error text for a line that parsed but that a later check refuses (a rename-command
// of a command that does not exist): "<file>:<line>: <directive>: <reason>".
[[nodiscard]] Error config_error(const Origin& origin, std::string_view directive, std::string_view reason);

}  // namespace skein
