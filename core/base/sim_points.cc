// lint: allow determinism: counts and the hook, set before a run and drawn from its seed; twins
// only
#include "core/base/sim_points.h"

#include <utility>

#include "core/base/check.h"

namespace quadraft {
namespace {

constexpr std::string_view kMaybeNames[] = {
    "backup-without-hold",     // A backup places no hold, so that it may find versions gone.
    "cleared-entries-stay",    // A CLEAR leaves the entries of key indexes behind, as a large one does.
    "compress-small-entries",  // From 16 bytes on.
    "decision-awaits-others",  // A commit waits, so that others share its entry.
    "declares-without-pause",  // A leader declares its shard quiet just after a write.
    "eager-idle-cut",          // The log is cut however short it is, and although the node is busy.
    "eager-idle-merge",        // An idle space merges its runs however few their rows are.
    "eager-kv-work",           // LevelDB's background work is done at once.
    "eager-reclaim",           // Space of deleted data is given back however little it is.
    "eager-term-collection",   // Unused terms are looked for however few rows have gone.
    "early-compaction",        // The log in memory is compacted at an eighth of its bound.
    "early-election-timeout",  // A follower loses patience after one and a half heartbeats.
    "early-fold",              // Recent quads go into a stored run after any batch.
    "early-segment-roll",      // A log segment ends at an eighth of its size.
    "early-semi-join",         // EXISTS is answered from a table from the first row on.
    "early-spill",             // A query's sorts, joins and groups go by way of the disk from the first row on.
    "evaluation-gives-way",    // An update's evaluation counts as long from the start.
    "far-objects",             // A sender treats objects as scattered over a dictionary beyond the cache.
    "few-quads-not-copied",    // A selective query reads remote shards as a large one does.
    "few-terms-together",      // A few terms get their ids as many would.
    "few-writes-abridged",     // A small write set stays encoded and is latched like a bulk entry.
    "filter-of-subjects",      // A small packed run filters only subjects, as a large one does.
    "footprint-of-few-writes", // Small write sets are hashed before the latches get them, too.
    "fragment-lost-midway",    // A fragment begins anew after some of its rows have arrived.
    "fresh-kv-log",            // An opened store writes its log to a table and begins a new one.
    "heads-abridged",          // Prepares of an elastic cluster list three participants.
    "leader-confirms-itself",  // A node collects no confirmations for its timestamp.
    "lookup-off-loop",         // A query that would be answered at once goes to a worker.
    "paced-snapshot",          // A receiver works in slices, as if its node were committing.
    "prepare-in-chunks",       // A small transaction is uploaded and kept alive like a large one.
    "proposal-refused",        // As if too many proposals were pending.
    "quad-sought-by-predicate", // A writer looks a quad up as in a large batch with one predicate.
    "query-relayed",           // A node passes a query to one that holds all shards.
    "query-without-fragments", // A query over remote shards gathers all its quads.
    "read-asked-again",        // A read index is asked for again before its answer.
    "reads-confirmed",         // A transaction logs nothing in shards that it only reads, however few.
    "rpc-sent-twice",          // A request between nodes goes out twice.
    "run-ends-at-a-miss",      // A read fails as soon as its run lacks any remote quads.
    "session-update-as-transaction", // An update in a session is a transaction of one shard.
    "shard-read-refused",      // A replica turns a question away, so that another one goes on.
    "short-append-batch",      // An Append of one entry.
    "short-copy",              // A replica finds three quads too many to copy.
    "short-filter-pieces",     // A run's filter is written in pieces of some words.
    "short-fold-slice",        // Recent quads are written a few rows at a time.
    "short-merge-slice",       // Runs are merged a few rows at a time.
    "short-result-piece",      // Answers stream in pieces of some bytes.
    "short-run-table-part",    // A file of a run table ends after a few blocks.
    "short-scan-batch",        // An index scan gives one row at a time.
    "short-shard-page",        // A shard answers another node with a few rows at a time.
    "short-sweep",             // The keys of a given-up space go one by one.
    "short-term-flush",        // New terms are written one by one.
    "short-term-sweep",        // Unused terms are forgotten one block at a time.
    "single-pattern-as-fragment", // A pattern that could stream as quads runs as a fragment.
    "slow-apply-turn",         // One entry is applied per turn of the loop, or a part of it.
    "slow-declaration",        // A leader waits before it tells the oracle that it is quiet.
    "slow-enrolment",          // The answer of a session's home reaches the leader late.
    "slow-fragment",           // A replica may take over a second for an answer to another node.
    "slow-session-update",     // A leader waits after it has found a session open.
    "small-apply-batch",       // Each applied entry is a write of its own; parts are small.
    "small-inflight-window",   // One Append at a time to a follower.
    "small-join-distributed",  // A query over remote shards runs as a distributed join, however small.
    "small-merge-batch",       // A round of a mergeable graph merges one leaf in each transaction.
    "small-radix-sort",        // A few changes are sorted as many would be.
    "small-run-table",         // A small run gets a table, and a worker writes its fold.
    "small-snapshot-batch",    // The workers of a snapshot's receiver take a few chunks at a time.
    "small-snapshot-sort",     // A snapshot's sender sorts by way of the disk, a little at a time.
    "small-snapshot-window",   // One snapshot chunk at a time.
    "small-update-batches",    // A batched update commits two quads at a time.
    "small-write-buffer",      // LevelDB's memtables are as small as it allows.
    "snapshot-from-follower",  // As if the leader had no time to send one.
    "term-cache-miss",         // A term is looked up on disk although it is cached.
    "term-in-own-block",       // As if a term were large.
    "terms-outgrow-cache",     // A small dictionary is read as a large one would be.
    "timestamp-by-relay",      // A small elastic cluster asks the oracle through relays.
    "tiny-index-blocks",       // A stored run has blocks of eight rows.
    "tiny-snapshot-chunk",     // As little as a chunk can hold.
    "unread-shards-joined",    // A snapshot of a few shards joins those that it does not read.
    "update-evaluated-again",  // As if an update had been in conflict.
    "writes-blindly",          // Plain data is prepared without a read of its shards.
};

constexpr std::string_view kSometimesNames[] = {
    // core/raft
    "all-runs-merged",
    "append-rejected",
    "campaign-lost",
    "candidate-woke-a-sleeper",
    "change-before-first-commit-refused",
    "clear-staged",
    "commit-held-off-for-a-lease",
    "configuration-taken-back",
    "conflict-truncated",
    "decisions-share-entry",
    "early-read-waited",
    "far-term-sorted",
    "fingerprint-clash",
    "filter-in-pieces",
    "fold-hurried",
    "fold-left-nothing",
    "fragment-cached",
    "fragment-restarted",
    "held-message-outdated",
    "idle-runs-merged",
    "joint-configuration-left",
    "late-tick-excused",
    "leader-fell-asleep",
    "leader-saw-higher-term",
    "merge-given-up",
    "merge-hurried",
    "merges-side-by-side",
    "message-held-for-sync",
    "message-of-old-term",
    "old-term-entries-committed",
    "pre-vote-refused",
    "pre-vote-refused-within-lease",
    "pre-vote-tie-broken",
    "probe-skipped-entries",
    "quad-in-several-runs",
    "read-confirmed-by-asking",
    "read-failed-by-step-down",
    "read-without-timestamp",
    "pattern-planned",
    "confirmation-missed",
    "read-by-key-index",
    "read-by-quiet-mark",
    "read-of-copied-quads",
    "shard-declared-quiet",
    "removed-leader-stepped-down",
    "removed-node-was-told",
    "run-swept",
    "run-table-left-by-crash",
    "run-table-removed",
    "run-table-written",
    "runs-merged",
    "second-change-refused",
    "snapshot-needed",
    "stepped-down-by-check-quorum",
    "term-revived-during-sweep",
    "terms-forgotten",
    "truncated-under-sync",
    "update-waited-for-hot-subject",
    "updates-share-transaction",
    "vote-refused-log-behind",
    "vote-refused-voted-already",
    "vote-refused-while-repairing",
    "vote-request-within-lease",
    "vote-within-promise",
    "witness-handed-over",
    "woken-for-a-node",
    // core/replica
    "compacted-past-a-follower",
    "freshness-renewed",
    "leader-moved-to-a-better-place",
    "idle-log-cut",
    "log-released-by-several-groups",
    "lost-disk-was-refused",
    "other-disk-not-believed",
    "proposal-outcome-unknown",
    "proposal-placed-when-ready",
    "proposal-replaced",
    "read-index-retried",
    "read-timed-out",
    "snapshot-chunk-early",
    "snapshot-installed",
    "snapshot-order-in-vain",
    "snapshot-ordered",
    "snapshot-receiver-ahead",
    "snapshot-receiver-ahead-for-good",
    "snapshot-receiver-replaced",
    "snapshot-resent",
    "sent-entry-compressed",
    "snapshot-stalled",
    "state-ahead-of-log",
    "witness-has-no-snapshot",
    // core/txn, store/state: sessions
    "session-enrolled",
    "session-evicted",
    "session-expired",
    "session-gate-closed",
    "session-guest-swept",
    "session-retry-applied-together",
    "session-sequence-too-old",
    "session-unknown",
    "session-update-repeated",
    // store/log
    "log-entry-compressed",
    "log-sync-failed",
    "segment-creation-cut-short",
    "segment-removed",
    "segment-rolled",
    "torn-tail-cut",
    "damaged-log-rebuilt",
    "promise-newer-than-log",
    "trim-rewrote-records",
    "write-waits-for-space",
    // store/kv
    "idle-kv-log-flushed",
    "kv-kept-files-after-error",
    "kv-log-rotated",
    "kv-torn-tail-cut",
    "kv-work-waits-for-space",
    "lowest-table-rewritten",
    // store/state
    "early-work-corrected",
    "correction-deferred",
    "early-work-placed-unfinished",
    "merge-without-room",
    "old-versions-dropped",
    "quad-deleted-and-inserted",
    "shared-run-cut-again",
    "shared-run-not-swept",
    "shared-run-rewritten",
    "snapshot-base-too-old",
    "snapshot-batch-from-worker",
    "snapshot-of-changes",
    "snapshot-resumed",
    "snapshot-sort-spilled",
    "snapshot-staging-given-up",
    "space-reclaimed",
    "space-swept",
    "store-converted",
    // node
    "another-window-reserved",
    "relay-shared-timestamp",
    "partitioner-changed",
    "repartition-attempt-abandoned",
    "prepare-of-other-generation",
    "changes-read-in-new-generation",
    "detour-given-up",
    "detour-taken",
    "handed-over-without-timestamps",
    "disk-low",
    "evaluation-gave-way",
    "cut-attempt-abandoned",
    "cut-waits-for-transaction",
    "forward-ended-by-election",
    "group-follows-members",
    "leader-not-ready",
    "read-of-former-shard",
    "read-of-remote-shards",
    "read-waits-for-transaction",
    "remote-read-retried",
    "backup-range-copied",
    "backup-range-resumed",
    "replica-deleted",
    "rpc-doubled-request-dropped",
    "rpc-lost-answer-sent-again",
    "rpc-lost-request-sent-again",
    "rpc-refused-by-new-incarnation",
    "rpc-sent-again-after-refusal",
    "shard-recovered",
    "shard-split",
    "shards-merged",
    "merge-round-by-history",
    "merge-round-by-tree",
    "merge-round-broken",
    "merge-round-broken-midway",
    "merge-round-superseded",
    "target-without-source",
    "transaction-aborted",
    "transaction-given-up",
    "transaction-recovered",
    "transaction-too-old",
    "update-conflict",
    "update-gave-way",
    "update-waited-for-a-reader",
};

struct Points {
  explicit Points(const std::vector<std::string_view>& names) {
    for (const std::string_view name : names) by_name[name].name = name;
  }
  SimPoint& Find(std::string_view name) {
    const auto found = by_name.find(name);
    QR_CHECK(found != by_name.end()) << name << " is not in core/base/sim_points.cc";
    return found->second;
  }
  void Reset() {
    for (auto& [name, point] : by_name) point = {.name = name};
  }
  std::map<std::string, uint64_t> Counts() const {
    std::map<std::string, uint64_t> counts;
    for (const auto& [name, point] : by_name) {
      if (point.count > 0) counts.emplace(name, point.count);
    }
    return counts;
  }
  std::map<std::string_view, SimPoint> by_name;  // Its nodes stay where they are.
};

Points& Maybes() {
  static auto& points = *new Points(SimMaybeNames());
  return points;
}
Points& Sometimes() {
  static auto& points = *new Points(SimSometimesNames());
  return points;
}
SimChance& Chance() {
  static auto& chance = *new SimChance;
  return chance;
}

}  // namespace

const std::vector<std::string_view>& SimMaybeNames() {
  static const auto& names =
      *new std::vector<std::string_view>(std::begin(kMaybeNames), std::end(kMaybeNames));
  return names;
}

const std::vector<std::string_view>& SimSometimesNames() {
  static const auto& names =
      *new std::vector<std::string_view>(std::begin(kSometimesNames), std::end(kSometimesNames));
  return names;
}

bool SimPoint::Fires() {
  const SimChance& chance = Chance();
  if (!chance) return false;
  if (!asked) {
    asked = true;
    on = chance(name, kSimPointOnPercent);
  }
  if (!on || !chance(name, kSimPointFirePercent)) return false;
  ++count;
  return true;
}

void ResetSimPoints(SimChance chance) {
  Chance() = std::move(chance);
  Maybes().Reset();
  Sometimes().Reset();
}

std::map<std::string, uint64_t> SimFirings() { return Maybes().Counts(); }
std::map<std::string, uint64_t> SimMarks() { return Sometimes().Counts(); }
SimPoint& FindSimMaybe(std::string_view name) { return Maybes().Find(name); }
SimPoint& FindSimSometimes(std::string_view name) { return Sometimes().Find(name); }

}  // namespace quadraft
