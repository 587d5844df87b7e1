// Stores the partitioners of an elastic cluster in records of its system group, under their
// generations. Only an erasure changes these records. The hash partitioner has none.
#ifndef QUADRAFT_CORE_PLACEMENT_PARTITIONER_RECORDS_H_
#define QUADRAFT_CORE_PLACEMENT_PARTITIONER_RECORDS_H_

#include <vector>

#include "core/shard/partitioner.h"
#include "core/txn/records.h"

namespace quadraft::placement {

std::vector<txn::RecordChange> RecordsOfPartitioner(const Partitioner& partitioner);

// Returns the partitioner of the directory's shards, or DataLoss if the records are malformed.
StatusOr<Partitioner> ReadPartitioner(const txn::RecordTable& records);
// Does the same for any generation that the directory names.
StatusOr<Partitioner> ReadPartitionerOf(uint64_t generation, const txn::RecordTable& records);
std::vector<txn::RecordChange> RemovalOfPartitioner(uint64_t generation,
                                                    const txn::RecordTable& records);

// Returns the changes that replace the stored plan by its redacted form, or none if they are equal.
StatusOr<std::vector<txn::RecordChange>> ChangesToRedactPartitioner(
    const txn::RecordTable& records);

}  // namespace quadraft::placement

#endif  // QUADRAFT_CORE_PLACEMENT_PARTITIONER_RECORDS_H_
