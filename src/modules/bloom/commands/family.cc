#include "family.h"

#include <skein/command/table/spec_list.h>

namespace skein {

SpecList bloom_commands() {
  static const auto all = joined({bloom::filter_read_commands(), bloom::filter_write_commands()});
  return all;
}

}  // namespace skein
