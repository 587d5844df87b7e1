#include "node/history/diffs.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "core/base/unavailable_here.h"
#include "core/rdf/patch.h"
#include "node/auth/request_scope.h"
#include "node/base/errors.h"
#include "node/base/wakeup.h"
#include "node/query/answer_encoder.h"
#include "node/query/query_resources.h"
#include "node/shard/shards.h"
#include "node/txn/marks.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

// The node waits at most this long for a leader before a diff begins.
constexpr Duration kDiffLeaderTimeout = seconds(5);
// Fewer toggles cost less to write than two switches between threads.
constexpr size_t kTogglesWrittenOnLoopMax = 64;

}  // namespace

// One of the two moments of a diff.
struct Diffs::End {
  Timestamp at;
  ReadMoment moment;

  void AppendHeaders(std::string_view name, std::string* out) const {
    rdf::AppendPatchHeader(out, name, rdf::Term::Literal(StrCat(at)));
    if (!moment.mark) return;
    rdf::AppendPatchHeader(out, StrCat(name, "-mark"),
                           rdf::Term::Literal(sparql::FormatMomentTime(*moment.mark)));
  }
};

// The part of a diff that a worker shares.
struct Diffs::Patch {
  Patch(http::CodingChoice coding, const std::shared_ptr<sparql::MemoryPool>& memory)
      : encoder(coding, memory) {}

  void Append(const std::vector<Toggle>& toggles, const RequestScope& scope) {
    const size_t begin = unsent.size();
    rdf::Quad renamed;
    for (const Toggle& toggle : toggles) {
      const rdf::Quad* const shown = scope.Shown(toggle.quad, &renamed);
      if (shown == nullptr) continue;
      rdf::AppendPatchChange(&unsent, toggle.added != backwards, *shown);
      ++rows;
    }
    if (bracketed_blanks) {
      unsent.replace(begin, std::string::npos,
                     rdf::WithBracketedBlanks(std::string_view(unsent).substr(begin)));
    }
  }

  AnswerEncoder encoder;
  // The diff goes from the later moment to the earlier one.
  bool backwards = false;
  bool bracketed_blanks = false;
  std::string unsent;
  uint64_t rows = 0;
  bool complete = false;
};

struct Diffs::Running {
  const DiffRequest& request;
  const PrincipalPtr by;
  const bool head_only;
  http::ResponseWriter& writer;
  const MonotonicTime started;
  const std::shared_ptr<Patch> patch;
  const std::shared_ptr<Wakeup> wakeup;
  MonotonicTime deadline = MonotonicTime::max();
  End from = {}, to = {};
  // This has the rights at the beginning.
  RequestScope scope = RequestScope();
  bool erased = false;
  // Part of the answer is on its way, so an error can only break it off.
  bool begun = false;
};

HttpAnswer Diffs::Serve(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const DiffRequest request, DecodeDiffRequest(call.request));
  for (const txn::ReadPattern& pattern : request.patterns) {
    if (context_.audit != nullptr && pattern.graph)
      call.notes().graphs.push_back(pattern.graph->value);
  }
  if (running_.size() >= kRunningMax)
    co_return ResourceExhausted("this node runs ", kRunningMax, " diffs; retry later or elsewhere");
  ++served_;
  http::ResponseWriter writer = call.TakeWriter();
  Running diff{.request = request,
               .by = call.by(),
               .head_only = call.request.method == "HEAD",
               .writer = writer,
               .started = context_.Now(),
               .patch = std::make_shared<Patch>(request.options.coding, context_.resources.memory),
               .wakeup = std::make_shared<Wakeup>(context_.env)};
  diff.patch->bracketed_blanks = request.bracketed_blanks;
  const auto place = running_.insert(running_.end(), &diff);
  const absl::Cleanup leave = [this, place] { running_.erase(place); };
  const Status status = co_await Answer(diff);
  if (!status.ok() && diff.begun) {
    writer.notes().reason = Message(status);
    writer.Abort(Message(status));
  } else if (!status.ok()) {
    RespondError(writer, status, AcceptOf(call.request));
  }
  co_return Streamed();
}

StatusOr<Diffs::End> Diffs::EndAt(const Running& diff, const sparql::Moment& moment,
                                  Timestamp now) const {
  End end{.at = moment.timestamp.value_or(now)};
  if (moment.time) {
    QR_ASSIGN_OR_RETURN(const Mark mark,
                        Marks(context_.records()).Resolve(*moment.time, context_.WallNow()));
    end = {.at = mark.at, .moment = {.mark = mark.time}};
  } else if (end.at > now) {
    return NotReached(end.at, now);
  }
  const Timestamp start = HistoryStartIn(context_.records());
  // The error names the later of the two bounds.
  QR_RETURN_IF_ERROR(CheckDatasetExisted(context_.records(), diff.scope.dataset_id(),
                                         std::max(end.at, start), moment.time));
  if (end.at < start) return HistoryGone(end.at, start);
  return end;
}

// The barrier follows the timestamp, so the marks and the rights are at least as new as the data.
Task<Status> Diffs::Resolve(Running& diff) {
  Shard& system = context_.system;
  const MonotonicTime until = std::min(diff.deadline, diff.started + kDiffLeaderTimeout);
  if (system.is_witness()) co_return UnavailableHere("this node is a witness, which has no data");
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await context_.changes.Now(until));
  QR_CO_RETURN_IF_ERROR(co_await system.Freshen(until));
  QR_CO_RETURN_IF_ERROR(context_.shards.CheckServesData());
  QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(system.formats(), "diffs"));
  QR_CO_RETURN_IF_ERROR(CheckMayGoOn(diff));
  QR_CO_ASSIGN_OR_RETURN(diff.scope, RequestScope::Of(context_.access, diff.by));
  QR_CO_ASSIGN_OR_RETURN(diff.from, EndAt(diff, diff.request.from, now));
  QR_CO_ASSIGN_OR_RETURN(diff.to, EndAt(diff, diff.request.to, now));
  co_return OkStatus();
}

Status Diffs::CheckMayGoOn(const Running& diff) {
  if (diff.erased) return Unavailable("an erasure has ended this diff; send it again");
  if (diff.writer.client_gone()) return Cancelled("the client has gone");
  if (context_.Now() >= diff.deadline) {
    return sparql::WithAdvice(DeadlineExceeded("the diff was not complete in time"),
                              "Nothing was changed. Allow more time, or ask for less.");
  }
  if (diff.by == nullptr && context_.access.required())
    return Status(absl::StatusCode::kUnauthenticated, "this request needs a login");
  QR_RETURN_IF_ERROR(context_.access.Check(diff.by, auth::kReadData));
  const uint64_t most = context_.access.LimitsOf(diff.by).rows;
  if (most == 0 || diff.patch->rows <= most) return OkStatus();
  return sparql::UnprocessableContent(StrCat("the diff has more rows than the ", most,
                                             " that the roles of ", diff.by->name, " allow"));
}

Task<Status> Diffs::Answer(Running& diff) {
  // Like an export, a diff takes as long as its client does, unless something sets a limit.
  if (const std::optional<int64_t> timeout_ms = diff.request.options.timeout_ms)
    diff.deadline = diff.started + milliseconds(*timeout_ms);
  if (const uint64_t allowed = context_.access.LimitsOf(diff.by).seconds; allowed != 0)
    diff.deadline = std::min(diff.deadline, diff.started + seconds(allowed));
  QR_CO_RETURN_IF_ERROR(co_await Resolve(diff));
  Patch& patch = *diff.patch;
  patch.backwards = diff.to.at < diff.from.at;
  diff.from.AppendHeaders("from", &patch.unsent);
  diff.to.AppendHeaders("to", &patch.unsent);
  patch.unsent += rdf::kPatchBegin;
  ChangesRequest changes{.since = std::min(diff.from.at, diff.to.at),
                         .until = std::max(diff.from.at, diff.to.at),
                         .patterns = diff.scope.Stored(diff.request.patterns),
                         .order = ChangeOrder::kNet};
  if (changes.since == changes.until) changes.patterns.clear();
  const std::unique_ptr<ChangeStream> stream = InternalQuads(context_).Stream(std::move(changes));
  while (!patch.complete && !(diff.begun && diff.head_only)) {
    QR_CO_RETURN_IF_ERROR(co_await ReadMore(diff, stream.get()));
    QR_CO_RETURN_IF_ERROR(CheckMayGoOn(diff));
    if (patch.complete || patch.unsent.size() > kWholeBytesMax)
      QR_CO_RETURN_IF_ERROR(co_await Send(diff));
  }
  if (diff.begun) diff.writer.Finish().IgnoreError();
  co_return OkStatus();
}

Task<Status> Diffs::ReadMore(Running& diff, ChangeStream* stream) {
  QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> toggles, co_await stream->Next());
  if (toggles.empty()) {
    diff.patch->unsent += rdf::kPatchCommit;
    diff.patch->complete = true;
    co_return OkStatus();
  }
  const uint64_t before = diff.patch->rows;
  const bool few = toggles.size() <= kTogglesWrittenOnLoopMax;
  Closure append = [patch = diff.patch, toggles = std::move(toggles), scope = diff.scope] {
    patch->Append(toggles, scope);
  };
  if (few) {
    append();
  } else {
    co_await RunOffloaded(context_.env.executor(), std::move(append));
  }
  rows_ += diff.patch->rows - before;
  co_return OkStatus();
}

Task<Status> Diffs::Send(Running& diff) {
  Patch& patch = *diff.patch;
  http::ResponseWriter& writer = diff.writer;
  Closure encode = [shared = diff.patch] {
    shared->encoder.Encode(&shared->unsent, shared->complete);
  };
  if (diff.begun || patch.encoder.Compresses(patch.unsent.size())) {
    co_await RunOffloaded(context_.env.executor(), std::move(encode));
  } else {
    encode();
  }
  writer.notes().rows = patch.rows;
  std::string piece = std::exchange(patch.unsent, {});
  if (!diff.begun) {
    http::Headers headers;
    headers.emplace_back("content-type", rdf::kPatchMediaType);
    AddMomentHeaders(diff.to.at, &diff.to.moment, &headers);
    patch.encoder.AddHeaders(&headers);
    if (patch.complete) {
      writer.Respond({.status = 200, .headers = std::move(headers), .body = std::move(piece)})
          .IgnoreError();
      co_return OkStatus();
    }
    diff.begun = true;
    QR_CO_RETURN_IF_ERROR(writer.StartStream(200, std::move(headers)));
  }
  if (!piece.empty()) QR_CO_RETURN_IF_ERROR(writer.Write(std::move(piece)));
  if (patch.complete || writer.unsent_bytes() <= kStreamBufferBytes) co_return OkStatus();
  const auto writable = std::make_shared<bool>(false);
  writer.WhenWritable([writable, wakeup = diff.wakeup](const Status&) {
    *writable = true;
    wakeup->Wake();
  });
  while (!*writable) {
    QR_CO_RETURN_IF_ERROR(CheckMayGoOn(diff));
    co_await diff.wakeup->Until(diff.deadline);
  }
  co_return OkStatus();
}

void Diffs::ForgetErased() {
  std::vector<std::shared_ptr<Wakeup>> wakeups;
  for (Running* const diff : running_) {
    diff->erased = true;
    wakeups.push_back(diff->wakeup);
  }
  for (const auto& wakeup : wakeups) wakeup->Wake();
}

void Diffs::AddGauges(std::vector<Gauge>* out) const {
  out->push_back(GaugeOf("quadraft_diffs_running", "Diffs that this node is answering.",
                         static_cast<double>(running_.size())));
  out->push_back(GaugeOf("quadraft_diffs_total", "Diffs that this node has begun.",
                         static_cast<double>(served_)));
  out->push_back(GaugeOf("quadraft_diff_rows_total", "Added and deleted quads in those diffs.",
                         static_cast<double>(rows_)));
}

}  // namespace quadraft::node
