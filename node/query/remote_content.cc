#include "node/query/remote_content.h"

#include <string>
#include <utility>

#include "core/http/content_coding.h"
#include "core/rdf/syntax.h"

namespace quadraft::node {
namespace {

constexpr int kWindowLogMax = 23;  // RFC 9659: of Zstandard as a content coding.

// By the first bytes (RFC 1952, section 2.3.1; RFC 8878, section 3.1.1). No text that we read
// begins so.
http::ContentCoding CodingOf(std::string_view bytes) {
  if (bytes.starts_with("\x1F\x8B")) return http::ContentCoding::kGzip;
  if (bytes.starts_with("\x28\xB5\x2F\xFD")) return http::ContentCoding::kZstd;
  return http::ContentCoding::kIdentity;
}

Status Decode(http::ContentCoding coding, const http::ContentLimits& limits, std::string* body) {
  if (coding == http::ContentCoding::kIdentity) return OkStatus();
  QR_ASSIGN_OR_RETURN(*body, http::DecodeContent(*body, coding, limits));
  return OkStatus();
}

void SetContentType(std::string_view type, http::Headers* headers) {
  std::erase_if(*headers, [](const auto& header) { return header.first == "content-type"; });
  headers->emplace_back("content-type", type);
}

}  // namespace

Status Unpack(http::Response* answer, size_t bytes_max) {
  const std::string codings(http::Find(answer->headers, "content-encoding"));
  std::erase_if(answer->headers,
                [](const auto& header) { return header.first == "content-encoding"; });
  std::string_view rest = codings;
  while (!rest.empty()) {  // The last one was applied last. Each layer is bounded by itself.
    const size_t comma = rest.rfind(',');
    const std::string_view name = comma == rest.npos ? rest : rest.substr(comma + 1);
    rest = comma == rest.npos ? "" : rest.substr(0, comma);
    const auto coding = http::ContentCodingByName(name);
    if (!coding) {
      return InvalidArgument("its content is encoded as '", codings, "', and only ",
                             http::kContentCodings, " are known");
    }
    QR_RETURN_IF_ERROR(Decode(
        *coding, {.bytes_max = bytes_max, .zstd_window_log_max = kWindowLogMax}, &answer->body));
  }
  return OkStatus();
}

Status UnpackDocument(std::string_view name, http::Response* document, size_t bytes_max) {
  QR_RETURN_IF_ERROR(Unpack(document, bytes_max));
  QR_RETURN_IF_ERROR(Decode(CodingOf(document->body), {.bytes_max = bytes_max}, &document->body));
  if (rdf::SyntaxByMediaType(http::Find(document->headers, "content-type"))) return OkStatus();
  name = name.substr(0, name.find_first_of("?#"));
  if (http::ContentCodingOfFile(&name) == http::ContentCoding::kIdentity) return OkStatus();
  const auto syntax = rdf::SyntaxByExtension(name);
  if (syntax) SetContentType(rdf::MediaType(*syntax), &document->headers);
  return OkStatus();
}

}  // namespace quadraft::node
