#include "core/txn/decision_batch.h"

#include "core/base/bytes.h"
#include "core/base/check.h"

namespace quadraft::txn {
namespace {

// These are the format of transaction.h and the kind after its own. Each decision follows with its
// length.
constexpr std::string_view kDecisionBatchHead = "\x05\x05";

}  // namespace

std::string EncodeTransactionSteps(std::span<const TransactionEntry> steps) {
  if (steps.size() == 1) return EncodeTransactionEntry(steps.front());
  std::string out(kDecisionBatchHead);
  for (const TransactionEntry& step : steps) {
    QR_CHECK(std::holds_alternative<Decide>(step));
    PutLengthPrefixed(&out, EncodeTransactionEntry(step));
  }
  return out;
}

std::vector<Decide> DecisionsOf(std::string_view payload) {
  if (const std::optional<Decide> single = DecisionOf(payload)) return {*single};
  if (!payload.starts_with(kDecisionBatchHead)) return {};
  payload.remove_prefix(kDecisionBatchHead.size());
  std::vector<Decide> decisions;
  for (std::string_view one; !payload.empty();) {
    const std::optional<Decide> decision =
        GetLengthPrefixed(&payload, &one) ? DecisionOf(one) : std::nullopt;
    if (!decision) return {};
    decisions.push_back(*decision);
  }
  return decisions;
}

StatusOr<std::vector<TransactionEntry>> DecodeTransactionSteps(std::string_view payload) {
  if (payload.starts_with(kDecisionBatchHead)) {
    const std::vector<Decide> decisions = DecisionsOf(payload);
    if (decisions.empty()) return DataLoss("transaction: a batch of decisions is malformed");
    return std::vector<TransactionEntry>(decisions.begin(), decisions.end());
  }
  std::vector<TransactionEntry> steps(1);
  QR_ASSIGN_OR_RETURN(steps.front(), DecodeTransactionEntry(payload));
  return steps;
}

}  // namespace quadraft::txn
