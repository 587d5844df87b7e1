// The convergence checker of one mergeable graph. It keeps the inserts and deletes that each site
// has heard of, as a set with tombstones would, and shares no code with the join of core/merge.
//
// After each transaction, a site must have the dot of an insert exactly if it has heard of the
// insert, and of no delete that had seen it. It must show what the policies make of those inserts.
//
// 1. A site has heard of its own updates, and of all that its backup or folder had heard of.
// 2. If its vector has a timestamp of another site, it has heard of all that the other had then.
// 3. After a completed round it has heard of all that the sender had before.
// 4. A delete does not raise its site's entry in a vector, so it can arrive without being covered.
//    The checker accepts that only after the delete was committed, and only at a site whose vector
//    covers all the dots that the deleting site had of itself at some time since.
// 5. A site forgets nothing.
// 6. An erasure deletes all inserts of its subject that the site has heard of. Afterwards the site
//    keeps only such inserts of that subject as were made after the same erasure. A site searches
//    for the subject of another site's erasure at some time after its arrival. If all inserts of
//    that subject are its own and later than the arrival, they may all count as made after it.
//
// A site with Descent::kStopped must hear nothing more, and no other may hear from it. Twins write
// different things under one name, so a property that either of them writes afterwards is in doubt:
// it is no longer predicted at any site. All other properties still are.
#ifndef QUADRAFT_SIM_SITES_CONVERGENCE_H_
#define QUADRAFT_SIM_SITES_CONVERGENCE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/sites/copy_history.h"

namespace quadraft::sim::sites {

class ConvergenceChecker {
 public:
  // `copies` must outlive the checker. With `whole_rounds`, every round must be one transaction.
  ConvergenceChecker(const std::vector<CopyHistory>* copies, bool whole_rounds);

  // Checks all states in the order in which they came to be. Call it once, before the others.
  Status CheckStates();
  Status CheckDelivery(const Delivery& delivery) const;
  // Returns what the copy must show at its end. For a property in doubt that is what it does show.
  std::set<Fact> Prediction(size_t copy) const;

  size_t properties_in_doubt() const { return in_doubt_.size(); }

 private:
  // The checker numbers all inserts. This is the first state of a copy that knows of each.
  using Since = std::map<size_t, size_t>;
  struct Insert {
    StoredDot dot;
    uint32_t leaf = 0;
    // This is false for the inserts of a stopped site.
    bool may_travel = true;
    CopyPosition made;
  };
  struct Knowledge {
    Since heard, deleted;
    // For each insert that this site has deleted itself, the lowest entry that a vector must have
    // of this site to have heard of that.
    std::map<size_t, uint64_t> own_deletes;
  };

  Status CheckNames();
  Status CheckState(CopyPosition at);
  void Inherit(size_t copy, CopyPosition origin);
  Status CheckVector(CopyPosition at, const CopyState& before) const;
  void HearOfInserts(CopyPosition at);
  void HearOfDeletes(CopyPosition at);
  bool MustKnowOfDelete(size_t insert, const VectorEntries& entries) const;
  bool MayKnowOfDelete(size_t insert, const VectorEntries& entries, Duration now) const;
  void PutInDoubt(const CopyState& state, const CopyState& before);
  Status ApplyEdits(CopyPosition at);
  Status Apply(CopyPosition at, Edit::Kind kind, const Fact& fact);
  void ApplyToSum(CopyPosition at, const Property& property, int64_t added);
  void Delete(CopyPosition at, size_t insert);
  void Add(CopyPosition at, const Fact& fact, uint64_t wall_us);
  void Erase(CopyPosition at);
  Status CheckErased(CopyPosition at) const;
  Status Compare(CopyPosition at) const;

  // Returns the inserts of a property that the copy has heard of, and of no delete of them.
  std::vector<size_t> Live(size_t copy, const Property& property) const;
  std::set<StoredDot> LiveDots(size_t copy) const;
  const CopyState& StateAt(CopyPosition at) const { return copies_[at.copy].states[at.state]; }
  std::string Place(CopyPosition at) const;

  const std::vector<CopyHistory>& copies_;
  const bool whole_rounds_;
  std::vector<Insert> inserts_;
  std::vector<Knowledge> knowledge_;
  // The copy that has drawn each name.
  std::map<uint64_t, size_t> owners_;
  std::set<Property> in_doubt_;
};

}  // namespace quadraft::sim::sites

#endif  // QUADRAFT_SIM_SITES_CONVERGENCE_H_
