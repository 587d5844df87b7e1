#include "node/txn/shard_leader.h"

#include <algorithm>
#include <optional>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/txn/clear.h"
#include "core/txn/decision_batch.h"
#include "core/txn/stamp.h"
#include "core/txn/write_set.h"
#include "node/shard/quad_lookup.h"
#include "node/txn/key_entries.h"
#include "store/read/term_id.h"

namespace quadraft::node {
namespace {

constexpr Duration kRefusedProposalPause = milliseconds(2);
// An update that waits for a timestamp notices within this time that the leadership has gone.
constexpr Duration kLeadCheckInterval = 2 * Oracle::kQuestionTimeout;
// Longer write sets are not counted by bucket, because a bulk load is no hot spot.
constexpr size_t kCountedBytesMax = 16u << 10;
// An entry with several decisions is applied in one turn of the loop, which these two bound.
constexpr size_t kSharedDecisionsMax = 128, kSharedDecisionBytesMax = 2u << 10;

// Applying a commit frees its locks, but `recent` learns of its writes only in the proposal's
// callback, and other callbacks of the same turn may run first. `in_flight` bridges that gap: it
// holds the commit under its proposal number with this bit set.
constexpr txn::LockTable::Holder kCommitBit = uint64_t{1} << 63;
bool IsCommit(txn::LockTable::Holder holder) { return (holder & kCommitBit) != 0; }
bool IsSingleShardWrite(txn::LockTable::Holder holder) { return !IsCommit(holder); }

// The state of a frozen shard refuses writes too, so the planted bug removes both guards.
bool StopsWrites(const Shard& shard) {
  return shard.is_frozen() && (shard.retired() || !QR_MUTANT("write-behind-cut"));
}

}  // namespace

ShardLeader::ShardLeader(Env& env, Shard& shard, Oracle& oracle, TaskScope& tasks,
                         const TransactionOptions& options, Recover recover, Shard* system)
    : env_(env),
      shard_(shard),
      oracle_(oracle),
      tasks_(tasks),
      options_(options),
      recover_(std::move(recover)),
      system_(system) {
  shard_.OnChange([this] {
    if (lead_ != nullptr && StopsWrites(shard_)) lead_->ended = true;
    shard_.changed().Notify();
    if (!shard_.state().transactions().records().empty()) PollIn(kPollInterval);
  });
}

ShardLeader::LeadPtr ShardLeader::Current() {
  const bool leads =
      shard_.leads() && shard_.holds_data() && shard_.state().applied_term() == shard_.term();
  if (lead_ != nullptr && (!leads || lead_->term != shard_.term())) lead_ = nullptr;
  if (!leads || StopsWrites(shard_)) return nullptr;
  if (lead_ != nullptr && !lead_->ended) return lead_;
  const LeadPtr thawed = std::move(lead_);
  lead_ = std::make_shared<Lead>(shard_.term(), ++leads_, shard_.buckets(), shard_.state().newest(),
                                 system_ == nullptr ? nullptr : &system_->state().records());
  // Nothing was written while the shard was frozen. Without these, each cut that is given up would
  // abort all updates whose snapshots are older than the last write.
  if (thawed != nullptr && thawed->open.empty()) {
    std::swap(lead_->recent, thawed->recent);
    std::swap(lead_->grants, thawed->grants);
    lead_->fenced_at = thawed->fenced_at;
  }
  return lead_;
}

Status ShardLeader::NotLeading() const {
  if (shard_.is_frozen())
    return Unavailable("the shard of group ", shard_.group(), " is being split or merged");
  return Unavailable("this node does not lead group ", shard_.group());
}

void ShardLeader::CountWrites(std::string_view write_set) {
  if (!shard_.is_local() || !shard_.counts_accesses() || write_set.size() > kCountedBytesMax)
    return;
  const StatusOr<txn::WriteSetParts> parts = txn::ParseWriteSet(write_set);
  if (!parts.ok()) return;
  const Partitioner& partitioner = shard_.state().partitioner();
  const txn::WriteSetParts::Numbers* last = nullptr;
  for (const auto* quads : {&parts->inserts, &parts->deletes}) {
    for (const txn::WriteSetParts::Numbers& quad : *quads) {
      if (last != nullptr && partitioner.KeepsTogether(*last, quad)) continue;
      last = &quad;
      shard_.CountAccess(partitioner.BucketOfEncoded(parts->terms[quad[0]], parts->terms[quad[1]]));
    }
  }
}

// A prepare cannot fail once it is logged, so the leader judges its session before. The
// coordinator of a prepare that is turned away tries again and then finds the verdict in the state.
bool ShardLeader::AdmitsSession(const Lead& lead, std::string_view command) {
  if (command.empty()) return true;
  Sessions& sessions = shard_.sessions();
  const auto update = txn::DecodeSessionCommand(command);
  if (!update.ok() || sessions.FreshAnswer(*update) || !lead.enrolments.Admits(*update))
    return false;
  std::optional<std::string> expiry = sessions.ExpiryEntry(update->session);
  if (!expiry) return true;
  shard_.Propose(*std::move(expiry), [](const StatusOr<replica::ProposalResult>&) {});
  return false;
}

bool ShardLeader::MayPrepare(const Lead& lead, const txn::ShardRequest& prepare) const {
  return !lead.machine.closed() && prepare.to == shard_.buckets();
}

txn::Participant::Step ShardLeader::Handle(Lead& lead, const txn::ShardRequest& request) {
  bool awaits_commit = false;
  // Quads that it writes count as read: how many it will change was found out at its snapshot.
  const auto changed = [&](const std::vector<txn::ReadPattern>&, Timestamp after,
                           std::optional<Timestamp> up_to) {
    const txn::Prepare& prepare = *request.prepare;
    if (lead.recent.Touch(*prepare.locks, after, up_to)) return true;
    awaits_commit = lead.in_flight.FindWriter(*prepare.locks, IsCommit) ||
                    lead.in_flight.FindRival(*prepare.locks, IsCommit);
    if (awaits_commit) return true;
    // No other write of these quads is under way, and none begins before the transaction ends.
    return prepare.expects_changes && !QR_MUTANT("blind-counts-not-checked") &&
           !IsAllChanges(prepare.writes, *shard_.state().LatestView()).value_or(false);
  };
  using Kind = txn::ShardRequest::Kind;
  const bool undecided = request.kind != Kind::kConfirm && request.kind != Kind::kSettle &&
                         !txn::Participant::KnownAnswer(shard_.state().transactions(), request);
  // Such a request may need an entry. The shard that goes on after the cut logs it.
  if (undecided && request.kind != Kind::kPrepare && lead.held) return {};
  if (undecided && request.kind == Kind::kPrepare && MayPrepare(lead, request)) {
    const txn::Footprint& locks = *request.prepare->locks;
    // What is about to be written there changes that number, too: it is waited for, and then has
    // changed.
    if (lead.in_flight.FindRival(locks, IsSingleShardWrite) || lead.passable.FindReader(locks))
      return {};
    const SchemaClaim claim = ClaimOf(*request.prepare);
    lead.schema.OnPrepare(claim);
    const bool is_outdated =
        !request.prepare->writes.empty() &&
        (request.id.snapshot < lead.fenced_at ||
         !lead.schema.Admits(claim, lead.machine, shard_.state().transactions()));
    if (is_outdated || !AdmitsSession(lead, request.prepare->session) ||
        lead.starvation_guard.ConflictsWithReservation(locks, env_.clock().Now(), &request.id)) {
      lead.machine.GiveUp(request.id);  // It may have latched while it waited for a grant.
      shard_.changed().Notify();
      return {.answer =
                  txn::ShardAnswer{txn::ShardAnswer::Kind::kConflict, request.to, request.id, {}}};
    }
  }
  txn::Participant::Step step =
      lead.machine.Handle(shard_.state().transactions(), request, changed);
  if (awaits_commit) return {};  // Only `recent` can tell whether that commit is a conflict.
  return step;
}

Task<StatusOr<txn::ShardAnswer>> ShardLeader::Answer(txn::ShardRequest request,
                                                     MonotonicTime deadline) {
  QR_CO_RETURN_IF_ERROR(co_await shard_.WaitUntilReady(deadline));
  const LeadPtr lead = Current();
  if (lead != nullptr && MayShareEntry(request)) {
    lead->queued_decisions.emplace(request.id, request);
    if (SIM_MAYBE("decision-awaits-others")) co_await Sleep(env_.executor(), milliseconds(40));
    while (lead == Current() && lead->queued_decisions.contains(request.id) &&
           env_.clock().Now() < deadline) {
      if (lead->deciding) {
        co_await shard_.changed().After(shard_.changed().count(), deadline);
      } else {
        ProposeQueuedDecisions(lead);
      }
    }
    lead->queued_decisions.erase(request.id);
  }
  while (lead != nullptr && lead == Current()) {
    const uint64_t seen = shard_.changed().count();
    txn::Participant::Step step = Handle(*lead, request);
    if (step.propose) Propose(lead, *std::move(step.propose), step.ticket);
    if (step.answer) {
      if (step.answer->kind == txn::ShardAnswer::Kind::kConflict ||
          step.answer->fact.status == txn::TransactionStatus::kRefused)
        Reserve(*lead, request);
      if (step.confirm_leadership) QR_CO_RETURN_IF_ERROR((co_await shard_.FreshIndex()).status());
      // A follower passes a barrier too, so the node may have lost the leadership meanwhile. The
      // barrier may also have shown that other groups take the shard over.
      if (lead != Current()) break;
      co_return *step.answer;
    }
    if (env_.clock().Now() >= deadline) {
      if (request.kind == txn::ShardRequest::Kind::kPrepare) lead->machine.GiveUp(request.id);
      shard_.changed().Notify();
      co_return Unavailable("other transactions conflict with transaction ",
                            txn::FormatTransactionId(request.id));
    }
    AskForGrant(lead);
    co_await shard_.changed().After(seen, deadline);
  }
  co_return NotLeading();
}

Task<StatusOr<LogIndex>> ShardLeader::CloseTimestamp(Timestamp snapshot, MonotonicTime deadline,
                                                     std::optional<LogIndex> confirmed) {
  const RaftTerm confirmed_in = shard_.term();
  QR_CO_RETURN_IF_ERROR(co_await shard_.WaitUntilReady(deadline));
  if (shard_.is_frozen() && QR_MUTANT("frozen-source-promises"))
    co_return shard_.state().applied_index();
  if (shard_.is_frozen() && QR_MUTANT("range-checked-before-barrier"))
    co_return co_await shard_.FreshIndex();
  const LeadPtr lead = Current();
  if (lead == nullptr) co_return NotLeading();
  const uint64_t last = lead->machine.Promise(snapshot).value();
  const txn::Participant::Ticket ticket =
      snapshot == Timestamp{} ? lead->machine.BeginLatestOfAll() : 0;
  // A round that begins now shows that no other leader exists, which would not keep the promise.
  if (!confirmed || lead->term != confirmed_in) {
    QR_CO_ASSIGN_OR_RETURN(confirmed, co_await shard_.FreshIndex());
  }
  const bool awaits_proposals = !QR_MUTANT("changes-ignore-proposed");
  while (lead == Current() &&
         ((awaits_proposals && !lead->open.empty() && *lead->open.begin() <= last) ||
          !lead->machine.HasEndedBefore(ticket) || shard_.state().applied_index() < *confirmed)) {
    if (env_.clock().Now() >= deadline)
      co_return Unavailable("earlier writes were not applied in time");
    co_await shard_.changed().After(shard_.changed().count(), deadline);
  }
  if (lead != Current()) co_return NotLeading();
  DeclareQuietIfIdle(lead);
  co_return shard_.state().applied_index();
}

Task<StatusOr<ShardLeader::Since>> ShardLeader::Begin(MonotonicTime deadline) {
  QR_CO_RETURN_IF_ERROR(co_await shard_.WaitUntilReady(deadline));
  // Waiting here tells the update's sender at once how the cut has ended, wherever that node is.
  const MonotonicTime until = std::min(deadline, env_.clock().Now() + kFrozenWaitMax);
  while (StopsWrites(shard_) && !shard_.retired() && shard_.leads() && env_.clock().Now() < until) {
    const MonotonicTime poll = std::min(until, env_.clock().Now() + kPollInterval);
    co_await shard_.changed().After(shard_.changed().count(), poll);
  }
  const LeadPtr lead = Current();
  if (lead == nullptr) co_return NotLeading();
  co_return Since{lead->term, lead->recent.position(), lead->serial, lead->fenced_at};
}

bool ShardLeader::Holds(const Since& since, const txn::Footprint& locks, bool gives_way) {
  const LeadPtr lead = Current();
  return lead != nullptr && lead->serial == since.lead && lead->fenced_at == since.fenced_at &&
         !lead->recent.TouchSince(locks, since.position) && IsFree(locks, gives_way);
}

bool ShardLeader::IsFree(const txn::Footprint& locks, bool gives_way) {
  const LeadPtr lead = Current();
  if (lead != nullptr && gives_way &&
      lead->starvation_guard.ConflictsWithReservation(locks, env_.clock().Now())) {
    SIM_SOMETIMES(true, "update-gave-way");
    return false;
  }
  if (lead == nullptr) return true;
  if (lead->held || lead->schema.IsChanging(lead->machine, shard_.state().transactions()))
    return false;
  if (lead->passable.size() > 0 &&
      (lead->passable.FindReader(locks) || lead->passable.FindRival(locks)))
    return false;
  if (lead->in_flight.FindWriter(locks, IsCommit) && !QR_MUTANT("applied-commit-overlooked"))
    return false;
  return !lead->machine.MustWait(shard_.state().transactions(), locks);
}

Timestamp ShardLeader::SchemaFloor() {
  const LeadPtr lead = Current();
  return lead == nullptr ? Timestamp() : lead->schema.floor();
}

std::shared_ptr<EnrolmentTable> ShardLeader::enrolments() {
  const LeadPtr lead = Current();
  if (lead == nullptr) return nullptr;
  return {lead, &lead->enrolments};
}

Task<StatusOr<ShardLeader::Written>> ShardLeader::Write(
    std::shared_ptr<const txn::Footprint> locks, std::string payload, MonotonicTime deadline,
    SchemaClaim claim, std::unique_ptr<txn::SessionCommand> session) {
  const LeadPtr lead = Current();
  if (lead == nullptr) co_return NotLeading();
  if (lead->held) co_return Unavailable("the shard is being split or merged");
  if (lead->machine.full()) {
    co_return ResourceExhausted("nothing was done: ", txn::kOperationsMax,
                                " updates of this shard are under way; retry later");
  }
  const txn::Participant::Ticket ticket = lead->machine.Latch(locks);
  const Timestamp fenced_at = lead->fenced_at;
  // After a read or a declaration the leader needs a timestamp too, and asks for both at once.
  AskForGrant(lead);
  // A node that gets no timestamp hands the shard over, and the update must then go to the next
  // leader. So the wait is divided into short ones.
  StatusOr<Timestamp> grant;
  MonotonicTime until;
  do {
    until = std::min(deadline, env_.clock().Now() + kLeadCheckInterval);
    grant = co_await oracle_.AllocateTimestamp(until);
  } while (!grant.ok() && lead == Current() && until < deadline && env_.clock().Now() >= until);
  std::optional<Timestamp> at;
  bool admitted = true;
  while (grant.ok() && lead == Current() && env_.clock().Now() < deadline) {
    const uint64_t seen = shard_.changed().count();
    // The refusal that a session keeps has no claim, because it writes nothing.
    admitted = (session != nullptr && session->code != 0) ||
               (lead->fenced_at == fenced_at &&
                lead->schema.Admits(claim, lead->machine, shard_.state().transactions()));
    if (!admitted) break;
    at = lead->machine.Stamp(shard_.state().transactions(), ticket, *grant);
    if (at) break;
    AskForGrant(lead);
    co_await shard_.changed().After(seen, deadline);
  }
  const bool is_released = session != nullptr && !lead->enrolments.Admits(*session) &&
                           !QR_MUTANT("released-guest-writes");
  if (!at || lead != Current() || is_released) {
    lead->machine.Ended(ticket);
    shard_.changed().Notify();
    if (is_released) co_return Unavailable("nothing was done: the session is not enrolled here");
    if (!admitted)
      co_return Unavailable("nothing was done: the shapes or indexes were changed meanwhile");
    co_return Unavailable("nothing was done: no timestamp could be had for the update");
  }
  const uint64_t number = NumberProposal(*lead, ticket);
  lead->in_flight.Hold(number, locks);
  CountWrites(payload);
  // The release of a guest must not pass its update, which would then find no outcome of a copy.
  const replica::Place place =
      session != nullptr ? replica::Place::kAsProposed : shard_.PlaceFor(payload.size());
  if (session != nullptr) {
    session->writes = std::move(payload);
    payload = txn::EncodeSessionCommand(*std::exchange(session, nullptr));
  }
  if (place == replica::Place::kWhenReady && !QR_MUTANT("reads-not-held-for-a-late-place"))
    lead->passable.Hold(number, locks);
  auto result = co_await Callback<StatusOr<replica::ProposalResult>>(
      [&](auto done) { shard_.Propose(txn::EncodeStamped(*at, payload), std::move(done), place); });
  if (result.ok()) lead->recent.Add(*at, *locks);
  lead->in_flight.Release(number);
  lead->passable.Release(number);
  lead->open.erase(number);
  lead->machine.Ended(ticket);
  shard_.changed().Notify();
  if (!result.ok()) co_return std::move(result).status();
  co_return Written{*at, std::move(result->result)};
}

void ShardLeader::Reserve(Lead& lead, const txn::ShardRequest& turned_away) {
  if (turned_away.kind != txn::ShardRequest::Kind::kPrepare || !MayPrepare(lead, turned_away))
    return;
  const Duration room = lead.starvation_guard.TurnedAway(turned_away.id, turned_away.prepare->locks,
                                                         env_.clock().Now());
  if (room == Duration(0)) return;
  env_.executor().RunAfter(room, [this, alive = std::weak_ptr<bool>(alive_)] {
    if (!alive.expired()) shard_.changed().Notify();  // Those who were kept out go on.
  });
}

// Others wait for an abort, so only commits are held back.
bool ShardLeader::MayShareEntry(const txn::ShardRequest& request) const {
  if (request.kind != txn::ShardRequest::Kind::kDecide || !request.commit ||
      shard_.formats() < replica::kWireVersionElastic)
    return false;
  const auto prepare = shard_.state().transactions().FindPrepared(request.id);
  return prepare != nullptr && prepare->writes.size() <= kSharedDecisionBytesMax &&
         !txn::IsClear(prepare->writes);
}

void ShardLeader::ProposeQueuedDecisions(const LeadPtr& lead) {
  std::vector<txn::TransactionEntry> decisions;
  std::vector<Proposal> proposals;
  auto& queued = lead->queued_decisions;
  for (; !queued.empty() && decisions.size() < kSharedDecisionsMax; queued.erase(queued.begin())) {
    txn::Participant::Step step = Handle(*lead, queued.begin()->second);
    if (!step.propose) continue;
    proposals.push_back(BeginProposal(*lead, *step.propose, step.ticket));
    if (!decisions.empty() && QR_MUTANT("shared-decision-not-recent"))
      proposals.back().written = nullptr;
    decisions.push_back(*std::move(step.propose));
  }
  if (decisions.empty()) return;
  SIM_SOMETIMES(decisions.size() > 1, "decisions-share-entry");
  lead->deciding = true;
  shard_.Propose(txn::EncodeTransactionSteps(decisions),
                 [this, lead, proposals = std::move(proposals)](
                     const StatusOr<replica::ProposalResult>& result) {
                   lead->deciding = false;
                   EndProposals(*lead, proposals, result.ok());
                 });
}

uint64_t ShardLeader::NumberProposal(Lead& lead, txn::Participant::Ticket ticket) {
  lead.open.insert(++lead.proposed);
  lead.machine.Proposed(ticket, LogIndex{lead.proposed});
  lead.declares_from = env_.clock().Now() + oracle_.quiet_after();
  return lead.proposed;
}

ShardLeader::Proposal ShardLeader::BeginProposal(Lead& lead, const txn::TransactionEntry& entry,
                                                 txn::Participant::Ticket ticket) {
  Proposal proposal{.number = NumberProposal(lead, ticket), .ticket = ticket};
  const auto* decide = std::get_if<txn::Decide>(&entry);
  if (decide == nullptr) return proposal;
  const auto prepare = shard_.state().transactions().FindPrepared(decide->id);
  if (decide->commit) {
    lead.starvation_guard.Done(decide->id);
    if (prepare != nullptr) {
      proposal.written = prepare->locks;
      lead.in_flight.Hold(kCommitBit | proposal.number, prepare->locks);
      lead.schema.OnCommit(ClaimOf(*prepare), decide->timestamp);
      if (WritesKeyFence(*prepare->locks))
        lead.fenced_at = std::max(lead.fenced_at, decide->timestamp);
    }
    proposal.at = decide->timestamp;
  } else if (prepare != nullptr) {
    // All participants must reserve at the same time, or another one rejects the next attempt.
    Reserve(lead, {.kind = txn::ShardRequest::Kind::kPrepare,
                   .to = prepare->range,
                   .id = decide->id,
                   .prepare = prepare});
  }
  return proposal;
}

void ShardLeader::EndProposals(Lead& lead, std::span<const Proposal> proposals, bool applied) {
  for (const Proposal& proposal : proposals) {
    // Updates that were evaluated before this commit are validated against its writes.
    if (applied && proposal.written != nullptr) lead.recent.Add(proposal.at, *proposal.written);
    lead.in_flight.Release(kCommitBit | proposal.number);
    lead.open.erase(proposal.number);
    lead.machine.Ended(proposal.ticket);
  }
  if (applied) return shard_.changed().Notify();
  // A leader that is handing over refuses at once, and the request would propose in a loop.
  env_.executor().RunAfter(kRefusedProposalPause, [this, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) shard_.changed().Notify();
  });
}

void ShardLeader::Propose(const LeadPtr& lead, txn::TransactionEntry entry,
                          txn::Participant::Ticket ticket) {
  const Proposal proposal = BeginProposal(*lead, entry, ticket);
  // A prepare has latched all that it reads and writes, so others may pass it. One in a session
  // keeps its place, because the leader has judged the session as it is now.
  replica::Place place = replica::Place::kAsProposed;
  if (auto* prepare = std::get_if<txn::Prepare>(&entry)) {
    CountWrites(prepare->writes);
    shard_.sessions().SetTime(&prepare->session);
    if (prepare->session.empty()) place = shard_.PlaceFor(prepare->writes.size());
  }
  const auto end = [this, lead, proposal](const StatusOr<replica::ProposalResult>& result) {
    EndProposals(*lead, {&proposal, 1}, result.ok());
  };
  shard_.Propose(txn::EncodeTransactionEntry(entry), end, place);
}

void ShardLeader::AskForGrant(const LeadPtr& lead) {
  if (!lead->machine.wants_grant()) return;
  lead->machine.Asked();
  tasks_.Spawn(Ask(lead));
}

Task<void> ShardLeader::Ask(LeadPtr lead) {
  const MonotonicTime deadline = env_.clock().Now() + kGrantTimeout;
  const auto grant = co_await oracle_.AllocateForLeader(shard_.group(), deadline);
  if (grant.ok() && grant->names_group) lead->named = grant->at;
  if (grant.ok() && !lead->knows_records) {
    lead->knows_records = system_ == nullptr || EnforcesShapes(system_->state().records()) ||
                          oracle_.HasAppliedAsOf(grant->at);
    if (!lead->knows_records) lead->knows_records = (co_await system_->Freshen(deadline)).ok();
  }
  if (grant.ok() && lead->knows_records) {
    lead->machine.Granted(grant->at);
  } else {
    lead->machine.NotGranted();
  }
  shard_.changed().Notify();
}

}  // namespace quadraft::node
