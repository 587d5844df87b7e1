// Maps chosen subjects to groups without storing the subjects (docs/adr/0049-subject-tables.md).
//
//   QR_ASSIGN_OR_RETURN(const SubjectTable table,
//                       SubjectTable::Build(48, {{SubjectTable::KeyOf(ada), 7}}));
//   table.GroupOf(SubjectTable::KeyOf(ada));   // 7
//
// It is a static retrieval function with the layout of a binary fuse filter (Graf and Lemire,
// 2022). A key selects three cells and an offset, whose sum modulo the number of groups is its
// group. Build chooses the cells so that this sum is right for every entry. Any other key gets a
// uniformly random group, so the table does not say which subjects it was built for.
#ifndef QUADRAFT_CORE_SHARD_SUBJECT_TABLE_H_
#define QUADRAFT_CORE_SHARD_SUBJECT_TABLE_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/base/status.h"

namespace quadraft {

// It is immutable, and any thread may use it.
class SubjectTable {
 public:
  static constexpr uint32_t kGroupsMax = 4096;

  struct Entry {
    uint64_t key = 0;
    uint32_t group = 0;
  };

  // Takes the output of rdf::EncodeTerm. The other half of the hash spreads a group's subjects.
  static uint64_t KeyOf(std::string_view subject) { return Fingerprint(subject).high; }

  // This table has no groups, and GroupOf must not be called.
  SubjectTable() = default;
  // Returns InvalidArgument unless there are 2 to kGroupsMax groups, every entry names one of them,
  // and the keys differ. The result does not depend on the order of the entries.
  static StatusOr<SubjectTable> Build(uint32_t groups, std::vector<Entry> entries);
  // Reads the output of Encode. Returns InvalidArgument for anything else.
  static StatusOr<SubjectTable> Decode(uint32_t groups, std::string_view bytes);
  // Returns a number of entries with which Encode surely stays within `bytes`.
  static size_t EntriesWithin(uint32_t groups, size_t bytes);

  uint32_t groups() const { return groups_; }
  uint32_t GroupOf(uint64_t key) const;
  // The bytes do not include the number of groups.
  std::string Encode() const;

 private:
  struct Probe;

  Probe ProbeOf(uint64_t key) const;
  uint32_t SumOf(const Probe& probe) const;
  // Returns false if the entries cannot be satisfied with this seed and size.
  bool Solve(const std::vector<Entry>& entries);

  uint32_t groups_ = 0;
  uint32_t seed_ = 0;
  // The cells form at least three segments, and those of a key lie in three consecutive ones.
  uint32_t segment_bits_ = 0;
  std::vector<uint16_t> cells_;
};

}  // namespace quadraft

#endif  // QUADRAFT_CORE_SHARD_SUBJECT_TABLE_H_
