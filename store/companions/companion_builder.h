// Makes the companion of one run, a slice at a time and in bounded memory.
//
//   CompanionBuilder builder(name, run, indexer, donors, limits);
//   while (!builder.head().finished) {
//     QR_RETURN_IF_ERROR(builder.Step(snapshot, dictionary, &batch));   // On a worker.
//     QR_RETURN_IF_ERROR(kv.Write(&batch, false));                      // On the loop.
//   }
//
// Each part goes through these stages:
//
// 1. The builder lists the run's next literals.
// 2. It takes their postings from the donors, which are the companions of a merge's inputs.
// 3. It analyses the literals that no donor has, unless the donors are complete.
// 4. It sorts the postings, and has the indexer regroup them.
// 5. It encodes them.
//
// Between two steps it holds no snapshot and keeps no term alive. So the caller must make sure,
// before each step, that the run belongs to an open state and that the donors are still stored.
#ifndef QUADRAFT_STORE_COMPANIONS_COMPANION_BUILDER_H_
#define QUADRAFT_STORE_COMPANIONS_COMPANION_BUILDER_H_

#include <atomic>  // lint: allow determinism: the loop interrupts a worker
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "store/companions/companion_catalog.h"
#include "store/companions/part_writer.h"
#include "store/companions/run_literals.h"

namespace quadraft::store {

class CompanionBuilder {
 public:
  // `run` is no share. `donors` may be empty.
  CompanionBuilder(const CompanionName& name, std::shared_ptr<const StoredRun> run,
                   std::shared_ptr<const search::Indexer> indexer, CompanionCover donors,
                   const CompanionLimits& limits);

  // Adds the next values, if any, to `batch`, together with the head that counts them. An error is
  // final. If a donor is damaged, it is marked so.
  Status Step(const KvSnapshot& snapshot, const Dictionary& dictionary, KvBatch* batch);
  // No step may be running.
  const CompanionHead& head() const { return head_; }

  // These may be called during a step. Interrupt makes a long step fail soon.
  void Interrupt() { interrupted_ = true; }
  bool interrupted() const { return interrupted_; }
  const CompanionName& name() const { return name_; }
  CoverKey key() const { return {name_.run, indexer_->fingerprint()}; }
  const StoredCompanions& donors() const { return donors_.companions; }

 private:
  enum class Stage : uint8_t { kList, kInherit, kAnalyse, kSort, kEncode };
  struct DonorPart {
    const StoredCompanion* companion = nullptr;
    const PartMeta* part = nullptr;
  };

  // Each of these does at most about a slice of one stage, and adds that to work_.
  Status List(const KvSnapshot& snapshot, const Dictionary& dictionary);
  Status Inherit(const KvSnapshot& snapshot);
  Status Analyse(const Dictionary& dictionary);
  Status Sort();
  void Encode(KvBatch* batch);

  // Begins a part with the first `count` of literals_.
  void BeginPart(size_t count);
  void TakePostings(const search::PostingList& list);
  // Begins the part anew with half of its literals if it has become too large.
  bool ShrinkIfTooLarge();
  void EndPart();

  const CompanionName name_;
  const std::shared_ptr<const StoredRun> run_;
  const std::shared_ptr<const search::Indexer> indexer_;
  const CompanionCover donors_;
  const CompanionLimits limits_;
  std::atomic<bool> interrupted_ = false;

  CompanionHead head_;
  Stage stage_ = Stage::kList;
  size_t work_ = 0;
  // A part has at most so many literals.
  size_t part_literals_max_ = 1;
  // These literals are listed and in no finished part. The present part has the first count_.
  std::vector<TermId> literals_;
  size_t count_ = 0;
  TermId next_literal_ = kFirstLiteral;
  bool listed_all_ = false;

  // The donors' parts that are left to read for this part. The last one is read from next_key_ on.
  std::vector<DonorPart> sources_;
  std::string next_key_;
  // A literal's postings all come from one source, because two regrouped sources may have it under
  // different keys. This has that source's index plus one, or kNoSource, for the part's literals.
  NumbersOfIds source_of_;
  // The literals that need analysis, of which so many have had it.
  std::vector<TermId> unknown_;
  size_t analysed_ = 0;
  std::unique_ptr<search::PostingTable::Builder> postings_;
  std::unique_ptr<CompanionPartWriter> writer_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_COMPANIONS_COMPANION_BUILDER_H_
