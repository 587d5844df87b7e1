#include "node/http/console.h"

#include <algorithm>
#include <utility>

#include "core/http/content_coding.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kFolder = "/console/", kStart = "index.html", kNonce = "NONCE";
// Nothing comes from elsewhere, nothing is shown inside other pages, and no text of the data can
// become a script. As tools/console/build.mjs has it.
constexpr std::string_view kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self' 'nonce-NONCE'; img-src 'self' blob: "
    "data:; font-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'self'; "
    "frame-ancestors 'none'";
constexpr size_t kFileBytesMax = 64u << 20;

std::string WithNonce(std::string_view text, std::string_view nonce) {
  std::string out(text);
  for (size_t at = out.find(kNonce); at != std::string::npos; at = out.find(kNonce, at))
    out.replace(at, kNonce.size(), nonce);
  return out;
}

http::Response Text(int status, std::string body) {
  return {.status = status,
          .headers = {{"content-type", "text/plain; charset=utf-8"}, {"cache-control", "no-store"}},
          .body = std::move(body)};
}

}  // namespace

http::Response ConsolePage(std::span<const ConsoleFile> files, const http::Request& request,
                           std::string_view nonce) {
  if (files.empty())
    return Text(404,
                "This program was built without the console: npm was not there, or could not fetch "
                "its packages. `tools/setup` says which, and the next build has it.\n");
  if (request.path.size() < kFolder.size())
    return {.status = 308, .headers = {{"location", std::string(kFolder)}}};
  std::string_view name = std::string_view(request.path).substr(kFolder.size());
  if (name.empty()) name = kStart;
  const auto file = std::find_if(files.begin(), files.end(),
                                 [name](const ConsoleFile& one) { return one.name == name; });
  if (file == files.end())
    return Text(404, "The console has no such part; it may have been updated: reload the page.\n");
  http::Response response{.headers = {{"content-type", std::string(file->type)},
                                      {"x-content-type-options", "nosniff"},
                                      {"referrer-policy", "no-referrer"}}};
  if (name == kStart) {
    response.headers.emplace_back("cache-control", "no-store");
    response.headers.emplace_back("content-security-policy", WithNonce(kPolicy, nonce));
    response.body = WithNonce(file->bytes, nonce);
    return response;
  }
  response.headers.emplace_back("cache-control", "public, max-age=31536000, immutable");
  response.headers.emplace_back("vary", "accept-encoding");
  if (http::AcceptsCoding(http::Find(request.headers, "accept-encoding"),
                          http::ContentCoding::kGzip)) {
    response.headers.emplace_back("content-encoding", "gzip");
    response.body = file->bytes;
    return response;
  }
  auto plain =
      http::DecodeContent(file->bytes, http::ContentCoding::kGzip, {.bytes_max = kFileBytesMax});
  if (!plain.ok()) return Text(500, std::string(plain.status().message()));
  response.body = *std::move(plain);
  return response;
}

bool WantsPage(const http::Request& request) {
  return http::Find(request.headers, "accept").find("text/html") != std::string_view::npos;
}

}  // namespace quadraft::node
