// The matches of a path, with addresses that remain usable while the document is edited.
#pragma once

#include <string>
#include <vector>

#include <skein/modules/json/document.h>

namespace skein::json {

// Identifies an address within one Targets object. Equal addresses have the same ID, and the root has 0.
using AddressId = std::uint32_t;

struct Target {
  Value value;  // Valid only until the first edit.
  AddressId id = 0;
  std::uint32_t rank = 0;  // The position among the path's matches, and so in the reply.
};

class Targets {
 public:
  std::vector<Target> list;

  // Adds the address of a child, and copies its name. Addresses share their common prefixes.
  AddressId add_address(AddressId parent, const Step& step);
  // The result is valid until the next call.
  [[nodiscard]] Address address(const Target& target);
  [[nodiscard]] std::size_t max_depth() const;
  [[nodiscard]] std::size_t address_count() const { return links_.size() + 1; }
  [[nodiscard]] std::size_t memory() const {
    return list.size() * sizeof(Target) + links_.size() * sizeof(Link) + names_.size();
  }

  // Removes repeated targets, and those inside other targets.
  void keep_outermost();
  // Orders the targets so that changing or removing one does not affect the addresses of the later ones: the
  // deepest come first, and the elements of an array from last to first. Other targets keep their order.
  void sort_for_editing();

 private:
  struct Link {
    std::size_t index;  // For a member, the offset of its name in `names_`.
    std::size_t name_size;
    AddressId parent;
    std::uint16_t depth;
    bool is_member;
  };
  [[nodiscard]] Link link(AddressId id) const { return id == 0 ? Link{} : links_[id - 1]; }

  std::vector<Link> links_;
  std::string names_;
  std::vector<Step> steps_;
};

}  // namespace skein::json
