#include "node/feed/feed_erasure.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/mutant.h"
#include "node/auth/request_scope.h"
#include "node/shard/shards.h"
#include "node/txn/changes.h"

namespace quadraft::node {
namespace {

// The stored name of a feed of a further dataset begins with the dataset's id.
std::string ShownNameOfFeed(const txn::RecordTable& records, const std::string& stored) {
  const std::string id(DatasetOfFeed(stored));
  const auto names = DatasetNamesIn(records);
  if (id.empty() || !names.contains(id)) return stored;
  return StrCat(stored.substr(id.size() + 1), " in the dataset ", names.at(id));
}

Status FeedsHoldUpErasure(const txn::RecordTable& records, const std::vector<std::string>& names,
                          Duration waited) {
  std::string list;
  for (size_t i = 0; i < std::min(names.size(), FeedErasure::kNamedInErrorMax); ++i)
    StrAppend(&list, i == 0 ? "" : ", ", ShownNameOfFeed(records, names[i]));
  if (names.size() > FeedErasure::kNamedInErrorMax)
    StrAppend(&list, " and ", names.size() - FeedErasure::kNamedInErrorMax, " more");
  return Aborted("these named feeds have not acknowledged their changes within ",
                 waited / seconds(1), " s, so their copies may still have the deleted data: ", list,
                 ". Let their consumers catch up, drop the feeds, or erase with --force");
}

}  // namespace

std::vector<std::string> FeedErasure::FeedsBehind(Timestamp through) {
  std::vector<std::string> names;
  for (const auto& [name, feed] : named_.all()) {
    if (named_.IsCurrent(*feed) && feed->cursor().at < through) names.push_back(name);
  }
  return names;
}

Task<StatusOr<Timestamp>> FeedErasure::AwaitFeeds(ErasureRequest request) {
  const Clock& clock = context_.env.clock();
  QR_CO_RETURN_IF_ERROR(co_await context_.system.Freshen(request.deadline));
  // A cluster that is closed for a restore has no consumers either.
  if (context_.system.formats() < kFormatsWithApplications ||
      !context_.shards.CheckServesData().ok()) {
    co_return Timestamp();
  }
  QR_CO_ASSIGN_OR_RETURN(const Cursor through, co_await PresentCursor(context_));
  const Duration wait =
      request.force ? std::min(kForcedWait, request.blocked_timeout) : request.blocked_timeout;
  const MonotonicTime deadline = clock.Now() + wait;
  LastChanges known;
  while (!QR_MUTANT("erasure-skips-feed")) {
    const bool over = clock.Now() >= deadline;
    for (const std::string& name : FeedsBehind(through.at))
      QR_CO_RETURN_IF_ERROR(co_await TryPass(name, through, over && request.force, &known));
    const std::vector<std::string> behind = FeedsBehind(through.at);
    if (behind.empty()) break;
    if (over) co_return FeedsHoldUpErasure(context_.records(), behind, wait);
    co_await Sleep(context_.env.executor(), kPollInterval);
  }
  QR_CO_RETURN_IF_ERROR(co_await RedactFilters(through.at));
  co_return through.at;
}

Task<Status> FeedErasure::TryPass(std::string name, Cursor through, bool force,
                                  LastChanges* known) {
  const auto found = named_.all().find(name);
  if (found == named_.all().end()) co_return OkStatus();
  const Cursor cursor = found->second->cursor();
  const auto covers = [](const LastChange& last, const Cursor& now) {
    return last.from.epoch == now.epoch && last.from.scope == now.scope && last.from.at <= now.at;
  };
  bool gone = false;
  if (!known->contains(name) || !covers(known->at(name), cursor)) {
    const StatusOr<Timestamp> last =
        co_await FindLastChange(*found->second, std::string(DatasetOfFeed(name)), through.at);
    gone = IsCursorGone(last.status());
    if (!last.ok() && !gone) co_return Annotate(last.status(), StrCat("the feed ", name));
    (*known)[name] = {cursor, last.value_or(through.at)};
  }
  const LastChange last = known->at(name);
  NamedFeeds::Edit pass = [&](std::optional<NamedFeed>* feed) {
    if (!*feed) return OkStatus();
    Cursor moved = (*feed)->cursor();
    const bool misses = moved.at < last.at;
    if (!covers(last, moved) || moved.at >= through.at || (misses && !force && !gone))
      return OkStatus();
    moved.at = through.at;
    named_.Move(&**feed, moved, through.at);
    (*feed)->record.set_lost(misses);
    return OkStatus();
  };
  co_return co_await named_.Update(name, std::move(pass));
}

// Returns zero if there is no change. The consumer never sees what its user may not read, so that
// does not count, provided that the stored login still has the rights of the cursor.
Task<StatusOr<Timestamp>> FeedErasure::FindLastChange(NamedFeed feed, std::string dataset_id,
                                                      Timestamp through) {
  const RequestScope whole = RequestScope::OfCluster(dataset_id);
  RequestScope reader;
  proto::Principal login;
  if (!feed.record.login().empty() && login.ParseFromString(feed.record.login()))
    reader = RequestScope(context_.access.RightsOf(DecodeBy(login)));
  if (ScopeOf(feed.filter, reader.rights().get()) != feed.cursor().scope) reader = whole;
  const std::unique_ptr<ChangeStream> stream =
      context_.changes.Read({.since = feed.cursor().at,
                             .until = through,
                             .patterns = whole.Stored(feed.filter.Patterns())});
  Timestamp last;
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(const std::vector<Toggle> toggles, co_await stream->Next());
    if (toggles.empty()) co_return last;
    for (const Toggle& toggle : toggles) {
      rdf::Quad renamed;
      const rdf::Quad* const shown = reader.Shown(toggle.quad, &renamed);
      if (shown != nullptr && feed.filter.Matches(*shown)) last = std::max(last, toggle.at);
    }
  }
}

Task<StatusOr<bool>> FeedErasure::HasQuad(txn::ReadPattern pattern, Timestamp at) {
  const std::unique_ptr<ChangeStream> stream =
      context_.changes.Read({.until = at, .from_nothing = true, .patterns = {std::move(pattern)}});
  const StatusOr<std::vector<Toggle>> toggles = co_await stream->Next();
  // A value that is redacted without need only makes its feed slower.
  if (IsCursorGone(toggles.status())) co_return false;
  QR_CO_RETURN_IF_ERROR(toggles.status());
  co_return !toggles->empty();
}

Task<Status> FeedErasure::RedactFilters(Timestamp at) {
  std::vector<std::pair<std::string, FeedFilter>> filters;
  for (const auto& [name, feed] : named_.all()) filters.emplace_back(name, feed->filter);
  for (const auto& [name, filter] : filters) {
    std::vector<txn::ReadPattern> unused;
    for (const txn::ReadPattern& value : filter.ValuePatterns()) {
      const auto stored = RequestScope::OfCluster(DatasetOfFeed(name)).Stored(std::vector{value});
      QR_CO_ASSIGN_OR_RETURN(const bool used, co_await HasQuad(stored.front(), at));
      if (!used) unused.push_back(value);
    }
    if (unused.empty()) continue;
    NamedFeeds::Edit redact = [&unused](std::optional<NamedFeed>* feed) {
      for (const txn::ReadPattern& value : unused) {
        if (*feed) (*feed)->filter.Redact(value);
      }
      return OkStatus();
    };
    QR_CO_RETURN_IF_ERROR(co_await named_.Update(name, std::move(redact)));
  }
  co_return OkStatus();
}

}  // namespace quadraft::node
