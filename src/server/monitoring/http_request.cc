#include "http_request.h"

#include <algorithm>
#include <vector>

#include <openssl/evp.h>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <skein/base/text.h>

namespace skein {

namespace {

namespace http = boost::beast::http;

std::string_view to_view(boost::beast::string_view text) { return {text.data(), text.size()}; }

std::string_view host_without_port(std::string_view host) {
  if (!host.starts_with('[')) return take_until(':', host);
  host.remove_prefix(1);
  return take_until(']', host);
}

// Sets the path. A proxy may send an absolute URL, whose host then replaces the Host header.
void read_target(std::string_view target, HttpRequest& request) {
  request.path = target;
  const std::string scheme = to_lower(take_until(':', target));
  if ((scheme != "http" && scheme != "https") || !target.starts_with("//")) return;
  target.remove_prefix(2);
  const std::string_view authority = take_until('/', target);
  request.host = host_without_port(authority);
  request.path = std::string(1, '/').append(target);
  if (request.host.empty() || authority.find('@') != std::string_view::npos)
    request.status = HttpRequest::Status::kMalformed;
}

std::optional<HttpRequest::Credentials> parse_basic_authorization(std::string_view header) {
  if (!equals_ignore_case(take_until(' ', header), "basic")) return std::nullopt;
  const std::vector<unsigned char> encoded(header.begin(), header.end());
  std::vector<unsigned char> decoded(encoded.size());
  const int size = EVP_DecodeBlock(decoded.data(), encoded.data(), static_cast<int>(encoded.size()));
  // Count the Base64 padding so that it can be removed, because OpenSSL decodes each '=' as a zero byte.
  const auto padding = static_cast<int>(std::ranges::count(header, '='));
  if (size < padding) return std::nullopt;
  const std::string text(decoded.begin(), decoded.begin() + (size - padding));
  const std::size_t colon = text.find(':');
  if (colon == std::string::npos) return std::nullopt;
  return HttpRequest::Credentials{text.substr(0, colon), text.substr(colon + 1)};
}

}  // namespace

HttpRequest parse_http_request(std::string_view bytes) {
  using Status = HttpRequest::Status;
  http::request_parser<http::string_body> parser;
  parser.header_limit(HttpRequest::kMaxBytes);
  boost::beast::error_code error;
  parser.put(boost::asio::const_buffer(bytes.data(), bytes.size()), error);
  HttpRequest request;
  if (error || !parser.is_header_done()) {
    const bool needs_more = !error || error == http::error::need_more;
    const bool is_too_large = error == http::error::header_limit || error == http::error::body_limit ||
                              (needs_more && bytes.size() >= HttpRequest::kMaxBytes);
    request.status = is_too_large ? Status::kTooLarge : needs_more ? Status::kIncomplete : Status::kMalformed;
    return request;
  }
  const auto& head = parser.get();
  std::string_view target = to_view(head.target());
  request.status = head.count(http::field::host) > 1 ? Status::kMalformed : Status::kComplete;
  request.method = to_view(head.method_string());
  request.host = host_without_port(to_view(head[http::field::host]));
  read_target(take_until('?', target), request);
  request.has_body = !parser.is_done();
  request.credentials = parse_basic_authorization(to_view(head[http::field::authorization]));
  return request;
}

}  // namespace skein
