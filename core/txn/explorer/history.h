// Whether what clients were told has a serial order that real time allows.
#ifndef QUADRAFT_CORE_TXN_EXPLORER_HISTORY_H_
#define QUADRAFT_CORE_TXN_EXPLORER_HISTORY_H_

#include <array>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/txn/explorer/scope.h"

namespace quadraft::txn {

// A quad is a register: its value is the operation that wrote it last, plus 1; zero: none has.
using QuadValues = std::array<uint8_t, kScopeQuadsMax>;

struct ClientView {
  enum class State : uint8_t { kNotBegun = 0, kOpen = 1, kDone = 2, kFailed = 3 };
  State state = State::kNotBegun;
  uint8_t after = 0;    // Bits of the operations that were done before it began.
  QuadValues values{};  // What it has read, once it is done.
};

class SerialOrder {
 public:
  explicit SerialOrder(const Scope& scope) : scope_(scope) {}
  // Each done operation stands once in the order, each open one may, a failed one does not. Remembers what it was asked.
  bool Exists(const std::vector<ClientView>& views);

 private:
  bool Place(const std::vector<ClientView>& views, uint32_t placed, const QuadValues& values) const;

  const Scope& scope_;
  absl::flat_hash_map<std::string, bool> known_;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_EXPLORER_HISTORY_H_
