#include "core/txn/explorer/world.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/txn/explorer/world_step.h"

namespace quadraft::txn {
namespace {

bool SameRequest(const ShardRequest& a, const ShardRequest& b) {
  return a.kind == b.kind && a.to == b.to && a.commit == b.commit && a.timestamp == b.timestamp &&
         a.may_refuse == b.may_refuse;
}

}  // namespace

void ShardState::SetPrint() {
  RunHash hash;
  hash.Fold(static_cast<uint64_t>(number) | BucketsOf(range) << 8 | frozen << 16 | retired << 17);
  hash.Fold(sessions.summary().digest.low);
  const TransactionSummary& summary = table.summary();
  for (const uint64_t number : {summary.last.value(), summary.oldest_grant.value(),
                                summary.digest.high, summary.digest.low, resolved.value()})
    hash.Fold(number);
  leader.Fold(&hash, applied);
  for (const Entry& entry : queue) {
    hash.Fold(static_cast<uint64_t>(entry.operation) |
              (entry.entry ? entry.entry->index() + 1 : 0) << 8 | (entry.ticket != 0) << 16 |
              entry.freezes << 17);
    if (const auto* const forget = std::get_if<Forget>(entry.entry.get())) {
      hash.Fold(forget->oldest_grant.value());
      for (const TransactionId& id : forget->settled) hash.Fold(id.number);
    }
    const auto* const decide = entry.entry ? std::get_if<Decide>(entry.entry.get()) : nullptr;
    const auto* const prepare = entry.entry ? std::get_if<Prepare>(entry.entry.get()) : nullptr;
    if (prepare != nullptr) {
      hash.Fold(BucketsOf(prepare->range));
      for (const BucketRange range : prepare->head.participants) hash.Fold(BucketsOf(range));
    }
    hash.Fold((decide    ? decide->timestamp
               : prepare ? prepare->timestamp
                         : entry.timestamp)
                  .value());
  }
  for (const std::vector<Row>& quad : rows) {
    hash.Fold(quad.size());
    for (const Row& row : quad) hash.Fold(row.writer | row.timestamp.value() << 8);
  }
  for (const auto& [operation, ticket] : latched)
    hash.Fold(static_cast<uint64_t>(operation) | leader.RankOf(ticket) << 8);
  for (const auto& [operation, barrier] : barriers) {
    hash.Fold(
        static_cast<uint64_t>(operation) |
        (barrier.index && *barrier.index > applied ? barrier.index->value() - applied.value() : 0)
            << 8);
    hash.Fold(barrier.index.has_value());
    for (const Participant::Ticket ticket : barrier.read.awaited) hash.Fold(leader.RankOf(ticket));
  }
  hash.Fold(coming.value_or(Timestamp{}).value());
  for (const auto& [operation, index] : promised) {
    hash.Fold(static_cast<uint64_t>(operation) |
              (index > applied ? index.value() - applied.value() : 0) << 8);
  }
  print = hash.value();
}

void OperationState::SetPrint() {
  RunHash hash;
  hash.Fold(static_cast<uint64_t>(phase) | uint64_t{after} << 8 | uint64_t{read_from} << 16 |
            static_cast<uint64_t>(number) << 24 | uint64_t{map} << 32);
  hash.Fold(grant.value());
  for (const uint8_t value : values) hash.Fold(value);
  hash.Fold(reader.has_value() | coordinator.has_value() << 1 | recovery.has_value() << 2);
  if (reader) reader->Fold(&hash);
  if (coordinator) coordinator->Fold(&hash);
  if (recovery) recovery->Fold(&hash);
  for (const ShardRequest& request : sent) {
    hash.Fold(static_cast<uint64_t>(request.kind) | request.commit << 8 | request.may_refuse << 9 |
              uint64_t{request.to.begin} << 16);
    hash.Fold(request.timestamp.value());
  }
  print = hash.value();
}

World::World(Scope scope) : scope_(std::move(scope)), order_(scope_) {
  const auto buckets = static_cast<uint32_t>(scope_.shards);
  for (int operation = 0; operation < static_cast<int>(scope_.operations.size()); ++operation) {
    std::map<BucketRange, Prepare>& parts = parts_.emplace_back();
    for (uint32_t begin = 0; begin < buckets; ++begin) {
      for (uint32_t end = begin + 1; end <= buckets; ++end)
        parts[{begin, end}] = MakePart(operation, {begin, end});
    }
  }
}

Prepare World::MakePart(int operation, BucketRange range) const {
  const ScopeOperation& whole = scope_.operations[operation];
  Prepare part{.range = range};
  WriteSet writes;
  for (int quad = 0; quad < scope_.all_quads(); ++quad) {
    if ((QuadsOf(range) >> quad & 1) == 0) continue;
    const rdf::Term subject = rdf::Term::Iri(NameOfQuad(scope_, quad));
    if ((whole.writes >> quad & 1) != 0)
      writes.inserts.push_back({subject, rdf::Term::Iri("p"), rdf::Term::Iri("o"), {}});
    if ((whole.reads >> quad & 1) != 0) part.reads.push_back({.subject = subject});
  }
  if (!writes.empty()) part.writes = EncodeWriteSet(writes);
  if (whole.home >= 0 && range.Contains(whole.home))
    part.session = EncodeSessionCommand(UpdateIn(whole.home));
  QR_CHECK(part.SetLocks().ok());
  return part;
}

WorldState World::Initial() const {
  WorldState state{.changes = scope_.changes,
                   .forget = scope_.forget,
                   .splits = scope_.splits,
                   .merges = scope_.merges,
                   .thaws = scope_.thaws};
  const auto map = static_cast<uint8_t>((1u << (scope_.shards - 1)) - (1u << scope_.joined));
  state.maps = static_cast<uint8_t>(1u << map);
  for (const BucketRange range : RangesOf(map)) {
    auto shard = std::make_shared<ShardState>();
    shard->number = static_cast<int>(state.shards.size());
    shard->range = range;
    shard->rows.resize(scope_.all_quads());
    RegisterSessions(shard.get());
    shard->leader = Participant(range);
    shard->leader.Asked();  // Nothing was read before.
    shard->leader.Granted(Timestamp{0});
    shard->SetPrint();
    state.shards.push_back(std::move(shard));
  }
  state.deposed.resize(state.shards.size());
  for (size_t i = 0; i < scope_.operations.size(); ++i) {
    auto operation = std::make_shared<OperationState>();
    operation->number = static_cast<int>(i);
    operation->SetPrint();
    state.operations.push_back(std::move(operation));
  }
  return state;
}

Hash128 World::Print(const WorldState& state) {
  RunHash hash;
  hash.Fold(state.highest.value());
  hash.Fold(static_cast<uint64_t>(state.changes | state.forget << 4 | state.splits << 8 |
                                  state.merges << 12 | state.thaws << 16 | state.maps << 20));
  if (const std::optional<CutState>& cut = state.cut) {
    hash.Fold(static_cast<uint64_t>(cut->lower | cut->upper << 4 | cut->drained << 8 |
                                    cut->disturbed << 9 | cut->thawing << 10) |
              uint64_t{cut->bucket} << 16);
  }
  uint64_t read_at = 0;
  for (const Timestamp snapshot : state.read_at) read_at = read_at << 8 | snapshot.value();
  hash.Fold(read_at);
  const auto fold = [&](const Hash128& print) {
    hash.Fold(print.high);
    hash.Fold(print.low);
  };
  for (const auto& shard : state.shards) fold(shard->print);
  for (const auto& shard : state.deposed) fold(shard ? shard->print : Hash128{});
  for (const auto& operation : state.operations) fold(operation->print);
  return hash.value();
}

void World::ForgetShared() {
  shared_shards_.clear();
  shared_operations_.clear();
}

void World::Successors(const WorldState& state, bool with_text, Emit emit) {
  now_ = &state;
  now_print_ = Print(state);
  with_text_ = with_text;
  emit_ = &emit;
  for (const auto& shard : state.shards) {
    if (!shard->retired) StepShard(shard->number);
  }
  StepCuts();
  for (int operation = 0; operation < static_cast<int>(scope_.operations.size()); ++operation)
    StepOperation(operation);
}

// Facts are delivered, what they lead to is sent, and parts that exist already are shared.
void World::End(Step* step) {
  const int operations = static_cast<int>(scope_.operations.size());
  for (int i = 0; i < operations; ++i) DeliverFacts(step, i);
  for (int i = 0; i < step->shard_count(); ++i) {
    const bool known_index = std::all_of(
        step->shard(i).barriers.begin(), step->shard(i).barriers.end(), [&](const auto& barrier) {
          return barrier.second.index || !step->shard(i).leader.LatestIndex(barrier.second.read);
        });
    if (!known_index) {
      ShardState& shard = step->Change(i);
      for (auto& [operation, barrier] : shard.barriers) {
        if (!barrier.index) barrier.index = shard.leader.LatestIndex(barrier.read);
        if (barrier.index) barrier.read.awaited.clear();
      }
    }
    if (!step->Changed(i)) continue;
    step->Change(i).SetPrint();
    step->world.shards[i] =
        shared_shards_.try_emplace(step->shard(i).print, step->world.shards[i]).first->second;
  }
  for (int i = 0; i < operations; ++i) {
    if (!step->OperationChanged(i)) continue;
    step->ChangeOperation(i).SetPrint();
    step->world.operations[i] =
        shared_operations_.try_emplace(step->operation(i).print, step->world.operations[i])
            .first->second;
  }
  const Hash128 print = Print(step->world);
  if (print == now_print_ && step->violation.empty()) return;
  (*emit_)({std::move(step->world), print, std::move(step->violation), std::move(step->text)});
}

void World::DeliverFacts(Step* step, int operation) {
  // Coordinator or recovery, until no log has an answer for it.
  const auto ask = [&](auto machine) {
    for (bool more = true; more;) {
      more = false;
      const auto& now = step->operation(operation).*machine;
      if (!now) return;
      for (const ShardRequest& request : now->Requests()) {
        const int owner = OwnerOf(step->world, request.to.begin);
        std::optional<ShardAnswer> answer =
            Participant::KnownAnswer(step->shard(owner).table, request);
        if (request.kind == ShardRequest::Kind::kSettle) {
          for (const auto& shard : step->world.shards) {
            if (const auto open = shard->table.FindPrepared(request.id);
                open && open->head.abridged)
              step->Violate("the anchor may forget a commit that a participant has not applied");
          }
          if (scope_.forget > 0) Handle(&step->Change(owner), request);
          answer = {ShardAnswer::Kind::kNoted, request.to, request.id, {}};
        }
        if (!answer) continue;
        (step->ChangeOperation(operation).*machine)->Receive(*answer);
        more = true;
        break;
      }
    }
    for (const ShardRequest& request : (step->operation(operation).*machine)->Requests()) {
      const auto& sent = step->operation(operation).sent;
      const bool known = std::any_of(sent.begin(), sent.end(), [&](const ShardRequest& other) {
        return SameRequest(request, other);
      });
      if (!known) step->ChangeOperation(operation).sent.push_back(request);
    }
  };
  ask(&OperationState::coordinator);
  ask(&OperationState::recovery);
  // A recovery from an abridged head leaves participants out, whose leaders then begin their own.
  for (size_t i = 0; i < step->world.shards.size(); ++i) {
    const OperationState& state = step->operation(operation);
    if (!state.recovery || !state.recovery->done()) break;
    const auto left =
        step->shard(static_cast<int>(i)).table.FindPrepared(IdOf(operation, state.grant));
    if (left == nullptr || !left->head.abridged) continue;
    step->ChangeOperation(operation).recovery.emplace(left->head);
    ask(&OperationState::recovery);
  }
  const OperationState& now = step->operation(operation);
  if (now.phase != Phase::kCommitting || !now.coordinator) return;
  const TransactionStatus outcome = now.coordinator->outcome().status;
  if (outcome == TransactionStatus::kCommitted) Finish(step, operation, Phase::kDone);
  if (outcome == TransactionStatus::kAborted || outcome == TransactionStatus::kRefused)
    Finish(step, operation, Phase::kFailed);
}

void World::Finish(Step* step, int operation, Phase phase) {
  OperationState& state = step->ChangeOperation(operation);
  state.phase = phase;
  state.reader.reset();
  if (!scope_.operations[operation].IsTransaction()) state.grant = {};
  if (phase == Phase::kFailed) state.values = {};
  step->Say(name(operation), phase == Phase::kDone ? " is answered" : " has failed");
  std::vector<ClientView> views;
  for (const auto& each : step->world.operations) {
    const auto seen = each->phase == Phase::kIdle     ? ClientView::State::kNotBegun
                      : each->phase == Phase::kDone   ? ClientView::State::kDone
                      : each->phase == Phase::kFailed ? ClientView::State::kFailed
                                                      : ClientView::State::kOpen;
    views.push_back({seen, each->after, each->values});
  }
  if (!order_.Exists(views))
    step->Violate("the answers have no serial order that real time allows");
  if (scope_.operations[operation].IsTransaction()) CheckOutcomes(step, operation);
}

void World::CheckOutcomes(Step* step, int operation) const {
  const OperationState& state = step->operation(operation);
  bool committed = false, aborted = false;
  for (const auto& shard : step->world.shards) {
    const TransactionStatus status = shard->table.Find(IdOf(operation, state.grant)).status;
    committed |= status == TransactionStatus::kCommitted;
    aborted |= status == TransactionStatus::kAborted || status == TransactionStatus::kRefused;
  }
  if (committed && aborted)
    step->Violate(name(operation), " is committed in one shard and aborted in another");
  if (aborted && state.phase == Phase::kDone)
    step->Violate(name(operation), " was answered as committed and is aborted");
  if (committed && state.phase == Phase::kFailed)
    step->Violate(name(operation), " was answered as aborted and is committed");
  if (scope_.has_cuts()) CheckRows(step, operation, committed || state.phase == Phase::kDone);
}

// After a cut, a shard's outcome of a transaction no longer proves that the shard has its rows.
void World::CheckRows(Step* step, int operation, bool committed) const {
  const TransactionId id = IdOf(operation, step->operation(operation).grant);
  for (int quad = 0; quad < scope_.all_quads(); ++quad) {
    if ((scope_.operations[operation].writes >> quad & 1) == 0) continue;
    const ShardState& owner = step->shard(OwnerOf(step->world, quad / scope_.quads));
    const auto count =
        std::ranges::count(owner.rows[quad], operation + 1, &ShardState::Row::writer);
    if (count > 1)
      step->Violate(name(operation), " has written ", NameOfQuad(scope_, quad), " twice");
    const std::shared_ptr<const Prepare> held = owner.table.FindPrepared(id);
    const bool pending = held != nullptr && held->range.Contains(quad / scope_.quads);
    if (committed && count == 0 && !pending) {
      step->Violate(name(operation), " is committed, and its write of ", NameOfQuad(scope_, quad),
                    " is lost");
    }
  }
}

std::string World::Stuck(const WorldState& state) const {
  for (size_t i = 0; i < state.operations.size(); ++i) {
    const OperationState& operation = *state.operations[i];
    const bool nobody_waits = operation.phase == Phase::kCommitting &&
                              (!operation.coordinator || operation.coordinator->done());
    if (operation.phase != Phase::kDone && operation.phase != Phase::kFailed && !nobody_waits)
      return StrCat("nothing can happen any more, and ", scope_.operations[i].name, " waits");
  }
  for (const auto& shard : state.shards) {
    if (shard->retired) continue;
    for (const TransactionHead& head : shard->table.Unfinished()) {
      if (scope_.recovery != 0 && shard->table.FindPrepared(head.id) != nullptr)
        return StrCat("nothing can happen any more, and transaction ", head.id.number,
                      " holds locks");
      if (scope_.recovery != 0 && scope_.forget != 0 && scope_.has_cuts())
        return StrCat("nothing can happen any more, and transaction ", head.id.number,
                      " is not settled");
    }
  }
  // Without recoveries, a dead coordinator's locks hold up a cut until its timeout.
  if (state.cut && (scope_.recovery != 0 || scope_.dead == 0))
    return "nothing can happen any more, and the cut has not ended";
  return {};
}

TransactionId World::IdOf(int operation, Timestamp grant) const {
  // All are retries: their first grant is older than anything else.
  return {.first_grant = Timestamp{1},
          .snapshot = grant,
          .number = static_cast<uint64_t>(operation) + 1};
}

int World::OnlyBucketOf(int operation) const {
  int bucket = 0;
  while (!scope_.Reads(operation, bucket) && !scope_.Writes(operation, bucket)) ++bucket;
  return bucket;
}

int World::OwnerOf(const WorldState& state, uint32_t bucket) {
  int shard = 0;
  while (state.shards[shard]->retired || !state.shards[shard]->range.Contains(bucket)) ++shard;
  return shard;
}

uint32_t World::QuadsOf(BucketRange range) const {
  return (1u << (range.end * scope_.quads)) - (1u << (range.begin * scope_.quads));
}

uint32_t World::UnreadOf(const OperationState& operation) const {
  uint32_t buckets = 0;
  for (int bucket = 0; bucket < scope_.shards; ++bucket) {
    if (scope_.Reads(operation.number, bucket) ||
        scope_.operations[operation.number].home == bucket)
      buckets |= 1u << bucket;
  }
  return buckets & ~uint32_t{operation.read_from};
}

}  // namespace quadraft::txn
