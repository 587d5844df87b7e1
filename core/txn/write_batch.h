// Joins the write sets of several updates into one, and divides its result among them again.
//
//   WriteBatch batch;
//   if (!batch.Add(parts)) put that update into another batch;
//   commit batch.Encode();
//   std::vector<WriteBatch::Counts> counts = *batch.Divide(total, unchanged);
//
// No two members name the same quad. They therefore commute, and the joined write set has the same
// effect as the members in any order (ADR 0051).
#ifndef QUADRAFT_CORE_TXN_WRITE_BATCH_H_
#define QUADRAFT_CORE_TXN_WRITE_BATCH_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/base/status.h"
#include "core/txn/unchanged_quads.h"
#include "core/txn/write_set.h"
#include "core/txn/write_set_builder.h"

namespace quadraft::txn {

class WriteBatch {
 public:
  struct Counts {
    uint64_t inserted = 0;
    uint64_t deleted = 0;
    friend bool operator==(const Counts&, const Counts&) = default;
  };

  // Returns false and adds nothing if `member` names a quad twice, names one that the batch has
  // already, or would bring the batch above kBatchQuadsMax.
  bool Add(const WriteSetParts& member);

  size_t quads() const { return seen_.size(); }
  std::string Encode() const { return builder_.Encode(); }

  // Returns the counts of each member, in the order of Add. `total` and `unchanged` are what the
  // commit of Encode() has reported. The error is Internal if the two contradict each other.
  StatusOr<std::vector<Counts>> Divide(Counts total, std::span<const uint32_t> unchanged) const;
  // Returns the list of unchanged quads that each member would have got alone. A member that is a
  // batch itself needs it. Divide must have accepted `unchanged`.
  std::vector<std::vector<uint32_t>> DivideUnchanged(std::span<const uint32_t> unchanged) const;

 private:
  bool Claim(const WriteSetParts& member);

  WriteSetBuilder builder_;
  // How many quads each member deletes and inserts.
  std::vector<Counts> sizes_;
  // A hash of each quad. A collision only sends an update to another batch.
  absl::flat_hash_set<uint64_t> seen_;
  // These are reused by each call of Add.
  std::vector<uint64_t> term_hashes_, claimed_;
  std::vector<uint32_t> numbers_;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_WRITE_BATCH_H_
