#include "node/feed/parts.h"

#include <utility>

#include "node/auth/access.h"
#include "node/base/service.h"
#include "node/shard/shards.h"
#include "node/txn/changes.h"
#include "node/txn/read_snapshots.h"

namespace quadraft::node {
namespace {

constexpr Duration kFeedTimestampRetry = milliseconds(50);

Task<StatusOr<Cursor>> TryPresentCursor(const FeedParts& parts, MonotonicTime deadline) {
  const uint64_t epoch = EpochOf(parts.records());
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await parts.changes.Now(deadline));
  const Freshness linearizable;
  if (!parts.access.required())
    QR_CO_RETURN_IF_ERROR(co_await parts.snapshots.AwaitOpenAccess(linearizable, deadline));
  if (parts.access.required()) {
    ReadRequest accounts;
    accounts.deadline = deadline;
    QR_CO_RETURN_IF_ERROR(co_await parts.snapshots.AwaitAccounts(std::move(accounts)));
  }
  QR_CO_RETURN_IF_ERROR(parts.shards.CheckServesData());
  if (epoch != EpochOf(parts.records())) co_return Unavailable("the cluster is being recovered");
  co_return Cursor{.at = now, .epoch = epoch};
}

}  // namespace

const txn::RecordTable& FeedParts::records() const { return shards.system().state().records(); }

Task<StatusOr<Cursor>> PresentCursor(const FeedParts& parts) {
  const MonotonicTime deadline = parts.env.clock().Now() + kFeedTimestampTimeout;
  while (true) {
    const StatusOr<Cursor> cursor = co_await TryPresentCursor(parts, deadline);
    if (cursor.ok()) co_return cursor;
    if (parts.env.clock().Now() + kFeedTimestampRetry >= deadline)
      co_return Unavailable("this node gets no fresh timestamp: ", cursor.status().message());
    co_await Sleep(parts.env.executor(), kFeedTimestampRetry);
  }
}

Task<StatusOr<Cursor>> PresentCursorForRequest(const FeedParts& parts) {
  Shard& system = parts.shards.system();
  if (system.is_witness())
    co_return Unavailable("this node is a witness, which has no data; ask another node");
  const Status fresh = co_await system.Freshen(parts.env.clock().Now() + kFeedTimestampTimeout);
  if (!fresh.ok()) co_return Unavailable("this node cannot catch up: ", fresh.message());
  QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(system.formats(), "feeds and live queries"));
  co_return co_await PresentCursor(parts);
}

}  // namespace quadraft::node
