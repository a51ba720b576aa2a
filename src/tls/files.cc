#include <skein/tls/files.h>

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include <fmt/format.h>

#include <skein/base/sha256.h>

namespace skein {

namespace {

// This limit is generous: a bundle of all public CAs is only about 250 KB.
constexpr std::size_t kLargestFile = 16 * 1024 * 1024;

Result<void> read_into(TlsFile& file, std::string_view directive, const std::string& path) {
  if (path.empty()) return {};
  file.name = fmt::format("{} {}", directive, path);
  // Without O_NONBLOCK, opening a named pipe that has no writer would block forever.
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (descriptor < 0) return file.error(std::strerror(errno));
  ::fcntl(descriptor, F_SETFL, 0);
  std::array<char, 16 * 1024> piece;
  ssize_t got = 0;
  while (file.content.size() <= kLargestFile && (got = ::read(descriptor, piece.data(), piece.size())) != 0) {
    if (got < 0 && errno != EINTR) break;
    if (got > 0) file.content.append(piece.data(), static_cast<std::size_t>(got));
  }
  const int failure = errno;
  ::close(descriptor);
  if (got != 0) return file.error(got < 0 ? std::strerror(failure) : "the file is larger than 16 MiB");
  return {};
}

}  // namespace

Result<TlsFile> TlsFile::read(std::string_view option, const std::string& path) {
  TlsFile file;
  if (auto filled = read_into(file, option, path); !filled) return filled.error();
  return file;
}

Result<TlsFiles> TlsFiles::read(const TlsOptions& options) {
  TlsFiles files;
  for (const Result<void>& result :
       {read_into(files.certificate, "tls-cert-file", options.server.certificate_file),
        read_into(files.key, "tls-key-file", options.server.key_file),
        read_into(files.client_certificate, "tls-client-cert-file", options.client.certificate_file),
        read_into(files.client_key, "tls-client-key-file", options.client.key_file),
        read_into(files.ca_certificates, "tls-ca-cert-file", options.ca_file),
        read_into(files.dh_parameters, "tls-dh-params-file", options.dh_parameters_file)}) {
    if (!result) return result.error();
  }
  return files;
}

std::string TlsFiles::digest() const {
  std::string sums;
  for (const TlsFile* file :
       {&certificate, &key, &client_certificate, &client_key, &ca_certificates, &dh_parameters})
    sums += sha256_hex(file->content);
  return sha256_hex(sums);
}

}  // namespace skein
