#include "store/companions/view_companions.h"

#include <algorithm>
#include <mutex>  // lint: allow determinism: the threads of a query share its companions
#include <utility>

#include "core/base/mutant.h"
#include "core/search/posting_table.h"
#include "store/companions/part_reader.h"
#include "store/companions/run_literals.h"

namespace quadraft::store {

// The companions of a recent run form a list, with one element for each index that was searched.
struct RecentCompanion {
  Hash128 fingerprint;
  // It is null if the postings were too many to keep.
  std::shared_ptr<const search::PostingTable> postings;
  std::shared_ptr<const RecentCompanion> next;
};

namespace {

constexpr size_t kRecentCompanionBytesMax = 32u << 20;
// A query checks whether it should stop after so many literals, or bytes of them.
constexpr size_t kLiteralsPerCheck = 4096;
constexpr size_t kAnalysedBytesPerCheck = 256u << 10;

using OwnedTable = std::shared_ptr<const search::PostingTable>;

// Returns all postings of the literals from `low` through `high`. `go_on` gets the memory that they
// take so far, and if it returns false the result is null.
StatusOr<OwnedTable> PostingsOf(RunLiterals literals, TermId low, TermId high,
                                const search::Indexer& indexer, const Dictionary& dictionary,
                                absl::FunctionRef<StatusOr<bool>(size_t bytes)> go_on) {
  search::PostingTable::Builder builder(indexer.payload_bytes());
  const auto add = [&builder](TermId literal, std::string_view key, std::string_view payload) {
    builder.Add(key, literal, payload);
  };
  std::vector<TermId> ids;
  for (bool ended = false; !ended; ids.clear()) {
    QR_ASSIGN_OR_RETURN(ended, literals.Read(low, kLiteralsPerCheck, &ids));
    ended |= std::erase_if(ids, [high](TermId id) { return id > high; }) > 0;
    for (std::span<const TermId> rest = ids; !rest.empty();) {
      QR_ASSIGN_OR_RETURN(const size_t done,
                          AnalyseLiterals(rest, kAnalysedBytesPerCheck, indexer, dictionary, add));
      rest = rest.subspan(done);
      QR_ASSIGN_OR_RETURN(const bool more, go_on(builder.bytes()));
      if (!more) return OwnedTable();
    }
  }
  return OwnedTable(std::move(builder).Finish());
}

// One part of a stored companion, as a view reads it.
class StoredPart final : public search::Companion {
 public:
  // `run` is the one that the companion was made of, or null if that is gone.
  StoredPart(const CompanionSource& source, const StoredRun* run, CompanionPartReader reader)
      : source_(source), run_(run), reader_(std::move(reader)) {}

  const StoredCompanion& companion() const { return reader_.companion(); }

  Status VisitSome(const search::KeyRange& range, search::KeyTest wanted,
                   search::PostingVisitor visit) const override {
    std::optional<CompanionPartReader::Stop> stop;
    Status visited = reader_.Visit(range, wanted, visit, &stop);
    if (!stop) return visited;
    QR_ASSIGN_OR_RETURN(const OwnedTable substitute, Substitute(visited));
    return substitute->VisitSome({stop->key, range.high}, wanted, [&](search::PostingList list) {
      if (list.key == stop->key && stop->after) {
        const auto passed = static_cast<size_t>(std::ranges::upper_bound(list.ids, *stop->after) -
                                                list.ids.begin());
        list.payloads = list.payload(passed);
        list.ids = list.ids.subspan(passed);
      }
      return list.ids.empty() ? OkStatus() : visit(list);
    });
  }

 private:
  // A search may combine several visits of one companion, so only the very same postings can take
  // the place of a damaged part. The next search scans in any case.
  StatusOr<OwnedTable> Substitute(const Status& damage) const {
    const std::lock_guard lock(mutex_);
    if (substitute_ != nullptr) return substitute_;
    source_.catalog->on_damage(damage);
    const auto indexer = source_.catalog->IndexerOf(companion().head.fingerprint);
    if (run_ == nullptr || indexer == nullptr || indexer->regroups()) {
      return Unavailable(
          "a part of the search index was damaged, and is being rebuilt; repeat the "
          "request (",
          Message(damage), ")");
    }
    QR_ASSIGN_OR_RETURN(const Predicates predicates, PredicatesOf(*indexer, source_.dictionary));
    RunLiterals literals(*run_, source_.snapshot, &source_.blocks, predicates,
                         indexer->indexes_numbers());
    QR_ASSIGN_OR_RETURN(substitute_,
                        PostingsOf(std::move(literals), reader_.part().low, reader_.part().high,
                                   *indexer, source_.dictionary, [](size_t) { return true; }));
    return substitute_;
  }

  const CompanionSource source_;
  const StoredRun* const run_;
  const CompanionPartReader reader_;
  mutable std::mutex mutex_;
  mutable OwnedTable substitute_;
};

bool Contains(const search::Companions& companions, const StoredCompanion& wanted) {
  return std::ranges::any_of(companions, [&wanted](const auto& companion) {
    const auto* const part = dynamic_cast<const StoredPart*>(companion.get());
    return part != nullptr && &part->companion() == &wanted;
  });
}

const CompanionCover* CoverFor(const CompanionCatalog& catalog, const StoredRun& run,
                               const search::Indexer& indexer) {
  const CompanionCover* cover = catalog.CoverOf({NameOfWhole(run), indexer.fingerprint()});
  if (cover == nullptr && QR_MUTANT("companion-of-old-definition")) {
    const auto any = catalog.covers.lower_bound({NameOfWhole(run), Hash128()});
    if (any != catalog.covers.end() && any->first.first == NameOfWhole(run)) cover = &any->second;
  }
  const auto is_usable = [&indexer](const auto& companion) {
    return !companion->damaged && companion->head.payload_bytes == indexer.payload_bytes();
  };
  const bool usable =
      cover != nullptr && cover->complete && std::ranges::all_of(cover->companions, is_usable);
  return usable ? cover : nullptr;
}

// Returns false if the run must be scanned.
StatusOr<bool> AppendStored(const CompanionSource& source, const StoredRun& run,
                            const search::Indexer& indexer, search::Companions* out) {
  if (source.catalog == nullptr) return false;
  const CompanionCover* const cover = CoverFor(*source.catalog, run, indexer);
  if (cover == nullptr) return false;
  const size_t before = out->size();
  for (const auto& companion : cover->companions) {
    if ((cover->inherited || run.share != nullptr) && Contains(*out, *companion)) continue;
    for (const PartMeta& part : companion->head.parts) {
      CompanionPartReader reader(*companion, part, source.snapshot, &source.blocks.shared());
      const Status opened = reader.Open();
      if (absl::IsDataLoss(opened)) {
        source.catalog->on_damage(opened);
        out->resize(before);
        return false;
      }
      QR_RETURN_IF_ERROR(opened);
      const StoredRun* const origin = cover->inherited ? nullptr : &run.whole();
      out->push_back(std::make_shared<StoredPart>(source, origin, std::move(reader)));
    }
  }
  return true;
}

// The lock is not held while a companion is built, so two searches may both build it.
StatusOr<OwnedTable> CachedPostingsOf(const CompanionSource& source, const RecentRun& run,
                                      const CompanionRequest& request) {
  const Hash128& fingerprint = request.indexer.fingerprint();
  std::unique_lock lock(*source.catalog->recent_mutex);
  for (const auto* known = run.companions.get(); known != nullptr; known = known->next.get()) {
    if (known->fingerprint == fingerprint) return known->postings;
  }
  lock.unlock();
  // The memory belongs to the run, so the query is not charged for it.
  const auto go_on = [&request](size_t bytes) -> StatusOr<bool> {
    QR_RETURN_IF_ERROR(request.progress(0));
    return bytes <= kRecentCompanionBytesMax;
  };
  QR_ASSIGN_OR_RETURN(const Predicates predicates,
                      PredicatesOf(request.indexer, source.dictionary));
  QR_ASSIGN_OR_RETURN(
      OwnedTable postings,
      PostingsOf(RunLiterals(run, predicates, request.indexer.indexes_numbers()), kFirstLiteral,
                 TermId(UINT64_MAX), request.indexer, source.dictionary, go_on));
  lock.lock();
  run.companions = std::make_shared<const RecentCompanion>(
      RecentCompanion{fingerprint, postings, run.companions});
  return postings;
}

// Returns false if the run must be scanned.
StatusOr<bool> AppendRecent(const CompanionSource& source, const RecentRun& run,
                            const CompanionRequest& request, search::Companions* out) {
  if (source.catalog == nullptr ||
      source.catalog->IndexerOf(request.indexer.fingerprint()) == nullptr) {
    return false;
  }
  QR_ASSIGN_OR_RETURN(const OwnedTable postings, CachedPostingsOf(source, run, request));
  if (postings != nullptr && postings->postings() > 0) out->push_back(postings);
  return postings != nullptr;
}

Status ListAll(RunLiterals literals, const CompanionRequest& request, std::vector<TermId>* out) {
  for (bool ended = false; !ended;) {
    QR_ASSIGN_OR_RETURN(ended, literals.Read(kFirstLiteral, kLiteralsPerCheck, out));
    QR_RETURN_IF_ERROR(request.progress(out->size() * sizeof(TermId)));
  }
  return OkStatus();
}

}  // namespace

Status AppendCompanions(const CompanionSource& source, const CompanionRequest& request,
                        search::Companions* out) {
  Predicates predicates;
  if (!request.predicates.empty())
    predicates.emplace(request.predicates.begin(), request.predicates.end());
  const bool numbers = request.indexer.indexes_numbers();
  std::vector<TermId> scanned;
  for (const auto& run : source.runs.stored) {
    if (IsInternal(*run)) continue;
    QR_ASSIGN_OR_RETURN(const bool covered, AppendStored(source, *run, request.indexer, out));
    if (covered || QR_MUTANT("unindexed-run-skipped")) continue;
    QR_RETURN_IF_ERROR(
        ListAll(RunLiterals(*run, source.snapshot, &source.blocks, predicates, numbers), request,
                &scanned));
  }
  for (const auto& run : source.runs.recent) {
    if (IsInternal(*run)) continue;
    QR_ASSIGN_OR_RETURN(const bool covered, AppendRecent(source, *run, request, out));
    if (!covered)
      QR_RETURN_IF_ERROR(ListAll(RunLiterals(*run, predicates, numbers), request, &scanned));
  }
  return IndexLiterals(source.view, std::move(scanned), request, out);
}

}  // namespace quadraft::store
