// Keeps the encoding of a reply that rarely changes, separately for RESP2 and RESP3.
#pragma once

#include <array>
#include <string>

#include <skein/resp/reply_writer.h>

namespace skein {

class CachedReply {
 public:
  // Writes the reply. If it is not cached for the client's protocol, `encode(ReplyWriter&)` produces it.
  template <typename Encode>
  void write(ReplyWriter& reply, Encode&& encode) {
    std::string& bytes = by_protocol_[reply.protocol() == 2 ? 0 : 1];
    if (bytes.empty()) {
      Output output;
      ReplyWriter writer(output);
      writer.set_protocol(reply.protocol());
      encode(writer);
      bytes = output.str();
    }
    // An output that ran out of memory is empty.
    bytes.empty() ? encode(reply) : reply.raw(bytes);
  }

 private:
  std::array<std::string, 2> by_protocol_;
};

}  // namespace skein
