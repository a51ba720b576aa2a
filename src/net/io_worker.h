// The body of an I/O thread. It receives, decrypts, encrypts and sends for the sockets that the main thread
// has given it, and knows nothing about the protocol.
#pragma once

#include "io_channel.h"

namespace skein {

// Runs until `channel.is_stopping` is set, and then closes its sockets.
void run_io_worker(IoChannel& channel);

}  // namespace skein
