// The source code of the function libraries. It is saved, loaded and replaced with the dataset, but FLUSHALL
// keeps it. skein/scripting/functions.h compiles it when revision() changes.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace skein {

class LibraryCodes {
 public:
  using Code = std::shared_ptr<const std::string>;

  // Returns the libraries in the order in which they were added. If two have the same name, the later one
  // wins.
  [[nodiscard]] const std::vector<Code>& all() const { return codes_; }
  [[nodiscard]] std::vector<std::string> texts() const {
    std::vector<std::string> copies;
    copies.reserve(codes_.size());
    for (const Code& code : codes_) copies.push_back(*code);
    return copies;
  }
  [[nodiscard]] std::uint64_t revision() const { return revision_; }

  void add(Code code) {
    codes_.push_back(std::move(code));
    ++revision_;
  }
  void add_texts(const std::vector<std::string>& texts) {
    for (const std::string& text : texts) add(std::make_shared<const std::string>(text));
  }
  void remove(const Code& code) {
    std::erase(codes_, code);
    ++revision_;
  }
  void clear() {
    codes_.clear();
    ++revision_;
  }

 private:
  std::vector<Code> codes_;
  std::uint64_t revision_ = 0;
};

}  // namespace skein
