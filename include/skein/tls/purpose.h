// Checks what a certificate may be used for, before there is a TLS context.
#pragma once

#include <string_view>

namespace skein {

// Returns whether the first certificate in a PEM text is valid for TLS client authentication.
[[nodiscard]] bool permits_client_auth(std::string_view pem);

}  // namespace skein
