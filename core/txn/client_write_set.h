// Validates a write set that a client has encoded, so that its bytes can go into the log.
//
//   QR_ASSIGN_OR_RETURN(std::string payload, AcceptClientWriteSet(std::move(body), "sfilex"));
//
// A write set is accepted exactly if the N-Quads reader and EncodeWriteSet could have produced it,
// apart from the order of its terms. Replicas rely on that: they compare terms by their bytes, and
// they export what they store. docs/loading.md describes the format and these rules for clients.
#ifndef QUADRAFT_CORE_TXN_CLIENT_WRITE_SET_H_
#define QUADRAFT_CORE_TXN_CLIENT_WRITE_SET_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::txn {

// A few bytes can name a long term many times, so the size of a body does not bound the work that
// it causes. These two limits do, and they are about what a body of N-Quads can hold. The second
// applies to the sum of the sizes of each quad's four terms.
inline constexpr size_t kClientQuadsMax = size_t{1} << 20;
inline constexpr size_t kClientExpandedBytesMax = size_t{64} << 20;

// Returns `encoded` with `blank_prefix` before every blank node label. The error is
// ResourceExhausted beyond the limits above. Otherwise it is InvalidArgument, and names the first
// term or quad that breaks a rule. Any thread may call it.
StatusOr<std::string> AcceptClientWriteSet(std::string encoded, std::string_view blank_prefix);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_CLIENT_WRITE_SET_H_
