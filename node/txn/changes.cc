#include "node/txn/changes.h"

#include <iterator>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

constexpr char kOldestLeftPayload[] = "quadraft/oldest-left";

}  // namespace

Status HistoryGone(Timestamp wanted, Timestamp oldest) {
  Status gone = sparql::WithAdvice(
      sparql::Gone(StrCat("the cluster no longer keeps the data of timestamp ", wanted,
                          "; the oldest timestamp that is left is ", oldest)),
      "Nothing was changed. Ask for a later moment. The setting `history` says how much is kept, "
      "but an erasure, a recovery, a restore or a nearly full disk shortens it.");
  gone.SetPayload(kOldestLeftPayload, absl::Cord(StrCat(oldest)));
  return gone;
}

std::optional<Timestamp> OldestLeft(const Status& status) {
  const auto payload = status.GetPayload(kOldestLeftPayload);
  uint64_t oldest = 0;
  if (!payload || !absl::SimpleAtoi(std::string(*payload), &oldest)) return std::nullopt;
  return Timestamp(oldest);
}

Task<StatusOr<std::vector<Toggle>>> Changes::ReadAll(ChangesRequest request, size_t toggles_max) {
  const std::unique_ptr<ChangeStream> stream = Read(std::move(request));
  std::vector<Toggle> all;
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> more, co_await stream->Next());
    if (more.empty()) co_return all;
    if (more.size() > toggles_max - all.size())
      co_return ResourceExhausted("more than ", toggles_max, " quads have changed");
    all.insert(all.end(), std::make_move_iterator(more.begin()),
               std::make_move_iterator(more.end()));
  }
}

}  // namespace quadraft::node
