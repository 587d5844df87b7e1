// The replicated quads of one group: core/replica/state_machine.h over the node's key-value store.
//
// What was applied lately is in memory only and goes into the store in folds (store/runs/quad_index.h), with the
// applied index; after a crash the log brings back what is behind it.
//
//   QR_ASSIGN_OR_RETURN(auto kv, KvStore::Open(env, "state", {}));
//   QR_ASSIGN_OR_RETURN(auto state, GraphState::Open(*kv, GroupId{1}, {}));
//   QR_ASSIGN_OR_RETURN(auto results, state->Apply(entries));   // Payloads: core/txn/session.h.
//   auto view = state->LatestView();                            // A store::ReadView at the applied
//   index.
//
// The commit timestamp of an entry is its log index; in a cluster with several shards it brings its own (core/txn/stamp.h), and rows may
// come out of the order of their timestamps, though never those of one quad. A result is EncodeApplyResult, of a session's command
// txn::EncodeSessionResult, of a transaction's entry empty; an entry that is none of these has the error DataLoss as its result and
// changes nothing but the applied index, on every replica.
//
// Invariants: 1. quads, digest, count and applied index change together, in the store by one batch of a
// fold; 2. the digest is the sum of rdf::QuadFingerprint over the quads that are there; 3. all stored
// permutations hold the same quads and versions; 4. a view once taken never changes; 5. every error
// of the store is final: Apply then returns it for ever; 6. an update of a session changes quads once, and its outcome is in the
// state, in folds and in snapshots exactly where its quads are; 7. so is what the log says of transactions over several shards, and
// 8. so are the other side tables; 9. a state that has grown (graph_growth.cc) holds nothing but records; 10. no entry changes
// the quads, sessions or transactions of a frozen state (cut_record.h).
//
// Views, counts, digests and results leave out the quads of internal graphs (core/rdf/internal_graph.h), unless their names say
// "whole". Snapshots, backups, cuts, VersionsBetween and digest_marks include them.
#ifndef QUADRAFT_STORE_STATE_GRAPH_STATE_H_
#define QUADRAFT_STORE_STATE_GRAPH_STATE_H_

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/replica/state_machine.h"
#include "core/txn/clear.h"
#include "core/txn/records.h"
#include "core/txn/session_table.h"
#include "core/txn/transaction_table.h"
#include "store/dictionary/dictionary_writer.h"
#include "store/index/set_cache.h"
#include "store/kv/kv_store.h"
#include "store/read/read_view.h"
#include "store/runs/quad_index.h"
#include "store/runs/reclaimer.h"
#include "store/state/content_history.h"
#include "store/state/cut_record.h"
#include "store/state/digest_marks.h"
#include "store/state/graph_meta.h"
#include "store/runs/sweeper.h"
#include "store/state/hand_over.h"
#include "store/state/side_tables.h"
#include "store/state/snapshot_staging.h"
#include "store/state/state_roles.h"
#include "store/state/store_budget.h"
#include "store/state/version_history.h"
#include "store/state/version_retention.h"

namespace quadraft::store {

class BucketChanges;
class QuadWriter;
class RangeCounter;
class TermCollector;
struct SnapshotSource;
struct SnapshotStart;
struct VersionSource;

inline constexpr size_t kTakenOverAtOnce = 4096;  // Changes of an older format that are added together.

// A released name. The number of retired spaces has no limit (retired_spaces.h).
inline constexpr size_t kRetiredSpacesMax = 16;

struct ApplyResult {
  uint64_t inserted = 0;
  uint64_t deleted = 0;
  // The positions of the quads that were no changes, as core/txn/unchanged_quads.h describes.
  // They only explain the counts, so the comparison leaves them out.
  std::vector<uint32_t> unchanged = {};
  friend bool operator==(const ApplyResult& a, const ApplyResult& b) {
    return a.inserted == b.inserted && a.deleted == b.deleted;
  }
};
std::string EncodeApplyResult(const ApplyResult& result);
StatusOr<ApplyResult> DecodeApplyResult(std::string_view bytes);

// For metrics: how the state is kept, and since it was opened.
struct StateStats {
  size_t recent_rows = 0;  // In memory only.
  size_t stored_runs = 0;
  uint64_t folds = 0;
  uint64_t rows_merged = 0, rows_owed = 0;  // By merges of runs (run_store.h).
  uint64_t snapshot_bytes_read = 0, snapshot_bytes_staged = 0;
  uint64_t terms_forgotten = 0;  // By the dictionary, which all states of a store share.
  uint64_t dead_bytes = 0;  // On disk, of quads that no run has any more (reclaimer.h).
  // All states of a store share the cache of quad blocks. Only the one that has been open longest
  // reports it, so that the sum over the states is right.
  CacheCounts quad_blocks, term_blocks;  // The second: of the dictionary, which all states of a store share.
};

class GraphState : public replica::StateMachine, private CollectedState, private CompactedState, private CountedState {
 public:
  struct Options {
    uint64_t retention = 10'000;    // Views this many indexes back can still be taken.
    // As long as few of the rows that are stored are of quads that went, so many: who comes back after that can
    // be sent what has changed (snapshot_base.h).
    uint64_t retention_of_few = 100'000;
    size_t batch_changes = 4096;    // Entries are applied in batches of about so many quads.
    size_t applied_items_per_slice = 2048;  // Terms and quads of a large one (WorkAhead): some milliseconds' worth.
    // An entry that empties at least so many quads stages their deletion, or moves the rest to a new space if that is less.
    uint64_t moved_from = 100'000;
    size_t recent_term_bytes_max = 8u << 20;  // New terms in memory; then there is a fold.
    // Of a cluster with several shards: timestamps are those that entries bring along, and all of the cluster's count for `retention`.
    bool stamped = false;
    QuadIndex::Options index;
    Dictionary::Options dictionary;
    // The sender of a snapshot sorts this many bytes in memory, and the rest by way of the disk.
    size_t snapshot_sort_bytes = 16u << 20;
    // All states of a store have the same ones. Meeting any other keyed table is FailedPrecondition, and changes nothing.
    KeyedTableKinds keyed_tables = kProductTables;
    // If this is set, only an erasure or a nearly full disk drops a version before the first call of HoldVersionsFrom.
    bool awaits_hold = false;
  };
  // `kv` outlives the state. Several groups may share one store; each has one GraphState.
  static StatusOr<std::unique_ptr<GraphState>> Open(KvStore& kv, GroupId group,
                                                    const Options& options);
  ~GraphState() override;

  // Work that reads this state in the background is charged to this budget.
  const std::shared_ptr<WorkBudget>& work_budget() const { return kv_.budget(); }
  // Returns the groups that have a state in `kv`, in ascending order. Cleared states are included.
  static StatusOr<std::vector<GroupId>> GroupsIn(const KvStore& kv);

  GroupId group() const { return group_; }

  using Growth = store::Growth;
  // Is set once Grow was applied, or skipped by a snapshot. From then on an entry that would change
  // quads, sessions or transactions has the result Unavailable. The heir has a state in the store
  // only if this replica applied Grow itself. It is opened as a stamped state, and not before Grow.
  std::optional<Growth> growth() const { return hand_over_.growth(); }
  // Is true while the write of Grow waits for space on a full disk. OnChange is silent until the
  // write is durable, and the heir must not be opened before.
  bool hand_over_waits() const { return hand_over_.waits(); }
  // Is set from Freeze until Thaw (cut_record.h). Meanwhile an entry that would change quads,
  // sessions or transactions has the result Unavailable.
  const std::optional<Frozen>& frozen() const { return hand_over_.frozen(); }

  // Durably makes this an empty state at index zero, which can take a snapshot or a log. Views stay
  // valid. The old space is swept in the background while the state is open, or after the next
  // Open. ResourceExhausted: the state is empty, but the disk is full; call again to make it durable.
  Status Clear();
  // Takes the group out of the store by one write, which is not synced. Views stay valid. Its keys are
  // swept while any state of the store is open. From then on this object reads as an empty state that
  // has failed, and Open may make a new state for the group.
  Status Remove();
  // Whether the state still reads runs of the groups that it was cut from (state_cut.h).
  bool shares_runs() const { return index_->stored().has_shares(); }
  // Whether spaces or runs of this group still wait to be swept.
  bool sweeps() const { return !sweeper_.idle(); }

  LogIndex applied_index() const override { return meta_.applied_index; }
  RaftTerm applied_term() const override { return meta_.applied_term; }
  raft::AppliedConfiguration configuration() const override { return meta_.configuration; }
  // Not zero: the first piece of a proposal whose end is not applied yet. The log must still have all from there on.
  LogIndex open_pieces() const { return meta_.open_pieces; }
  StatusOr<bool> WorkAhead(const raft::Entry& next) override;
  void OffloadWorkAhead(const std::function<void()>& resume) override { resume_work_ = resume; }
  bool awaits_workers() const override;
  bool IsMuchWork(const raft::Entry& entry) const override;
  StatusOr<std::vector<StatusOr<std::string>>> Apply(std::span<const raft::Entry> entries) override;
  bool StoresMuch(LogIndex index) const override;
  Status Store(LogIndex index) override;
  Status MakeDurable(LogIndex index) override;
  StatusOr<std::string> SnapshotBase() override;
  StatusOr<std::unique_ptr<replica::SnapshotReader>> OpenSnapshot(std::string_view base) override;
  // The same for a backup: its chunks may be read by an Offload worker.
  StatusOr<std::unique_ptr<replica::SnapshotReader>> OpenBackup(std::string_view base) const;
  // The writer must not outlive the state. Entries may be applied while it is filled.
  StatusOr<std::unique_ptr<replica::SnapshotWriter>> BeginSnapshot(
      LogIndex index, RaftTerm term, raft::AppliedConfiguration configuration) override;

  // Lets the snapshots of a stamped state resume, send only changes and carry versions, if the other
  // side allows it too. Otherwise they are whole and have no versions.
  void AllowTimestampedSnapshots(bool allowed) { timestamped_snapshots_ = allowed; }
  // This concerns the whole store (DictionaryWriter::AllowDatatypeFilter).
  void AllowDatatypeFilter() { terms_->AllowDatatypeFilter(); }
  // So does this (KvStore::AllowRunTables).
  void AllowRunTables() { kv_.AllowRunTables(); }
  // Allows the formats of wire version 16, by which the history survives more: a space that a large deletion has replaced outlasts a
  // restart, and the snapshots of a state that is not stamped carry versions. It cannot be taken back.
  void AllowLastingHistory(bool allowed) {
    if (allowed) retention_.MakeLasting();
  }

  // The highest timestamp of what is applied.
  Timestamp newest() const {
    return options_.stamped ? tables_.transactions().summary().last : Timestamp(meta_.applied_index.value());
  }
  // At newest(): all that is applied. Holds the store open; may be handed to an Offload worker.
  std::shared_ptr<const ReadView> LatestView() const;
  // Unavailable: not applied yet; of a stamped state that is the caller's to know. FailedPrecondition: older than what is kept.
  StatusOr<std::shared_ptr<const ReadView>> ViewAt(Timestamp timestamp) const;
  // These two also show the internal quads, for those who copy or check all of a state.
  std::shared_ptr<const ReadView> WholeView() const;
  StatusOr<std::shared_ptr<const ReadView>> WholeViewAt(Timestamp timestamp) const;

  StatusOr<uint64_t> QuadsIn(const txn::GraphClear& clear) const;  // That it would empty, about.
  Hash128 content_digest() const { return user_content().digest; }
  const DigestMarks& digest_marks() const { return digest_marks_; }  // Since the start, or the last snapshot.
  uint64_t quad_count() const { return meta_.quad_count - meta_.internal.quads; }
  const ContentSum& internal_content() const { return meta_.internal; }
  ContentSum whole_content() const { return {meta_.digest, meta_.quad_count}; }
  // Returns the digest and count of ViewAt(timestamp) in a stamped state, or nullopt if they are no longer known.
  std::optional<ContentSum> ContentAt(Timestamp timestamp) const { return history_.At(timestamp, user_content()); }
  std::optional<ContentSum> WholeContentAt(Timestamp timestamp) const;
  // Once failed(), they may be ahead of applied_index().
  const SideTables& tables() const { return tables_; }
  const txn::SessionTable& sessions() const { return tables_.sessions(); }
  const txn::TransactionTable& transactions() const { return tables_.transactions(); }
  const txn::RecordTable& records() const { return tables_.records(); }
  // `changed` is called whenever entries were applied, or a snapshot was installed, from inside of that: it may only take note.
  void OnChange(absl::AnyInvocable<void()> changed) { on_change_ = std::move(changed); }
  // `committed` is called while the commit of a transaction is applied, with its timestamp. It may only read transaction tables.
  using CommitObserver = absl::AnyInvocable<void(const txn::TransactionHead&, Timestamp)>;
  void OnCommit(CommitObserver committed) { on_commit_ = std::move(committed); }
  // Options::retention from now on. What is dropped already does not come back.
  void SetRetention(uint64_t retention) { retention_.KeepCount(retention); }
  // Also keeps the versions for every timestamp that was newest() within the last `history`, unless
  // the disk is nearly full. Nothing is dropped during the first `history`. Zero turns this off.
  void KeepVersionsFor(Duration history) { retention_.KeepFor(history); }
  // Also keeps the versions from `held` on, unless the disk is nearly full or they are erased.
  void HoldVersionsFrom(std::optional<Timestamp> held) { retention_.HoldFrom(held); }
  // Returns the rows for range_reader.h, or FailedPrecondition if some of those versions are gone.
  StatusOr<VersionSource> VersionsBetween(Timestamp from, Timestamp to) const;
  // Returns the lowest timestamp from which all versions are kept.
  Timestamp OldestKept() const;
  // Returns the bytes that the quads take on disk, with recent rows at the size that they will have
  // there, plus term_bytes().
  uint64_t stored_bytes() const { return budget_.stored_bytes(); }
  // Returns the state's share of the dictionary, which the open states divide by their term_weight().
  uint64_t term_bytes() const { return budget_.term_bytes(); }
  // Estimates the encoded bytes of the terms that the quads use. It is equal on all replicas with one layout.
  uint64_t term_weight() const { return budget_.term_weight(); }
  Layout layout() const { return terms_->dictionary()->layout(); }
  DictionaryVersion dictionary_version() const { return terms_->version(); }
  // The store's dictionary keeps a partitioner for each generation of groups. SetPartitioner sets that of the argument's generation.
  const Partitioner& partitioner() const { return PartitionerOf(group_); }
  const Partitioner& PartitionerOf(GroupId group) const { return terms_->dictionary()->PartitionerOf(group); }
  Status SetPartitioner(const Partitioner& partitioner);
  // Why nothing can be applied any more: the node stops.
  const Status& failed() const { return failed_; }
  StateStats stats() const;

  // Invariants 2 and 3, and the dictionary's, by reading everything. Slow. DataLoss says what
  // contradicts what.
  Status CheckConsistency() const;
  // The same without the dictionary, which all states of a node share.
  Status CheckOwnConsistency() const;

  // Only the store's background jobs use these (state_roles.h).
  CollectedState& for_collector() { return *this; }
  CompactedState& for_compaction() { return *this; }
  CountedState& for_counters() { return *this; }

 private:
  friend class GraphSnapshotWriter;
  friend class StateCut;
  struct Ahead;  // graph_ahead.cc
  // What an entry writes to the quads.
  struct Writing {
    Timestamp at;
    std::string_view encoded;           // EncodeWriteSet or EncodeClear,
    std::shared_ptr<const void> owner;  // which lives in here, or in the entry when this is null.
  };
  struct FoldTask {
    LogIndex index;      // Applied when the fold began.
    size_t rows = 0;     // Recent then.
    KvBatch record;      // The state's own, and its sessions, as they were then.
    uint64_t terms_end;  // Terms before this sequence are used by its rows.
    bool terms_stored = false;
  };
  GraphState(KvStore& kv, GroupId group, const Options& options,
             std::shared_ptr<DictionaryWriter> terms);

  StatusOr<SpaceId> AllocateSpace(
      KvBatch* batch);  // Its number is taken once the batch is written.
  StatusOr<std::unique_ptr<QuadIndex>> OpenIndex(SpaceId space);
  StatusOr<std::shared_ptr<const RunSet>> LoadRunsOf(SpaceId space) const;
  Status TakeOver();
  // `first`: of the entries that are applied together.
  StatusOr<std::string> ApplyOne(const raft::Entry& entry, LogIndex first, QuadWriter* writer, Status* fatal);
  void NotifyChange();
  // graph_growth.cc
  Status Grow(GroupId heir, SideTables tables);
  StatusOr<bool> MakeWayFor(GroupId heir, KvBatch* batch) const;
  Status PutHeir(GroupId heir, KvBatch* batch);
  StatusOr<std::unique_ptr<QuadIndex>> AbandonWork();
  // state_cut.cc
  Status TakeBequest();
  // graph_upkeep.cc
  QuadIndex& quad_index() override { return *index_; }
  RunSet OwnAndStagedRuns() const override;
  const VersionRetention& retention() const override { return retention_; }
  void DropEarlyWork() override { early_ = nullptr; }
  Status PrepareCompaction(bool erase) override;
  Status PrepareErasure(Timestamp through) override;
  void AddCounter(RangeCounter* counter) override;
  void RemoveCounter(RangeCounter* counter) override;
  Rows RowsToCount() const override;
  void StartCounters();
  void RestartCounters();
  void ReportToCounters(const BucketChanges& changes, bool from_empty);
  void DetachCounters();

  // graph_ahead.cc
  // Returns the index into which the entry that empties these graphs writes, or null if its rows may stay in memory.
  StatusOr<std::unique_ptr<QuadIndex>> IndexForClear(const txn::GraphClear& clear);
  // These two say whether the work ahead has such an index, and whether that is staged in the state's own space.
  bool WritesAside() const;
  bool StagesClear() const;
  Status FoldBeforeAhead();
  Status MoveInto(Ahead* ahead);
  Status AdoptStaged(Ahead* ahead);
  Status Discard(Ahead* ahead);
  void DropAhead();
  // Returns true if all work for entries that are not applied yet records its changes for the counters.
  bool PrepareWorkForCounters();
  StatusOr<bool> WorkEarly(const raft::Entry& entry);
  void PlaceEarly(const raft::Entry& next);
  void ForgetEarly();
  Status WriteInOrder(QuadWriter* writer);
  Status Finish(Ahead* ahead, QuadWriter* writer);
  std::optional<Writing> WritingOf(const raft::Entry& entry) const;
  StatusOr<ApplyResult> ApplyWrites(const raft::Entry& entry, const Writing& writing, QuadWriter* writer, Status* fatal);
  // graph_sessions.cc
  StatusOr<std::string> ApplySession(const raft::Entry& entry, const Writing& command, LogIndex first, QuadWriter* writer, Status* fatal);
  StatusOr<std::string> ImportSessions(const raft::Entry& entry, std::string_view payload);
  // graph_transactions.cc
  StatusOr<std::string> ApplyTransaction(const raft::Entry& entry, QuadWriter* writer, Status* fatal);
  Status ApplyStep(const raft::Entry& entry, txn::TransactionEntry step, QuadWriter* writer, Status* fatal);
  // graph_import.cc
  StatusOr<std::string> ApplyImport(const raft::Entry& entry, QuadWriter* writer, Status* fatal);
  Status ImportQuads(const Import& import, QuadWriter* writer);
  Status SetImportRecords(const ImportProgress& progress, std::vector<txn::RecordChange> changes);
  Status EndImports();
  // graph_records.cc
  StatusOr<std::string> ApplyRecords(const raft::Entry& entry, std::string_view changes, Status* fatal);
  StatusOr<std::string> ApplyToTable(const raft::Entry& entry, const Writing& writing, Status* fatal);
  KvBatch Record();  // What a fold says of the state as it is.
  Status MaybeFold(size_t new_rows);
  bool IsBehind(size_t rows) const;  // With so many that no fold has written.
  bool WantsFold(const QuadIndex& index) const;
  // A fold goes on in slices, kFoldPause apart, while entries are applied.
  Status BeginFold();
  void ScheduleFold();
  void StartFold();  // Does both, and an error fails the state.
  Status FoldSlice();
  // Returns true if a fold is under way whose next slice would not wait for a worker.
  bool HasFoldSlice() const;
  Status FoldNow();  // What was applied until now, at once.
  Status FoldWith(QuadIndex& index, KvBatch* more);
  Timestamp Droppable() const { return retention_.Droppable(newest()); }
  // graph_snapshot_source.cc
  bool UsesTimestampedSnapshots() const { return options_.stamped && timestamped_snapshots_ && !growth(); }
  BaseParts OwnBase(bool timestamped) const;
  Timestamp ChangesSince(const BasePart& part) const;
  StatusOr<BaseParts> UsableBase(BaseParts base, const SnapshotSource& source) const;
  SnapshotSource RowsNow(std::shared_ptr<StateStats> stats) const;  // Without the side tables.
  SnapshotSource SourceNow(std::shared_ptr<StateStats> stats) const;
  StatusOr<std::unique_ptr<replica::SnapshotReader>> ReadOut(std::string_view base, std::shared_ptr<StateStats> stats) const;
  // graph_snapshot.cc
  StatusOr<std::unique_ptr<QuadIndex>> OpenNewSpace();  // It goes at the next start unless it is installed.
  StatusOr<std::shared_ptr<SnapshotStaging>> StageWhole(BaseParts base, bool timestamped = false);
  StatusOr<std::shared_ptr<SnapshotStaging>> StageUpon(const SnapshotStart& start, LogIndex index);
  StatusOr<std::unique_ptr<QuadIndex>> OpenStagedIndex();
  Status ResumeStaging(SnapshotStaging staging);
  bool WantsStagedFold();
  Status FoldStaged();
  Status FinishStagedFold();  // Does nothing unless a fold has begun.
  Status MaybeFoldStaged();
  Status DropStaging();
  void Sweep(std::unique_ptr<QuadIndex> index);  // A space that never became the state.
  // What is staged becomes the state, by one write.
  Status Install(const GraphMeta& meta, SideTables tables);
  // `in_log`: the log has all that leads to it, so it may wait for space on the disk. What a snapshot brought is nowhere else.
  Status InstallSpace(const GraphMeta& meta, std::unique_ptr<QuadIndex> index, SideTables tables, KvBatch* batch, bool in_log = false);
  // As InstallSpace, but the old space is neither marked nor swept.
  Status SwitchSpace(const GraphMeta& meta, std::unique_ptr<QuadIndex> index, SideTables tables, KvBatch* batch, bool in_log);
  Status Installed(const GraphMeta& meta, SideTables tables, bool in_log = false);
  void TakeState(const GraphMeta& meta, SideTables tables);  // In memory, once index_ has its rows.
  Timestamp TimestampOf(LogIndex index, const txn::TransactionSummary& transactions) const {
    return options_.stamped ? transactions.last : Timestamp(index.value());
  }
  Timestamp horizon() const { return retention_.horizon(); }
  ContentSum user_content() const {
    ContentSum content = whole_content();
    content.Subtract(meta_.internal);
    return content;
  }
  std::shared_ptr<const ReadView> ViewOf(Timestamp timestamp) const;
  std::shared_ptr<const ReadView> ViewOfRuns(std::shared_ptr<const RunSet> runs, Timestamp timestamp, uint64_t quads) const;
  Status CheckServes(Timestamp timestamp) const;

  KvStore& kv_;
  const GroupId group_;
  const Options options_;
  const std::shared_ptr<DictionaryWriter> terms_;
  GraphMeta meta_;  // But for the summaries of its side tables, which are set when it is written.
  SideTables tables_;
  DigestMarks digest_marks_;
  ContentHistory history_, internal_history_;
  absl::AnyInvocable<void()> on_change_;
  CommitObserver on_commit_;
  LogIndex stored_index_;  // The applied index of the last fold.
  std::optional<FoldTask> fold_;
  bool fold_scheduled_ = false;
  std::shared_ptr<StateStats> stats_ = std::make_shared<StateStats>();  // Snapshots count in it, too.
  Status failed_;
  Reclaimer reclaimer_;
  Sweeper sweeper_;
  std::shared_ptr<SharedRuns> store_runs_;   // All states of the store have the same one.
  std::shared_ptr<SharedRuns> shared_runs_;  // The same, with the partitioner of this state.
  std::unique_ptr<QuadIndex> index_;  // Of meta_.space.
  StoreBudget budget_;
  std::shared_ptr<Ahead> ahead_;              // The next entry, when it is a large one.
  std::shared_ptr<Ahead> early_;              // One without a place in the log.
  std::shared_ptr<const std::string> early_payload_;
  int early_begun_ = 0;
  std::function<void()> resume_work_;
  std::shared_ptr<SnapshotStaging> staging_;  // May build upon the index.
  bool begin_anew_ = false;                   // What was built upon before was wrong: next time upon nothing.
  bool timestamped_snapshots_ = false;
  // A late write has a timestamp of at most newest(). No entry behind this index has made one.
  LogIndex no_late_write_after_;
  Timestamp newest_before_entry_;  // It is valid while an entry is applied to a stamped state.
  std::vector<RangeCounter*> counters_;
  HandOver hand_over_;
  VersionRetention retention_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_GRAPH_STATE_H_
