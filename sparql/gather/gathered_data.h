// Everything that one gathering read knows: the local shards, and what it has of the others.
//
// The views of its runs (gathered_view.h) read it and note their misses in it, and the rounds
// between the runs (rounds.h) add to it. It is used from one place at a time.
#ifndef QUADRAFT_SPARQL_GATHER_GATHERED_DATA_H_
#define QUADRAFT_SPARQL_GATHER_GATHERED_DATA_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "sparql/exec/context.h"
#include "sparql/gather/coverage.h"
#include "sparql/gather/gathered_quads.h"
#include "sparql/gather/gathered_searches.h"
#include "sparql/gather/gathered_terms.h"
#include "sparql/gather/look_ahead.h"
#include "sparql/gather/page_store.h"
#include "sparql/gather/shard_link.h"
#include "store/read/restricted_view.h"

namespace quadraft::sparql {

struct GatheredData {
  // An estimate is made from at most this many shards. The second holds unless buckets are hashes.
  static constexpr size_t kSampledShards = 3, kSampledUnevenShards = 16;

  explicit GatheredData(const GatherOptions& options);

  // Returns the terms of a pattern.
  StatusOr<QuadSelection> SelectionOf(const IdQuad& pattern) const;
  // Returns the shards that can have quads of a pattern.
  StatusOr<std::vector<size_t>> ShardsOf(const IdQuad& pattern) const;
  // Returns true if the local shards are a fair sample of all.
  bool has_local_sample() const { return !local.empty() && shards->partitioner().is_hash(); }
  // Returns the estimated rows of all shards if has_local_sample(), and else those of local ones.
  StatusOr<uint64_t> EstimateFromLocal(const store::ScanSpec& spec) const;
  // Returns about how many quads of a pattern the remote shards have, if they have said so or the
  // local shards allow a guess.
  std::optional<uint64_t> ExpectedRemoteRows(const IdQuad& pattern) const;
  // Adds the pattern to an error that says that the memory or the spill space is used up.
  Status NamePattern(Status status, const IdQuad& pattern) const;

  const std::shared_ptr<const ShardSource> shards;
  const std::shared_ptr<const void> owner;
  const store::Restriction restriction;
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
  // What remote shards have estimated, scaled to all of them.
  std::map<IdQuad, uint64_t> estimates;
  // The number of rounds that have fetched estimates.
  int estimate_rounds = 0;
  LookAhead look_ahead;
  // These count the quads of all rounds, and the rounds and quads of searches (frontier.h).
  uint64_t fetched_quads = 0, frontier_rounds = 0, frontier_quads = 0;
  const bool searches_at_shards;
  GatheredSearches searches{&budget};
};

// Returns at most `count` evenly spaced shards. `first` is any number, which selects the first one.
std::vector<size_t> SampleOfShards(const std::vector<size_t>& shards, size_t count, uint64_t first);

// Adds `what`, which ends with a pattern, to a ResourceExhausted error. Returns others unchanged.
Status NameWhatDoesNotFit(const Status& status, std::string_view what);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_GATHERED_DATA_H_
