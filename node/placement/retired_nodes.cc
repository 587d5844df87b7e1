#include "node/placement/retired_nodes.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/strings.h"

namespace quadraft::node {
namespace {

std::vector<std::string> RetiredNumbers(const txn::RecordTable& records) {
  const std::string* const text = records.Find(kRetiredNodesRecord);
  if (text == nullptr) return {};
  return absl::StrSplit(*text, ' ');
}

}  // namespace

bool IsRetired(const txn::RecordTable& records, NodeId node) {
  return std::ranges::count(RetiredNumbers(records), StrCat(node)) > 0;
}

txn::RecordChange Retirement(const txn::RecordTable& records, NodeId node) {
  std::vector<std::string> numbers = RetiredNumbers(records);
  if (numbers.size() >= kRetiredNodesMax) numbers.erase(numbers.begin());
  numbers.push_back(StrCat(node));
  return {std::string(kRetiredNodesRecord), absl::StrJoin(numbers, " "),
          records.FingerprintOf(kRetiredNodesRecord)};
}

}  // namespace quadraft::node
