#include "tools/cli/backup/s3_signature.h"

#include <openssl/digest.h>
#include <openssl/hmac.h>
#include <openssl/md5.h>
#include <openssl/sha.h>
#include <time.h>

#include <algorithm>

#include "absl/strings/escaping.h"
#include "core/base/strings.h"

namespace quadraft::cli {
namespace {

constexpr std::string_view kAlgorithm = "AWS4-HMAC-SHA256";

std::string Sha256Hex(std::string_view text) {
  uint8_t digest[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const uint8_t*>(text.data()), text.size(), digest);
  return HexEncode({reinterpret_cast<const char*>(digest), sizeof(digest)});
}

std::string Hmac(std::string_view key, std::string_view text) {
  uint8_t digest[SHA256_DIGEST_LENGTH];
  unsigned length = 0;
  HMAC(EVP_sha256(), key.data(), key.size(), reinterpret_cast<const uint8_t*>(text.data()),
       text.size(), digest, &length);
  return {reinterpret_cast<const char*>(digest), length};
}

std::string TimeOf(WallTime now, const char* form) {
  const time_t unix_s = now.unix_us / 1'000'000;
  tm utc = {};
  gmtime_r(&unix_s, &utc);
  char text[32];
  strftime(text, sizeof(text), form, &utc);
  return text;
}

}  // namespace

std::string EncodeForS3(std::string_view text, bool path) {
  static constexpr char kDigits[] = "0123456789ABCDEF";
  std::string out;
  for (const char c : text) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       std::string_view("-._~").find(c) != std::string_view::npos;
    if (plain || (path && c == '/')) {
      out += c;
    } else {
      out += {'%', kDigits[static_cast<uint8_t>(c) >> 4], kDigits[static_cast<uint8_t>(c) & 15]};
    }
  }
  return out;
}

std::string ContentMd5(std::string_view body) {
  uint8_t digest[MD5_DIGEST_LENGTH];
  MD5(reinterpret_cast<const uint8_t*>(body.data()), body.size(), digest);
  return absl::Base64Escape({reinterpret_cast<const char*>(digest), sizeof(digest)});
}

void SignS3(http::Request* request, std::string_view host, std::string_view region,
            const S3Credentials& credentials, WallTime now) {
  SignAws(request, "s3", host, region, credentials, now);
}

void SignAws(http::Request* request, std::string_view service, std::string_view host,
             std::string_view region, const S3Credentials& credentials, WallTime now) {
  const std::string date = TimeOf(now, "%Y%m%d"), time = TimeOf(now, "%Y%m%dT%H%M%SZ"),
                    content = Sha256Hex(request->body);
  request->headers.emplace_back("x-amz-content-sha256", content);
  request->headers.emplace_back("x-amz-date", time);
  if (!credentials.session_token.empty())
    request->headers.emplace_back("x-amz-security-token", credentials.session_token);
  http::Headers sorted = request->headers;
  sorted.emplace_back("host", host);
  std::sort(sorted.begin(), sorted.end());
  std::string headers, names;
  for (const auto& [name, value] : sorted) {
    StrAppend(&headers, name, ":", value, "\n");
    StrAppend(&names, names.empty() ? "" : ";", name);
  }
  const std::string canonical = StrCat(request->method, "\n", request->path, "\n", request->query,
                                       "\n", headers, "\n", names, "\n", content);
  const std::string scope = StrCat(date, "/", region, "/", service, "/aws4_request");
  const std::string to_sign =
      StrCat(kAlgorithm, "\n", time, "\n", scope, "\n", Sha256Hex(canonical));
  const std::string key =
      Hmac(Hmac(Hmac(Hmac("AWS4" + credentials.secret, date), region), service), "aws4_request");
  request->headers.emplace_back(
      "authorization",
      StrCat(kAlgorithm, " Credential=", credentials.key_id, "/", scope, ", SignedHeaders=", names,
             ", Signature=", HexEncode(Hmac(key, to_sign))));
}

}  // namespace quadraft::cli
