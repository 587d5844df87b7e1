// A bibliography whose IRIs are opaque and whose links go anywhere, so that a store cannot profit
// from the order of the file. This is the hard end of real data.
//
// Each work has exactly ten triples: one of 12 types, a title of its own, one of 77 years, two
// authors and five citations. There are a third as many people as works. An IRI ends in 16
// hexadecimal digits. The generator needs no memory, whatever the size.
#ifndef QUADRAFT_TOOLS_BENCH_DATA_SCATTERED_H_
#define QUADRAFT_TOOLS_BENCH_DATA_SCATTERED_H_

#include <cstdint>

#include "tools/bench/data/triple_writer.h"

namespace quadraft::bench {

// Each of these writes a tenth of `triples` works, but at least six.
void GenerateScattered(uint64_t triples, uint64_t seed, TripleWriter* out);
// This writes the same triples, grouped by their predicates.
void GenerateScatteredByPredicate(uint64_t triples, uint64_t seed, TripleWriter* out);
// Here a few works get most citations, and a few people write most works.
void GenerateScatteredSkewed(uint64_t triples, uint64_t seed, TripleWriter* out);

}  // namespace quadraft::bench

#endif  // QUADRAFT_TOOLS_BENCH_DATA_SCATTERED_H_
