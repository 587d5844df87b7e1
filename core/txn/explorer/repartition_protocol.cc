// The events of the protocol itself. The numbers are those of the rules in ADR 0050.
#include <algorithm>

#include "core/txn/explorer/repartition_world.h"

namespace quadraft::txn::repartition {
namespace {

bool HasPrepared(const Shard& shard) {
  return std::ranges::count(shard.tables.outcomes, Vote::kPrepared, &Outcome::vote) > 0;
}

bool IsUnderWay(const State& state) {
  return state.phase == Phase::kCopying || state.phase == Phase::kFreezing;
}

// Returns the newest attempt that the system group has abandoned.
Attempt AbandonedAttempt(const State& state) {
  const bool is_alive = state.phase == Phase::kFreezing || state.phase == Phase::kSwitched;
  return state.attempt - (is_alive ? 1 : 0);
}

// Returns the oldest version of a source that some target still needs.
Stamp OldestNeededOf(const State& state, int source) {
  Stamp cursor = UINT8_MAX;
  for (const Shard& target : state.shards[kTargets])
    cursor = std::min(cursor, target.cursors[source]);
  return std::max(cursor, state.base);
}

}  // namespace

Stamp Model::OldestHeldByClients() const {
  // The feed's consumer has seen the load.
  if (faults_.feed && now_->feed.bucket < kBuckets) return 1;
  Stamp oldest = now_->oracle;
  for (const Client& client : now_->clients) {
    if (client.view.state == ClientView::State::kOpen) oldest = std::min(oldest, client.snapshot);
  }
  return oldest;
}

void Model::DriverEvents() {
  const State& now = *now_;
  if (now.phase == Phase::kNone) {
    // P2.
    const Stamp base = Has(kBaseIgnoresHolds) ? now.oracle : OldestHeldByClients();
    const auto begin = [base](State& next) {
      next.phase = Phase::kCopying;
      next.base = base;
      for (Shard& target : next.shards[kTargets]) target.horizon = base;
    };
    Offer(begin, "the change begins, with the base ", int{base});
  }
  if (now.phase == Phase::kCopying) {
    const auto begin_attempt = [](State& next) {
      next.phase = Phase::kFreezing;
      ++next.attempt;
    };
    Offer(begin_attempt, "attempt ", now.attempt + 1, " begins");
  }
  if (faults_.cancels && IsUnderWay(now))
    Offer([](State& next) { next.phase = Phase::kCancelled; }, "the operator cancels");
  if (now.phase == Phase::kFreezing && now.timeouts < faults_.timeouts) {
    const auto abandon = [](State& next) {
      next.phase = Phase::kCopying;
      ++next.timeouts;
    };
    Offer(abandon, "the attempt is abandoned");
  }
  // P6.
  const auto is_drained = [&](const Shard& source) {
    return source.closed == now.attempt && (!HasPrepared(source) || Has(kFreezeWithPrepared));
  };
  const auto drained = std::ranges::count_if(now.shards[kSources], is_drained);
  if (now.phase == Phase::kFreezing && now.ordered < now.attempt &&
      drained >= (Has(kFreezeBeforeAllDrain) ? 1 : kBuckets)) {
    Offer([](State& next) { next.freezes.fill(next.ordered = next.attempt); }, "Freeze is sent");
  }
  DecisionEvents();
}

// P9.
void Model::DecisionEvents() {
  const State& now = *now_;
  int seals = 0;
  for (const Shard& target : now.shards[kTargets]) {
    for (const Attempt seal : target.seals)
      seals += seal == now.attempt || (seal != 0 && Has(kDecisionTrustsOldSeal)) ? 1 : 0;
  }
  if (now.phase == Phase::kFreezing && now.decision < now.attempt &&
      seals >= kBuckets * kBuckets - (Has(kDecisionLacksASeal) ? 1 : 0))
    Offer([](State& next) { next.decision = next.attempt; }, "the decision is proposed");
  const bool is_current = now.phase == Phase::kFreezing && now.decision == now.attempt;
  if (now.decision != 0 && now.phase != Phase::kSwitched &&
      (is_current || Has(kDecisionIsUnconditional)))
    Offer([](State& next) { next.phase = Phase::kSwitched; }, "the decision is logged");
}

void Model::SourceEvents(int source) {
  const State& now = *now_;
  const Shard& shard = now.shards[kSources][source];
  if (shard.deleted != 0) return;
  const auto offer = [&](auto change, const char* what) {
    Offer([&](State& next) { change(next.shards[kSources][source]); }, "source ", source, what);
  };
  if (now.phase == Phase::kFreezing && shard.closed == 0 && shard.thawed + 1 == now.attempt)
    offer([&](Shard& next) { next.closed = now.attempt; }, " closes");
  if (const Attempt attempt = now.freezes[source];
      attempt != 0 && (!HasPrepared(shard) || Has(kFreezeWithPrepared))) {
    // P10.
    const bool counts = attempt > shard.thawed || Has(kLateFreezeCounts);
    const auto freeze = [&](State& next) {
      next.freezes[source] = 0;
      if (counts) next.shards[kSources][source].frozen = attempt;
    };
    Offer(freeze, "source ", source, counts ? " freezes" : " ignores a Freeze");
  }
  const bool gives_up = Has(kSourceThawsByTimeout) && shard.frozen != 0 && now.decision != 0;
  const Attempt over = gives_up ? shard.frozen : AbandonedAttempt(now);
  if (shard.thawed < over) {
    const auto thaw = [over](Shard& next) {
      next.thawed = over;
      next.closed = next.frozen = 0;
    };
    offer(thaw, " thaws");
  }
  // P14.
  if (now.phase == Phase::kSwitched || (now.decision != 0 && Has(kSourceDeletedBeforeDecision)))
    offer([](Shard& next) { next = {.deleted = 1}; }, " is deleted");
  // P2.
  Stamp horizon = OldestHeldByClients();
  if (IsUnderWay(now) && !Has(kCopyHoldsNothing))
    horizon = std::min(horizon, OldestNeededOf(now, source));
  if (faults_.collects && horizon > shard.horizon && now.phase != Phase::kSwitched)
    offer([horizon](Shard& next) { next.horizon = horizon; }, " gives up old versions");
}

// Sends each target the source's rows from that target's cursor on.
void Model::ReadSource(int source, Stamp until, Attempt attempt, State& next) {
  Shard& shard = next.shards[kSources][source];
  if (OldestNeededOf(next, source) < shard.horizon)
    Violate("the copy needs versions that are gone");
  // P3.
  if (!Has(kCopyWithoutPromise)) shard.floor = std::max(shard.floor, until);
  // P4.
  const uint32_t skipped = Has(kCopySkipsInternalGraphs) ? 1u << kInternalQuad : 0;
  for (int target = 0; target < kBuckets; ++target) {
    const Stamp since = next.shards[kTargets][target].cursors[source];
    next.imports[source][target] = {
        .source = static_cast<uint8_t>(source),
        .target = static_cast<uint8_t>(target),
        .since = since,
        .until = std::max(since, until),
        .attempt = attempt,
        .rows = RowsBetween(shard.rows, QuadsOfBucket(kTargets, target) & ~skipped, since, until),
        .tables = attempt != 0 && source == target ? shard.tables : Tables()};
  }
}

void Model::CopyEvents(int source) {
  const State& now = *now_;
  const Shard& shard = now.shards[kSources][source];
  const auto is_sent = [](const Import& import) { return import.until != 0; };
  if (!IsUnderWay(now) || shard.deleted != 0 || std::ranges::any_of(now.imports[source], is_sent))
    return;
  // P3.
  const bool waits = Locked(shard, source, now.oracle) != 0 && !Has(kCopyIgnoresPrepared);
  if (now.phase == Phase::kCopying && shard.frozen == 0 && shard.rounds < faults_.rounds &&
      !waits) {
    const auto copy = [&](State& next) {
      ++next.shards[kSources][source].rounds;
      ReadSource(source, now.oracle, 0, next);
    };
    Offer(copy, "source ", source, " is read up to ", int{now.oracle});
  }
  const auto lacks_seal = [&](const Shard& target) { return target.seals[source] < now.attempt; };
  if (now.phase == Phase::kFreezing && shard.frozen == now.attempt &&
      std::ranges::any_of(now.shards[kTargets], lacks_seal)) {
    // Promises to readers are only in the leader's memory, so the seal ends at the newest row.
    Stamp newest = 0;
    for (const auto& stamps : shard.rows) newest = std::max(newest, std::ranges::max(stamps));
    Offer([&](State& next) { ReadSource(source, newest, now.attempt, next); }, "source ", source,
          " is read to its end");
  }
}

void Model::ApplyImport(const Import& import, State& next) const {
  Shard& target = next.shards[kTargets][import.target];
  Attempt& seal = target.seals[import.source];
  // P5.
  if (target.activated != 0 && !Has(kImportAfterActivation)) return;
  if (import.since != target.cursors[import.source] && !Has(kImportIgnoresCursor)) return;
  if (import.attempt != 0 && import.attempt < seal) return;
  Rows rows = import.rows;
  // P4.
  for (size_t writer = 1; writer < rows.size() && Has(kImportRestampsRows); ++writer) {
    for (Stamp& stamp : rows[writer]) stamp = stamp == 0 ? 0 : import.until;
  }
  Toggle(rows, &target.rows);
  target.cursors[import.source] = import.until;
  if (import.attempt == 0) return;
  // P8.
  if (import.source == import.target && (seal == 0 || !Has(kSealKeepsFirstTables))) {
    if (!Has(kSealDropsOutcomes)) target.tables.outcomes = import.tables.outcomes;
    if (!Has(kSealDropsSessions)) target.tables.session_used = import.tables.session_used;
  }
  seal = import.attempt;
}

void Model::ImportEvents() {
  const State& now = *now_;
  for (const auto& imports : now.imports) {
    for (const Import& import : imports) {
      if (import.until == 0) continue;
      const bool may_repeat = now.duplicates < faults_.duplicates && now.duplicate.until == 0;
      for (int repeats = 0; repeats <= (may_repeat ? 1 : 0); ++repeats) {
        const auto deliver = [&](State& next) {
          ApplyImport(import, next);
          next.imports[import.source][import.target] = {};
          next.duplicates += repeats;
          if (repeats != 0) next.duplicate = import;
        };
        Offer(deliver, "target ", int{import.target}, " gets ",
              import.attempt != 0 ? "the seal" : "an import", " of source ", int{import.source},
              repeats != 0 ? ", of which a duplicate stays under way" : "");
      }
    }
  }
  if (now.duplicate.until == 0) return;
  const auto deliver = [&](State& next) {
    ApplyImport(now.duplicate, next);
    next.duplicate = {};
  };
  Offer(deliver, "target ", int{now.duplicate.target}, " gets the duplicate");
}

void Model::TargetEvents(int target) {
  const State& now = *now_;
  const Shard& shard = now.shards[kTargets][target];
  // P11.
  const bool is_decided =
      now.phase == Phase::kSwitched || (now.decision != 0 && Has(kTargetServesBeforeDecision));
  if (!is_decided || shard.activated != 0) return;
  // P12.
  const Stamp floor = Has(kTargetTrustsCursors) ? std::ranges::max(shard.cursors) : now.oracle;
  const auto activate = [&](State& next) {
    next.shards[kTargets][target].activated = next.shards[kTargets][target].floor = floor;
  };
  Offer(activate, "target ", target, " serves above ", int{floor});
}

}  // namespace quadraft::txn::repartition
