// Reads a large stream with XINFO, XRANGE and XPENDING, and rebuilds it with its consumer groups.
#pragma once

#include "pieces.h"

namespace skein::copy {

Result<void> copy_stream_in_pieces(const PieceJob& job, PieceOutcome& outcome);

}  // namespace skein::copy
