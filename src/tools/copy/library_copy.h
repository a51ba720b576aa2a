// Copies function libraries, whose changes the source does not announce.
#pragma once

#include "source.h"
#include "target.h"

namespace skein::copy {

// Gives each primary of the target exactly the libraries of the source. With `must_agree`, it fails if the
// source's shards have different versions of one.
Result<void> copy_libraries(Context& context, Source& source, Target& target, bool must_agree);

// Fails if the target has a library that the copy would delete or replace.
Result<void> check_target_libraries(Context& context, Source& source, Target& target);

}  // namespace skein::copy
