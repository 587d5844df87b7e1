#include "node/feed/parts.h"

#include <utility>

#include "core/base/unavailable_here.h"
#include "node/auth/access.h"
#include "node/base/service.h"
#include "node/feature/catalog.h"
#include "node/shard/shards.h"
#include "node/txn/changes.h"
#include "node/txn/read_snapshots.h"

namespace quadraft::node {
namespace {

constexpr Duration kFeedTimestampRetry = milliseconds(50);
// Earlier programs have issued cursors without a cluster id, which a new id would end.
constexpr uint32_t kFormatsWithIdBeforeCursors = 17;

Task<StatusOr<Cursor>> TryPresentCursor(const FeatureContext& context, MonotonicTime deadline) {
  const uint64_t epoch = EpochOf(context.records());
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await context.changes.Now(deadline));
  const Freshness linearizable;
  if (!context.access.required())
    QR_CO_RETURN_IF_ERROR(co_await context.snapshots.AwaitOpenAccess(linearizable, deadline));
  if (context.access.required()) {
    ReadRequest accounts;
    accounts.deadline = deadline;
    QR_CO_RETURN_IF_ERROR(co_await context.snapshots.AwaitAccounts(std::move(accounts)));
  }
  QR_CO_RETURN_IF_ERROR(context.shards.CheckServesData());
  if (epoch != EpochOf(context.records())) co_return Unavailable("the cluster is being recovered");
  co_return Cursor{.at = now, .epoch = epoch};
}

}  // namespace

Task<StatusOr<Cursor>> PresentCursor(const FeatureContext& context) {
  const MonotonicTime deadline = context.Now() + kFeedTimestampTimeout;
  while (true) {
    const StatusOr<Cursor> cursor = co_await TryPresentCursor(context, deadline);
    if (cursor.ok()) co_return cursor;
    if (context.Now() + kFeedTimestampRetry >= deadline)
      co_return Unavailable("this node gets no fresh timestamp: ", cursor.status().message());
    co_await Sleep(context.env.executor(), kFeedTimestampRetry);
  }
}

Task<StatusOr<Cursor>> PresentCursorForRequest(const FeatureContext& context) {
  Shard& system = context.system;
  if (system.is_witness())
    co_return UnavailableHere("this node is a witness, which has no data; ask another node");
  const Status fresh = co_await system.Freshen(context.Now() + kFeedTimestampTimeout);
  if (!fresh.ok()) co_return Unavailable("this node cannot catch up: ", fresh.message());
  QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(system.formats(), "feeds and live queries"));
  // The first erasure would otherwise draw the id. That begins another epoch, so the erasure would
  // reset all feeds instead of waiting for them.
  if (system.formats() >= kFormatsWithIdBeforeCursors && context.shards.CheckServesData().ok()) {
    const Status named = co_await EnsureClusterId(context);
    if (!named.ok()) co_return Unavailable("the cluster cannot store its id: ", named.message());
  }
  co_return co_await PresentCursor(context);
}

}  // namespace quadraft::node
