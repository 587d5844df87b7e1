// The encoding of read patterns, in prepares and in the requests of the reader of changes.
#ifndef QUADRAFT_CORE_TXN_READ_PATTERNS_H_
#define QUADRAFT_CORE_TXN_READ_PATTERNS_H_

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/txn/write_set.h"

namespace quadraft::txn {

// A pattern is one byte with a bit for each position that it names, and then those terms.
void PutReadPattern(std::string* out, const ReadPattern& pattern);
// Takes a pattern off the front of `in`. Returns DataLoss if it is malformed.
Status GetReadPattern(std::string_view* in, ReadPattern* pattern);

// A list is its patterns one after the other.
std::string EncodeReadPatterns(std::span<const ReadPattern> patterns);
StatusOr<std::vector<ReadPattern>> DecodeReadPatterns(std::string_view bytes);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_READ_PATTERNS_H_
