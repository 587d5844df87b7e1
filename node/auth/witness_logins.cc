#include "node/auth/witness_logins.h"

#include <algorithm>
#include <utility>

#include "core/auth/secrets.h"
#include "core/base/bytes.h"
#include "core/base/unavailable_here.h"
#include "node/auth/external_proxy.h"

namespace quadraft::node {
namespace {

constexpr Duration kOldLeaderTimeout = seconds(1);
constexpr std::string_view kNotRequired = "open";  // The answer where nobody has to log in.
// The leader answers this for a user who may not read every graph.
constexpr std::string_view kGraphsHidden = "restricted";
constexpr Duration kQuestionPauseMax = milliseconds(400);

// What Logins::Identify looks at, and the right.
std::string EncodeQuestion(const Logins& logins, const http::Request& request, auth::Right needed) {
  std::string question;
  PutVarint(&question, needed);
  PutLengthPrefixed(&question, PackCredentials(logins.proxy(), request));
  // Not its port.
  PutLengthPrefixed(&question, request.client.substr(0, request.client.rfind(':')));
  for (const std::string& name : request.certificate_names) PutLengthPrefixed(&question, name);
  return question;
}

bool DecodeQuestion(std::string_view question, http::Request* request, uint64_t* needed) {
  std::string_view authorization, client, name;
  if (!GetVarint(&question, needed) || !GetLengthPrefixed(&question, &authorization) ||
      !GetLengthPrefixed(&question, &client))
    return false;
  if (!UnpackCredentials(authorization, request)) return false;
  request->client = client;
  while (!question.empty()) {
    if (!GetLengthPrefixed(&question, &name)) return false;
    request->certificate_names.emplace_back(name);
  }
  return true;
}

}  // namespace

WitnessLogins::WitnessLogins(Env& env, Shard& system, Access& access, Logins& logins,
                             RpcEndpoint& rpc, TaskScope& tasks)
    : env_(env),
      system_(system),
      access_(access),
      logins_(logins),
      tasks_(tasks),
      calls_(env, rpc, tasks) {
  rpc.Handle(
      RpcMethod::kJudge, [this](NodeId, std::string_view question, RpcEndpoint::Reply reply) {
        tasks_.Spawn(
            [](WitnessLogins& self, std::string question, RpcEndpoint::Reply reply) -> Task<void> {
              reply(co_await self.Answer(std::move(question)));
            }(*this, std::string(question), std::move(reply)));
      });
}

Task<StatusOr<std::string>> WitnessLogins::Answer(std::string question) {
  http::Request request;
  uint64_t needed = 0;
  if (!DecodeQuestion(question, &request, &needed))
    co_return DataLoss("a login that a witness passed on could not be decoded");
  if (system_.is_witness()) co_return Unavailable("this node is a witness, too");
  if (!access_.required()) co_return std::string(kNotRequired);
  http::Headers more;  // A witness cannot pass a ticket's reply on.
  QR_CO_ASSIGN_OR_RETURN(const PrincipalPtr by, co_await logins_.Identify(request, &more));
  QR_CO_RETURN_IF_ERROR(access_.Check(by, static_cast<auth::Right>(needed)));
  co_return std::string(access_.CheckReadsAll(by).ok() ? "" : kGraphsHidden);
}

bool WitnessLogins::HidesGraphsFrom(const http::Request& request, auth::Right needed) const {
  const auto known = known_.find(auth::Sha256Hex(EncodeQuestion(logins_, request, needed)));
  return known != known_.end() && known->second.hides_graphs;
}

Task<Status> WitnessLogins::Judge(const http::Request& request, auth::Right needed) {
  required_ |= access_.required();  // By its own setting.
  const MonotonicTime deadline = env_.clock().Now() + (required_ ? kTimeout : kOpenTimeout);
  const bool of_data = needed != auth::kSee && needed != auth::kOperate && needed != auth::kAdmin;
  if (of_data && required_)
    co_return UnavailableHere("this node is a witness, which has no data: ask another node");
  // Whoever leads refuses updates of nobody where logins are asked for.
  if (of_data) co_return OkStatus();
  std::string question = EncodeQuestion(logins_, request, needed);
  const std::string digest = auth::Sha256Hex(question);
  Status last = Unavailable("no leader is known");
  Duration pause = Shard::kLeaderPollInterval;
  while (env_.clock().Now() < deadline) {
    if (const auto leader = system_.leader(); leader && !system_.leads()) {
      const Duration left = deadline - env_.clock().Now();
      const auto answer = co_await calls_.Call(system_, *leader, RpcMethod::kJudge, question, left,
                                               kOldLeaderTimeout);
      last = answer.status();
      const bool said =
          last.ok() || absl::IsUnauthenticated(last) || absl::IsPermissionDenied(last);
      if (said) required_ = !answer.ok() || *answer != kNotRequired;
      // An older program, which knows no logins.
      if (absl::IsUnimplemented(last)) co_return OkStatus();
      if (last.ok()) {
        if (known_.size() >= kKnownMax) known_.clear();
        known_[digest] = {env_.clock().Now() + kKnownFor, *answer == kGraphsHidden};
      }
      if (!absl::IsUnavailable(last) && !absl::IsDeadlineExceeded(last)) co_return last;
      // A leader whose login server is down logs an error for each question.
      if (required_) pause = std::min(2 * pause, kQuestionPauseMax);
    }
    co_await Sleep(env_.executor(), pause);
  }
  if (!required_) co_return OkStatus();
  const auto known = known_.find(digest);
  if (known != known_.end() && env_.clock().Now() < known->second.until) co_return OkStatus();
  co_return Unavailable(
      "this node is a witness, which keeps no accounts, and the leader could not check the login: ",
      last.message());
}

}  // namespace quadraft::node
