// GraphState::CheckConsistency: reads everything and believes nothing.
#include "core/base/bytes.h"
#include "store/runs/run_cursor.h"
#include "store/runs/shared_runs.h"
#include "store/state/graph_state.h"
#include "store/state/quad_sums.h"

namespace quadraft::store {
namespace {

constexpr size_t kUnsummedIdsMax = 4096;

// What one permutation of one run comes to, whatever its order.
struct Contents {
  uint64_t rows = 0;
  Hash128 sum;  // Of fingerprints of (quad, timestamp).
  friend bool operator==(const Contents&, const Contents&) = default;
};

StatusOr<Contents> ReadPermutation(RunCursor cursor, Permutation permutation, Timestamp applied) {
  Contents contents;
  QR_RETURN_IF_ERROR(cursor.SeekTo({}));
  std::optional<Row> last;
  std::string bytes;
  while (cursor.row() != nullptr) {
    const Row row = *cursor.row();
    if (last && row < *last) return DataLoss("index: rows out of order");  // Two changes at one timestamp cancel out.
    if (row.at == 0 || row.at > applied.value())
      return DataLoss("index: a row at ", row.at, ", applied is ", applied);
    const auto is_internal = [permutation](const Row& some) { return IsInternalGraphId(QuadOf(some.ids, permutation)[3]); };
    if (last && is_internal(row) != is_internal(*last)) return DataLoss("index: a run has both internal rows and those of users");
    bytes.clear();
    for (const TermId id : QuadOf(row.ids, permutation)) PutFixed<uint64_t>(&bytes, id.value());
    PutFixed<uint64_t>(&bytes, row.at);
    contents.sum.Add(Fingerprint(bytes));
    ++contents.rows;
    last = row;
    QR_RETURN_IF_ERROR(cursor.Next());
  }
  return contents;
}

// `cursor_of` a permutation. All must hold the same rows.
template <typename CursorOf>
Status CheckRun(CursorOf cursor_of, int orders, std::string_view what, Timestamp applied) {
  std::optional<Contents> first;
  for (int p = 0; p < orders; ++p) {
    const auto permutation = static_cast<Permutation>(p);
    auto contents = ReadPermutation(cursor_of(permutation), permutation, applied);
    if (!contents.ok()) return Annotate(contents.status(), what);
    if (!first) first = *contents;
    if (*contents == *first) continue;
    return DataLoss(what, ": permutation ", p, " holds ", contents->rows, " rows that sum to ",
                    contents->sum.ToHex(), ", permutation 0 holds ", first->rows, " that sum to ",
                    first->sum.ToHex());
  }
  return OkStatus();
}

// Looks the terms of many quads up together, because single lookups of scattered objects are slow.
Status MoveIntoSum(const Dictionary& dictionary, std::vector<TermId>* ids, RangeSum* sum) {
  // Ids of this layout include a bucket, which only a single lookup checks.
  if (dictionary.layout() == Layout::kBucketed) {
    for (const TermId id : *ids) QR_RETURN_IF_ERROR(dictionary.Lookup(id).status());
  }
  QR_ASSIGN_OR_RETURN(const RangeSum more, SumOfQuads(dictionary, *ids));
  sum->Add(more);
  ids->clear();
  return OkStatus();
}

Status CheckContent(const RunSet& runs, const KvSnapshot& snapshot, const Dictionary& dictionary,
                    const GraphMeta& meta, Timestamp newest, BlockCache* blocks) {
  RangeSum sum;
  std::vector<TermId> unsummed;
  RunMerge merge;
  for (const auto& run : runs.recent) merge.Add(RunCursor(*run, Permutation::kSpog, {}));
  for (const auto& run : runs.stored) merge.Add(RunCursor(*run, snapshot, Permutation::kSpog, {}));
  QR_RETURN_IF_ERROR(merge.SeekTo({}));
  while (true) {
    QR_ASSIGN_OR_RETURN(const bool found, merge.Next());
    if (!found) break;
    const IdQuad ids = QuadOf(merge.ids(), Permutation::kSpog);
    QR_ASSIGN_OR_RETURN(const bool there,
                        IsThere(runs, snapshot, ids, newest, blocks));
    const size_t toggles = merge.toggles().size();
    if (there != (toggles % 2 == 1))
      return DataLoss("index: a filter hides a run that has rows of a quad");
    if (there) {
      unsummed.insert(unsummed.end(), ids.begin(), ids.end());
    } else {
      // Readers of the past need the terms of a deleted quad.
      for (const TermId id : ids) QR_RETURN_IF_ERROR(dictionary.Lookup(id).status());
    }
    if (unsummed.size() >= kUnsummedIdsMax) QR_RETURN_IF_ERROR(MoveIntoSum(dictionary, &unsummed, &sum));
  }
  QR_RETURN_IF_ERROR(MoveIntoSum(dictionary, &unsummed, &sum));
  const auto& [quads, digest, literal_bytes, internal] = sum;
  if (quads != meta.quad_count)
    return DataLoss("state: ", quads, " quads, expected ", meta.quad_count);
  if (dictionary.layout() == Layout::kDense && literal_bytes != meta.literal_bytes)
    return DataLoss("state: ", literal_bytes, " bytes of literals, expected ", meta.literal_bytes);
  if (digest != meta.digest) {
    return DataLoss("state: digest ", digest.ToHex(), ", expected ", meta.digest.ToHex());
  }
  if (internal != meta.internal) {
    return DataLoss("state: ", internal.quads, " internal quads with digest ", internal.digest.ToHex(), ", expected ", meta.internal.quads,
                    " with ", meta.internal.digest.ToHex());
  }
  return OkStatus();
}

// A share that is not among the holders would not keep its run from being swept.
Status CheckHolder(const KvStore& kv, const StoredRun& share) {
  const StoredRun& whole = share.whole();
  QR_ASSIGN_OR_RETURN(const std::vector<RunName> holders, ReadHolders(kv, {whole.space, whole.id}));
  if (std::ranges::binary_search(holders, RunName{share.space, share.id})) return OkStatus();
  return DataLoss("index: run ", share.id, " of space ", share.space, " is not among the holders of run ", whole.id,
                  " of space ", whole.space);
}

// What the sessions' digest was counted up to, once more.
Status CheckSessions(const txn::SessionTable& sessions) {
  txn::SessionTable copy;
  for (const LogIndex number : sessions.Numbers()) QR_RETURN_IF_ERROR(copy.Restore(sessions.Encode(number)));
  copy.SetClock(sessions.summary().clock_ms);
  if (copy.summary() == sessions.summary() && copy.outcomes() == sessions.outcomes()) return OkStatus();
  return DataLoss("sessions: digest ", sessions.summary().digest.ToHex(), " of ", sessions.outcomes(),
                  " outcomes, expected ", copy.summary().digest.ToHex(), " of ", copy.outcomes());
}

Status CheckTransactions(const txn::TransactionTable& transactions) {
  txn::TransactionTable copy;
  for (const auto& [id, record] : transactions.records()) {
    QR_RETURN_IF_ERROR(copy.Restore(txn::TransactionTable::Encode(id, *record)));
  }
  const txn::TransactionSummary &found = transactions.summary(), &again = copy.summary();
  if (again.count == found.count && again.digest == found.digest) return OkStatus();
  return DataLoss("transactions: digest ", found.digest.ToHex(), " of ", found.count, ", expected ", again.digest.ToHex(), " of ",
                  again.count);
}

}  // namespace

Status GraphState::CheckConsistency() const {
  QR_RETURN_IF_ERROR(terms_->Check().status());
  return CheckOwnConsistency();
}

Status GraphState::CheckOwnConsistency() const {
  const auto snapshot = kv_.Snapshot();
  const auto runs = index_->runs();
  const Timestamp applied = newest();
  for (const auto& run : runs->recent) {
    QR_RETURN_IF_ERROR(CheckRun(
        [&](Permutation permutation) { return RunCursor(*run, permutation, {}); }, kOrderCount, "recent run",
        applied));
  }
  StoredRuns stored = runs->stored;
  for (const RetiredSpace& space : retention_.retired()) stored.insert(stored.end(), space.runs->stored.begin(), space.runs->stored.end());
  for (const auto& run : stored) {
    if (run->share != nullptr) QR_RETURN_IF_ERROR(CheckHolder(kv_, *run));
    QR_RETURN_IF_ERROR(CheckRun(
        [&](Permutation permutation) { return RunCursor(*run, *snapshot, permutation, {}); },
        run->packed ? kOrderCount : kPermutationCount, StrCat("run ", run->id, " of space ", run->space), applied));
  }
  QR_RETURN_IF_ERROR(CheckSessions(tables_.sessions()));
  QR_RETURN_IF_ERROR(CheckTransactions(tables_.transactions()));
  return CheckContent(*runs, *snapshot, *terms_->dictionary(), meta_, applied, index_->blocks());
}

}  // namespace quadraft::store
