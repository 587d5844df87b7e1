// Several decisions in one log entry, which has the same effect as its decisions in their order.
// Only a cluster that writes the formats of wire version 15 logs it (store/FORMAT.md).
#ifndef QUADRAFT_CORE_TXN_DECISION_BATCH_H_
#define QUADRAFT_CORE_TXN_DECISION_BATCH_H_

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/txn/transaction.h"

namespace quadraft::txn {

// A single step of any kind is encoded as by EncodeTransactionEntry. Several must all be decisions.
std::string EncodeTransactionSteps(std::span<const TransactionEntry> steps);

// Returns the steps of any payload for which IsTransactionEntry is true, or DataLoss.
StatusOr<std::vector<TransactionEntry>> DecodeTransactionSteps(std::string_view payload);

// Returns no decisions for other entries, which may be long and are not decoded.
std::vector<Decide> DecisionsOf(std::string_view payload);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_DECISION_BATCH_H_
