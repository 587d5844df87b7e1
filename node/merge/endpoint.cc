#include "node/merge/endpoint.h"

#include <algorithm>
#include <utility>

#include "core/merge/limits.h"
#include "net/http/client.h"
#include "net/http/percent.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node::merging {
namespace {

constexpr size_t kPeerMessageBytesMax = 600;
constexpr Duration kPendingPause = milliseconds(20);

bool IsPrintable(char c) { return c >= ' ' && c <= '~'; }

// A node's answer begins with a line that repeats the status. The next line says what happened, and
// the others give advice to the peer's own clients.
std::string MessageOfPeer(const http::Response& response) {
  std::string_view body = response.body;
  const size_t first_end = body.find('\n');
  if (body.starts_with(StrCat(response.status, " ")) && first_end < body.size() - 1)
    body.remove_prefix(first_end + 1);
  std::string text(body.substr(0, std::min(body.find('\n'), kPeerMessageBytesMax)));
  std::ranges::replace_if(text, [](char c) { return !IsPrintable(c); }, '?');
  return text;
}

Status RefusalOfPeer(std::string_view url, const http::Response& response) {
  // A node would list all of its paths.
  if (response.status == 404 && response.body.find("mergeable graph") == std::string::npos &&
      !MessageOfPeer(response).starts_with("there is no dataset")) {
    return sparql::WithAdvice(
        sparql::BadGateway(StrCat("the peer ", url, " has no path ", kRoundPath)),
        "Give the URL of a site without a path such as /sparql, and check that its program has "
        "mergeable graphs.");
  }
  const Status refusal = sparql::BadGateway(
      StrCat("the peer ", url, " answered ", response.status, ": ", MessageOfPeer(response),
             response.status == 401
                 ? StrCat("; give this site a login for ", url, "/ in the file of --remote-logins")
                 : ""));
  return sparql::WithAdvice(
      refusal, "Check the peer's URL, its graph, and the rights of this site's login there.");
}

}  // namespace

StatusOr<std::string> CheckedPeerUrl(std::string_view url) {
  while (url.ends_with('/')) url.remove_suffix(1);
  const bool plain = url.size() <= merge::kNameBytesMax && std::ranges::all_of(url, IsPrintable) &&
                     url.find_first_of(" ?#") == std::string_view::npos;
  if (!plain || (!url.starts_with("http://") && !url.starts_with("https://")))
    return InvalidArgument(
        "a peer is the URL of another site without a query, such as https://hub.example.org");
  if (url.find('@') != std::string_view::npos)
    return InvalidArgument(
        "the URL of a peer has no login; put that into the file of --remote-logins");
  QR_RETURN_IF_ERROR(Annotate(http::ParseUrl(url).status(), "the URL of the peer"));
  return std::string(url);
}

proto::MergeRequest StepOf(proto::MergeRequest::Step step) {
  proto::MergeRequest request;
  request.set_step(step);
  return request;
}

Endpoint::Endpoint(const FeatureContext& context, Site& own, std::string dataset)
    : context_(context), own_(&own), own_caller_{.dataset = std::move(dataset)} {}
Endpoint::Endpoint(const FeatureContext& context, std::string url)
    : context_(context), url_(std::move(url)) {}
Endpoint::~Endpoint() = default;

Status Endpoint::Malformed(std::string_view what) const {
  if (is_own()) return Internal("this site has made a malformed answer: ", what);
  return sparql::BadGateway(
      StrCat("the peer ", url_, " has sent a malformed answer, which was not merged: ", what));
}

Task<StatusOr<proto::MergeAnswer>> Endpoint::Post(const proto::MergeRequest& request,
                                                  uint64_t answer_bytes) {
  const std::string address = StrCat(url_, kRoundPath);
  QR_CO_ASSIGN_OR_RETURN(const http::Url url, http::ParseUrl(address));
  if (client_ == nullptr) {
    const http::ClientOptions options{.body_bytes_max = merge::kLeafBytesMax};
    client_ = std::make_unique<http::HttpClient>(context_.env, url.address, options);
  }
  http::Request post;
  post.method = "POST";
  post.path = url.path;
  post.headers = {{"content-type", std::string(kRoundMediaType)}, {"user-agent", "quadraft"}};
  if (std::string login = context_.logins.HeaderFor(address); !login.empty())
    post.headers.emplace_back("authorization", std::move(login));
  post.body = request.SerializeAsString();
  bytes_ += post.body.size();
  const uint64_t expected = post.body.size() + std::min(answer_bytes, merge::kLeafBytesMax);
  const auto send = [&](Callback<StatusOr<http::Response>>::Done done) {
    http::SendOptions options;
    options.timeout = kRequestTimeout + seconds(expected / kBytesPerSecondMin);
    client_->Send(std::move(post), std::move(options), std::move(done));
  };
  const StatusOr<http::Response> response = co_await Callback<StatusOr<http::Response>>(send);
  unreachable_ = !response.ok();
  if (unreachable_) {
    co_return sparql::WithAdvice(
        sparql::BadGateway(
            StrCat("the peer ", url_, " did not answer: ", response.status().message())),
        "Check that the site runs, and that the URL has its scheme and its HTTP port.");
  }
  bytes_ += response->body.size();
  if (response->status == kHistoryGoneStatus)
    co_return sparql::Gone(
        StrCat("the peer ", url_, " has given up the versions that the round reads"));
  if (response->status != 200) co_return RefusalOfPeer(url_, *response);
  proto::MergeAnswer answer;
  if (http::Find(response->headers, "content-type") != kRoundMediaType ||
      !answer.ParseFromString(response->body))
    co_return Malformed("it is no step of a round, so the URL may not be that of a QuadRaft site");
  co_return answer;
}

Task<StatusOr<proto::MergeAnswer>> Endpoint::Ask(proto::MergeRequest request,
                                                 uint64_t answer_bytes) {
  request.MergeFrom(common_);
  const MonotonicTime deadline = context_.Now() + kScanTimeout;
  while (context_.Now() < deadline) {
    Task<StatusOr<proto::MergeAnswer>> call =
        is_own() ? own_->Serve(request, own_caller_) : Post(request, answer_bytes);
    QR_CO_ASSIGN_OR_RETURN(proto::MergeAnswer answer, co_await std::move(call));
    if (!answer.pending()) co_return answer;
    co_await Sleep(context_.env.executor(), kPendingPause);
  }
  co_return Unavailable(is_own() ? "this site" : url_,
                        " did not finish the scan of its dots in time");
}

Task<StatusOr<merge::Policies>> Endpoint::Greet(std::string graph, bool only_looks) {
  common_.Clear();
  common_.set_version(kRoundVersion);
  common_.set_graph(std::move(graph));
  common_.set_only_looks(only_looks);
  QR_CO_ASSIGN_OR_RETURN(const proto::MergeAnswer answer,
                         co_await Ask(StepOf(proto::MergeRequest::HELLO)));
  StatusOr<merge::Policies> policies = PoliciesOf(answer.policies());
  if (!policies.ok() || answer.site() == 0)
    co_return Malformed("its name or its policies are invalid");
  common_.set_site(answer.site());
  co_return policies;
}

void Endpoint::SetCaller(merge::SiteName caller, const merge::Policies& policies) {
  common_.set_caller(caller);
  common_.set_policies(policies.fingerprint());
}

Task<Status> Introduce(const MergeableGraph& graph, Endpoint& own, Endpoint& peer,
                       bool only_looks) {
  QR_CO_RETURN_IF_ERROR((co_await own.Greet(graph.iri(), only_looks)).status());
  // Nothing may be compared with a site that has stopped.
  QR_CO_ASSIGN_OR_RETURN(const merge::Policies policies, co_await peer.Greet(graph.iri(), false));
  QR_CO_RETURN_IF_ERROR(CheckSamePolicies(graph.shared, policies, "the peer"));
  own.SetCaller(peer.site(), graph.definition.policies);
  peer.SetCaller(own.site(), graph.definition.policies);
  co_return OkStatus();
}

}  // namespace quadraft::node::merging
