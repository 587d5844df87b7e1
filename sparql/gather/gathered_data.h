// Everything that one gathering read knows: the local shards, and what it has of the others.
//
// The views of its runs (gathered_view.h) read it and note their misses in it, and the rounds
// between the runs (gatherer.cc) add to it. It is used from one place at a time.
#ifndef QUADRAFT_SPARQL_GATHER_GATHERED_DATA_H_
#define QUADRAFT_SPARQL_GATHER_GATHERED_DATA_H_

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "sparql/exec/context.h"
#include "sparql/gather/coverage.h"
#include "sparql/gather/gathered_quads.h"
#include "sparql/gather/gathered_terms.h"
#include "sparql/gather/page_store.h"
#include "sparql/gather/shard_link.h"

namespace quadraft::sparql {

struct GatheredData {
  // An estimate is made from at most this many shards.
  static constexpr size_t kSampledShards = 3;

  explicit GatheredData(const GatherOptions& options);

  // Returns the terms of a pattern.
  StatusOr<QuadSelection> SelectionOf(const IdQuad& pattern) const;
  // Returns the shard that holds the quads of an IRI or a blank node.
  StatusOr<size_t> ShardOf(TermId subject) const;
  // Scales what the first local shards estimate to all shards. Returns 0 without a local shard.
  StatusOr<uint64_t> EstimateFromLocal(const store::ScanSpec& spec) const;
  // Adds the pattern to an error that says that the memory or the spill space is used up.
  Status NamePattern(Status status, const IdQuad& pattern) const;

  const std::shared_ptr<const ShardSource> shards;
  const std::shared_ptr<const void> owner;
  // The views of the local shards, by shard. They hide what the user may not read.
  const std::map<size_t, std::shared_ptr<const store::ReadView>> local;
  const std::vector<size_t> remote;
  // A local view that hides no term, or null.
  const std::shared_ptr<const store::ReadView> dictionary;

  // Counts the memory and the spill space of all that follows.
  ExecContext budget;
  PageStore pages;
  GatheredTerms terms;
  GatheredQuads quads;
  Coverage coverage;
  // What remote shards have estimated, scaled to all shards. They are asked only if none is local.
  std::map<IdQuad, uint64_t> estimates;
  // The number of rounds that have fetched estimates.
  int estimate_rounds = 0;
};

// Adds `what`, which ends with a pattern, to a ResourceExhausted error. Returns others unchanged.
Status NameWhatDoesNotFit(const Status& status, std::string_view what);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_GATHERED_DATA_H_
