#include "tools/cli/common/cluster_client.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "absl/strings/cord.h"
#include "core/auth/grants.h"
#include "net/http/percent.h"
#include "sparql/own_limit.h"
#include "sparql/protocol/shape_refusal.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/silence_watch.h"

namespace quadraft::cli {
namespace {

bool IsAnswerOfNode(const Status& failure) { return failure.GetPayload(Absl(sparql::kHttpStatusPayload)).has_value(); }

// Returns a refusal for which FailureOf gives `more` after the node's own advice.
http::Response WithMoreAdvice(http::Response refusal, const std::string& more) {
  if (more.empty()) return refusal;
  const Failure failure = FailureOf(refusal);
  const nlohmann::json problem = {{"detail", failure.detail}, {"next", StrCat(failure.next, failure.next.empty() ? "" : "\n", more)}};
  refusal.body = problem.dump(-1, ' ', /*ensure_ascii=*/false, nlohmann::json::error_handler_t::replace);
  refusal.headers.emplace(refusal.headers.begin(), "content-type", "application/problem+json");
  return refusal;
}

}  // namespace

const Status& EndpointFailures::Deciding() const {
  const auto answered = std::find_if(failures_.rbegin(), failures_.rend(), [](const auto& row) { return IsAnswerOfNode(row.second); });
  const Status& last = failures_.back().second;
  return absl::IsUnavailable(last) && answered != failures_.rend() ? answered->second : last;
}

std::string EndpointFailures::OthersText() const {
  if (failures_.empty()) return {};
  const Status& deciding = Deciding();
  if (IsAnswerOfNode(deciding) && !absl::IsUnavailable(deciding)) return {};
  std::string lines;
  for (const auto& [endpoint, failure] : failures_) {
    if (failure.message() == deciding.message()) continue;
    // The later lines of an answer are general advice.
    const std::string message = Message(failure);
    StrAppend(&lines, "\n  ", message.starts_with(endpoint) ? "" : endpoint + ": ", message.substr(0, message.find('\n')));
  }
  return lines.empty() ? lines : StrCat("Other endpoints:", lines);
}

Status EndpointFailures::Summary() const {
  if (failures_.empty()) return Unavailable("no endpoint");
  const Status& deciding = Deciding();
  const std::string others = OthersText();
  if (others.empty()) return deciding;
  Status summary(deciding.code(), StrCat(Message(deciding), "\n", others));
  deciding.ForEachPayload([&summary](auto type, const auto& value) { summary.SetPayload(type, value); });
  return summary;
}

StatusOr<std::vector<std::string>> ParseEndpoints(std::string_view text) {
  std::vector<std::string> endpoints;
  while (!text.empty()) {
    const size_t comma = std::min(text.find(','), text.size());
    QR_ASSIGN_OR_RETURN(http::Url url, http::ParseUrl(text.substr(0, comma)));
    text.remove_prefix(std::min(comma + 1, text.size()));
    endpoints.push_back(std::move(url.address));
  }
  if (endpoints.empty()) return InvalidArgument("no endpoint; say --endpoint http://HOST:PORT[,http://...]");
  return endpoints;
}

ClusterClient::ClusterClient(Env& env, std::vector<std::string> endpoints)
    : env_(env), endpoints_(std::move(endpoints)), connections_(endpoints_.size()) {}

http::HttpClient& ClusterClient::Connection(size_t i) {
  if (!connections_[i]) {
    http::ClientOptions options = login_ ? http::ClientOptions{.headers = *login_} : ClientOptionsWithLogin(endpoints_[i]);
    if (ignores_dataset_) std::erase_if(options.headers, [](const auto& header) { return header.first == auth::kDatasetHeader; });
    connections_[i] = std::make_unique<http::HttpClient>(env_, endpoints_[i], std::move(options));
  }
  return *connections_[i];
}

Task<StatusOr<http::Response>> ClusterClient::Send(http::Request request, Duration timeout) {
  EndpointFailures failures;
  std::optional<http::Response> refusal;
  const bool only_reads = request.method == "GET" || http::Find(request.headers, "content-type") == "application/sparql-query";
  for (size_t tried = 0; tried < endpoints_.size(); ++tried) {
    const bool has_others = has_siblings_ || tried + 1 < endpoints_.size();
    if (!only_reads && has_others && connections_[current_] == nullptr) {
      const Status answered = co_await SilenceWatch::CheckNotSilent(env_, endpoints_[current_]);
      if (!answered.ok()) {
        failures.Add(endpoints_[current_], answered);
        current_ = (current_ + 1) % endpoints_.size();
        continue;
      }
    }
    http::SendOptions options;
    options.timeout = timeout;
    Connection(current_);
    SilenceWatch watch(env_, &connections_[current_], only_reads && has_others);
    StatusOr<http::Response> response = co_await watch.Send(request, std::move(options));
    reached_any_ = reached_any_ || response.ok();
    const bool nothing_done = response.ok() ? response->status == 503 && !IsCancelled(*response) : absl::IsUnavailable(response.status());
    if (response.ok() && !nothing_done) co_return response;
    failures.Add(endpoints_[current_], response.ok() ? ErrorOf(*response) : response.status());
    // A node that hangs may have taken the request, so only the next request goes to another one.
    if (nothing_done || absl::IsDeadlineExceeded(response.status())) current_ = (current_ + 1) % endpoints_.size();
    if (!nothing_done) co_return failures.Summary();
    if (response.ok()) refusal = *std::move(response);
  }
  if (!refusal) co_return failures.Summary();
  co_return WithMoreAdvice(*std::move(refusal), failures.OthersText());
}

namespace {

bool HasRefusalReport(const http::Response& response) {
  return http::Find(response.headers, "content-type").starts_with(sparql::kRefusalReportType);
}

// A node sends no HTML to a command.
bool IsGatewayPage(const http::Response& response) {
  return response.status >= 502 && response.status <= 504 && http::Find(response.headers, "content-type").starts_with("text/html");
}

}  // namespace

Failure FailureOf(const http::Response& response) {
  std::string_view body = response.body;
  while (body.ends_with('\n')) body.remove_suffix(1);
  if (IsGatewayPage(response))
    return {StrCat("a proxy got no answer from a node (HTTP ", response.status, ")"), "Check the nodes and the log of the proxy."};
  if (HasRefusalReport(response)) return {std::string(sparql::MessageInRefusalBody(body)), {}};
  if (http::Find(response.headers, "content-type").starts_with("application/problem+json")) {
    const auto problem = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
    if (problem.is_object() && problem.contains("detail") && problem["detail"].is_string()) {
      return {problem["detail"], problem.value("next", std::string())};
    }
  }
  // "503 Service Unavailable", the detail, and often a line of advice (sparql/protocol/errors.cc).
  const size_t first = body.find('\n');
  if (first == std::string_view::npos || !body.starts_with(StrCat(response.status, " "))) return {std::string(body), {}};
  body.remove_prefix(first + 1);
  const size_t last = response.status == 400 ? std::string_view::npos : body.rfind('\n');
  if (last == std::string_view::npos) return {std::string(body), {}};
  return {std::string(body.substr(0, last)), std::string(body.substr(last + 1))};
}

bool IsCancelled(const http::Response& response) {
  return response.status >= 400 && FailureOf(response).detail.find("was cancelled") != std::string::npos;
}

namespace {

Status ErrorWithCodeOf(const http::Response& response) {
  const Failure failure = FailureOf(response);
  std::string text = failure.detail.empty() ? StrCat("HTTP ", response.status) : failure.detail;
  // A command asks only for paths that its own program serves.
  if (response.status == 404 && text.starts_with("nothing is at /")) {
    return InvalidArgument(text.substr(0, text.find(';')), "\nThe node runs an older program than this command. Upgrade it, or ask another node.");
  }
  if (!failure.next.empty()) StrAppend(&text, "\n", failure.next);
  // Unlike a conflict, this 409 must not be retried.
  if (HasRefusalReport(response)) return FailedPrecondition(text);
  if (IsCancelled(response)) return Cancelled(text);
  switch (response.status) {
    case 400:
    case 404:
    case 406:
    case 413:
    case 415:
      return InvalidArgument(text);
    case 401:
      return Status(absl::StatusCode::kUnauthenticated, Absl(text));
    case 403:
      return Status(absl::StatusCode::kPermissionDenied, Absl(text));
    case 409:
      return Aborted(text);
    case 501:
      return Unimplemented(text);
    case 502:
      // The node may have taken the request before the proxy lost its connection.
      return IsGatewayPage(response) ? DeadlineExceeded(text) : Internal(text);
    case 503:
      return Unavailable(text);
    case 504:
      return DeadlineExceeded(text);
    default:
      return Internal(text);
  }
}

}  // namespace

// The payload tells a node's refusal from a failure to reach the node.
Status ErrorOf(const http::Response& response) {
  if (response.status >= 200 && response.status < 300) return OkStatus();
  Status error = ErrorWithCodeOf(response);
  error.SetPayload(Absl(sparql::kHttpStatusPayload), absl::Cord(StrCat(response.status)));
  return error;
}

}  // namespace quadraft::cli
