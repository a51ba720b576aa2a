// Files as tests put them into a folder and find them there.
#pragma once

#include <sys/resource.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include <skein/base/result.h>

#include "source_root.h"

namespace skein::test_files {

namespace fs = std::filesystem;

inline void put(const fs::path& path, std::string_view bytes) {
  if (path.has_parent_path()) fs::create_directories(path.parent_path());
  std::ofstream(path, std::ios::binary) << bytes;
}

inline void append(const fs::path& path, std::string_view bytes) {
  std::ofstream(path, std::ios::binary | std::ios::app) << bytes;
}

// Root may write whatever the rights say, but can neither open nor replace a folder that is not empty.
inline void obstruct(const fs::path& path) { fs::create_directories(path / "in the way"); }

// The names that begin so, sorted, with blanks between them. Hidden files are left out.
inline std::string names_in(const fs::path& folder, std::string_view beginning = "") {
  std::vector<std::string> names;
  std::error_code missing;
  for (const auto& entry : fs::directory_iterator(folder, missing)) {
    const std::string name = entry.path().filename();
    if (!name.starts_with('.') && name.starts_with(beginning)) names.push_back(name);
  }
  std::sort(names.begin(), names.end());
  std::string all;
  for (const std::string& name : names) all.append(all.empty() ? "" : " ").append(name);
  return all;
}

// Lines of words, each as an array of RESP: commands as an append-only file has them.
inline std::string as_arrays(const std::string& lines) {
  std::string bytes;
  std::istringstream all(lines);
  for (std::string line; std::getline(all, line);) {
    std::istringstream words(line);
    std::string parts;
    int count = 0;
    for (std::string word; words >> word; ++count)
      parts.append("$").append(std::to_string(word.size())).append("\r\n").append(word).append("\r\n");
    bytes.append("*").append(std::to_string(count)).append("\r\n").append(parts);
  }
  return bytes;
}

inline std::string replaced(std::string text, std::string_view old, std::string_view by) {
  const std::size_t at = text.find(old);
  EXPECT_NE(at, std::string::npos) << old;
  return at == std::string::npos ? text : text.replace(at, old.size(), by);
}

inline testing::AssertionResult holds(const std::string& text, const std::string& part) {
  if (text.find(part) != std::string::npos) return testing::AssertionSuccess() << text;
  return testing::AssertionFailure() << "no \"" << part << "\" in:\n" << text;
}

// Empty: it has succeeded.
template <typename T>
std::string failure_of(const Result<T>& result) {
  return result ? std::string() : result.error().message();
}

// No file of this process or its children grows beyond `bytes`, as on a disk that is full.
class SizeLimit {
 public:
  explicit SizeLimit(rlim_t bytes) {
    EXPECT_EQ(::getrlimit(RLIMIT_FSIZE, &before_), 0);
    const rlimit lower{bytes, before_.rlim_max};
    EXPECT_EQ(::setrlimit(RLIMIT_FSIZE, &lower), 0);
  }
  ~SizeLimit() {
    ::setrlimit(RLIMIT_FSIZE, &before_);
    std::signal(SIGXFSZ, handler_);
  }
  SizeLimit(const SizeLimit&) = delete;
  SizeLimit& operator=(const SizeLimit&) = delete;

 private:
  rlimit before_{};
  void (*handler_)(int) = std::signal(SIGXFSZ, SIG_IGN);
};

// For tests without a node: they run in an empty folder.
class InFolder : public testing::Test {
 protected:
  InFolder() {
    std::string pattern = fs::temp_directory_path() / "skein-files-XXXXXX";
    folder_ = fs::canonical(::mkdtemp(pattern.data()));
    fs::current_path(folder_);
  }
  ~InFolder() override {
    fs::current_path(start_folder_);
    fs::remove_all(folder_);
  }

  const fs::path start_folder_ = fs::current_path();
  fs::path folder_;
};

}  // namespace skein::test_files
