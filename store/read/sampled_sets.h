// Characteristic sets from a sample of a chosen size, for a view that cannot use the shared ones.
#ifndef QUADRAFT_STORE_READ_SAMPLED_SETS_H_
#define QUADRAFT_STORE_READ_SAMPLED_SETS_H_

#include <cstdint>
#include <memory>

#include "store/read/characteristic_sets.h"

namespace quadraft::store {

// CharacteristicSets::Collect with `sample_rows` in the place of kSetSampleRows.
StatusOr<std::shared_ptr<const CharacteristicSets>> SampleSets(const ReadView& view, TermId graph,
                                                               uint64_t sample_rows);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_SAMPLED_SETS_H_
