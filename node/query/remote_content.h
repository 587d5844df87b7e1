// What other servers answered, made ready to be read: content that is packed is unpacked, as far as
// it may have so many bytes. For node/remote, off the loop.
//
//   QR_RETURN_IF_ERROR(Unpack(&answer, bytes_max));                 // Content-Encoding.
//   QR_RETURN_IF_ERROR(UnpackDocument(url, &answer, bytes_max));    // And "dump.nt.gz".
//
// Errors: InvalidArgument (a coding that we do not know, or broken content), ResourceExhausted.
#ifndef QUADRAFT_NODE_QUERY_REMOTE_CONTENT_H_
#define QUADRAFT_NODE_QUERY_REMOTE_CONTENT_H_

#include <cstddef>
#include <string_view>

#include "core/base/status.h"
#include "core/http/message.h"

namespace quadraft::node {

// Undoes the content codings that the answer names (RFC 9110, section 8.4), and takes its name for
// them away.
Status Unpack(http::Response* answer, size_t bytes_max);

// The same, then unpacks a document that is a packed file itself. `name` is its IRI: where its type
// says nothing, the ending before ".gz" or ".zst" becomes its type.
Status UnpackDocument(std::string_view name, http::Response* document, size_t bytes_max);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_REMOTE_CONTENT_H_
