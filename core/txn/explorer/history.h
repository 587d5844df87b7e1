// Checks whether the answers to clients have a serial order that respects real time.
#ifndef QUADRAFT_CORE_TXN_EXPLORER_HISTORY_H_
#define QUADRAFT_CORE_TXN_EXPLORER_HISTORY_H_

#include <array>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/txn/explorer/scope.h"

namespace quadraft::txn {

// Each quad is a register. Its value is the number of the operation that wrote it last plus 1, or
// zero if none has written it.
using QuadValues = std::array<uint8_t, kScopeQuadsMax>;

struct ClientView {
  enum class State : uint8_t { kNotBegun = 0, kOpen = 1, kDone = 2, kFailed = 3 };
  State state = State::kNotBegun;
  // A bit mask of the operations that were done before this one began.
  uint8_t after = 0;
  // The values that the operation read. They are set once it is done.
  QuadValues values{};
};

class SerialOrder {
 public:
  explicit SerialOrder(const Scope& scope) : scope_(scope) {}
  // Returns true if there is an order that contains each done operation once, may contain each open
  // one, and contains no failed one. Results are cached.
  bool Exists(const std::vector<ClientView>& views);

 private:
  bool Place(const std::vector<ClientView>& views, uint32_t placed, const QuadValues& values) const;

  const Scope& scope_;
  absl::flat_hash_map<std::string, bool> known_;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_EXPLORER_HISTORY_H_
