#include "node/saga/caller.h"

#include <span>
#include <utility>

#include "net/http/client.h"
#include "net/http/percent.h"
#include "node/cluster/live_settings.h"
#include "node/saga/transitions.h"
#include "sparql/federation/allow_list.h"
#include "sparql/federation/refusal.h"

namespace quadraft::node::saga {
namespace {

// A receiver answers 409 while an earlier copy with the same key is still being processed.
bool InvitesRepetition(int status) {
  return status == 408 || status == 409 || status == 425 || status == 429;
}

CallResult FailedCall(CallResult::Kind kind, const Status& why) {
  return {.kind = kind, .status = 0, .parameters = {}, .error = Message(why)};
}

}  // namespace

StatusOr<std::string> AllowedUrl(const FeatureContext& context, std::string_view iri) {
  const auto list = sparql::AllowList::Parse(context.settings.Value("saga-allow"));
  if (!list.ok())
    return sparql::NotAllowedBySettings(StrCat("saga-allow is invalid: ", list.status().message()));
  return list->UrlFor(iri, "--saga-allow");
}

http::Request RequestOfCall(const SagaState& state, size_t step, bool undo) {
  const std::span<const Parameter> all = state.parameters;
  http::Request request;
  request.method = "POST";
  request.headers = {{"idempotency-key", KeyOf(state, step, undo)},
                     {"quadraft-saga", StrCat(state.name, "/", state.id)},
                     {"quadraft-step", state.steps[step].name},
                     {"content-type", "application/json"},
                     {"accept", "application/json"},
                     {"user-agent", "quadraft"}};
  if (undo) request.headers.emplace_back("quadraft-undoes", KeyOf(state, step, false));
  request.body = ParametersJson(undo ? all : all.first(state.steps[step].parameter_count));
  return request;
}

CallResult ResultOf(const StatusOr<http::Response>& answer) {
  using Kind = CallResult::Kind;
  if (absl::IsResourceExhausted(answer.status()))
    return FailedCall(Kind::kHopeless, Annotate(answer.status(), "the answer is too long"));
  if (!answer.ok()) return FailedCall(Kind::kRepeat, answer.status());
  CallResult result;
  result.status = answer->status;
  if (answer->status / 100 == 2) {
    result.kind = Kind::kAccepted;
    result.parameters = ParametersInAnswer(answer->body);
    return result;
  }
  if (answer->status / 100 == 4 && !InvitesRepetition(answer->status)) result.kind = Kind::kRefused;
  result.error = StrCat("the service answered ", answer->status, answer->body.empty() ? "" : ": ",
                        std::string_view(answer->body).substr(0, kErrorBytesMax));
  return result;
}

Task<CallResult> SendCall(const FeatureContext& context, std::string iri, http::Request request,
                          Duration timeout) {
  const StatusOr<std::string> allowed = AllowedUrl(context, iri);
  if (!allowed.ok()) co_return FailedCall(CallResult::Kind::kHopeless, allowed.status());
  const StatusOr<http::Url> url = http::ParseUrl(*allowed);
  if (!url.ok()) co_return FailedCall(CallResult::Kind::kHopeless, url.status());
  request.path = url->path;
  request.query = url->query;
  if (std::string login = context.logins.HeaderFor(*allowed); !login.empty())
    request.headers.emplace_back("authorization", std::move(login));
  http::HttpClient client(context.env, url->address, {.body_bytes_max = kParameterJsonBytesMax});
  const auto send = [&](Callback<StatusOr<http::Response>>::Done done) {
    http::SendOptions options;
    options.timeout = timeout;
    client.Send(std::move(request), std::move(options), std::move(done));
  };
  const StatusOr<http::Response> answer = co_await Callback<StatusOr<http::Response>>(send);
  co_return ResultOf(answer);
}

}  // namespace quadraft::node::saga
