#include "node/feed/named_feeds.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "node/auth/owner_name.h"
#include "node/auth/request_scope.h"
#include "node/base/json_text.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/dataset_records.h"
#include "node/feature/term_holder.h"
#include "node/txn/changes.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

// A record that cannot be read is a feed of no epoch, which holds nothing and can be dropped.
NamedFeed DecodeNamedFeed(std::string_view, std::string_view value) {
  proto::NamedFeed record;
  if (!record.ParseFromString(std::string(value))) return {};
  StatusOr<FeedFilter> filter = FeedFilter::Decode(record);
  return filter.ok() ? NamedFeed{std::move(record), *std::move(filter)} : NamedFeed();
}

std::string EncodeNamedFeed(NamedFeed feed) {
  feed.filter.Encode(&feed.record);
  return feed.record.SerializeAsString();
}

Status CheckFeedName(std::string_view name) {
  const auto allowed = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_' || c == '.';
  };
  if (!name.empty() && name.size() <= NamedFeeds::kNameBytesMax && name.front() != '.' &&
      std::ranges::all_of(name, allowed)) {
    return OkStatus();
  }
  return InvalidArgument("the name of a feed has up to ", NamedFeeds::kNameBytesMax,
                         " ASCII letters, digits, '-', '_' and '.', and does not begin with '.'");
}

// Other users do not see a feed, so they get this error too.
Status NoSuchFeed(std::string_view name) {
  return NotFound("this user has no feed '", name, "'; GET /feeds lists them, and PUT creates one");
}

Status FeedLostChanges() {
  return CursorGone("an erasure has removed changes that this feed had not acknowledged");
}

// Returns a 410 status if the changes after `since` are gone.
Task<Status> CheckFeedHistory(Changes& changes, const FeedFilter& filter, Timestamp since) {
  const std::unique_ptr<ChangeStream> stream =
      changes.Read({.since = since, .until = since.Next(), .patterns = filter.Patterns()});
  co_return AsFeedError((co_await stream->Next()).status());
}

void NoteFeedLogin(const PrincipalPtr& by, NamedFeed* feed) {
  proto::Principal login;
  if (by != nullptr) EncodeBy(*by, "", &login);
  // The feed outlives the browser login that has acknowledged it.
  login.clear_session();
  feed->record.set_login(login.SerializeAsString());
}

}  // namespace

std::string_view DatasetOfFeed(std::string_view key) { return rdf::SplitDatasetKey(key).dataset; }

StatusOr<FeedStart> NamedFeed::Start() const {
  if (record.lost()) return FeedLostChanges();
  return FeedStart{FeedStart::Kind::kCursor, cursor()};
}

Timestamp NamedFeed::SkipQuiet(const Cursor& from) const {
  const bool same = !record.lost() && from.epoch == record.epoch() && from.scope == record.scope();
  return same && from.at.value() >= record.acknowledged() ? std::max(from.at, cursor().at)
                                                          : from.at;
}

NamedFeeds::NamedFeeds(const FeatureContext& context)
    : context_(context), feeds_(context, kFeedRecords, DecodeNamedFeed, EncodeNamedFeed) {
  context_.metadata.AmendWith(std::bind_front(&NamedFeeds::Disown, this));
}

Task<Status> NamedFeeds::Disown(std::vector<txn::RecordChange>* changes, MonotonicTime) {
  const std::set<std::string> removed = OwnersRemovedBy(*changes);
  if (removed.empty()) co_return OkStatus();
  for (const auto& [name, feed] : all()) {
    if (!removed.contains(feed->record.owner())) continue;
    NamedFeed disowned = *feed;
    disowned.record.clear_owner();
    changes->push_back(feeds_.Replacing(name, disowned));
  }
  co_return OkStatus();
}

// A feed from before logins were required belongs to the admins.
bool NamedFeeds::Owns(const NamedFeed& feed, const PrincipalPtr& by) const {
  if (by == nullptr) return true;
  const std::string& owner = feed.record.owner();
  return owner.empty() ? context_.access.Check(by, auth::kAdmin).ok()
                       : owner == OwnerNameOf(by.get());
}

StatusOr<std::string> NamedFeeds::KeyOf(std::string_view name, const PrincipalPtr& by) const {
  if (name.find('/') != std::string_view::npos) return NoSuchFeed(name);
  QR_ASSIGN_OR_RETURN(const RequestScope scope, RequestScope::Of(context_.access, by));
  return scope.Key(name);
}

bool NamedFeeds::Operates(const PrincipalPtr& by) const {
  return context_.access.Check(by, auth::kOperate).ok();
}

StatusOr<const NamedFeed*> NamedFeeds::FindOwn(std::string_view name, const PrincipalPtr& by) {
  QR_ASSIGN_OR_RETURN(const std::string key, KeyOf(name, by));
  QR_ASSIGN_OR_RETURN(const NamedFeed* const feed, feeds_.Find(key));
  if (feed == nullptr || !Owns(*feed, by)) return NoSuchFeed(name);
  return feed;
}

Task<StatusOr<Cursor>> NamedFeeds::Admit(PrincipalPtr by) {
  QR_CO_ASSIGN_OR_RETURN(const Cursor present, co_await PresentCursorForRequest(context_));
  if (by == nullptr && context_.access.required())
    co_return absl::UnauthenticatedError("this request needs a login");
  QR_CO_RETURN_IF_ERROR(context_.access.Check(by, auth::kSee));
  co_return present;
}

// The cursor is as old as the first moment that is not below it. A consumer that acknowledges often
// and falls ever further behind therefore uses up its hold too.
void NamedFeeds::Move(NamedFeed* feed, const Cursor& to, Timestamp present) const {
  QR_CHECK(to.at <= present) << "a feed would skip changes that are still to come";
  proto::NamedFeed& record = feed->record;
  auto& moments = *record.mutable_moments();
  if (record.epoch() != to.epoch) moments.Clear();
  while (!moments.empty() && moments[0].timestamp() < to.at.value()) moments.erase(moments.begin());
  const int64_t now = context_.WallNow().unix_us;
  const int64_t spacing = holds_.Length() / microseconds(1) / kMomentsPerHold;
  if (moments.empty() ||
      (now - moments.rbegin()->unix_us() >= spacing && moments.size() < 2 * kMomentsPerHold)) {
    proto::FeedMoment& moment = *moments.Add();
    moment.set_timestamp(present.value());
    moment.set_unix_us(now);
  }
  record.set_timestamp(to.at.value());
  record.set_epoch(to.epoch);
  record.set_scope(to.scope);
}

Status NamedFeeds::CheckRoom(const PrincipalPtr& by) {
  const auto own = std::ranges::count_if(all(), [&by](const auto& one) {
    const std::string& owner = one.second->record.owner();
    return !owner.empty() && owner == OwnerNameOf(by.get());
  });
  if (all().size() < kFeedsMax && static_cast<size_t>(own) < kFeedsPerUserMax) return OkStatus();
  return sparql::WithAdvice(
      sparql::WithHttpStatus(
          ResourceExhausted("a cluster has at most ", kFeedsMax,
                            " named feeds, and a user at most ", kFeedsPerUserMax),
          422),
      "Nothing was changed. Drop a feed first.");
}

Task<StatusOr<bool>> NamedFeeds::Create(std::string name, FeedFilter filter, FeedStart start,
                                        PrincipalPtr by) {
  QR_CO_RETURN_IF_ERROR(CheckFeedName(name));
  QR_CO_ASSIGN_OR_RETURN(Cursor present, co_await Admit(by));
  QR_CO_RETURN_IF_ERROR(context_.access.Check(by, auth::kReadData));
  present.scope = ScopeOf(filter, by == nullptr ? nullptr : context_.access.RightsOf(*by).get());
  QR_CO_ASSIGN_OR_RETURN(const std::string key, KeyOf(name, by));
  if (!all().contains(key)) {
    QR_CO_ASSIGN_OR_RETURN(const Cursor from, start.Resolve(present, context_.records(),
                                                            rdf::SplitDatasetKey(key).dataset));
    if (from.at < present.at)
      QR_CO_RETURN_IF_ERROR(co_await CheckFeedHistory(context_.changes, filter, from.at));
  }
  bool created = false;
  Edit create = [&](std::optional<NamedFeed>* feed) -> Status {
    created = !feed->has_value();
    if (!created) {
      if (Owns(**feed, by) && (*feed)->filter.Hash() == filter.Hash()) return OkStatus();
      return AlreadyExists(
          "the feed '", name,
          "' exists with another filter or owner; drop it, or choose another name");
    }
    QR_RETURN_IF_ERROR(CheckRoom(by));
    QR_ASSIGN_OR_RETURN(const Cursor from, start.Resolve(present, context_.records(),
                                                         rdf::SplitDatasetKey(key).dataset));
    NamedFeed& made = feed->emplace();
    made.filter = filter;
    made.record.set_owner(OwnerNameOf(by.get()));
    NoteFeedLogin(by, &made);
    Move(&made, from, present.at);
    made.record.set_acknowledged(from.at.value());
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await Update(key, std::move(create)));
  co_return created;
}

Task<Status> NamedFeeds::Acknowledge(std::string name, Cursor cursor, PrincipalPtr by) {
  QR_CO_ASSIGN_OR_RETURN(Cursor present, co_await Admit(by));
  QR_CO_RETURN_IF_ERROR(context_.access.Check(by, auth::kReadData));
  Edit acknowledge = [&](std::optional<NamedFeed>* found) -> Status {
    if (!*found) return NoSuchFeed(name);
    NamedFeed& feed = **found;
    if (!Owns(feed, by)) return NoSuchFeed(name);
    present.scope =
        ScopeOf(feed.filter, by == nullptr ? nullptr : context_.access.RightsOf(*by).get());
    const FeedStart given{FeedStart::Kind::kCursor, cursor};
    QR_RETURN_IF_ERROR(given.Resolve(present, context_.records()).status());
    const Cursor stored = feed.cursor();
    const bool behind = stored.epoch == cursor.epoch && cursor.at < stored.at;
    if (behind && feed.record.lost()) return FeedLostChanges();
    if (behind && stored.scope == cursor.scope) return OkStatus();
    NoteFeedLogin(by, &feed);
    Move(&feed, cursor, present.at);
    feed.record.set_acknowledged(cursor.at.value());
    feed.record.set_lost(false);
    return OkStatus();
  };
  QR_CO_ASSIGN_OR_RETURN(const std::string key, KeyOf(name, by));
  co_return co_await Update(key, std::move(acknowledge));
}

Task<Status> NamedFeeds::Drop(std::string name, PrincipalPtr by) {
  QR_CO_RETURN_IF_ERROR((co_await Admit(by)).status());
  Edit drop = [&](std::optional<NamedFeed>* feed) -> Status {
    if (!*feed || (!Owns(**feed, by) && !Operates(by))) return NoSuchFeed(name);
    feed->reset();
    return OkStatus();
  };
  QR_CO_ASSIGN_OR_RETURN(const std::string key, KeyOf(name, by));
  co_return co_await Update(key, std::move(drop));
}

Task<StatusOr<std::string>> NamedFeeds::Describe(std::optional<std::string> name, PrincipalPtr by) {
  QR_CO_ASSIGN_OR_RETURN(const Cursor present, co_await Admit(by));
  QR_CO_ASSIGN_OR_RETURN(const RequestScope scope, RequestScope::Of(context_.access, by));
  Json list = Json::array();
  for (const auto& [key, feed] : all()) {
    if (DatasetOfFeed(key) != scope.dataset_id() || !(Owns(*feed, by) || Operates(by))) continue;
    const std::string own_name(rdf::SplitDatasetKey(key).name);
    if (name == own_name) co_return JsonOf(own_name, *feed, present.at, by);
    if (!name) list.push_back(RawJson(JsonOf(own_name, *feed, present.at, by)));
  }
  if (name) co_return NoSuchFeed(*name);
  co_return JsonText({{"feeds", list}});
}

std::string NamedFeeds::JsonOf(const std::string& name, const NamedFeed& feed, Timestamp present,
                               const PrincipalPtr& by) const {
  Json out = {{"name", name}, {"owner", ShownOwner(feed.record.owner())}};
  // A filter may quote data that an operator must not read.
  if ((Owns(feed, by) && context_.access.Check(by, auth::kReadData).ok()) ||
      context_.access.CheckReadsAll(by).ok())
    out["filter"] = RawJson(feed.filter.Json());
  out["cursor"] = feed.cursor().Text();
  const bool current = IsCurrent(feed);
  const Duration age = holds_.AgeOf(HeldBy(feed));
  out["state"] = !current ? "reset" : age < holds_.Length() ? "held" : "expired";
  if (current) {
    out["lag_seconds"] = age / seconds(1);
    out["lag_timestamps"] = present.value() - std::min(present, feed.cursor().at).value();
    out["hold_seconds"] = holds_.Length() / seconds(1);
  }
  return JsonText(out);
}

bool NamedFeeds::IsCurrent(const NamedFeed& feed) const {
  return !feed.record.lost() && feed.record.epoch() == EpochOf(context_.records());
}

HeldCursor NamedFeeds::HeldBy(const NamedFeed& feed) const {
  const auto& moments = feed.record.moments();
  return {feed.cursor().at, moments.empty() ? context_.WallNow() : WallTime{moments[0].unix_us()}};
}

std::vector<HeldCursor> NamedFeeds::CurrentCursors() const {
  std::vector<HeldCursor> cursors;
  for (const auto& [key, feed] : all()) {
    if (IsCurrent(*feed)) cursors.push_back(HeldBy(*feed));
  }
  return cursors;
}

std::optional<Timestamp> NamedFeeds::HeldFrom() { return holds_.Oldest(CurrentCursors()); }

double NamedFeeds::HoldUsed() {
  Duration oldest{0};
  for (const HeldCursor& cursor : CurrentCursors()) oldest = std::max(oldest, holds_.AgeOf(cursor));
  return static_cast<double>(oldest.count()) / static_cast<double>(holds_.Length().count());
}

// The filter keeps the digest of a removed term, so the feed matches the same quads.
Task<Status> EraseFromRestoredFeeds(RestoredDataset& dataset) {
  if (dataset.ever.empty()) co_return OkStatus();
  const auto is_erased = [&dataset](const rdf::Term& node) { return dataset.ever.Contains(node); };
  VisitRecords(dataset.records, kFeedRecords, [&](std::string_view key, const std::string& record) {
    proto::NamedFeed feed;
    if (rdf::SplitDatasetKey(key).dataset != dataset.id || !feed.ParseFromString(record)) return;
    for (proto::FeedFilterTerm& stored : *feed.mutable_filter()) {
      const StatusOr<rdf::Term> term = rdf::DecodeTerm(stored.term());
      if (term.ok() && privacy::AnyNodeIn(*term, is_erased)) stored.clear_term();
    }
    dataset.changes.push_back({StrCat(kFeedRecords, key), feed.SerializeAsString()});
  });
  co_return OkStatus();
}

}  // namespace quadraft::node
