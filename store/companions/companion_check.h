// Compares a stored companion with its run, a slice at a time.
//
//   CompanionCheck check(companion, run, indexer, slice_bytes);
//   while (!check.done()) QR_RETURN_IF_ERROR(check.Step(snapshot, dictionary));   // On a worker.
//
// It sums a hash of each stored posting, and of each posting that the run's literals should have,
// so it needs no memory for either. Regrouped postings are compared without their keys. The caller
// has the same duty before each step as that of a CompanionBuilder.
#ifndef QUADRAFT_STORE_COMPANIONS_COMPANION_CHECK_H_
#define QUADRAFT_STORE_COMPANIONS_COMPANION_CHECK_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "store/companions/companion_catalog.h"
#include "store/companions/run_literals.h"

namespace quadraft::store {

class CompanionCheck {
 public:
  CompanionCheck(std::shared_ptr<const StoredCompanion> companion,
                 std::shared_ptr<const StoredRun> run,
                 std::shared_ptr<const search::Indexer> indexer, size_t slice_bytes)
      : companion_(std::move(companion)),
        run_(std::move(run)),
        indexer_(std::move(indexer)),
        slice_bytes_(slice_bytes) {}

  // Fails if the disk fails, or if the run or the dictionary is damaged. A wrong companion is no
  // error: it is marked as damaged, and problem() describes it.
  Status Step(const KvSnapshot& snapshot, const Dictionary& dictionary);
  bool done() const { return done_; }
  // It is empty if the companion is right.
  const std::string& problem() const { return problem_; }
  uint64_t postings() const { return stored_.postings; }
  const std::shared_ptr<const StoredCompanion>& companion() const { return companion_; }
  const StoredRun& run() const { return *run_; }

 private:
  struct Sum {
    uint64_t postings = 0, hashes = 0;
  };

  void Add(std::string_view key, TermId literal, std::string_view payload, Sum* sum) const;
  Status ReadStored(const KvSnapshot& snapshot);
  Status ReadRun(const KvSnapshot& snapshot, const Dictionary& dictionary);
  void Reject(std::string problem);

  const std::shared_ptr<const StoredCompanion> companion_;
  const std::shared_ptr<const StoredRun> run_;
  const std::shared_ptr<const search::Indexer> indexer_;
  const size_t slice_bytes_;
  Sum stored_, expected_;
  size_t next_part_ = 0;
  std::string next_key_;
  // These are listed and not analysed yet.
  std::vector<TermId> literals_;
  TermId next_literal_ = kFirstLiteral;
  bool listed_all_ = false;
  bool done_ = false;
  std::string problem_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_COMPANIONS_COMPANION_CHECK_H_
