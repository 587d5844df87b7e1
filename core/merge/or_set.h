// The two operations of a mergeable graph, which is an observed-remove set: a local write, and the
// join with another site's dots. Both are pure. They take the present dots, and return the writes
// that change the dots and the shown quads together.
//
//   const LocalWrite write = *LocalWrite::Make(definition, writes);
//   std::vector<Dot> present = read(write.Reads());
//   QR_ASSIGN_OR_RETURN(txn::WriteSet all, write.Apply(std::move(present), {site, wall_us}));
#ifndef QUADRAFT_CORE_MERGE_OR_SET_H_
#define QUADRAFT_CORE_MERGE_OR_SET_H_

#include <cstdint>
#include <span>
#include <vector>

#include "core/base/status.h"
#include "core/merge/dot.h"
#include "core/merge/policies.h"
#include "core/merge/version_vector.h"
#include "core/txn/write_set.h"

namespace quadraft::merge {

struct Writer {
  SiteName site = 0;
  // This is in microseconds since 1970, and above zero.
  uint64_t wall_us = 1;
  // An erasure also deletes values that are not shown, and removes all shares of a sum.
  bool erases = false;
  // Only the planted bug dot-is-the-grant sets this.
  Timestamp at = {};
};

class LocalWrite {
 public:
  // `writes` are an update's quads in that graph, and `definition` must outlive the result. Returns
  // InvalidArgument if they break a policy.
  static StatusOr<LocalWrite> Make(const Definition& definition, txn::WriteSet writes);

  // Returns patterns with a subject and a predicate, which match the dots that Apply needs.
  std::vector<txn::ReadPattern> Reads() const;
  // An insert replaces the triple's dots by a new one, even if the triple is there, and a delete
  // removes them. Under kLast that holds for all dots of the subject and predicate. Under kSum the
  // writer changes only its own share.
  StatusOr<txn::WriteSet> Apply(std::vector<Dot> present, const Writer& writer) const;

 private:
  // What the update does to one subject and predicate. The objects are sorted.
  struct Property {
    rdf::Term subject, predicate;
    Policy policy = Policy::kAll;
    std::vector<rdf::Term> deleted = {}, inserted = {};
  };

  explicit LocalWrite(const Definition& definition) : definition_(&definition) {}
  static Status Check(const Property& property);
  static void ChangeAll(const Property& property, std::span<const Dot> before, const Writer& writer,
                        std::vector<Dot>* after);
  void ChangeLast(const Property& property, std::span<const Dot> before, const Writer& writer,
                  std::vector<Dot>* after) const;
  static Status ChangeSum(const Property& property, std::span<const Dot> before,
                          const Writer& writer, std::vector<Dot>* after);

  const Definition* definition_;
  // They are sorted by subject and predicate.
  std::vector<Property> properties_;
};

// Returns InvalidArgument unless an honest site could have sent these sorted dots for these sorted
// subjects, with this vector.
Status CheckSent(const Definition& definition, std::span<const rdf::Term> subjects,
                 std::span<const Dot> dots, const VersionVector& vector);

struct Copy {
  // All dots that a site has of some subjects.
  std::vector<Dot> dots;
  VersionVector vector;
};

// The receiver keeps each of its dots that the sender has or does not cover, and adds each of the
// sender's that it does not cover itself. The sender's dots are sorted, and have passed CheckSent.
txn::WriteSet Join(const Definition& definition, SiteName own, Copy receiver, const Copy& sender);

}  // namespace quadraft::merge

#endif  // QUADRAFT_CORE_MERGE_OR_SET_H_
