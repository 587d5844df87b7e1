// The id of a transaction over several requests, which tells every node where the transaction is.
//
//   2-5f3a9c01-17-0123456789abcdef0123456789abcdef
//   home, its incarnation, a number, and 128 secret bits
//
// The first three parts are the transaction's name. Lists and messages show only the name, which is
// not enough to read or write in the transaction.
#ifndef QUADRAFT_NODE_INTERACTIVE_TRANSACTION_ID_H_
#define QUADRAFT_NODE_INTERACTIVE_TRANSACTION_ID_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/status.h"

namespace quadraft::node {

struct InteractiveId {
  static constexpr size_t kSecretBytes = 16;

  NodeId home;
  // The home draws this whenever it starts.
  uint32_t incarnation = 0;
  uint64_t number = 0;
  // These are hexadecimal digits. A name has none.
  std::string secret;

  std::string Name() const;
  std::string Text() const;
};

// Reads an id or a name. Returns InvalidArgument for any other text.
StatusOr<InteractiveId> ParseInteractiveId(std::string_view text);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INTERACTIVE_TRANSACTION_ID_H_
