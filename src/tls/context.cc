#include <skein/tls/context.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <sstream>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <skein/base/text.h>

#include "pem.h"

namespace skein {

namespace {

struct TlsVersion {
  std::string_view name;
  std::uint64_t forbidding_option;
};
constexpr TlsVersion kProtocols[] = {{"TLSv1", SSL_OP_NO_TLSv1},
                                     {"TLSv1.1", SSL_OP_NO_TLSv1_1},
                                     {"TLSv1.2", SSL_OP_NO_TLSv1_2},
                                     {"TLSv1.3", SSL_OP_NO_TLSv1_3}};

// Parses tls-protocols, and returns the SSL_OP_NO_* options that disable all versions not listed.
Result<std::uint64_t> parse_protocols(const std::string& text) {
  std::uint64_t forbidden = SSL_OP_NO_SSL_MASK;
  std::istringstream words(text.empty() ? "TLSv1.2 TLSv1.3" : text);
  for (std::string word; words >> word;) {
    const auto* const found = std::ranges::find_if(kProtocols, [&](const TlsVersion& protocol) {
      return equals_ignore_case(protocol.name, word);
    });
    if (found == std::end(kProtocols)) {
      return Error(fmt::format("tls-protocols: '{}' is none of TLSv1, TLSv1.1, TLSv1.2 and TLSv1.3", word));
    }
    forbidden &= ~found->forbidding_option;
  }
  if (forbidden == SSL_OP_NO_SSL_MASK) return Error("tls-protocols: no version given");
  return forbidden;
}

Result<void> set_rules(SSL_CTX* context, const TlsOptions& options) {
  const auto forbidden = parse_protocols(options.protocols);
  if (!forbidden) return forbidden.error();
  SSL_CTX_set_options(context, *forbidden | SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION);
  if (options.prefers_server_ciphers) SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE);
  // Release OpenSSL's buffers while a connection is idle, which saves 34 KiB per connection.
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  if (!options.ciphers.empty() && SSL_CTX_set_cipher_list(context, options.ciphers.c_str()) != 1)
    return Error(fmt::format("tls-ciphers {}: {}", options.ciphers, pem::take_error()));
  if (!options.ciphersuites.empty() && SSL_CTX_set_ciphersuites(context, options.ciphersuites.c_str()) != 1)
    return Error(fmt::format("tls-ciphersuites {}: {}", options.ciphersuites, pem::take_error()));
  return {};
}

void set_session_cache(SSL_CTX* context, const TlsOptions& options) {
  SSL_CTX_set_session_cache_mode(context,
                                 options.caches_sessions ? SSL_SESS_CACHE_SERVER : SSL_SESS_CACHE_OFF);
  SSL_CTX_sess_set_cache_size(context, options.session_cache_size);
  SSL_CTX_set_timeout(context, options.session_timeout.count());
  // Issue at most one session ticket. OpenSSL parses the client's certificate again for each ticket, which
  // costs as much as verifying it.
  SSL_CTX_set_num_tickets(context, options.caches_sessions ? 1 : 0);
  if (!options.caches_sessions) SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
}

Result<void> set_dh_parameters(SSL_CTX* context, const TlsFile& file) {
  if (file.name.empty()) {
    SSL_CTX_set_dh_auto(context, 1);
    return {};
  }
  auto parameters = pem::parse_dh_parameters(file);
  if (!parameters) return parameters.error();
  if (SSL_CTX_set0_tmp_dh_pkey(context, parameters->get()) != 1) return file.error(pem::take_error());
  [[maybe_unused]] const EVP_PKEY* const kept_by_context = parameters->release();
  return {};
}

// Adds the CA directories in `list`, which is separated by colons, to `store`. Unreadable directories are
// tolerated as long as at least one directory is readable.
Result<void> add_ca_directories(X509_STORE* store, const std::string& list) {
  if (list.empty()) return {};
  std::error_code unreadable = std::make_error_code(std::errc::no_such_file_or_directory);
  std::istringstream directories(list);
  for (std::string directory; std::getline(directories, directory, ':');) {
    if (directory.empty()) continue;
    if (unreadable) (void)std::filesystem::directory_iterator(directory, unreadable);
    // The path must be absolute because OpenSSL searches it at each handshake, and `dir` may change.
    std::error_code why;
    const auto path = std::filesystem::absolute(directory, why);
    if (why || X509_STORE_load_path(store, path.c_str()) != 1)
      return Error(fmt::format("tls-ca-cert-dir {}: {}", directory, why ? why.message() : pem::take_error()));
  }
  if (unreadable) return Error(fmt::format("tls-ca-cert-dir {}: {}", list, unreadable.message()));
  return {};
}

// Adds the configured CAs to `store`. Returns the details of the certificate in `file` that expires last.
Result<std::optional<CertificateInfo>> add_cas(X509_STORE* store, const TlsFile& file,
                                               const std::string& directories) {
  if (auto added = add_ca_directories(store, directories); !added) return added.error();
  std::optional<CertificateInfo> longest;
  if (file.name.empty()) return longest;
  const auto certificates = pem::parse_certificates(file);
  if (!certificates) return certificates.error();
  for (const pem::Certificate& certificate : *certificates) {
    if (X509_STORE_add_cert(store, certificate.get()) != 1) return file.error(pem::take_error());
    CertificateInfo info = pem::certificate_info(*certificate, file);
    if (!longest || info.valid_until.value > longest->valid_until.value) longest = std::move(info);
  }
  return longest;
}

// Returns whether more CAs are trusted than an organization plausibly runs, as with a system bundle. Anybody
// can get a certificate from a public CA, so only the name in that certificate identifies a server.
bool trusts_public_cas(X509_STORE* store, const std::string& directory_list) {
  constexpr std::size_t kMaxPrivateCas = 10;
  STACK_OF(X509)* const loaded = X509_STORE_get1_all_certs(store);
  if (loaded == nullptr) return true;
  const auto in_file = static_cast<std::size_t>(sk_X509_num(loaded));
  sk_X509_pop_free(loaded, X509_free);
  // OpenSSL loads a directory's CAs on demand, from files named <8 hexadecimal digits>.<number>.
  std::set<std::string> in_directories;
  std::istringstream directories(directory_list);
  for (std::string directory; std::getline(directories, directory, ':');) {
    std::error_code failed;
    for (std::filesystem::directory_iterator entry(directory, failed), end; !failed && entry != end;
         entry.increment(failed)) {
      const std::string name = entry->path().filename().string();
      if (name.find_first_not_of("0123456789abcdef") == 8 && name[8] == '.' && parse_uint64(name.substr(9)))
        in_directories.insert(name);
    }
  }
  return in_file + in_directories.size() > kMaxPrivateCas;
}

// Installs a certificate chain and its private key. The CAs must already be loaded, because they may be
// needed to build the chain.
Result<CertificateInfo> set_identity(SSL_CTX* context, const TlsFile& certificate_file,
                                     const TlsFile& key_file, const std::string& password) {
  const auto chain = pem::parse_certificates(certificate_file);
  if (!chain) return chain.error();
  const auto key = pem::parse_key(key_file, password);
  if (!key) return key.error();
  X509& own = *chain->front();
  if (X509_check_private_key(&own, key->get()) != 1) {
    ERR_clear_error();
    return key_file.error("the key does not match " + certificate_file.name);
  }
  if (SSL_CTX_use_certificate(context, &own) != 1) return certificate_file.error(pem::take_error());
  if (SSL_CTX_use_PrivateKey(context, key->get()) != 1) return key_file.error(pem::take_error());
  for (std::size_t i = 1; i < chain->size(); ++i) {
    if (SSL_CTX_add1_chain_cert(context, (*chain)[i].get()) != 1)
      return certificate_file.error(pem::take_error());
  }
  // If the file has only the leaf certificate, build its chain now, or OpenSSL would do so on every
  // handshake. The root is omitted because peers already have it.
  if (chain->size() == 1) {
    SSL_CTX_build_cert_chain(context, SSL_BUILD_CHAIN_FLAG_NO_ROOT | SSL_BUILD_CHAIN_FLAG_IGNORE_ERROR);
    ERR_clear_error();
  }
  SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
  return pem::certificate_info(own, certificate_file);
}

// Adds the CAs in SSL_CERT_FILE and SSL_CERT_DIR, or else those of the system.
void add_system_cas(X509_STORE* store) {
  // The portable server has Debian's OpenSSL, whose default paths do not exist on other distributions.
  constexpr const char* kBundles[] = {"/etc/ssl/certs/ca-certificates.crt",
                                      "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
                                      "/etc/ssl/cert.pem"};
  X509_STORE_set_default_paths(store);
  std::error_code unknown;
  if (std::getenv(X509_get_default_cert_file_env()) == nullptr &&
      std::getenv(X509_get_default_cert_dir_env()) == nullptr &&
      !std::filesystem::exists(X509_get_default_cert_file(), unknown)) {
    for (const char* const bundle : kBundles) {
      if (X509_STORE_load_file(store, bundle) == 1) break;
    }
  }
  ERR_clear_error();
}

Result<void> add_ca_file(X509_STORE* store, std::string_view option, const std::string& path) {
  const auto file = TlsFile::read(option, path);
  if (!file) return file.error();
  if (auto added = add_cas(store, *file, ""); !added) return added.error();
  return {};
}

// Installs the configured client certificate, if there is one.
Result<CertificateInfo> set_optional_identity(SSL_CTX* context, const TlsOptions& options) {
  const bool has_own = !options.client.certificate_file.empty() || !options.client.key_file.empty();
  const TlsOptions::Identity& identity = has_own ? options.client : options.server;
  const std::string prefix = has_own ? "tls-client" : "tls";
  if (identity.certificate_file.empty() != identity.key_file.empty())
    return Error(fmt::format("{0}-cert-file and {0}-key-file must be set together", prefix));
  if (identity.certificate_file.empty()) return CertificateInfo{};
  const auto certificate = TlsFile::read(prefix + "-cert-file", identity.certificate_file);
  if (!certificate) return certificate.error();
  const auto key = TlsFile::read(prefix + "-key-file", identity.key_file);
  if (!key) return key.error();
  return set_identity(context, *certificate, *key, identity.key_password);
}

Result<void> check_named(const TlsOptions& options) {
  if (options.server.certificate_file.empty()) return Error("No tls-cert-file configured!");
  if (options.server.key_file.empty()) return Error("No tls-key-file configured!");
  if (options.client.certificate_file.empty() != options.client.key_file.empty())
    return Error("tls-client-cert-file and tls-client-key-file must be set together");
  if (options.needs_ca && options.ca_file.empty() && options.ca_directory.empty()) {
    return Error(
        "Either tls-ca-cert-file or tls-ca-cert-dir must be specified when tls-cluster, tls-replication or "
        "tls-auth-clients are enabled!");
  }
  return {};
}

}  // namespace

void TlsContext::Free::operator()(ssl_ctx_st* context) const { SSL_CTX_free(context); }

Result<std::shared_ptr<const TlsContext>> TlsContext::make(const TlsOptions& options, const TlsFiles& files) {
  if (auto named = check_named(options); !named) return named.error();
  std::shared_ptr<TlsContext> made(new TlsContext);
  made->accepting_.reset(SSL_CTX_new(TLS_server_method()));
  made->connecting_.reset(SSL_CTX_new(TLS_client_method()));
  SSL_CTX* const accepting = made->accepting_.get();
  SSL_CTX* const connecting = made->connecting_.get();
  if (accepting == nullptr || connecting == nullptr) return Error(pem::take_error());
  for (SSL_CTX* const context : {accepting, connecting}) {
    if (auto set = set_rules(context, options); !set) return set.error();
  }
  set_session_cache(accepting, options);
  if (auto set = set_dh_parameters(accepting, files.dh_parameters); !set) return set.error();

  X509_STORE* const store = SSL_CTX_get_cert_store(accepting);
  auto ca_certificate = add_cas(store, files.ca_certificates, options.ca_directory);
  if (!ca_certificate) return ca_certificate.error();
  SSL_CTX_set1_cert_store(connecting, store);
  made->verifies_address_ = options.verifies_host;
  made->verifies_name_ = options.verifies_host || (options.verifies_name_with_public_cas &&
                                                   trusts_public_cas(store, options.ca_directory));

  auto server = set_identity(accepting, files.certificate, files.key, options.server.key_password);
  if (!server) return server.error();
  auto client =
      options.client.certificate_file.empty()
          ? set_identity(connecting, files.certificate, files.key, options.server.key_password)
          : set_identity(connecting, files.client_certificate, files.client_key, options.client.key_password);
  if (!client) return client.error();

  made->ca_certificate_ = std::move(*ca_certificate);
  made->server_certificate_ = std::move(*server);
  made->client_certificate_ = std::move(*client);
  return std::shared_ptr<const TlsContext>(std::move(made));
}

Result<std::shared_ptr<const TlsContext>> TlsContext::make_client(const TlsOptions& options,
                                                                  const TlsTrust& trust) {
  std::shared_ptr<TlsContext> made(new TlsContext);
  made->connecting_.reset(SSL_CTX_new(TLS_client_method()));
  SSL_CTX* const connecting = made->connecting_.get();
  if (connecting == nullptr) return Error(pem::take_error());
  if (auto set = set_rules(connecting, options); !set) return set.error();

  X509_STORE* const store = SSL_CTX_get_cert_store(connecting);
  auto added = add_ca_directories(store, options.ca_directory);
  if (added) added = add_ca_file(store, "tls-ca-cert-file", options.ca_file);
  for (const std::string& path : trust.ca_files) {
    if (added) added = add_ca_file(store, "--cacert", path);
  }
  if (!added) return added.error();
  const bool uses_system = options.ca_file.empty() && options.ca_directory.empty() && trust.ca_files.empty();
  if (uses_system && !trust.is_insecure) add_system_cas(store);

  made->verifies_server_ = !trust.is_insecure;
  // The system's CAs issue certificates to anybody, so `tls-verify-host auto` checks IP addresses too.
  made->verifies_address_ =
      trust.verifies_host || options.verifies_host || (uses_system && options.verifies_name_with_public_cas);
  made->verifies_name_ = made->verifies_address_ || (options.verifies_name_with_public_cas &&
                                                     trusts_public_cas(store, options.ca_directory));

  auto client = set_optional_identity(connecting, options);
  if (!client) return client.error();
  made->client_certificate_ = std::move(*client);
  return std::shared_ptr<const TlsContext>(std::move(made));
}

std::shared_ptr<const TlsContext> TlsContext::for_server(std::vector<std::string> hosts) const {
  std::shared_ptr<TlsContext> made(new TlsContext);
  SSL_CTX_up_ref(connecting_.get());
  made->connecting_.reset(connecting_.get());
  // Neither a certificate nor SNI has the final dot of a fully qualified name.
  for (std::string& host : hosts) {
    if (host.ends_with('.')) host.pop_back();
    if (!host.empty() && !std::ranges::contains(made->server_hosts_, host))
      made->server_hosts_.push_back(std::move(host));
  }
  made->verifies_server_ = verifies_server_;
  made->verifies_name_ = verifies_name_;
  made->verifies_address_ = verifies_address_;
  return made;
}

}  // namespace skein
