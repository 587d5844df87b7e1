// Named feeds: cursors that the cluster keeps, each with a filter and an owner.
//
//   QR_CO_ASSIGN_OR_RETURN(const bool created, co_await named.Create("search", filter, start, by));
//   QR_CO_RETURN_IF_ERROR(co_await named.Acknowledge("search", cursor, by));
//
// A feed is the record "feed/NAME" of the cluster metadata, so every node knows it. Every replica
// keeps the versions from the feed's cursor on, until that cursor is `feed-hold` old by the node's
// wall clock. Backups carry the record, and its cursor is of another epoch after a restore. Use
// this class on the event loop only.
#ifndef QUADRAFT_NODE_FEED_NAMED_FEEDS_H_
#define QUADRAFT_NODE_FEED_NAMED_FEEDS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/proto/feed.pb.h"
#include "node/auth/access.h"
#include "node/feature/catalog.h"
#include "node/feed/change_request.h"
#include "node/feed/filter.h"
#include "node/feed/parts.h"

namespace quadraft::node {

inline constexpr std::string_view kFeedRecords = "feed/";

struct NamedFeed {
  proto::NamedFeed record;
  FeedFilter filter;

  Cursor cursor() const { return {Timestamp(record.timestamp()), record.epoch(), record.scope()}; }
  // Returns the start of a consumer that names no cursor, or a 410 status if the feed has lost
  // changes.
  StatusOr<FeedStart> Start() const;
  // Returns the timestamp from which a consumer at `from` reads. It is later than that cursor if an
  // erasure has found no change of this feed in between.
  Timestamp SkipQuiet(const Cursor& from) const;
};

// A feed of a further dataset is kept under its dataset's id, a slash and its name. This returns
// that id, or an empty one for a feed of `ds`.
std::string_view DatasetOfFeed(std::string_view key);

class NamedFeeds {
 public:
  static constexpr size_t kFeedsMax = 1024, kFeedsPerUserMax = 128;
  static constexpr size_t kNameBytesMax = 128;
  // The age of a cursor is known to about one in so many parts of `feed-hold`.
  static constexpr int kMomentsPerHold = 16;
  // These two remain for other workspaces. ChangeRecords has the bounds that apply.
  static constexpr int kAttemptsMax = 8;
  static constexpr Duration kWriteTimeout = kFeatureStepTimeout;

  explicit NamedFeeds(const FeatureContext& context);
  NamedFeeds(const NamedFeeds&) = delete;
  NamedFeeds& operator=(const NamedFeeds&) = delete;

  // The pointers and references to feeds are valid until the next wait. No entry is an error.
  const Catalog<NamedFeed>::Entries& all() const { return feeds_.all(); }
  // Returns NotFound, also if the feed is not that of `by`.
  StatusOr<const NamedFeed*> FindOwn(std::string_view name, const PrincipalPtr& by);

  // Returns false if the same user has created the same feed before, which then stays as it is.
  Task<StatusOr<bool>> Create(std::string name, FeedFilter filter, FeedStart start,
                              PrincipalPtr by);
  // A cursor never moves back, except that any valid one replaces a cursor that has become invalid.
  Task<Status> Acknowledge(std::string name, Cursor cursor, PrincipalPtr by);
  // Operators may drop any feed.
  Task<Status> Drop(std::string name, PrincipalPtr by);
  // Returns the JSON of one feed, or without a name that of all feeds that `by` may see.
  Task<StatusOr<std::string>> Describe(std::optional<std::string> name, PrincipalPtr by);

  using Edit = Catalog<NamedFeed>::Edit;
  Task<Status> Update(std::string key, Edit edit) {
    return feeds_.Change(std::move(key), std::move(edit));
  }
  // Moves the feed's cursor to `to`, which is at most the fresh timestamp `present`.
  void Move(NamedFeed* feed, const Cursor& to, Timestamp present) const;

  // Returns true if the feed's consumer can go on from its cursor, provided that the history is
  // there.
  bool IsCurrent(const NamedFeed& feed) const;
  std::optional<Timestamp> HeldFrom();
  // Returns the largest share of `feed-hold` that a feed has used, which may be above one.
  double HoldUsed();

 private:
  // Hands the feeds of removed accounts to the admins, so that no later account inherits them.
  Task<Status> Disown(std::vector<txn::RecordChange>* changes, MonotonicTime);
  Task<StatusOr<Cursor>> Admit(PrincipalPtr by);
  Status CheckRoom(const PrincipalPtr& by);
  // Returns the key in all() of the feed with that name in the dataset of `by`.
  StatusOr<std::string> KeyOf(std::string_view name, const PrincipalPtr& by) const;
  bool Owns(const NamedFeed& feed, const PrincipalPtr& by) const;
  bool Operates(const PrincipalPtr& by) const;
  HeldCursor HeldBy(const NamedFeed& feed) const;
  std::vector<HeldCursor> CurrentCursors() const;
  std::string JsonOf(const std::string& name, const NamedFeed& feed, Timestamp present,
                     const PrincipalPtr& by) const;

  const FeatureContext& context_;
  const Catalog<NamedFeed> feeds_;
  CursorHolds holds_{context_};
};

struct RestoredDataset;
Task<Status> EraseFromRestoredFeeds(RestoredDataset& dataset);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_NAMED_FEEDS_H_
