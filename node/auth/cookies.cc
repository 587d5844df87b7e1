#include "node/auth/cookies.h"

#include <algorithm>

#include "core/auth/encoding.h"
#include "core/auth/secrets.h"
#include "core/base/bytes.h"
#include "core/base/strings.h"

namespace quadraft::node {

std::string SealText(std::string_view key, std::string_view text, WallTime until) {
  std::string bytes;
  PutFixed<int64_t>(&bytes, until.unix_us);
  bytes.append(text);
  return StrCat(auth::EncodeBase64Url(bytes), ".",
                auth::EncodeBase64Url(auth::HmacSha256(key, bytes)));
}

std::optional<std::string> OpenText(std::string_view key, std::string_view sealed, WallTime now) {
  const size_t dot = sealed.find('.');
  if (key.empty() || dot == std::string_view::npos) return std::nullopt;
  const auto bytes = auth::DecodeBase64Url(sealed.substr(0, dot));
  const auto seal = auth::DecodeBase64Url(sealed.substr(dot + 1));
  if (!bytes || !seal || !auth::SameSecret(*seal, auth::HmacSha256(key, *bytes)))
    return std::nullopt;
  std::string_view text = *bytes;
  WallTime until;
  if (!GetFixed<int64_t>(&text, &until.unix_us) || now >= until) return std::nullopt;
  return std::string(text);
}

std::string_view FindCookie(const http::Request& request, std::string_view name) {
  std::string_view cookies = http::Find(request.headers, "cookie");
  while (!cookies.empty()) {
    const size_t end = std::min(cookies.find(';'), cookies.size());
    std::string_view cookie = cookies.substr(0, end);
    cookies.remove_prefix(std::min(end + 1, cookies.size()));
    while (cookie.starts_with(' ')) cookie.remove_prefix(1);
    if (cookie.starts_with(name) && cookie.substr(name.size()).starts_with('='))
      return cookie.substr(name.size() + 1);
  }
  return {};
}

std::pair<std::string, std::string> SetCookie(std::string_view name, std::string_view value,
                                              Duration age, bool secure) {
  return {"set-cookie", StrCat(name, "=", value, "; Path=/; Max-Age=", age / seconds(1),
                               "; HttpOnly; SameSite=Lax", secure ? "; Secure" : "")};
}

}  // namespace quadraft::node
