// What one running query owns besides its operators: the view, the limits, and the terms that only this query knows.
//
//   QR_RETURN_IF_ERROR(context.CheckInterrupted());          // Once per batch, in every loop.
//   QR_ASSIGN_OR_RETURN(TermId id, context.IdOf(term));      // kLocal when the dictionary does not know the term.
//   MemoryCharge charge(&context); QR_RETURN_IF_ERROR(charge.Set(buffer_bytes));
//   if (context.ShouldSpill(charge.bytes(), more_bytes)) ...           // Put it on disk first: spill_space.h.
//   QR_RETURN_IF_ERROR(context.CountWork(text.size()));      // In loops whose steps may be long: over texts, over pairs.
//
// Invariants: 1. within a query, id equality is term equality: IdOf asks the dictionary before it makes a local id; 2. every
// buffer that grows with the data is charged, so that used_bytes() <= memory_bytes_max after each successful Charge; 3. what can
// be made again lies in caches with a budget of their own (counted_cache.h).
// Not thread-safe; used from one place at a time, outlives the operators built on it.
#ifndef QUADRAFT_SPARQL_EXEC_CONTEXT_H_
#define QUADRAFT_SPARQL_EXEC_CONTEXT_H_

#include <algorithm>
#include <memory>
#include <mutex>  // lint: allow determinism: the morsels of one query share its budget
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/env/random.h"
#include "core/rdf/term.h"
#include "sparql/engine.h"
#include "sparql/exec/batch.h"
#include "sparql/exec/counted_cache.h"
#include "sparql/exec/id_cache.h"

namespace quadraft::sparql {

class PlanWatch;

inline constexpr size_t kTermCacheSlots = 1u << 15;
// Work between two looks at the clock, in bytes that were gone over. The slowest functions take a hundred nanoseconds for a byte.
inline constexpr size_t kWorkPerLook = 256u << 10;

// What one operator of a measured query takes.
struct OperatorUsage {
  size_t memory_bytes = 0;       // Now.
  size_t memory_bytes_peak = 0;
  uint64_t spilled_bytes = 0;    // Written to disk in all.
};

// Cancelled or DeadlineExceeded once the caller wants the query to stop.
Status CheckInterrupted(const QueryLimits& limits);

class ExecContext {
 public:
  ExecContext(std::shared_ptr<const store::ReadView> view, const QueryLimits& limits);
  // Makes the context of a morsel, of which `threads` run at a time on threads of their own. It
  // takes its memory from the budget of `parent` and sees its terms. The parent outlives it, and
  // does nothing itself while morsels run.
  ExecContext(ExecContext* parent, size_t threads);
  ExecContext(const ExecContext&) = delete;
  ~ExecContext();

  const store::ReadView& view() const { return *view_; }
  WallTime now() const { return limits_.now; }
  const QueryLimits& limits() const { return limits_; }
  Random& random() { return random_; }

  Status CheckInterrupted() const { return sparql::CheckInterrupted(limits_); }
  // Looks at the same once in kWorkPerLook of `work`.
  Status CountWork(size_t work) {
    work_ += work;
    if (work_ < kWorkPerLook) return OkStatus();
    work_ = 0;
    return CheckInterrupted();
  }

  // ResourceExhausted, naming the limit, when intermediate results would pass memory_bytes_max, or the pool has no more; nothing
  // is charged then.
  Status Charge(size_t bytes);
  void Release(size_t bytes);
  size_t used_bytes() const { return used_bytes_; }
  // Whether so many more leave most of the memory to what cannot do without.
  bool HasRoomFor(size_t bytes) const;

  // What the caches of this query may hold, those of its expressions included.
  CacheBudget* caches() { return &caches_; }
  // Gives back what the context can look up again. No pointer of TermOf or FindTerm is good after it.
  void DropCaches();

  // Whether an operator that holds `own_bytes` should put them on disk before it takes `more_bytes`. Half of the memory is
  // for what cannot: so an operator is asked to only when it has enough to be worth a file.
  bool ShouldSpill(size_t own_bytes, size_t more_bytes) const;
  // Of a page on disk, and of the buffer for it.
  size_t spill_page_bytes() const;
  // ResourceExhausted, naming the limit, when the query's files would pass spill_bytes_max.
  Status ChargeSpill(uint64_t bytes);
  void ReleaseSpill(uint64_t bytes);
  uint64_t spilled_bytes() const { return spilled_bytes_; }

  // Where the operator that runs now is measured; null: nowhere. MeasuredOperator sets it.
  OperatorUsage* usage() const { return usage_; }
  void set_usage(OperatorUsage* usage) { usage_ = usage; }
  // It counts the rows of the running plan, also in morsels, and may be null.
  PlanWatch* watch() const { return parent_ != nullptr ? parent_->watch() : watch_; }
  void set_watch(PlanWatch* watch) { watch_ = watch; }

  // The id of any term. The default graph's is kDefaultGraphId.
  StatusOr<TermId> IdOf(const rdf::Term& term);
  // The id when the dictionary (or this query) knows the term, else nullopt: no quad can match it.
  StatusOr<std::optional<TermId>> FindId(const rdf::Term& term) const;
  // The term of any id that this query has seen. The pointer is good until the next call. `id` is not kNoTerm.
  StatusOr<const rdf::Term*> TermOf(TermId id);
  // The same, but a term that is not kept (a long text) is moved into *own, which the pointer then points to.
  StatusOr<const rdf::Term*> TermOf(TermId id, rdf::Term* own);
  // Null when another one took its place since. Moves nothing.
  const rdf::Term* FindTerm(TermId id);
  StatusOr<rdf::Term> Lookup(TermId id);

  // Replaces the ids of terms that this morsel has made by those of its parent. Only the parent's
  // thread may call it, while no morsel runs.
  Status HandToParent(Batch* batch);

  // A label that no other call of this query returns; made from the seed, so queries with other seeds rarely share any.
  std::string NewBlankLabel();
  // Notes that the blank nodes in `term` belong to this query, as those of a SERVICE's answer do.
  Status AdoptBlanks(const rdf::Term& term);
  // Whether NewBlankLabel returned the label, or AdoptBlanks saw it. An id cannot tell that: a
  // stored blank node that occurs only inside triple terms has a local id, too.
  bool IsOwnBlankLabel(std::string_view label) const;

 private:
  Status TakeFromPool(size_t bytes);
  std::optional<TermId> FindLocal(std::string_view encoded) const;
  bool has_local_terms() const { return !local_ids_.empty() || (parent_ != nullptr && parent_->has_local_terms()); }
  std::string BlankLabelPrefix() const;
  // Only this query writes its progress.
  static void NotePeak(uint64_t bytes, std::atomic<uint64_t>* peak) {
    if (bytes > peak->load(std::memory_order_relaxed)) peak->store(bytes, std::memory_order_relaxed);
  }
  void NoteMemory() {
    if (limits_.progress == nullptr) return;
    const uint64_t bytes = used_bytes_ + caches_.used_bytes();
    limits_.progress->memory_bytes.store(bytes, std::memory_order_relaxed);
    NotePeak(bytes, &limits_.progress->memory_bytes_peak);
  }

  const std::shared_ptr<const store::ReadView> view_;
  const QueryLimits limits_;
  ExecContext* const parent_ = nullptr;
  mutable std::mutex morsels_mutex_;  // A morsel holds its parent's while it uses the parent's budget.
  size_t work_ = 0;  // Since the last look.
  Random random_;
  size_t used_bytes_ = 0;
  size_t pooled_bytes_ = 0;  // Taken from the pool: these, and less than two steps more.
  uint64_t spilled_bytes_ = 0;
  OperatorUsage* usage_ = nullptr;
  PlanWatch* watch_ = nullptr;
  uint64_t blank_count_ = 0;
  uint64_t blank_salt_ = 0;
  std::set<std::string, std::less<>> adopted_blanks_;
  std::vector<std::unique_ptr<rdf::Term>> local_terms_;
  absl::flat_hash_map<std::string, uint32_t> local_ids_;  // By EncodeTerm; never iterated.
  CacheBudget caches_;
  CountedCache<rdf::Term> cache_{&caches_, kTermCacheSlots};
};

// Bytes charged by one buffer, given back when it dies. In a measured query they count for the operator that ran when there
// were any for the first time.
class MemoryCharge {
 public:
  explicit MemoryCharge(ExecContext* context) : context_(context) {}
  MemoryCharge(const MemoryCharge&) = delete;
  ~MemoryCharge() {
    if (bytes_ > 0) Set(0).IgnoreError();
  }
  // The buffer is now this large.
  Status Set(size_t bytes) {
    if (bytes > bytes_) {
      QR_RETURN_IF_ERROR(context_->Charge(bytes - bytes_));
    } else {
      context_->Release(bytes_ - bytes);
    }
    if (usage_ == nullptr) usage_ = context_->usage();
    if (usage_ != nullptr) {
      usage_->memory_bytes += bytes - bytes_;
      usage_->memory_bytes_peak = std::max(usage_->memory_bytes_peak, usage_->memory_bytes);
    }
    bytes_ = bytes;
    return OkStatus();
  }
  Status Add(size_t bytes) { return Set(bytes_ + bytes); }
  size_t bytes() const { return bytes_; }

 private:
  ExecContext* const context_;
  OperatorUsage* usage_ = nullptr;
  size_t bytes_ = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_CONTEXT_H_
