// The events of reads, transactions and the feed. The numbers are those of the rules in ADR 0050.
#include <algorithm>

#include "core/txn/explorer/repartition_world.h"

namespace quadraft::txn::repartition {
namespace {

// Returns the writer whose row a read at `snapshot` sees, or UINT8_MAX if there is none.
uint8_t VisibleWriter(const Rows& rows, int quad, Stamp snapshot) {
  uint8_t visible = UINT8_MAX;
  Stamp newest = 0;
  for (size_t writer = 0; writer < rows.size(); ++writer) {
    if (rows[writer][quad] <= newest || rows[writer][quad] > snapshot) continue;
    newest = rows[writer][quad];
    visible = static_cast<uint8_t>(writer);
  }
  return visible;
}

// The shard promises to write nothing more at or below the timestamp at which `quads` are read.
void Promise(uint32_t quads, Stamp stamp, Shard& shard, State& next) {
  shard.floor = std::max(shard.floor, stamp);
  for (int quad = 0; quad < kQuads; ++quad) {
    if ((quads >> quad & 1) != 0) next.read_at[quad] = std::max(next.read_at[quad], stamp);
  }
}

}  // namespace

// P7 and P11.
bool Model::Serves(int generation, int bucket) const {
  const Shard& shard = now_->shards[generation][bucket];
  return generation == kTargets ? shard.activated != 0 : shard.frozen == 0 && shard.deleted == 0;
}

// P1. A request names its shard by buckets, so a node with another map may pass it to either owner.
bool Model::Accepts(int generation, int bucket, int routed_by) const {
  return Serves(generation, bucket) && (generation == routed_by || Has(kShardIgnoresGeneration));
}

// A node may learn of the decision at any later time.
bool Model::MayRefresh(int generation) const {
  const bool is_decided =
      now_->phase == Phase::kSwitched || (now_->decision != 0 && Has(kTargetServesBeforeDecision));
  return generation == kSources && is_decided;
}

// Returns the quads that the transactions write which are prepared at or below `until`.
uint32_t Model::Locked(const Shard& shard, int bucket, Stamp until) const {
  uint32_t quads = 0;
  for (int i = 0; i < operations(); ++i) {
    const Outcome& outcome = shard.tables.outcomes[i];
    if (outcome.vote == Vote::kPrepared && outcome.stamp <= until)
      quads |= scope_.operations[i].writes & QuadsOfBucket(now_->clients[i].generation, bucket);
  }
  return quads;
}

bool Model::IsParticipant(int operation, int bucket) const {
  const ScopeOperation& asked = scope_.operations[operation];
  const uint32_t quads = QuadsOfBucket(now_->clients[operation].generation, bucket);
  return asked.home == bucket || ((asked.reads | asked.writes) & quads) != 0;
}

// P8. The present owners of the participants' buckets answer, in whatever generation it began.
Outcome Model::Verdict(int operation) const {
  Outcome verdict{.vote = Vote::kCommitted};
  for (int bucket = 0; bucket < kBuckets; ++bucket) {
    if (!IsParticipant(operation, bucket)) continue;
    const int generation =
        std::max<int>(ServingGeneration(*now_), now_->clients[operation].generation);
    const Outcome& outcome = now_->shards[generation][bucket].tables.outcomes[operation];
    if (outcome.vote == Vote::kCommitted || outcome.vote == Vote::kAborted) return outcome;
    if (outcome.vote == Vote::kNone) verdict.vote = Vote::kNone;
    verdict.stamp = std::max(verdict.stamp, outcome.stamp);
  }
  return verdict;
}

bool Model::Conflicts(int operation, const Shard& shard, int bucket) const {
  const ScopeOperation& asked = scope_.operations[operation];
  const Client& client = now_->clients[operation];
  const uint32_t here = QuadsOfBucket(client.generation, bucket);
  if (asked.home == bucket && shard.tables.session_used != 0) return true;
  for (int i = 0; i < operations(); ++i) {
    if (shard.tables.outcomes[i].vote != Vote::kPrepared) continue;
    const ScopeOperation& other = scope_.operations[i];
    const uint32_t shared =
        (asked.writes & (other.reads | other.writes)) | (asked.reads & other.writes);
    if ((shared & here) != 0 || (asked.home == bucket && other.home == bucket)) return true;
  }
  if ((asked.reads & here) == 0) return false;
  // P12. A leader validates against the writes that it remembers.
  if (client.snapshot < shard.activated && !Has(kTargetValidatesOldSnapshot)) return true;
  const Stamp since = std::max(client.snapshot, shard.activated);
  return RowsBetween(shard.rows, asked.reads & here, since, UINT8_MAX) != Rows();
}

void Model::ClientEvents(int operation) {
  const ScopeOperation& asked = scope_.operations[operation];
  const Client& client = now_->clients[operation];
  if (client.view.state == ClientView::State::kNotBegun) {
    const auto begin = [&](State& next) {
      Client& begun = next.clients[operation];
      begun.view.state = ClientView::State::kOpen;
      begun.snapshot = asked.reads != 0 ? ++next.oracle : next.oracle;
      for (int i = 0; i < operations(); ++i)
        begun.view.after |= next.clients[i].view.state == ClientView::State::kDone ? 1 << i : 0;
    };
    return Offer(begin, asked.name, " begins");
  }
  const bool is_open = client.view.state == ClientView::State::kOpen;
  if (is_open && client.sent_prepares == 0 && MayRefresh(client.generation)) {
    Offer([&](State& next) { next.clients[operation].generation = kTargets; }, asked.name,
          " learns of the new generation");
  }
  for (int quad = 0; quad < kQuads; ++quad) {
    if (((asked.reads & ~client.read) >> quad & 1) != 0) ReadEvents(operation, quad);
  }
  if (client.read != asked.reads) return;
  const auto answer = [&](ClientView::State told, const char* what) {
    Offer([&](State& next) { next.clients[operation].view.state = told; }, asked.name, what);
  };
  if (asked.writes == 0) {
    if (is_open) answer(ClientView::State::kDone, " is answered");
    return;
  }
  for (int bucket = 0; bucket < kBuckets; ++bucket) {
    if (!IsParticipant(operation, bucket)) continue;
    for (const int generation : {kSources, kTargets})
      ParticipantEvents(operation, generation, bucket);
  }
  const Vote verdict = is_open ? Verdict(operation).vote : Vote::kNone;
  if (verdict == Vote::kCommitted) answer(ClientView::State::kDone, " is told that it committed");
  if (verdict == Vote::kAborted) answer(ClientView::State::kFailed, " is told that it failed");
}

void Model::ReadEvents(int operation, int quad) {
  const Client& client = now_->clients[operation];
  const int bucket = kBucketOfQuad[client.generation][quad];
  for (const int generation : {kSources, kTargets}) {
    const Shard& shard = now_->shards[generation][bucket];
    // P7.
    const bool promises =
        Accepts(generation, bucket, client.generation) ||
        (generation == client.generation && shard.frozen != 0 && Has(kFrozenSourcePromises));
    if (!promises || (Locked(shard, bucket, client.snapshot) >> quad & 1) != 0) continue;
    const auto read = [&](State& next) {
      const uint8_t writer = VisibleWriter(shard.rows, quad, client.snapshot);
      if (client.snapshot < shard.horizon) Violate("a held snapshot has lost its versions");
      if (writer != VisibleWriter(next.written, quad, client.snapshot))
        Violate("a read misses a row that was committed below its timestamp");
      next.clients[operation].view.values[quad] = writer;
      next.clients[operation].read |= 1 << quad;
      Promise(1u << quad, client.snapshot, next.shards[generation][bucket], next);
    };
    Offer(read, scope_.operations[operation].name, " reads ", std::string(1, "abc"[quad]), " at ",
          NameOfGeneration(generation), bucket);
  }
}

void Model::ParticipantEvents(int operation, int generation, int bucket) {
  if (!Serves(generation, bucket)) return;
  const Client& client = now_->clients[operation];
  const Shard& shard = now_->shards[generation][bucket];
  const auto log = [&](Outcome outcome, const char* what) {
    const auto change = [&](State& next) {
      Shard& changed = next.shards[generation][bucket];
      changed.tables.outcomes[operation] = outcome;
      next.clients[operation].sent_prepares = 1;
      next.oracle = std::max(next.oracle, outcome.stamp);
      if (outcome.vote == Vote::kCommitted) Commit(operation, bucket, outcome.stamp, changed, next);
    };
    Offer(change, NameOfGeneration(generation), bucket, what, scope_.operations[operation].name);
  };
  const Vote vote = shard.tables.outcomes[operation].vote;
  if (vote == Vote::kPrepared) {
    const Outcome verdict = Verdict(operation);
    if (verdict.vote == Vote::kCommitted) log(verdict, " commits ");
    if (verdict.vote == Vote::kAborted) log(verdict, " aborts ");
  }
  if (vote != Vote::kNone || generation < client.generation) return;
  // A conflict, a closed shard, a wrong generation and an impatient recovery all end here.
  log({.vote = Vote::kAborted}, " refuses ");
  if (Accepts(generation, bucket, client.generation) && shard.closed == 0 &&
      !Conflicts(operation, shard, bucket)) {
    const auto stamp = static_cast<Stamp>(std::max(client.snapshot, shard.floor) + 1);
    log({Vote::kPrepared, stamp}, " prepares ");
  }
}

void Model::Commit(int operation, int bucket, Stamp stamp, Shard& shard, State& next) {
  const ScopeOperation& asked = scope_.operations[operation];
  const uint32_t writes = asked.writes & QuadsOfBucket(next.clients[operation].generation, bucket);
  for (int quad = 0; quad < kQuads; ++quad) {
    if ((writes >> quad & 1) == 0) continue;
    if (stamp <= next.read_at[quad]) Violate("a row is written below a read of its quad");
    shard.rows[operation + 1][quad] = next.written[operation + 1][quad] = stamp;
  }
  shard.floor = std::max(shard.floor, stamp);
  if (asked.home == bucket) shard.tables.session_used = 1;
}

void Model::FeedEvents() {
  const Feed& feed = now_->feed;
  if (feed.until == 0)
    return Offer([](State& next) { next.feed.until = ++next.oracle; }, "the feed begins a round");
  if (feed.bucket == kBuckets) return;
  if (MayRefresh(feed.generation)) {
    const auto refresh = [&](State& next) {
      // P13.
      if (!Has(kWalkResumesInNewGeneration)) next.feed = {.until = feed.until};
      next.feed.generation = kTargets;
    };
    Offer(refresh, "the feed learns of the new generation");
  }
  for (const int generation : {kSources, kTargets}) {
    const Shard& shard = now_->shards[generation][feed.bucket];
    if (!Accepts(generation, feed.bucket, feed.generation) ||
        Locked(shard, feed.bucket, feed.until) != 0)
      continue;
    const auto read = [&](State& next) {
      const uint32_t quads = QuadsOfBucket(generation, feed.bucket);
      Toggle(RowsBetween(shard.rows, quads, 1, feed.until), &next.feed.rows);
      Promise(quads, feed.until, next.shards[generation][feed.bucket], next);
      if (shard.horizon > 1) Violate("the feed has lost its versions");
      if (++next.feed.bucket == kBuckets &&
          next.feed.rows != RowsBetween(next.written, UINT32_MAX, 1, feed.until))
        Violate("the feed has missed a change, or has sent it twice");
    };
    Offer(read, "the feed reads ", NameOfGeneration(generation), int{feed.bucket});
  }
}

}  // namespace quadraft::txn::repartition
