#include "node/feed/named_feeds.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "core/base/mutant.h"
#include "node/auth/owner_name.h"
#include "node/base/json.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/dataset_records.h"
#include "node/feature/term_holder.h"
#include "node/shard/shards.h"
#include "node/txn/changes.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

// The wall clock may step, so the node looks at its holds at least this often.
constexpr Duration kFeedHoldReview = seconds(600);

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

std::string_view DatasetOfFeed(std::string_view key) {
  const size_t slash = key.find('/');
  return slash == std::string_view::npos ? std::string_view() : key.substr(0, slash);
}

StatusOr<FeedStart> NamedFeed::Start() const {
  if (record.lost()) return FeedLostChanges();
  return FeedStart{FeedStart::Kind::kCursor, cursor()};
}

Timestamp NamedFeed::SkipQuiet(const Cursor& from) const {
  const bool same = !record.lost() && from.epoch == record.epoch() && from.scope == record.scope();
  return same && from.at.value() >= record.acknowledged() ? std::max(from.at, cursor().at)
                                                          : from.at;
}

NamedFeeds::NamedFeeds(const FeedParts& parts) : parts_(parts) {
  parts_.metadata.AmendWith(std::bind_front(&NamedFeeds::Disown, this));
}

Task<Status> NamedFeeds::Disown(std::vector<txn::RecordChange>* changes, MonotonicTime) {
  const std::set<std::string> removed = OwnersRemovedBy(*changes);
  if (removed.empty()) co_return OkStatus();
  for (const auto& [name, feed] : all()) {
    if (!removed.contains(feed.record.owner())) continue;
    auto record = feed.record;
    record.clear_owner();
    changes->push_back(
        {StrCat(kFeedRecords, name), record.SerializeAsString(), Fingerprint(values_[name])});
  }
  co_return OkStatus();
}

NamedFeeds::~NamedFeeds() {
  if (timer_at_) parts_.env.executor().Cancel(timer_);
}

const NamedFeeds::Feeds& NamedFeeds::all() {
  const txn::RecordTable& records = parts_.records();
  const txn::RecordSummary summary = records.SummaryOf(kFeedRecords);
  if (std::exchange(seen_, summary) == summary) return feeds_;
  const auto gone = [&](const auto& one) {
    return records.Find(StrCat(kFeedRecords, one.first)) == nullptr;
  };
  if (std::erase_if(values_, gone) > 0) std::erase_if(feeds_, gone);
  for (auto it = records.records().lower_bound(kFeedRecords);
       it != records.records().end() && it->first.starts_with(kFeedRecords); ++it) {
    const std::string name = it->first.substr(kFeedRecords.size());
    if (std::exchange(values_[name], it->second) == it->second) continue;
    // A record that cannot be read is a feed of no epoch, which holds nothing and can be dropped.
    NamedFeed& feed = feeds_[name] = NamedFeed();
    const bool parsed = feed.record.ParseFromString(it->second);
    StatusOr<FeedFilter> filter = FeedFilter::Decode(feed.record);
    if (parsed && filter.ok()) {
      feed.filter = *std::move(filter);
    } else {
      feed.record.Clear();
    }
  }
  return feeds_;
}

// A feed from before logins were required belongs to the admins.
bool NamedFeeds::Owns(const NamedFeed& feed, const PrincipalPtr& by) const {
  if (by == nullptr) return true;
  const std::string& owner = feed.record.owner();
  return owner.empty() ? parts_.access.Check(by, auth::kAdmin).ok()
                       : owner == OwnerNameOf(by.get());
}

StatusOr<std::string> NamedFeeds::KeyOf(std::string_view name, const PrincipalPtr& by) const {
  if (name.find('/') != std::string_view::npos) return NoSuchFeed(name);
  QR_ASSIGN_OR_RETURN(const std::string dataset, parts_.access.DatasetIdOf(by));
  return StrCat(dataset, dataset.empty() ? "" : "/", name);
}

bool NamedFeeds::Operates(const PrincipalPtr& by) const {
  return parts_.access.Check(by, auth::kOperate).ok();
}

StatusOr<const NamedFeed*> NamedFeeds::FindOwn(std::string_view name, const PrincipalPtr& by) {
  QR_ASSIGN_OR_RETURN(const std::string key, KeyOf(name, by));
  const auto found = all().find(key);
  if (found == feeds_.end() || !Owns(found->second, by)) return NoSuchFeed(name);
  return &found->second;
}

Task<StatusOr<Cursor>> NamedFeeds::Admit(PrincipalPtr by) {
  QR_CO_ASSIGN_OR_RETURN(const Cursor present, co_await PresentCursorForRequest(parts_));
  if (by == nullptr && parts_.access.required())
    co_return absl::UnauthenticatedError("this request needs a login");
  QR_CO_RETURN_IF_ERROR(parts_.access.Check(by, auth::kSee));
  co_return present;
}

Task<Status> NamedFeeds::Update(std::string name, Edit edit) {
  const MonotonicTime deadline = parts_.env.clock().Now() + kWriteTimeout;
  const std::string record = StrCat(kFeedRecords, name);
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    std::optional<NamedFeed> feed;
    std::optional<std::string> before;
    if (const auto found = all().find(name); found != feeds_.end()) {
      feed = found->second;
      before = values_[name];
    }
    QR_CO_RETURN_IF_ERROR(edit(&feed));
    std::vector<txn::RecordChange> changes = {
        {record, std::nullopt, parts_.records().FingerprintOf(record)}};
    if (feed) {
      feed->filter.Encode(&feed->record);
      changes[0].value = feed->record.SerializeAsString();
    }
    if (changes[0].value == before) co_return OkStatus();
    const Status changed = co_await parts_.metadata.Change(std::move(changes), deadline);
    if (!absl::IsAborted(changed)) co_return changed;
    QR_CO_RETURN_IF_ERROR(co_await parts_.shards.system().Freshen(deadline));
  }
  co_return Aborted("other requests keep changing the feed '", name, "'");
}

// The cursor is as old as the first moment that is not below it. A consumer that acknowledges often
// and falls ever further behind therefore uses up its hold too.
void NamedFeeds::Move(NamedFeed* feed, const Cursor& to, Timestamp present) const {
  proto::NamedFeed& record = feed->record;
  auto& moments = *record.mutable_moments();
  if (record.epoch() != to.epoch) moments.Clear();
  while (!moments.empty() && moments[0].timestamp() < to.at.value()) moments.erase(moments.begin());
  const int64_t now = parts_.env.clock().WallNow().unix_us;
  const int64_t spacing = HoldLength() / microseconds(1) / kMomentsPerHold;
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
    const std::string& owner = one.second.record.owner();
    return !owner.empty() && owner == OwnerNameOf(by.get());
  });
  if (feeds_.size() < kFeedsMax && static_cast<size_t>(own) < kFeedsPerUserMax) return OkStatus();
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
  QR_CO_RETURN_IF_ERROR(parts_.access.Check(by, auth::kReadData));
  present.scope = ScopeOf(filter, by == nullptr ? nullptr : parts_.access.RightsOf(*by).get());
  QR_CO_ASSIGN_OR_RETURN(const std::string key, KeyOf(name, by));
  if (!all().contains(key)) {
    QR_CO_ASSIGN_OR_RETURN(const Cursor from, start.Resolve(present, parts_.records(),
                                                            rdf::SplitDatasetKey(key).dataset));
    if (from.at < present.at)
      QR_CO_RETURN_IF_ERROR(co_await CheckFeedHistory(parts_.changes, filter, from.at));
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
    QR_ASSIGN_OR_RETURN(const Cursor from, start.Resolve(present, parts_.records(),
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
  QR_CO_RETURN_IF_ERROR(parts_.access.Check(by, auth::kReadData));
  Edit acknowledge = [&](std::optional<NamedFeed>* found) -> Status {
    if (!*found) return NoSuchFeed(name);
    NamedFeed& feed = **found;
    if (!Owns(feed, by)) return NoSuchFeed(name);
    present.scope =
        ScopeOf(feed.filter, by == nullptr ? nullptr : parts_.access.RightsOf(*by).get());
    const FeedStart given{FeedStart::Kind::kCursor, cursor};
    QR_RETURN_IF_ERROR(given.Resolve(present, parts_.records()).status());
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
  std::string list;
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, parts_.access.DatasetIdOf(by));
  for (const auto& [key, feed] : all()) {
    if (DatasetOfFeed(key) != dataset) continue;
    const std::string own_name = key.substr(key.find('/') + 1);
    const bool visible = Owns(feed, by) || Operates(by);
    if (name == own_name && !visible) co_return NoSuchFeed(own_name);
    if (name == own_name) co_return JsonOf(own_name, feed, present.at, by);
    if (!name && visible)
      StrAppend(&list, list.empty() ? "" : ", ", JsonOf(own_name, feed, present.at, by));
  }
  if (name) co_return NoSuchFeed(*name);
  co_return StrCat("{\"feeds\": [", list, "]}");
}

std::string NamedFeeds::JsonOf(const std::string& name, const NamedFeed& feed, Timestamp present,
                               const PrincipalPtr& by) const {
  JsonObject out;
  out.Add("name", name);
  out.Add("owner", ShownOwner(feed.record.owner()));
  // A filter may quote data that an operator must not read.
  if ((Owns(feed, by) && parts_.access.Check(by, auth::kReadData).ok()) ||
      parts_.access.CheckReadsAll(by).ok())
    out.AddRaw("filter", feed.filter.Json());
  out.Add("cursor", feed.cursor().Text());
  const bool current = IsCurrent(feed);
  out.Add("state", !current ? "reset" : AgeOf(feed) < HoldLength() ? "held" : "expired");
  if (current) {
    out.Add("lag_seconds", static_cast<uint64_t>(AgeOf(feed) / seconds(1)));
    out.Add("lag_timestamps", present.value() - std::min(present, feed.cursor().at).value());
    out.Add("hold_seconds", static_cast<uint64_t>(HoldLength() / seconds(1)));
  }
  return out.Text();
}

bool NamedFeeds::IsCurrent(const NamedFeed& feed) const {
  return !feed.record.lost() && feed.record.epoch() == EpochOf(parts_.records());
}

Duration NamedFeeds::HoldLength() const { return seconds(parts_.settings.Number("feed-hold")); }

Duration NamedFeeds::AgeOf(const NamedFeed& feed) const {
  if (feed.record.moments().empty()) return Duration(0);
  const int64_t age_us = parts_.env.clock().WallNow().unix_us - feed.record.moments(0).unix_us();
  return microseconds(std::max<int64_t>(age_us, 0));
}

std::optional<Timestamp> NamedFeeds::HeldFrom() {
  if (all().empty()) return std::nullopt;
  // This may make the node ask for the holds, so it comes before the loop.
  const Duration length = HoldLength();
  std::optional<Timestamp> oldest;
  Duration review = kFeedHoldReview;
  for (const auto& [name, feed] : feeds_) {
    const Duration left = QR_MUTANT("hold-never-ends") ? length : length - AgeOf(feed);
    if (left <= Duration(0) || !IsCurrent(feed)) continue;
    oldest = std::min(feed.cursor().at, oldest.value_or(feed.cursor().at));
    review = std::min(review, left + milliseconds(1));
  }
  const MonotonicTime at = parts_.env.clock().Now() + review;
  if (!oldest || (timer_at_ && *timer_at_ <= at)) return oldest;
  if (timer_at_) parts_.env.executor().Cancel(timer_);
  timer_at_ = at;
  timer_ = parts_.env.executor().RunAfter(review, [this] {
    timer_at_.reset();
    parts_.holds_changed();
  });
  return oldest;
}

double NamedFeeds::HoldUsed() {
  if (all().empty()) return 0;
  const Duration length = HoldLength();
  Duration oldest{0};
  for (const auto& [name, feed] : feeds_) {
    if (IsCurrent(feed)) oldest = std::max(oldest, AgeOf(feed));
  }
  return static_cast<double>(oldest.count()) / static_cast<double>(length.count());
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
