// Parses the command line, and runs the server or an offline tool.
#include <unistd.h>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <memory>

#include <fmt/format.h>
#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/lsan_interface.h>
#endif

#include <skein/base/compat.h>
#include <skein/base/memory.h>
#include <skein/server/config_files.h>
#include <skein/server/process/memory_test.h>
#include <skein/server/process/process.h>
#include <skein/server/process/system_checks.h>
#include <skein/server/serve.h>
#include <skein/tools/check/checking.h>
#include <skein/tools/tasks.h>

namespace skein {

namespace {

int fail(std::string_view text) {
  fmt::print(stderr, "{}\n", text);
  return 1;
}

// Also puts the error into `systemctl status`. The configuration may be unread, so `supervised` is unknown.
int fail_to_start(std::string_view text) {
  notify_supervisor("systemd", fmt::format("STATUS={}\n", text.substr(text.rfind('\n') + 1)));
  return fail(text);
}

// Prints the --version line. If the program is started under the name redis-server, the line has Redis's
// format, because scripts parse the Redis version from it.
void show_version(std::string_view program) {
  const std::string build = fmt::format("sha={}:{} malloc={} bits=64 build=", kBuildInfo.commit,
                                        kBuildInfo.modified ? 1 : 0, allocator_name());
  const std::string id = build_id(kBuildInfo);
  if (program.substr(program.rfind('/') + 1) == "redis-server") {
    fmt::print("Redis server v={} {}skein-{}-{}\n", kDefaultCompat.version, build, SKEIN_VERSION, id);
  } else {
    fmt::print("Skein server v={} (compatible with Redis server v={}) {}{} time={}\n", SKEIN_VERSION,
               kDefaultCompat.version, build, id, kBuildInfo.time);
  }
}

int show_system_check() {
  bool fine = true;
  for (const auto& check : check_system(read_system_facts())) {
    fmt::print("[{}]...{}\n", check.name, check.trouble.empty() ? "OK" : "WARNING:\n" + check.trouble);
    fine = fine && check.trouble.empty();
  }
  return fine ? 0 : 1;
}

// Runs --test-memory and returns the exit code. If the kernel overcommits memory, allocating too much
// succeeds, and the OOM killer then ends the process during the test.
int try_memory(std::size_t megabytes) {
  constexpr std::size_t kWordsPerMegabyte = 1024 * 1024 / sizeof(std::uint64_t);
  if (megabytes == 0 || megabytes > SIZE_MAX / (1024 * 1024))
    return fail("--test-memory needs a number of megabytes");
  std::unique_ptr<std::uint64_t[]> words(new (std::nothrow) std::uint64_t[megabytes * kWordsPerMegabyte]);
  if (words == nullptr)
    return fail(fmt::format("Could not allocate {} megabytes for the memory test", megabytes));
  const std::span<volatile std::uint64_t> all(words.get(), megabytes * kWordsPerMegabyte);
  const auto fault = test_memory(all, [](std::string_view step) {
    fmt::print("{}\n", step);
    std::fflush(stdout);
  });
  if (!fault) {
    fmt::print("{} megabytes passed the memory test\n", megabytes);
    return 0;
  }
  return fail(fmt::format("*** MEMORY FAULT: the word at byte {} was written as {:016x} and read as {:016x}",
                          fault->word * sizeof(std::uint64_t), fault->wrote, fault->read));
}

// Returns the password in SKEIN_PASSWORD or SKEIN_PASSWORD_FILE, or "" if neither is set. An empty password
// is an error, because a missing secret must not leave the server open.
Result<std::string> read_environment_password() {
  // An unauthenticated client cannot send a longer argument.
  constexpr std::size_t kMaxPasswordBytes = 16384;
  const char* const value = std::getenv("SKEIN_PASSWORD");
  const char* const path = std::getenv("SKEIN_PASSWORD_FILE");
  std::string password = value != nullptr ? value : "";
  if (value == nullptr && path == nullptr) return password;
  std::string source = value != nullptr ? "SKEIN_PASSWORD" : "SKEIN_PASSWORD_FILE";
  if (path != nullptr && *path != '\0') {
    if (!password.empty()) return Error("Set only one of SKEIN_PASSWORD and SKEIN_PASSWORD_FILE");
    source = fmt::format("SKEIN_PASSWORD_FILE {}", path);
    std::ifstream file(path, std::ios::binary);
    password.resize(2 * kMaxPasswordBytes);
    file.read(password.data(), std::ssize(password));
    if (!file && !file.eof()) return Error(fmt::format("Cannot read {}: {}", source, std::strerror(errno)));
    password.resize(static_cast<std::size_t>(file.gcount()));
    password.erase(password.find_last_not_of("\r\n") + 1);
  }
  if (password.empty())
    return Error(source + " is empty. Provide a password, or unset the variable to run without one");
  if (password.find('\0') != std::string::npos &&
      (password.starts_with("\xFF\xFE") || password.starts_with("\xFE\xFF")))
    return Error(source + " has a UTF-16 byte order mark. Save it as UTF-8 without one");
  if (password.size() > kMaxPasswordBytes || password.find('\0') != std::string::npos)
    return Error(fmt::format("{} must have at most {} bytes, and no zero byte", source, kMaxPasswordBytes));
  return password;
}

}  // namespace

int run_program(int argc, char** argv) {
  const std::vector<std::string> words(argv, argv + argc);
  if (const auto checked = run_check(words)) return *checked;
  prepare_title(argc, argv);
  if (const auto title = title_without_secrets(words)) set_title(*title);
  auto command_line = parse_command_line(words);
  if (!command_line) return fail_to_start(command_line.error().message());
  if (const char* const defaults = std::getenv("SKEIN_DEFAULTS")) command_line->defaults = defaults;
  if (const char* const image = std::getenv("SKEIN_IN_IMAGE");
      image != nullptr && std::string_view(image) == "yes") {
    using enum CommandLine::Platform;
    command_line->platform = std::getenv("KUBERNETES_SERVICE_HOST") != nullptr ? kImageInKubernetes : kImage;
  }
  if (command_line->task != CommandLine::Task::kShowVersion &&
      command_line->task != CommandLine::Task::kShowHelp) {
    auto password = read_environment_password();
    if (!password) return fail_to_start(password.error().message());
    command_line->password = std::move(*password);
  }
  std::optional<std::string> standard_input;
  if (command_line->config_from_stdin) {
    auto text = read_config_text(STDIN_FILENO, "");
    if (!text) return fail(text.error().within("standard input").message());
    standard_input = std::move(*text);
  }
  switch (command_line->task) {
    case CommandLine::Task::kShowVersion: show_version(words[0]); return 0;
    case CommandLine::Task::kShowHelp: fmt::print("{}", command_line->help); return 0;
    case CommandLine::Task::kCheckSystem: return show_system_check();
    case CommandLine::Task::kCheckConfig: return run_config_check(*command_line, standard_input);
    case CommandLine::Task::kCheckTakeover: return run_takeover_check(*command_line, standard_input);
    case CommandLine::Task::kBackup:
    case CommandLine::Task::kRestore: return run_backup_task(*command_line, standard_input);
    case CommandLine::Task::kCopy: return run_copy_task(*command_line, standard_input);
    case CommandLine::Task::kResize: return run_resize_task(*command_line, standard_input);
    case CommandLine::Task::kTestMemory: return try_memory(command_line->test_megabytes);
    case CommandLine::Task::kServe: break;
  }
  const auto code = serve(words[0], kBuildInfo, std::move(*command_line), std::move(standard_input));
  return code ? *code : fail_to_start(code.error().message());
}

}  // namespace skein

// The process ends without destroying its static objects, which detached threads may still be using.
int main(int argc, char** argv) {
  const int code = skein::run_program(argc, argv);
  std::fflush(nullptr);
#ifdef __SANITIZE_ADDRESS__
  __lsan_do_leak_check();
#endif
  ::_exit(code);
}
