// Decompresses the responses of other servers, up to a limit on their size. node/query/remote.h
// calls these functions on workers.
//
//   QR_RETURN_IF_ERROR(Unpack(&answer, bytes_max));               // Undoes Content-Encoding.
//   QR_RETURN_IF_ERROR(UnpackDocument(url, &answer, bytes_max));  // Also unpacks "dump.nt.gz".
//
// The error is InvalidArgument for an unknown coding or corrupt content, and ResourceExhausted if
// the result exceeds the limit.
#ifndef QUADRAFT_NODE_QUERY_REMOTE_CONTENT_H_
#define QUADRAFT_NODE_QUERY_REMOTE_CONTENT_H_

#include <cstddef>
#include <string_view>

#include "core/base/status.h"
#include "core/http/message.h"

namespace quadraft::node {

// Undoes the content codings that the response names (RFC 9110, section 8.4), and removes the
// header that names them.
Status Unpack(http::Response* answer, size_t bytes_max);

// Does what Unpack does, and then decompresses a document that is itself a compressed file. `name`
// is its IRI. If its media type says nothing, the extension before ".gz" or ".zst" decides the
// type.
Status UnpackDocument(std::string_view name, http::Response* document, size_t bytes_max);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_REMOTE_CONTENT_H_
