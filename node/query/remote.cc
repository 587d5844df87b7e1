#include "node/query/remote.h"

#include <algorithm>
#include <utility>

#include "core/http/content_coding.h"
#include "core/rdf/iri.h"
#include "core/rdf/text.h"
#include "net/http/client.h"
#include "net/http/percent.h"
#include "node/base/traces.h"
#include "node/query/remote_content.h"
#include "sparql/federation/documents.h"
#include "sparql/federation/refusal.h"
#include "sparql/own_limit.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

constexpr Duration kCancelPollInterval = milliseconds(20);
constexpr size_t kShownBytesMax = 300;  // Of a server's complaint.

// The same request is to be sent there (RFC 9110, section 15.4); "" when the answer is the answer. 303 means something else: a GET.
std::string_view MovedTo(const StatusOr<http::Response>& answer) {
  if (!answer.ok()) return {};
  const bool moved = answer->status == 301 || answer->status == 302 || answer->status == 307 || answer->status == 308;
  return moved ? http::Find(answer->headers, "location") : std::string_view();
}

// What another server says of its own trouble, as far as it fits a line.
std::string Complaint(const http::Response& response) {
  std::string text = response.body.substr(0, kShownBytesMax);
  std::replace_if(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < 0x20 || static_cast<unsigned char>(c) > 0x7e; }, ' ');
  return StrCat("it answered ", response.status, text.empty() ? "" : ": ", text);
}

// Its HTTP status and what it says to do next stay with it.
Status AnnotateWhole(const Status& status, std::string_view context) {
  Status annotated = Annotate(status, context);
  status.ForEachPayload([&annotated](absl::string_view type, const absl::Cord& payload) { annotated.SetPayload(type, payload); });
  return annotated;
}

}  // namespace

// Requests to several servers, a few at a time, each over a connection of its own. Owned by the flow that waits: when that is
// destroyed, so are the connections, and nothing calls back.
class Remote::Fan : public std::enable_shared_from_this<Fan> {
 public:
  Fan(Env& env, std::vector<Call> calls, MonotonicTime deadline, size_t bytes_max, Flag cancelled)
      : env_(env),
        calls_(std::move(calls)),
        deadline_(deadline),
        bytes_max_(bytes_max),
        cancelled_(std::move(cancelled)),
        clients_(calls_.size()),
        answers_(calls_.size(), Status(Cancelled("the request was cancelled"))) {}
  ~Fan() { env_.executor().Cancel(poll_); }

  void Start(absl::AnyInvocable<void(bool)> done) {
    done_ = std::move(done);
    Poll();
    Pump();
  }
  Answers Take() { return std::move(answers_); }

 private:
  void Poll() {
    if (cancelled_ == nullptr) return;
    poll_ = env_.executor().RunAfter(kCancelPollInterval, [weak = weak_from_this()] {
      const auto self = weak.lock();
      if (self == nullptr || !self->done_) return;
      if (self->cancelled_->load()) return self->End();
      self->Poll();
    });
  }

  void End() {
    if (done_) std::exchange(done_, nullptr)(true);
  }

  void Pump() {
    while (next_ < calls_.size() && under_way_ < kParallelMax) {
      const size_t i = next_++;
      ++under_way_;
      if (!calls_[i].refused.ok()) {
        env_.executor().Post([weak = weak_from_this(), i] {
          if (const auto self = weak.lock()) self->Finish(i, self->calls_[i].refused);
        });
        continue;
      }
      SendOne(i);
    }
  }

  void SendOne(size_t i) {
    const auto url = http::ParseUrl(calls_[i].url);
    const auto finish = [weak = weak_from_this(), i](StatusOr<http::Response> answer) {
      if (const auto self = weak.lock()) self->Finish(i, std::move(answer));
    };
    if (!url.ok()) {
      env_.executor().Post([finish, status = url.status()] { finish(status); });
      return;
    }
    http::Request request = std::move(calls_[i].request);
    request.path = url->path;
    request.query = url->query;
    http::SendOptions options;
    options.timeout = std::max(deadline_ - env_.clock().Now(), Duration(1));
    clients_[i] = std::make_unique<http::HttpClient>(env_, url->address, http::ClientOptions{.body_bytes_max = bytes_max_});
    clients_[i]->Send(std::move(request), std::move(options), finish);
  }

  void Finish(size_t i, StatusOr<http::Response> answer) {
    answers_[i] = std::move(answer);
    clients_[i] = nullptr;
    --under_way_;
    if (++finished_ == calls_.size()) return End();
    Pump();
  }

  Env& env_;
  std::vector<Call> calls_;
  const MonotonicTime deadline_;
  const size_t bytes_max_;
  const Flag cancelled_;
  std::vector<std::unique_ptr<http::HttpClient>> clients_;
  Answers answers_;
  size_t next_ = 0, under_way_ = 0, finished_ = 0;
  absl::AnyInvocable<void(bool)> done_;
  TimerId poll_;
};

// Everything that the steps off the loop touch.
struct Remote::Asking {
  Asking(std::shared_ptr<void> owner, sparql::Pattern* pattern, const std::vector<std::string>& variables,
         const sparql::Dataset& dataset, std::shared_ptr<const store::ReadView> view, const sparql::QueryLimits& limits, Flag cancelled,
         size_t bytes_max)
      : owner(std::move(owner)),
        bytes_max(bytes_max),
        limits(limits),
        cancelled(std::move(cancelled)),
        federation(pattern, variables, dataset, std::move(view), limits) {}

  void TakeAnswers();

  const std::shared_ptr<void> owner;  // Of the pattern.
  const size_t bytes_max;             // Of one answer, unpacked.
  const sparql::QueryLimits limits;
  const Flag cancelled;
  sparql::Federation federation;
  std::shared_ptr<sparql::Gatherer> gatherer;  // Null unless the dataset has remote shards.
  StatusOr<std::vector<sparql::ServiceCall>> calls = std::vector<sparql::ServiceCall>();
  Answers answers;
  Status taken;
};

void Remote::Asking::TakeAnswers() {
  std::vector<StatusOr<sparql::Results>> results;
  for (size_t i = 0; i < answers.size(); ++i) {
    StatusOr<http::Response>& answer = answers[i];
    if (answer.ok()) {
      const Status unpacked = Unpack(&*answer, bytes_max);
      if (!unpacked.ok()) answer = unpacked;
    }
    const std::string service = StrCat("SERVICE <", (*calls)[i].endpoint, ">: ");
    if (absl::IsPermissionDenied(answer.status()) || absl::IsResourceExhausted(answer.status())) {
      results.push_back(AnnotateWhole(answer.status(), StrCat("SERVICE <", (*calls)[i].endpoint, ">")));
    } else if (!answer.ok()) {
      results.push_back(sparql::BadGateway(StrCat(service, answer.status().message())));
    } else if (answer->status != 200) {
      results.push_back(sparql::BadGateway(service + Complaint(*answer)));
    } else {
      const std::string_view text = rdf::WithoutByteOrderMark(answer->body);
      auto read = sparql::ReadResults(http::Find(answer->headers, "content-type"), text);
      if (read.ok() && read->boolean) read = InvalidArgument("a boolean where solutions were asked for");
      if (!read.ok()) read = sparql::BadGateway(StrCat(service, "its answer cannot be read: ", read.status().message()));
      results.push_back(std::move(read));
    }
  }
  answers.clear();
  taken = federation.Take(std::move(results));
}

Task<Remote::Answers> Remote::Send(std::vector<Call> calls, MonotonicTime deadline, size_t bytes_max, Flag cancelled) {
  // Here, by the address that is really asked: where a server sends a request on to another one, its secret stays behind.
  for (Call& call : calls) {
    std::string shown = options_.logins.HeaderFor(call.url);
    if (!shown.empty()) call.request.headers.emplace_back("authorization", std::move(shown));
  }
  const size_t count = calls.size();
  if (under_way_ + count > kUnderWayMax) {
    const Status full = ResourceExhausted("this node has more than ", kUnderWayMax, " requests to others under way; retry later");
    co_return Answers(count, full);
  }
  const MonotonicTime end = std::min(deadline, env_.clock().Now() + options_.timeout);
  const auto fan = std::make_shared<Fan>(env_, std::move(calls), end, bytes_max, std::move(cancelled));
  under_way_ += count;
  co_await Callback<bool>([&](auto done) { fan->Start(std::move(done)); });
  under_way_ -= count;
  co_return fan->Take();
}

// For services: an endpoint that has moved is asked where it is now.
Task<Remote::Answers> Remote::SendWhereItWent(std::vector<Call> calls, MonotonicTime deadline, Flag cancelled) {
  Answers answers = co_await Send(calls, deadline, options_.answer_bytes_max, cancelled);
  for (int redirects = 0; redirects < kRedirectsMax; ++redirects) {
    std::vector<size_t> moved;
    std::vector<Call> again;
    for (size_t i = 0; i < calls.size(); ++i) {
      const std::string_view location = MovedTo(answers[i]);
      if (location.empty()) continue;
      const auto url = settings_.services().UrlFor(rdf::ResolveIri(calls[i].url, location), "--service-allow");
      calls[i].refused = url.status();
      if (url.ok()) calls[i].url = *url;
      moved.push_back(i);
      again.push_back(calls[i]);
    }
    if (moved.empty()) break;
    Answers later = co_await Send(std::move(again), deadline, options_.answer_bytes_max, cancelled);
    for (size_t i = 0; i < moved.size(); ++i) answers[moved[i]] = std::move(later[i]);
  }
  co_return answers;
}

Task<Status> Remote::FindCalls(std::shared_ptr<Asking> asking) {
  if (asking->gatherer == nullptr) {
    Closure next = [asking] { asking->calls = asking->federation.Next(); };
    co_await RunOffloaded(env_.executor(), std::move(next));
    co_return asking->calls.status();
  }
  sparql::Gatherer::Work next = [asking](const sparql::GatherRun& run) {
    asking->calls = asking->federation.Next(run.view, run.missed);
    return asking->calls.status();
  };
  co_return co_await asking->gatherer->Evaluate(std::move(next));
}

Task<Status> Remote::Answer(std::shared_ptr<Asking> asking, const trace::Context* parent) {
  while (true) {
    QR_CO_RETURN_IF_ERROR(co_await FindCalls(asking));
    if (asking->calls->empty()) co_return OkStatus();
    trace::Span span(tracer_, parent != nullptr ? *parent : trace::Context(), "SERVICE", trace::SpanKind::kClient);
    span.Set("quadraft.requests", asking->calls->size());
    std::vector<Call> calls;
    for (const sparql::ServiceCall& call : *asking->calls) {
      const auto url = settings_.services().UrlFor(call.endpoint, "--service-allow");
      calls.push_back({url.status(), url.ok() ? *url : std::string(),
                       http::Request{.method = "POST",
                                     .headers = {{"content-type", "application/sparql-query"},
                                                 {"accept", std::string(sparql::kReadableResults)},
                                                 {"accept-encoding", std::string(http::kContentCodings)},
                                                 {"user-agent", "quadraft"}},
                                     .body = call.query}});
      PassOn(span.context(), &calls.back().request.headers);
    }
    asking->answers = co_await SendWhereItWent(std::move(calls), asking->limits.deadline, asking->cancelled);
    if (asking->cancelled != nullptr && asking->cancelled->load()) co_return Cancelled("the query was cancelled");
    Closure take = [asking] { asking->TakeAnswers(); };
    co_await RunOffloaded(env_.executor(), std::move(take));
    span.End(asking->taken);
    QR_CO_RETURN_IF_ERROR(asking->taken);
  }
}

Task<Status> Remote::AnswerServices(std::shared_ptr<sparql::Query> query, std::shared_ptr<const store::ReadView> view,
                                    sparql::QueryLimits limits, Flag cancelled, const trace::Context* parent) {
  if (query->pattern == nullptr || !sparql::HasService(*query->pattern)) co_return OkStatus();
  auto asking = std::make_shared<Asking>(query, query->pattern.get(), query->variables, query->dataset, std::move(view), limits,
                                         std::move(cancelled), options_.answer_bytes_max);
  asking->federation.set_entailment(query->entailment);
  co_return co_await Answer(std::move(asking), parent);
}

Task<Status> Remote::AnswerServices(std::shared_ptr<sparql::Query> query, std::shared_ptr<sparql::Gatherer> gatherer, Flag cancelled,
                                    const trace::Context* parent) {
  if (query->pattern == nullptr || !sparql::HasService(*query->pattern)) co_return OkStatus();
  auto asking = std::make_shared<Asking>(query, query->pattern.get(), query->variables, query->dataset, nullptr,
                                         gatherer->options().limits, std::move(cancelled), options_.answer_bytes_max);
  asking->gatherer = std::move(gatherer);
  asking->federation.set_entailment(query->entailment);
  co_return co_await Answer(std::move(asking), parent);
}

Task<Status> Remote::Prepare(std::shared_ptr<sparql::Update> update, sparql::QueryLimits limits, const trace::Context* parent) {
  size_t loads = 0, bytes_left = options_.answer_bytes_max;
  for (size_t i = 0; i < update->operations.size(); ++i) {
    sparql::UpdateOperation& operation = update->operations[i];
    if (operation.kind == sparql::UpdateKind::kLoad) {
      if (++loads > kLoadsMax) co_return sparql::OverOwnLimit("an update loads at most ", kLoadsMax, " documents; send it in parts");
      const Status loaded = co_await Load(update, i, limits.deadline, &bytes_left, parent);
      if (!loaded.ok() && !operation.silent) co_return loaded;
      if (!loaded.ok()) sparql::TakeNothing(&operation);
    } else if (operation.where != nullptr && sparql::HasService(*operation.where)) {
      auto asking = std::make_shared<Asking>(update, operation.where.get(), operation.variables, operation.dataset, nullptr, limits,
                                             nullptr, options_.answer_bytes_max);
      QR_CO_RETURN_IF_ERROR(co_await Answer(std::move(asking), parent));
      ++limits.random_seed;
    }
  }
  co_return OkStatus();
}

// The document's type and bytes, from a file or a server. `iri` becomes the place where it was: the base of what it says (RFC 3986,
// section 5.1.3).
Task<StatusOr<http::Response>> Remote::Fetch(std::string* iri, MonotonicTime deadline, size_t bytes_max, const trace::Context& context) {
  if (iri->starts_with("file:")) {
    QR_CO_ASSIGN_OR_RETURN(const std::string path, sparql::PathOfFileIri(*iri));
    if (options_.read_file == nullptr) {
      co_return sparql::NotAllowedBySettings("this node may read no files; a start with --load-folder allows it");
    }
    const auto text = std::make_shared<StatusOr<std::string>>(std::string());
    Closure read = [text, path, bytes_max, read_file = options_.read_file] { *text = read_file(path, bytes_max); };
    co_await RunOffloaded(env_.executor(), std::move(read));
    if (absl::IsPermissionDenied(text->status())) co_return sparql::NotAllowedBySettings(Message(text->status()));
    QR_CO_RETURN_IF_ERROR(text->status());
    co_return http::Response{.body = *std::move(*text)};
  }
  for (int redirects = 0; redirects <= kRedirectsMax; ++redirects) {
    QR_CO_ASSIGN_OR_RETURN(std::string url, settings_.documents().UrlFor(*iri, "--load-allow"));
    std::vector<Call> calls;
    calls.push_back({OkStatus(), std::move(url),
                     http::Request{.method = "GET",
                                   .headers = {{"accept", std::string(sparql::kReadableDocuments)},
                                               {"accept-encoding", std::string(http::kContentCodings)},
                                               {"user-agent", "quadraft"}}}});
    PassOn(context, &calls.back().request.headers);
    Answers answers = co_await Send(std::move(calls), deadline, bytes_max, nullptr);
    StatusOr<http::Response>& answer = answers[0];
    if (absl::IsResourceExhausted(answer.status())) co_return std::move(answer);
    if (!answer.ok()) co_return sparql::BadGateway(Message(answer.status()));
    if (answer->status == 200) co_return std::move(answer);
    const std::string_view location = http::Find(answer->headers, "location");
    if (answer->status / 100 != 3 || location.empty()) co_return sparql::BadGateway(Complaint(*answer));
    *iri = rdf::ResolveIri(*iri, location);
  }
  co_return sparql::BadGateway(StrCat("it was sent on more than ", kRedirectsMax, " times, at last to <", *iri, ">"));
}

Task<Status> Remote::Load(std::shared_ptr<sparql::Update> update, size_t number, MonotonicTime deadline, size_t* bytes_left,
                          const trace::Context* parent) {
  std::string& iri = update->operations[number].source.value;
  const std::string what = StrCat("LOAD <", iri, ">");
  trace::Span span(tracer_, parent != nullptr ? *parent : trace::Context(), "LOAD", trace::SpanKind::kClient);
  auto document = co_await Fetch(&iri, deadline, *bytes_left, span.context());
  span.End(document.status());
  if (!document.ok()) co_return AnnotateWhole(document.status(), what);
  struct Work {
    http::Response document;
    size_t bytes = 0;  // Unpacked.
    bool too_large = false;
    Status status;
  };
  auto work = std::make_shared<Work>();
  work->document = *std::move(document);
  Closure parse = [work, update, number, bytes_max = *bytes_left] {
    work->status = UnpackDocument(update->operations[number].source.value, &work->document, bytes_max);
    work->bytes = work->document.body.size();
    work->too_large = work->bytes > bytes_max || absl::IsResourceExhausted(work->status);
    if (!work->status.ok() || work->too_large) return;
    work->status = sparql::TakeDocument(http::Find(work->document.headers, "content-type"), work->document.body, number,
                                        &update->operations[number]);
  };
  co_await RunOffloaded(env_.executor(), std::move(parse));
  if (work->too_large) {
    co_return sparql::OverOwnLimit(what, ": the documents of an update may have ", options_.answer_bytes_max, " bytes; use `quadraft load`");
  }
  *bytes_left -= work->bytes;
  co_return sparql::AsOwnLimit(Annotate(work->status, what));
}

}  // namespace quadraft::node
