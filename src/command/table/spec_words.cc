#include <skein/command/table/spec_words.h>

#include <algorithm>

#include <skein/base/text.h>

namespace skein {

std::uint32_t find_category(std::string_view name) {
  const auto* at = std::find_if(std::begin(kCategoryNames), std::end(kCategoryNames),
                                [&](const BitName& each) { return equals_ignore_case(each.name, name); });
  return at == std::end(kCategoryNames) ? 0 : at->bit;
}

}  // namespace skein
