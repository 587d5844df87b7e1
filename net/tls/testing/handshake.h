// Runs both ends of a TLS handshake in memory, for tests and benchmarks.
#ifndef QUADRAFT_NET_TLS_TESTING_HANDSHAKE_H_
#define QUADRAFT_NET_TLS_TESTING_HANDSHAKE_H_

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <system_error>

#include "core/base/check.h"
#include "net/tls/context.h"
#include "openssl/bio.h"
#include "openssl/err.h"
#include "openssl/ssl.h"

namespace quadraft::net {

// A new temporary folder, which is deleted with this object.
class ScratchFolder {
 public:
  ScratchFolder() {
    const char* const parent = getenv("TEST_TMPDIR");
    path_ = StrCat(parent == nullptr ? "/tmp" : parent, "/tls-XXXXXX");
    QR_CHECK(mkdtemp(path_.data()) != nullptr) << path_;
  }
  ScratchFolder(const ScratchFolder&) = delete;
  ScratchFolder& operator=(const ScratchFolder&) = delete;
  ~ScratchFolder() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }

  const std::string& path() const { return path_; }

  // Replaces a file by one that only its owner may read, and returns its path.
  std::string Write(std::string_view name, std::string_view text) const {
    namespace fs = std::filesystem;
    const std::string path = StrCat(path_, "/", name), fresh = path + ".new";
    std::ofstream(fresh) << text;
    fs::permissions(fresh, fs::perms::owner_read | fs::perms::owner_write);
    fs::rename(fresh, path);
    return path;
  }

 private:
  std::string path_;
};

struct Negotiated {
  // Why the handshake failed: in the client's words if it has noticed, and else in the server's.
  std::string error;
  std::string version, suite, group;
  // Whether the server had to ask for another key share.
  bool retried = false;
};

// The client asks for 127.0.0.1, and offers no version above `version_max` unless that is 0.
inline Negotiated Negotiate(const TlsContext& from, const TlsContext& to,
                            uint16_t version_max = 0) {
  constexpr int kFlightsMax = 8;
  const bssl::UniquePtr<SSL> client = from.Connect("127.0.0.1"), server = to.Accept();
  SSL_set_max_proto_version(client.get(), version_max);
  BIO *client_end = nullptr, *server_end = nullptr;
  QR_CHECK(BIO_new_bio_pair(&client_end, 0, &server_end, 0) == 1);
  SSL_set_bio(client.get(), client_end, client_end);
  SSL_set_bio(server.get(), server_end, server_end);
  const auto advance = [](SSL* ssl, std::string* error) {
    if (!error->empty()) return false;
    ERR_clear_error();
    const int result = SSL_do_handshake(ssl);
    if (SSL_get_error(ssl, result) == SSL_ERROR_SSL) *error = ExplainTls(ssl);
    return result == 1;
  };
  std::string client_error, server_error;
  for (int flight = 0; flight < kFlightsMax; ++flight) {
    const bool client_done = advance(client.get(), &client_error);
    if (!advance(server.get(), &server_error) || !client_done) continue;
    return {.version = SSL_get_version(client.get()),
            .suite = SSL_CIPHER_get_name(SSL_get_current_cipher(client.get())),
            .group = SSL_get_curve_name(SSL_get_curve_id(client.get())),
            .retried = SSL_used_hello_retry_request(client.get()) == 1};
  }
  QR_CHECK(!client_error.empty() || !server_error.empty()) << "the handshake is stuck";
  return {.error = client_error.empty() ? server_error : client_error};
}

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_TLS_TESTING_HANDSHAKE_H_
