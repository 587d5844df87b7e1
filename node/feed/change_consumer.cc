#include "node/feed/change_consumer.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/rdf/patch.h"
#include "node/backup/version_holds.h"
#include "node/feed/named_feeds.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

// A consumer that is behind sorts the changes of a window of timestamps at a time. The window grows
// by this factor while it is empty, and shrinks by it if there is no room to sort.
constexpr uint64_t kWindowFactor = 8;
constexpr uint64_t kWindowMin = 64, kWindowMax = uint64_t{1} << 56;

Status TooManyFeedQuads(uint64_t rows_max, bool events) {
  return sparql::WithAdvice(
      sparql::UnprocessableContent(StrCat(events ? "a change" : "the page",
                                          " has more quads than the ", rows_max,
                                          " rows that the user's roles allow")),
      events ? "Use a narrower filter, or ask an administrator for more."
             : "Use a lower limit or a narrower filter, or ask an administrator for more.");
}

}  // namespace

ChangeConsumer::ChangeConsumer(Context context, NamedFeeds& named, FeedRequest request,
                               PrincipalPtr by, http::ResponseWriter writer)
    : Consumer(context, std::move(by), std::move(writer)),
      request_(std::move(request)),
      named_(named) {}

void ChangeConsumer::ForgetErased(Timestamp through) {
  Consumer::ForgetErased(through);
  if (reads_from_ && *reads_from_ < through)
    Interrupt(Unavailable(
        "an erasure has ended this read of older changes; resume from the last cursor"));
}

Task<StatusOr<Timestamp>> ChangeConsumer::Open() {
  QR_CO_ASSIGN_OR_RETURN(Cursor present, co_await PresentCursorForRequest(parts_));
  QR_CO_RETURN_IF_ERROR(co_await CheckLogin());
  QR_CO_RETURN_IF_ERROR(parts_.access.Check(by_, auth::kReadData));
  const NamedFeed* feed = nullptr;
  if (!request_.feed.empty()) {
    QR_CO_ASSIGN_OR_RETURN(feed, named_.FindOwn(request_.feed, by_));
    request_.filter = feed->filter;
  }
  reader_ = PresentScope();
  epoch_ = present.epoch;
  scope_ = present.scope = ScopeOf(request_.filter, reader_.rights().get());
  FeedStart start = request_.start;
  if (feed != nullptr && start.kind == FeedStart::Kind::kUnset) {
    QR_CO_ASSIGN_OR_RETURN(start, feed->Start());
    // The feed may have been acknowledged since this request got its timestamp.
    if (start.cursor.epoch == epoch_) present.at = std::max(present.at, start.cursor.at);
  }
  QR_CO_ASSIGN_OR_RETURN(const Cursor from,
                         start.Resolve(present, parts_.records(), reader_.dataset_id()));
  if (start.kind != FeedStart::Kind::kInitial) given_ = from.at;
  position_ = feed == nullptr ? from.at : feed->SkipQuiet(from);
  co_return std::max(present.at, position_);
}

Task<Status> ChangeConsumer::Judge() {
  if (!QR_MUTANT("feed-outlives-right")) {
    const Status login = co_await CheckLogin();
    // A user who may read nothing any more has other read grants, which the scope shows below.
    if (!absl::IsPermissionDenied(login)) QR_CO_RETURN_IF_ERROR(login);
    Access::RightsPtr rights = PresentRights();
    if (rights != reader_.rights() && ScopeOf(request_.filter, rights.get()) != scope_)
      co_return ScopeChanged();
    reader_ = RequestScope(std::move(rights), by_);
    QR_CO_RETURN_IF_ERROR(login);
  }
  QR_CO_RETURN_IF_ERROR(CheckEpoch(CursorAt(position_), parts_.records()));
  co_return request_.feed.empty() ? OkStatus() : named_.FindOwn(request_.feed, by_).status();
}

const rdf::Quad* ChangeConsumer::Wanted(const rdf::Quad& stored, rdf::Quad* renamed) const {
  const rdf::Quad* const shown = reader_.Shown(stored, renamed);
  return shown != nullptr && request_.filter.Matches(*shown) ? shown : nullptr;
}

StatusOr<bool> ChangeConsumer::Give(Timestamp at, Timestamp known, std::string_view row) {
  if (open_change_ != at) {
    if (at < open_change_) return absl::InternalError("a shard has sent its changes out of order");
    FinishChange();
    if (!BeginChange(at, known)) return false;
    open_change_ = at;
    if (request_.events) rows_ = 0;
  }
  const uint64_t rows_max = reader_.rights() == nullptr ? 0 : reader_.rights()->limits.rows;
  if (rows_max != 0 && ++rows_ > rows_max) return TooManyFeedQuads(rows_max, request_.events);
  if (request_.bracketed_blanks) {
    AddRow(rdf::WithBracketedBlanks(row));
  } else {
    AddRow(row);
  }
  ++context_.counts.quads;
  writer_.notes().rows = writer_.notes().rows.value_or(0) + 1;
  return true;
}

void ChangeConsumer::FinishChange() {
  if (!open_change_) return;
  EndChange(*open_change_);
  open_change_.reset();
  ++context_.counts.changes;
}

void ChangeConsumer::AppendHeaders(std::string* out, Timestamp at) const {
  const auto iri = [this](Timestamp of) {
    return rdf::Term::Iri(StrCat(kCursorIriPrefix, CursorAt(of).Text()));
  };
  rdf::AppendPatchHeader(out, "id", iri(at));
  if (given_) rdf::AppendPatchHeader(out, "prev", iri(*given_));
}

Task<StatusOr<bool>> ChangeConsumer::ReadAlone(ChangesRequest request) {
  ++context_.counts.own_reads;
  const Timestamp until = request.until;
  const bool initial = request.from_nothing;
  request.patterns = reader_.Stored(request_.filter.Patterns());
  reads_from_ = position_;
  const std::unique_ptr<ChangeStream> stream = parts_.changes.Read(std::move(request));
  bool any = false;
  std::string row;
  rdf::Quad renamed;
  for (bool more = true; more;) {
    // Without the hold the stream may end with a 410 status, but it never has a gap.
    if (initial) (co_await parts_.holds.Hold(until)).IgnoreError();
    const StatusOr<std::vector<Toggle>> batch = co_await stream->Next();
    QR_CO_RETURN_IF_ERROR(AsFeedError(batch.status()));
    const std::vector<Toggle>& toggles = *batch;
    QR_CO_RETURN_IF_ERROR(co_await Judge());
    QR_CO_RETURN_IF_ERROR(co_await AwaitClient());
    more = !toggles.empty();
    any |= more;
    for (size_t i = 0; more && i < toggles.size(); ++i) {
      const rdf::Quad* const quad = Wanted(toggles[i].quad, &renamed);
      if (quad == nullptr) continue;
      row.clear();
      rdf::AppendPatchChange(&row, toggles[i].added, *quad);
      QR_CO_ASSIGN_OR_RETURN(more, Give(toggles[i].at, until, row));
    }
    if (QR_MUTANT("cursor-inside-timestamp")) FinishChange();
    Flush();
  }
  FinishChange();
  Flush();
  reads_from_.reset();
  co_return any;
}

Task<Status> ChangeConsumer::SendInitial() {
  if (given_) co_return OkStatus();
  ChangesRequest request{.until = position_, .from_nothing = true};
  const uint64_t rows_before = writer_.notes().rows.value_or(0);
  QR_CO_RETURN_IF_ERROR((co_await ReadAlone(std::move(request))).status());
  if (writer_.notes().rows.value_or(0) == rows_before) {
    BeginChange(position_, position_);
    EndChange(position_);
    Flush();
  }
  if (QR_MUTANT("gap-after-initial")) {
    QR_CO_ASSIGN_OR_RETURN(const Cursor later, co_await PresentCursor(parts_));
    position_ = later.at;
  }
  co_return OkStatus();
}

Task<Status> ChangeConsumer::CatchUp(Timestamp until) {
  const uint64_t usual = std::max(request_.limit, kWindowMin);
  uint64_t window = usual;
  while (position_ < until && !full()) {
    const uint64_t span = std::min(window, until.value() - position_.value());
    const Timestamp end(position_.value() + span);
    const std::optional<uint64_t> rows_before = writer_.notes().rows;
    ChangesRequest request{.since = position_, .until = end, .order = ChangeOrder::kByTimestamp};
    const StatusOr<bool> any = co_await ReadAlone(std::move(request));
    if (absl::IsResourceExhausted(any.status()) && span > 1 &&
        writer_.notes().rows == rows_before) {
      window = std::max<uint64_t>(span / kWindowFactor, 1);
      continue;
    }
    QR_CO_RETURN_IF_ERROR(any.status());
    position_ = end;
    window = *any ? std::min(2 * window, usual) : std::min(window * kWindowFactor, kWindowMax);
    OnWindow();
  }
  co_return OkStatus();
}

Task<Status> ChangeConsumer::SendRound(RoundPtr round) {
  QR_CO_RETURN_IF_ERROR(co_await Judge());
  const Timestamp until = round->until.at;
  if (round->until.epoch != epoch_ || until <= position_) co_return OkStatus();
  if (!subscription().IsServedBy(*round, position_)) {
    round = nullptr;
    co_return co_await CatchUp(until);
  }
  rdf::Quad renamed;
  for (size_t i = 0; i < round->toggles.size(); ++i) {
    const Toggle& toggle = round->toggles[i];
    const rdf::Quad* const quad = toggle.at <= position_ ? nullptr : Wanted(toggle.quad, &renamed);
    if (quad == nullptr) continue;
    // The round's rows have the stored names.
    std::string own_row;
    if (quad == &renamed) rdf::AppendPatchChange(&own_row, toggle.added, renamed);
    const std::string_view row = own_row.empty() ? round->Row(i) : std::string_view(own_row);
    QR_CO_ASSIGN_OR_RETURN(const bool taken, Give(toggle.at, until, row));
    if (!taken) break;
  }
  FinishChange();
  Flush();
  position_ = until;
  co_return OkStatus();
}

}  // namespace quadraft::node
