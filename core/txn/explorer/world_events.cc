// What can happen next (world.h).
#include <algorithm>

#include "core/base/check.h"
#include "core/txn/explorer/world.h"
#include "core/txn/explorer/world_step.h"

namespace quadraft::txn {
namespace {

std::string_view NameOfRequest(const ShardRequest& request) {
  static constexpr std::string_view kNames[] = {"",        "prepare",  "confirmation",
                                                "inquiry", "decision", "end"};
  return kNames[static_cast<size_t>(request.kind)];
}

}  // namespace

// ---- Shards

void World::StepShard(int shard) {
  const ShardState& now = *now_->shards[shard];
  if (!now.queue.empty()) {
    Step step(*now_, with_text_);
    ApplyFirst(&step, shard);
    End(&step);
  }
  StepGrant(shard);
  for (size_t survivors = 0; now_->changes > 0 && survivors <= now.queue.size(); ++survivors)
    ChangeLeader(shard, survivors);
  if (scope_.forget == 0 || now.RefusesProposals()) return;
  Step step(*now_, with_text_);
  const bool grows_old = now_->forget > 0;
  const Timestamp oldest = grows_old ? now_->highest.Next() : Timestamp{};
  const std::optional<Forget> forget = step.Change(shard).leader.TakeForget(now.table, oldest);
  if (!forget || now_->highest == Timestamp{}) return;
  if (forget->oldest_grant > now.table.summary().oldest_grant) --step.world.forget;
  step.Say("leader of ", LetterOf(shard), " lets go what is older than ", forget->oldest_grant);
  Propose(&step, shard, {.entry = std::make_shared<const TransactionEntry>(*forget)});
  End(&step);
}

void World::StepGrant(int shard) {
  const ShardState& now = *now_->shards[shard];
  if (now.coming) {
    Step step(*now_, with_text_);
    step.Change(shard).leader.Granted(*now.coming);
    step.Change(shard).coming.reset();
    step.Say("leader of ", LetterOf(shard), " gets grant ", *now.coming);
    End(&step);
  }
  if (!now.leader.wants_grant()) return;
  Step step(*now_, with_text_);
  const Timestamp grant = Grant(&step);
  ShardState& on = step.Change(shard);
  on.leader.Asked();
  step.Say("leader of ", LetterOf(shard), " has asked for a grant: ", grant);
  if (scope_.slow != 0) {
    on.coming = grant;
  } else {
    on.leader.Granted(grant);
  }
  End(&step);
}

void World::ApplyFirst(Step* step, int shard) {
  ShardState& now = step->Change(shard);
  const ShardState::Entry entry = now.queue.front();
  now.queue.erase(now.queue.begin());
  now.applied = now.applied.Next();
  if (entry.freezes) {
    now.frozen = true;
    now.leader.SetClosed(false);
    return step->Say("log ", LetterOf(shard), ": frozen");
  }
  const int operation = entry.operation;
  const auto write_rows = [&](BucketRange range, Timestamp timestamp) {
    const uint32_t quads =
        scope_.operations[operation].writes & QuadsOf(range) & QuadsOf(now.range);
    for (int quad = 0; quad < scope_.all_quads(); ++quad) {
      if ((quads >> quad & 1) != 0) AddRow(step, shard, quad, operation, timestamp);
    }
  };
  if (entry.entry == nullptr) {
    write_rows(now.range, entry.timestamp);
    now.table.Wrote(entry.timestamp);
    step->Say("log ", LetterOf(shard), ": ", name(operation), " writes at ", entry.timestamp);
  } else {
    const TransactionTable::Applied applied = now.table.Apply(*entry.entry);
    if (applied.commit != nullptr) {
      write_rows(applied.commit->range, applied.fact.timestamp);
      RecordOutcome(&now, operation, *applied.commit);
    }
    static constexpr std::string_view kNames[] = {"prepare", "decision", "refusal", "old outcomes"};
    step->Say("log ", LetterOf(shard), ": ", kNames[entry.entry->index()], " of ", name(operation),
              " applied, it is ", NameOf(applied.fact.status), " ", applied.fact.timestamp);
  }
  if (entry.ticket != 0) now.leader.Ended(entry.ticket);
  now.resolved = std::max(now.resolved, now.table.resolved());
  if (entry.entry == nullptr) return Finish(step, operation, Phase::kDone);
  if (entry.entry->index() == 3) return;
  CheckOutcomes(step, operation);
  const std::shared_ptr<const Prepare> prepare =
      now.table.FindPrepared(IdOf(operation, step->operation(operation).grant));
  if (prepare != nullptr && scope_.recovery != 0 && !step->operation(operation).recovery)
    step->ChangeOperation(operation).recovery.emplace(prepare->head);
}

void World::AddRow(Step* step, int shard, int quad, int writer, Timestamp timestamp) const {
  ShardState& now = step->Change(shard);
  std::vector<ShardState::Row>& rows = now.rows[quad];
  if (!rows.empty() && rows.back().timestamp > timestamp)
    step->Violate("the timestamps of quad ", NameOfQuad(scope_, quad), " decrease");
  if (timestamp <= step->world.read_at[quad]) {
    step->Violate("quad ", NameOfQuad(scope_, quad), " is written at ", timestamp,
                  " after it was read at ", step->world.read_at[quad]);
  }
  const int home = scope_.operations[writer].home;
  for (const ShardState::Row& row : rows) {
    if (home >= 0 && scope_.operations[row.writer - 1].home == home)
      step->Violate("the update of a session has taken effect twice");
  }
  if (timestamp <= now.resolved)
    step->Violate("a row comes at ", timestamp, ", and ", now.resolved, " was resolved");
  rows.push_back({static_cast<uint8_t>(writer + 1), timestamp});
}

void World::Propose(Step* step, int shard, ShardState::Entry entry) const {
  ShardState& now = step->Change(shard);
  if (entry.ticket != 0)
    now.leader.Proposed(entry.ticket, LogIndex{now.applied.value() + now.queue.size() + 1});
  now.queue.push_back(std::move(entry));
}

// A prefix of what the last leader proposed is in the log of the next.
void World::ChangeLeader(int shard, size_t survivors) {
  Step step(*now_, with_text_);
  --step.world.changes;
  if (scope_.deposed != 0) step.world.deposed[shard] = now_->shards[shard];
  ShardState& now = step.Change(shard);
  step.Say("another leader of ", LetterOf(shard), ", ", now.queue.size() - survivors,
           " proposals are lost");
  const std::vector<ShardState::Entry> lost(now.queue.begin() + static_cast<int64_t>(survivors),
                                            now.queue.end());
  now.queue.resize(survivors);
  for (ShardState::Entry& entry : now.queue) entry.ticket = 0;
  while (!now.queue.empty()) ApplyFirst(&step, shard);
  if (std::optional<CutState>& cut = step.world.cut)
    cut->disturbed |= shard == cut->lower || shard == cut->upper;
  // Its first entry stands where the lost ones did.
  for (auto& [operation, index] : now.promised) index = std::min(index, now.applied);
  for (const ShardState::Entry& entry : lost) {
    if (entry.entry == nullptr && !entry.freezes) Finish(&step, entry.operation, Phase::kFailed);
  }
  for (const auto& [operation, ticket] : std::exchange(now.latched, {}))
    Finish(&step, operation, Phase::kFailed);
  StartLeader(&step, shard);
  End(&step);
}

// What node/txn/oracle.h promises.
Timestamp World::Grant(Step* step) { return step->world.highest = step->world.highest.Next(); }

// ---- Operations

void World::StepOperation(int operation) {
  const OperationState& now = *now_->operations[operation];
  const OperationKind kind = scope_.operations[operation].kind;
  if (now.phase == Phase::kIdle) return Begin(operation);
  if (now.phase == Phase::kOpen) {
    if (kind == OperationKind::kUpdate) return StepUpdate(operation);
    if (kind == OperationKind::kLatestRead) return StepLatestRead(operation);
    return UnreadOf(now) != 0 ? StepSnapshot(operation) : ChooseMap(operation);
  }
  if (scope_.operations[operation].IsTransaction()) StepCommit(operation);
}

void World::Begin(int operation) {
  const auto begin = [&](Step* step) -> OperationState& {
    OperationState& state = step->ChangeOperation(operation);
    state.phase = Phase::kOpen;
    for (size_t i = 0; i < now_->operations.size(); ++i)
      state.after |= now_->operations[i]->phase == Phase::kDone ? 1 << i : 0;
    return state;
  };
  if (scope_.operations[operation].kind == OperationKind::kLatestRead) {
    const int shard = OwnerOf(*now_, OnlyBucketOf(operation));
    Step step(*now_, with_text_);
    OperationState& state = begin(&step);
    ShardState& on = step.Change(shard);
    const std::shared_ptr<const Footprint>& locks = Part(operation, on.range).locks;
    on.barriers[operation] = {on.leader.BeginLatest(locks), std::nullopt};
    state.reader.emplace(locks, std::nullopt);
    state.reader->WaitsFor(on.table);
    step.Say(name(operation), " begins, a barrier at ", LetterOf(shard));
    return End(&step);
  }
  Step step(*now_, with_text_);
  const Timestamp grant = Grant(&step);
  begin(&step).grant = grant;
  step.Say(name(operation), " begins, grant ", grant);
  if (scope_.operations[operation].IsTransaction() && UnreadOf(step.operation(operation)) == 0 &&
      !scope_.has_cuts())
    StartCommit(&step, operation, MapOf(*now_));
  End(&step);
}

void World::StepUpdate(int operation) {
  const int shard = OwnerOf(*now_, OnlyBucketOf(operation));
  const ShardState& now = *now_->shards[shard];
  if (now.RefusesProposals()) return;
  const std::shared_ptr<const Footprint>& locks = Part(operation, now.range).locks;
  const auto latched = now.latched.find(operation);
  if (latched == now.latched.end() && now.leader.MustWait(now.table, *locks)) return;
  Step step(*now_, with_text_);
  ShardState& on = step.Change(shard);
  if (latched != now.latched.end()) {
    const Participant::Ticket ticket = latched->second;
    ProposeUpdate(&step, operation, shard, ticket);
    return End(&step);
  }
  ReadRows(&step, operation, shard, std::nullopt, ReplicaRead(locks, std::nullopt));
  const Participant::Ticket ticket = on.leader.Latch(locks);
  on.latched[operation] = ticket;
  step.Say("leader of ", LetterOf(shard), " evaluates ", name(operation), " and latches");
  ProposeUpdate(&step, operation, shard, ticket);
  End(&step);
}

void World::ProposeUpdate(Step* step, int operation, int shard, Participant::Ticket ticket) const {
  ShardState& on = step->Change(shard);
  const std::optional<Timestamp> timestamp =
      on.leader.Stamp(on.table, ticket, step->operation(operation).grant);
  if (!timestamp) return step->Say("it waits for a grant");
  if (timestamp->value() > step->world.highest.value() + 1)
    step->Violate("timestamp ", *timestamp, ", and the highest grant is ", step->world.highest);
  on.latched.erase(operation);
  step->ChangeOperation(operation).phase = Phase::kProposed;
  step->Say("leader of ", LetterOf(shard), " proposes ", name(operation), " at ", *timestamp);
  Propose(step, shard, {.ticket = ticket, .operation = operation, .timestamp = *timestamp});
}

bool World::MayRead(const ShardState& shard, ReplicaRead* reader) const {
  while (const std::optional<TransactionId> id = reader->WaitsFor(shard.table)) {
    if (scope_.ask_anchor == 0) return false;
    const TransactionHead& head = shard.table.FindPrepared(*id)->head;
    const TransactionFact fact = now_->shards[OwnerOf(*now_, head.anchor.begin)]->table.Find(*id);
    reader->Learn(*id, fact);
    if (!fact.decided() || reader->WaitsFor(shard.table) == id) return false;
  }
  return true;
}

void World::StepLatestRead(int operation) {
  const int shard = OwnerOf(*now_, OnlyBucketOf(operation));
  const ShardState& now = *now_->shards[shard];
  const ShardState::Barrier& barrier = now.barriers.at(operation);
  if (!barrier.index || *barrier.index > now.applied || now.frozen) return;
  ReplicaRead reader = *now_->operations[operation]->reader;
  if (!MayRead(now, &reader)) return;
  Step step(*now_, with_text_);
  ReadRows(&step, operation, shard, std::nullopt, reader);
  step.Change(shard).barriers.erase(operation);
  Finish(&step, operation, Phase::kDone);
  End(&step);
}

// Advances a read or a transaction's evaluation. With a stale map, it asks retired shards too.
void World::StepSnapshot(int operation) {
  const OperationState& now = *now_->operations[operation];
  for (const auto& asked : now_->shards) {
    const int shard = asked->number;
    const bool promised = asked->promised.contains(operation);
    if ((UnreadOf(now) & BucketsOf(asked->range)) == 0 || (!promised && !MayPromise(*asked)))
      continue;
    if (scope_.slow != 0 && !promised) {
      Step step(*now_, with_text_);
      ShardState& on = step.Change(shard);
      on.promised[operation] = on.leader.Promise(now.grant);
      step.Say("leader of ", LetterOf(shard), " promises ", name(operation), " the snapshot at ",
               now.grant);
      End(&step);
    } else {
      ReadSnapshot(operation, shard);
    }
  }
}

void World::ReadSnapshot(int operation, int shard) {
  const Timestamp snapshot = now_->operations[operation]->grant;
  Step step(*now_, with_text_);
  ShardState& on = step.Change(shard);
  const LogIndex index = scope_.slow != 0 ? on.promised[operation] : on.leader.Promise(snapshot);
  if (index > on.applied) return;
  ReplicaRead reader(Part(operation, on.range).locks, snapshot);
  if (!MayRead(on, &reader)) return;
  on.promised.erase(operation);
  if (AnswerFromSession(&step, operation, shard)) return End(&step);
  ReadRows(&step, operation, shard, snapshot, reader);
  OperationState& state = step.ChangeOperation(operation);
  state.read_from |= static_cast<uint8_t>(UnreadOf(state) & BucketsOf(on.range));
  const bool all = UnreadOf(state) == 0;
  if (all && scope_.operations[operation].IsTransaction() && !scope_.has_cuts())
    StartCommit(&step, operation, MapOf(*now_));
  if (all && !scope_.operations[operation].IsTransaction()) Finish(&step, operation, Phase::kDone);
  End(&step);
}

void World::ReadRows(Step* step, int operation, int shard, std::optional<Timestamp> snapshot,
                     const ReplicaRead& reader) const {
  OperationState& state = step->ChangeOperation(operation);
  const uint32_t quads = scope_.operations[operation].reads & QuadsOf(step->shard(shard).range);
  for (int quad = 0; quad < scope_.all_quads(); ++quad) {
    if ((quads >> quad & 1) == 0 || (state.read_from >> (quad / scope_.quads) & 1) != 0) continue;
    // A reader that has asked an anchor sees rows that this shard has yet to write.
    if (snapshot && scope_.has_cuts() && reader.Ahead().empty())
      step->world.read_at[quad] = std::max(step->world.read_at[quad], *snapshot);
    uint8_t value = 0;
    for (const ShardState::Row& row : step->shard(shard).rows[quad]) {
      if (!snapshot || row.timestamp <= *snapshot) value = row.writer;
    }
    for (const auto& ahead : reader.Ahead()) {
      const uint64_t writer = ahead->head.id.number;
      if ((scope_.operations[writer - 1].writes >> quad & 1) != 0)
        value = static_cast<uint8_t>(writer);
    }
    state.values[quad] = value;
    step->Say(name(operation), " reads ", NameOfQuad(scope_, quad), " in ", LetterOf(shard),
              snapshot ? StrCat(" at ", *snapshot) : "", ": ",
              value == 0 ? "nothing" : StrCat("what ", name(value - 1), " wrote"));
  }
}

bool World::RowsChanged(const ShardState& shard, const std::vector<ReadPattern>& reads,
                        Timestamp after, std::optional<Timestamp> up_to) const {
  return std::any_of(reads.begin(), reads.end(), [&](const ReadPattern& pattern) {
    const std::string& subject = pattern.subject->value;
    const auto& rows =
        shard.rows[(subject[0] - 'a') * scope_.quads + (subject.size() > 1 ? subject[1] - '0' : 0)];
    return std::any_of(rows.begin(), rows.end(), [&](const ShardState::Row& row) {
      return row.timestamp > after && (!up_to || row.timestamp <= *up_to);
    });
  });
}

// ---- Commits

void World::StartCommit(Step* step, int operation, uint8_t map) const {
  OperationState& state = step->ChangeOperation(operation);
  const bool parallel = scope_.operations[operation].kind == OperationKind::kParallel;
  std::vector<Prepare> prepares, confirms;
  BucketRange anchor;
  for (const BucketRange range : RangesOf(map)) {
    const Prepare& part = Part(operation, range);
    const bool writes = !part.writes.empty() || !part.session.empty();
    if (writes && anchor == BucketRange{}) anchor = range;
    if (writes || !part.reads.empty()) (writes || parallel ? prepares : confirms).push_back(part);
  }
  state.phase = Phase::kCommitting;
  state.map = map;
  state.coordinator.emplace(TransactionPlan::MakeAbridged(
      IdOf(operation, state.grant), parallel ? CommitMode::kParallel : CommitMode::kByDecision,
      anchor, std::move(prepares), std::move(confirms), parallel ? kParticipantsMax : 2));
}

// A request may reach any shard that has ever owned the first bucket of its range.
void World::StepCommit(int operation) {
  const OperationState& now = *now_->operations[operation];
  for (const ShardRequest& request : now.sent) {
    for (const auto& shard : now_->shards) {
      if (!shard->range.Contains(request.to.begin)) continue;
      Deliver(operation, shard->number, request);
      if (now_->deposed[shard->number] != nullptr)
        DeliverToDeposed(operation, shard->number, request);
    }
  }
  if (now.phase != Phase::kCommitting || !now.coordinator) return;
  if (scope_.give_up != 0) {
    Step step(*now_, with_text_);
    step.ChangeOperation(operation).coordinator->GiveUp();
    step.Say("the coordinator of ", name(operation), " gives up");
    End(&step);
  }
  if (scope_.dead != 0) {
    Step step(*now_, with_text_);
    step.ChangeOperation(operation).coordinator.reset();
    step.Say("the coordinator of ", name(operation), " dies");
    End(&step);
  }
}

// This is what node/txn/shard_leader.cc does with a request.
Participant::Step World::Handle(ShardState* shard, const ShardRequest& request) const {
  if (!AdmitsSession(*shard, request)) {
    shard->leader.GiveUp(request.id);
    return {.answer = ShardAnswer{ShardAnswer::Kind::kConflict, request.to, request.id, {}}};
  }
  const auto changed = [&](const std::vector<ReadPattern>& reads, Timestamp after,
                           std::optional<Timestamp> up_to) {
    return RowsChanged(*shard, reads, after, up_to);
  };
  return shard->leader.Handle(shard->table, request, changed);
}

void World::Deliver(int operation, int shard, const ShardRequest& request) {
  const ShardState& now = *now_->shards[shard];
  // The facts of a present shard are delivered already, if anybody wants them. Only a prepare that
  // has become too old while it waited still has to be handled.
  const std::optional<ShardAnswer> known = Participant::KnownAnswer(now.table, request);
  if (known && !now.retired && known->fact.status != TransactionStatus::kForgotten) return;
  if (request.kind == ShardRequest::Kind::kSettle) return;
  Step step(*now_, with_text_);
  const Participant::Step done = Handle(&step.Change(shard), request);
  if (now.RefusesProposals() && !done.answer) return;
  if (done.confirm_leadership && !MayPromise(now)) return;
  step.Say("leader of ", LetterOf(shard), " gets a ", NameOfRequest(request), " of ",
           name(operation));
  if (done.propose) {
    const auto* const prepare = std::get_if<Prepare>(&*done.propose);
    if (prepare != nullptr) step.Say("proposes it at ", prepare->timestamp);
    if (prepare != nullptr && prepare->timestamp.value() > step.world.highest.value() + 1)
      step.Violate("timestamp ", prepare->timestamp, ", and the highest grant is ",
                   step.world.highest);
    Propose(&step, shard,
            {.ticket = done.ticket,
             .operation = operation,
             .entry = std::make_shared<const TransactionEntry>(*done.propose)});
  }
  if (done.answer) Answer(&step, operation, request, *done.answer);
  End(&step);
}

// It judges by what it had, and nothing that it promises binds its successor.
void World::DeliverToDeposed(int operation, int shard, const ShardRequest& request) {
  if (request.kind == ShardRequest::Kind::kSettle) return;
  ShardState then = *now_->deposed[shard];
  const Participant::Step done = Handle(&then, request);
  if (!done.answer || done.confirm_leadership) return;
  Step step(*now_, with_text_);
  step.Say("the deposed leader of ", LetterOf(shard), " gets a ", NameOfRequest(request), " of ",
           name(operation));
  Answer(&step, operation, request, *done.answer);
  End(&step);
}

// An answer that is not in a log reaches who waits for it now, or nobody.
void World::Answer(Step* step, int operation, const ShardRequest& request,
                   const ShardAnswer& answer) const {
  static constexpr std::string_view kNames[] = {"", "", "a conflict", "confirmed", "noted"};
  const auto tell = [&](auto machine) {
    if (!(step->operation(operation).*machine)) return;
    for (const ShardRequest& wanted : (step->operation(operation).*machine)->Requests()) {
      if (wanted.kind != request.kind || wanted.to != request.to) continue;
      (step->ChangeOperation(operation).*machine)->Receive(answer);
      return;
    }
  };
  step->Say("answers: ", answer.kind == ShardAnswer::Kind::kLog
                             ? NameOf(answer.fact.status)
                             : kNames[static_cast<size_t>(answer.kind)]);
  tell(&OperationState::coordinator);
  tell(&OperationState::recovery);
}

}  // namespace quadraft::txn
