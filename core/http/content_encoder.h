// Compresses the body of a response with gzip or Zstandard, as the request's Accept-Encoding allows
// (RFC 9110, section 12.5.3). content_coding.h has the decoder.
//
//   const CodingChoice choice = NegotiateCoding(request.headers);
//   if (choice.coding != ContentCoding::kIdentity) encoder = ContentEncoder::New(choice.coding);
//   Send(encoder->Encode(first_piece, /*last=*/false));
//   Send(encoder->Encode(second_piece, /*last=*/true));
//
// Both codings use their fastest regular level, because a response is compressed for one client.
#ifndef QUADRAFT_CORE_HTTP_CONTENT_ENCODER_H_
#define QUADRAFT_CORE_HTTP_CONTENT_ENCODER_H_

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "core/http/content_coding.h"
#include "core/http/message.h"

namespace quadraft::http {

struct CodingChoice {
  ContentCoding coding = ContentCoding::kIdentity;
  // This is true if the request has Accept-Encoding.
  bool negotiated = false;
  // This is true if the client refuses `identity`, so that even a short body must have the coding.
  bool required = false;
};

// Returns the coding with the highest quality. Among equals it prefers zstd to gzip, and both to
// `identity`. It ignores malformed items, and returns kIdentity if the client accepts nothing.
CodingChoice NegotiateCoding(const Headers& headers);

// Returns "gzip", "zstd" or "identity".
std::string_view ContentCodingName(ContentCoding coding);

// An encoder makes one body. Only one thread may use it at a time.
class ContentEncoder {
 public:
  // `coding` must not be kIdentity.
  static std::unique_ptr<ContentEncoder> New(ContentCoding coding);
  // Returns an upper bound of the memory that such an encoder holds between two calls.
  static size_t MemoryBytes(ContentCoding coding);

  virtual ~ContentEncoder() = default;

  // Returns the next bytes of the body, with which a client can decode all pieces so far. The body
  // is complete only after a call with `last`, so a client notices one that is cut off. No call may
  // follow that one.
  virtual std::string Encode(std::string_view piece, bool last) = 0;
};

}  // namespace quadraft::http

#endif  // QUADRAFT_CORE_HTTP_CONTENT_ENCODER_H_
