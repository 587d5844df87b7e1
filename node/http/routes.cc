#include "node/http/routes.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_split.h"
#include "core/base/unavailable_here.h"
#include "core/rdf/syntax.h"
#include "net/http/percent.h"
#include "node/api/call.h"
#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/base/traces.h"
#include "node/http/cors.h"
#include "node/http/forwarded_scheme.h"
#include "node/http/fuseki.h"
#include "node/http/query_relay.h"
#include "node/http/transaction_handler.h"
#include "node/http/transaction_requests.h"
#include "sparql/protocol/errors.h"
#include "sparql/protocol/preconditions.h"

namespace quadraft::node {
namespace {

// How long a request waits for its audit record to be durable, where that must come first.
constexpr Duration kRecordTimeout = seconds(10);

// Draining and reloading concern only the node that is asked, so no other node could do them.
bool MayChangeCluster(const Path& path, std::string_view method) {
  return method != "GET" && method != "HEAD" && path.pattern != "/drain" && path.pattern != "/settings/reload";
}

// A node that has left its cluster still describes itself, but neither reads nor changes the rest.
bool NeedsMembership(const Path& path, auth::Right right, std::string_view method) {
  return IsOnData(right) || MayChangeCluster(path, method) || path.pattern.starts_with("/backup");
}

// Each field is decoded by itself, so that a broken one, or too many, cannot hide the dry run.
bool NamesDryRun(std::string_view form) {
  constexpr std::string_view kName = "dry-run";
  // An escape has three bytes.
  const auto is = [](std::string_view encoded, std::string_view word) { return encoded.size() <= 3 * word.size() && http::PercentDecode(encoded).value_or("") == word; };
  for (const absl::string_view part : absl::StrSplit(Absl(form), '&', absl::SkipEmpty())) {
    const std::string_view field = Std(part), name = field.substr(0, field.find('='));
    if (name.size() >= kName.size() && is(name, kName) && (name == field || !is(field.substr(name.size() + 1), "false"))) return true;
  }
  return false;
}

// The paths of updates and graphs know `dry-run`, and so does the query string of an operation whose
// description lists it. Any other request would make the change for real.
bool AsksForUnknownDryRun(const Path& path, const http::Request& request) {
  if (path.has_conditions) return false;
  if (request.method == "GET" || request.method == "HEAD") return false;
  // curl gives this type to any body, also to JSON, which may hold any text.
  const bool has_form = http::Find(request.headers, "content-type").starts_with("application/x-www-form-urlencoded") && !request.body.starts_with('{');
  const bool known = OperationOf(path, request.method)->parameters.find("dry-run.") != std::string_view::npos;
  return (!known && NamesDryRun(request.query)) || (has_form && NamesDryRun(request.body));
}

// A purpose that cannot be read must not pass for none, because the audit log would lack it.
Status CheckPurposeHeader(const http::Request& request) {
  bool seen = false;
  for (const auto& [name, value] : request.headers) {
    if (name != auth::kPurposeHeader) continue;
    if (std::exchange(seen, true)) return InvalidArgument("nothing was done: a request has at most one Quadraft-Purpose");
    if (const Status valid = auth::CheckPurpose(value); !valid.ok()) return Annotate(valid, "nothing was done: Quadraft-Purpose");
  }
  return OkStatus();
}

// Returns true if the request has the form of an update or of the Graph Store protocol.
bool IsMeantForData(const http::Request& request) {
  const std::string_view type = http::Find(request.headers, "content-type");
  return type.starts_with("application/sparql-update") || rdf::SyntaxByMediaType(type) || request.body.starts_with("update=") ||
         request.query.starts_with("graph=") || request.query.starts_with("default");
}

}  // namespace

Routes::Routes(Parts parts) : parts_(parts), api_(parts.dispatcher.api) {}

void Routes::Handle(http::Request request, http::ResponseWriter writer) {
  TakeForwardedScheme(parts_.settings, &request);
  std::optional<DatasetInPath> named = FindDatasetInPath(request, api_);
  const bool is_settled = !named || named->name == rdf::kFirstDataset || (parts_.authorizer.has_datasets() && !named->only_if_it_exists);
  if (is_settled) return HandleIn(std::move(named), std::move(request), std::move(writer));
  parts_.tasks.Spawn(HandleAfterCatchingUp(*std::move(named), std::move(request), std::move(writer)));
}

// A witness cannot know, so it assumes a dataset unless the request may just have a misspelled path.
Task<void> Routes::HandleAfterCatchingUp(DatasetInPath named, http::Request request, http::ResponseWriter writer) {
  const bool is_witness = parts_.authorizer.is_witness();
  Status fresh;
  if (!is_witness) fresh = co_await parts_.authorizer.CatchUp();
  const bool may_exist = named.only_if_it_exists ? parts_.dispatcher.access.DatasetOf(InDataset(nullptr, named.name)).has_value() : parts_.authorizer.has_datasets();
  // A 404 would tell the client that its dataset is gone.
  if (!fresh.ok() && !may_exist) {
    writer.AlsoSend(CommonHeaders(request, parts_.settings.Now().cors_origins, api_));
    const Status unknown = Unavailable("nothing was done: this node cannot tell now whether the dataset ", named.name, " exists: ", fresh.message());
    co_return RespondError(writer, unknown, AcceptOf(request));
  }
  std::optional<DatasetInPath> followed;
  if (may_exist || (is_witness && (named.path != "/ds" || IsMeantForData(request)))) followed = std::move(named);
  HandleIn(std::move(followed), std::move(request), std::move(writer));
}

void Routes::HandleIn(std::optional<DatasetInPath> named, http::Request&& request, http::ResponseWriter writer) {
  const Status one_dataset = named ? MoveDatasetToHeader(*std::move(named), &request) : OkStatus();
  writer.AlsoSend(CommonHeaders(request, parts_.settings.Now().cors_origins, api_));
  std::string_view accept = http::Find(request.headers, "accept");
  if (!IsKnownMethod(request.method)) {
    return RespondError(writer, Unimplemented("no path takes the method ", request.method), accept);
  }
  if (request.method == "OPTIONS") return SendResponse(writer, OptionsResponse(request, api_));
  if (TransactionHandler::Concerns(request)) parts_.dispatcher.services.Get<TransactionHandler>().Watch(request, writer);
  FoundPath found = api_.Find(request.path);
  const auto shown = [&request] { return PathWithoutSecret(request.path); };
  if (found.path == nullptr) {
    return RespondError(writer, NotFound("nothing is at ", shown(), "; ", AdviceOnFusekiPath(request.path).value_or(api_.InShort())), accept);
  }
  if (!Takes(*found.path, request.method)) {
    return RespondError(writer, sparql::MethodNotAllowed(request.method, AllowOf(*found.path)), accept);
  }
  if (const std::string_view header = sparql::FirstPrecondition(request); !header.empty() && !found.path->has_conditions) {
    return RespondError(writer, FailedPrecondition("nothing was done: ", header, " means nothing at ", shown(), "; leave it out"), accept);
  }
  if (AsksForUnknownDryRun(*found.path, request)) {
    return RespondError(writer, InvalidArgument("nothing was done: ", shown(), " has no dry run; leave out dry-run"), accept);
  }
  if (const Status purpose = CheckPurposeHeader(request); !purpose.ok()) return RespondError(writer, purpose, accept);
  if (!one_dataset.ok()) return RespondError(writer, one_dataset, accept);
  if (const Status dataset = NormalizeDatasetHeader(*found.path, &request); !dataset.ok()) return RespondError(writer, dataset, accept);
  accept = http::Find(request.headers, "accept");  // The headers may have moved.
  const bool in_dataset = !http::Find(request.headers, auth::kDatasetHeader).empty();
  request.path = std::move(found.plain);
  const auth::Right right = RightFor(*found.path, request.method);
  if (parts_.lacks_audit && MayChangeCluster(*found.path, request.method)) {
    return RespondError(
        writer,
        UnavailableHere("nothing was done: this node is a witness, which keeps no audit log"),
        accept);
  }
  if (parts_.shards != nullptr && parts_.shards->has_left() &&
      NeedsMembership(*found.path, right, request.method)) {
    return RespondError(writer, parts_.shards->system().CheckIsMember(), accept);
  }
  if (parts_.disk_guard != nullptr && IsOnData(right) && parts_.disk_guard->DefersToOthers()) {
    return RespondError(writer, Unavailable("nothing was done: the disk of this node is full; make room on it, or ask another node"), accept);
  }
  if (parts_.tracer != nullptr && IsOnData(right)) TraceRequest(*parts_.tracer, found.path->pattern, request, writer);
  AuditTrail::RecordPtr record;
  if (parts_.audit != nullptr) record = parts_.audit->Begin(*found.path, request, writer);
  if (in_dataset || record != nullptr || parts_.authorizer.Applies(right) || parts_.authorizer.MustCatchUp(right, request)) {
    return parts_.tasks.Spawn(Admit(*found.path, std::move(request), std::move(record), std::move(writer)));
  }
  Dispatch(*found.path, std::move(request), std::move(writer));
}

Task<void> Routes::Admit(const Path& path, http::Request request, AuditTrail::RecordPtr record,
                         http::ResponseWriter writer) {
  const std::string accept = AcceptOf(request);
  const auth::Right needed = RightFor(path, request.method);
  http::Headers more;
  Status refused;
  // The request goes on with what this node knows, and fails later if it needs a quorum.
  if (parts_.authorizer.MustCatchUp(needed, request)) (co_await parts_.authorizer.CatchUp()).IgnoreError();
  if (parts_.authorizer.Applies(needed)) {
    trace::Span span(parts_.tracer, TraceOf(writer), "login");
    refused = co_await parts_.authorizer.Authorize(needed, &request, &more);
    span.End(refused);
    // Guesses that have to wait count, too. A browser's session that has ended does not.
    if ((absl::IsUnauthenticated(refused) || absl::IsResourceExhausted(refused)) &&
        !http::Find(request.headers, "authorization").empty())
      parts_.metrics.logins_refused_total.Add();
    // Handlers refuse requests too, so the status decides.
    writer.OnDone([denials = parts_.authorizer.denials()](const http::AnswerNotes& notes) { *denials += notes.status == 403; });
  }
  if (refused.ok() && !http::Find(request.headers, auth::kDatasetHeader).empty()) refused = co_await parts_.authorizer.EnterDataset(&request);
  if (record != nullptr) parts_.audit->Identify(*record, request.by);
  if (record != nullptr && refused.ok()) {
    const MonotonicTime deadline = parts_.env.clock().Now() + kRecordTimeout;
    refused = co_await parts_.audit->Admit(std::move(record), deadline);
  }
  if (!more.empty()) {
    http::Headers all = CommonHeaders(request, parts_.settings.Now().cors_origins, api_);
    all.insert(all.end(), more.begin(), more.end());
    writer.AlsoSend(std::move(all));
  }
  if (!refused.ok()) writer.notes().reason = Message(refused);
  if (absl::IsUnauthenticated(refused)) {
    SendResponse(writer, parts_.authorizer.Challenge(request, refused));
  } else if (!refused.ok()) {
    RespondError(writer, refused, accept);
  } else {
    Dispatch(path, std::move(request), std::move(writer));
  }
}

void Routes::Dispatch(const Path& path, http::Request&& request, http::ResponseWriter writer) {
  const Status open = parts_.shards == nullptr ? OkStatus() : parts_.shards->CheckServesData();
  if (!open.ok() && IsOnData(RightFor(path, request.method))) return RespondError(writer, open, AcceptOf(request));
  const auto handle = [this, &path](http::Request&& plain, http::ResponseWriter&& to) {
    ServiceSet& services = parts_.dispatcher.services;
    if (TransactionHandler::Concerns(plain)) return services.Get<TransactionHandler>().Serve(path, std::move(plain), std::move(to));
    const auth::Right needed = RightFor(path, plain.method);
    if (parts_.query_relay != nullptr && (needed == auth::kReadData || needed == auth::kReadOrWrite))
      parts_.query_relay->Offer(plain, to);
    parts_.dispatcher.Serve(path, std::move(plain), std::move(to));
  };
  if (!RequestDecoder::IsCoded(request)) return handle(std::move(request), std::move(writer));
  parts_.tasks.Spawn(decoder_.Decode(parts_.env.executor(), std::move(request), std::move(writer), handle));
}

}  // namespace quadraft::node
