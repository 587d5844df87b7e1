#include "node/update/enrolments.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/strip.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/base/parallel_steps.h"
#include "node/shard/session_place.h"

namespace quadraft::node {
namespace {

using proto::SessionRequest;

// The simulator's messages are mostly too fast for a close to overtake an enrolment.
constexpr Duration kSlowEnrolmentDelay = milliseconds(200);
constexpr BucketRange kNoBuckets;

txn::SessionResult SessionHasEnded() { return {.verdict = txn::SessionVerdict::kUnknownSession}; }

// Returns a request that has only `session`, and the user and the deadline of `update`.
PendingUpdate WithSession(const PendingUpdate& update, SessionRequest session) {
  auto request = std::make_shared<proto::MutationRequest>();
  if (update.request->has_by()) *request->mutable_by() = update.request->by();
  *request->mutable_session() = std::move(session);
  return {.request = std::move(request), .deadline = update.deadline};
}

bool SaysEnded(const proto::MutationResponse& response) {
  return response.session_verdict() == static_cast<uint32_t>(txn::SessionVerdict::kUnknownSession);
}

// Whatever became of a request about the session, the update itself has done nothing.
Status AsRefusalOfUpdate(const Status& status) {
  if (!absl::IsDeadlineExceeded(status)) return status;
  return Unavailable(
      "nothing was done: a shard of the session did not answer in time (`quadraft shard list` "
      "shows which); retry");
}

}  // namespace

Task<Enrolments::Response> Enrolments::Run(PendingUpdate update, Duration leader_timeout) {
  // An older program would misread the requests about such a session. If the cluster cannot have
  // one yet, the id is wrong.
  if (!shards_.enrols_sessions()) {
    const MonotonicTime until = std::min(update.deadline, env_.clock().Now() + leader_timeout);
    const Status fresh = co_await shards_.system().Freshen(until);
    if (!fresh.ok()) co_return Unavailable("nothing was done: ", fresh.message());
    if (!shards_.enrols_sessions())
      co_return Sessions::ResponseOf(Sessions::Decoded(update.request->session()),
                                     SessionHasEnded());
  }
  const PendingUpdate about{.request = update.request, .deadline = update.deadline};
  const proto::SessionRequest& session = about.request->session();
  if (PredatesRecovery(IdOf(session).index, shards_.system().state().records())) {
    // A recovery has ended the session (rule E12), and its home may have lost some of its buckets.
    const proto::MutationResponse ended =
        Sessions::ResponseOf(Sessions::Decoded(session), SessionHasEnded());
    Status closed = (co_await Send(about, SessionRequest::CLOSE, kNoBuckets)).status();
    if (closed.ok()) closed = co_await ReleaseAfterClose(about, ended);
    if (closed.ok()) co_return ended;
    co_return InSession(*about.request) ? AsRefusalOfUpdate(closed) : closed;
  }
  Task<Response> served = path_(std::move(update), leader_timeout);
  Response response = co_await std::move(served);
  if (response.ok() && !InSession(*about.request))
    QR_CO_RETURN_IF_ERROR(co_await ReleaseAfterClose(about, *response));
  co_return response;
}

Task<Enrolments::Response> Enrolments::Send(const PendingUpdate& about, SessionRequest::Kind kind,
                                            BucketRange buckets) {
  SessionRequest session = about.request->session();
  session.set_kind(kind);
  session.set_first_bucket(buckets.begin);
  session.set_end_bucket(buckets.end);
  return path_(WithSession(about, std::move(session)), about.deadline - env_.clock().Now());
}

Task<Enrolments::Known> Enrolments::AskHere(const PendingUpdate& update, Shard& shard,
                                            ShardLeader& leader) {
  const txn::SessionCommand command =
      UpdateCommandFor(update.request->session(), shard.buckets(), shards_);
  while (true) {
    const std::shared_ptr<EnrolmentTable> table = leader.enrolments();
    if (table == nullptr) co_return Unavailable("this node does not lead group ", shard.group());
    // This node may have been deposed, so only the log can tell that its home lacks a session.
    auto known = shard.state().sessions().KnownAnswer(command, LogIndex());
    if (known || command.kind != txn::SessionCommand::Kind::kGuestUpdate) co_return known;
    if (!table->sessions.contains(command.session)) Sweep(update, shard, *table);
    auto& kept = table->sessions[command.session];
    if (kept == nullptr) kept = std::make_shared<EnrolmentTable::Enrolment>();
    const std::shared_ptr<EnrolmentTable::Enrolment> enrolment = kept;
    if (enrolment->home && env_.clock().Now() < enrolment->renew_at)
      co_return enrolment->home->KnownAnswer(command, LogIndex());
    if (env_.clock().Now() >= update.deadline)
      co_return Unavailable("nothing was done: the session's home did not answer in time; retry");
    if (enrolment->is_asking) {
      co_await shard.changed().After(shard.changed().count(), update.deadline);
      continue;
    }
    QR_CO_ASSIGN_OR_RETURN(const bool is_open, co_await Enrol(update, shard, *enrolment));
    if (is_open && QR_MUTANT("ended-session-reenrolled"))
      table->sessions[command.session] = enrolment;
    if (is_open) continue;
    // The client may rely on 410, so a later leader must not be serving the session.
    const Status released = co_await Release(update, shard.buckets());
    if (!released.ok()) co_return AsRefusalOfUpdate(released);
    co_return std::optional(SessionHasEnded());
  }
}

Task<StatusOr<bool>> Enrolments::Enrol(const PendingUpdate& update, Shard& shard,
                                       EnrolmentTable::Enrolment& enrolment) {
  const MonotonicTime asked = env_.clock().Now();
  enrolment.is_asking = true;
  const Response answer = co_await Send(update, SessionRequest::ENROL, shard.buckets());
  if (SIM_MAYBE("slow-enrolment")) co_await Sleep(env_.executor(), kSlowEnrolmentDelay);
  enrolment.is_asking = false;
  shard.changed().Notify();
  if (!answer.ok()) co_return AsRefusalOfUpdate(answer.status());
  if (SaysEnded(*answer)) co_return false;
  txn::SessionTable home;
  QR_CO_RETURN_IF_ERROR(home.Restore(answer->session_row()));
  const Duration term =
      milliseconds(txn::EnrolmentTermMs(home.TimeoutMs(IdOf(update.request->session()))));
  // An answer that took longer than the term must still serve the updates that waited for it.
  enrolment.renew_at = std::max(asked + term, env_.clock().Now() + milliseconds(1));
  enrolment.home = std::move(home);
  if (QR_MUTANT("enrolment-ignores-home-outcomes")) enrolment.home->Clear();
  SIM_SOMETIMES(true, "session-enrolled");
  co_return true;
}

Task<Enrolments::Known> Enrolments::Ask(const PendingUpdate& update) {
  const Response answer = co_await Send(update, SessionRequest::ASK, kNoBuckets);
  if (!answer.ok()) co_return AsRefusalOfUpdate(answer.status());
  co_return Sessions::KnownResultIn(*answer);
}

Task<Status> Enrolments::Release(PendingUpdate about, BucketRange buckets) {
  while (buckets.begin < buckets.end) {
    QR_CO_ASSIGN_OR_RETURN(const proto::MutationResponse released,
                           co_await Send(about, SessionRequest::RELEASE, buckets));
    buckets.begin = released.released_until();
  }
  co_return OkStatus();
}

Task<Status> Enrolments::ReleaseAfterClose(const PendingUpdate& close,
                                           const proto::MutationResponse& closed) {
  if (QR_MUTANT("close-before-shards-end")) co_return OkStatus();
  // A home that has forgotten the session has forgotten its buckets, too.
  std::vector<BucketRange> ranges = {{0, kShardBucketCount}};
  if (!SaysEnded(closed)) {
    txn::SessionTable home;
    QR_CO_RETURN_IF_ERROR(home.Restore(closed.session_row()));
    ranges = home.EnrolledBuckets(IdOf(close.request->session()));
  }
  std::vector<BucketRange> parts;
  for (const BucketRange range : ranges) {
    for (const Shards::Part& part : shards_.Overlapping(range)) {
      parts.push_back(
          {std::max(range.begin, part.buckets.begin), std::min(range.end, part.buckets.end)});
    }
  }
  ParallelSteps releases(env_, tasks_);
  for (const BucketRange part : parts) releases.Add(Release(close, part));
  const Status released = co_await releases.AwaitAll(kSweepTimeout);
  if (released.ok()) co_return released;
  co_return DeadlineExceeded(
      "the session is closed, but a shard has not confirmed that, and may still apply an update of "
      "it; send this request again (",
      absl::StripPrefix(released.message(), "nothing was done: "), ")");
}

void Enrolments::Sweep(const PendingUpdate& update, Shard& shard, EnrolmentTable& table) {
  const txn::SessionTable& rows = shard.state().sessions();
  const size_t guests_max = shard.sessions().guests_max();
  if (table.sessions.size() >= guests_max) table.sessions.erase(table.sessions.begin());
  const auto steps = static_cast<int>(std::min<size_t>(rows.guests(), kSweepStepsMax));
  // A shard that lacks room prefers to evict a guest that it has not served lately.
  bool lacks_room = rows.guests() >= guests_max;
  std::vector<std::pair<txn::SessionId, bool>> chosen;
  for (int step = 1; step <= steps && chosen.size() < kSweptPerGuest; ++step) {
    const txn::SessionId guest = *rows.GuestAfter(table.swept);
    table.swept = guest.index;
    const auto found = table.sessions.find(guest);
    const bool is_served =
        found != table.sessions.end() && env_.clock().Now() < found->second->renew_at;
    if (guest == IdOf(update.request->session()) || (is_served && !(lacks_room && step == steps)))
      continue;
    chosen.emplace_back(guest, std::exchange(lacks_room, false));
  }
  for (const auto& [guest, evicts] : chosen) {
    SessionRequest session;
    session.set_number(guest.index.value());
    session.set_key(guest.key);
    PendingUpdate about = WithSession(update, std::move(session));
    about.deadline = env_.clock().Now() + kSweepTimeout;
    tasks_.Spawn(SweepGuest(std::move(about), shard.buckets(), evicts));
  }
}

// After an error, the next round of the sweep comes back to the guest.
Task<void> Enrolments::SweepGuest(PendingUpdate about, BucketRange buckets, bool evicts) {
  // The caller is still filling the table of enrolments.
  co_await Sleep(env_.executor(), Duration(0));
  const SessionRequest::Kind kind = evicts ? SessionRequest::CLOSE : SessionRequest::ENROL;
  const Response answer = co_await Send(about, kind, kNoBuckets);
  if (!answer.ok()) co_return;
  if (!evicts && !SaysEnded(*answer) && !QR_MUTANT("open-session-swept")) co_return;
  SIM_SOMETIMES(true, "session-guest-swept");
  (co_await Release(std::move(about), buckets)).IgnoreError();
}

}  // namespace quadraft::node
