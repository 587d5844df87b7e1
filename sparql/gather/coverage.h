// Which patterns a read has fetched completely, which in part, and which its run has missed.
//
// It also decides how long a run with misses may go on collecting more, and how much of each missed
// pattern the next round fetches. It holds no quads.
#ifndef QUADRAFT_SPARQL_GATHER_COVERAGE_H_
#define QUADRAFT_SPARQL_GATHER_COVERAGE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_set.h"
#include "sparql/exec/context.h"
#include "sparql/gather/messages.h"

namespace quadraft::sparql {

// Something that a round fetches.
struct Miss {
  ShardOperation operation = ShardOperation::kQuads;
  IdQuad pattern;
  // The most rows to fetch from each shard in this round.
  uint64_t rows_max = kAllRows;
};

class Coverage {
 public:
  // The first run may collect this many misses, and each later one kMissesGrowth times more.
  static constexpr size_t kFirstMissesMax = 1024;
  static constexpr size_t kMissesGrowth = 8;
  static constexpr size_t kMissesMax = size_t{1} << 20;
  // A run with misses may read this many rows for each miss that it is allowed.
  static constexpr uint64_t kRowsPerMiss = 256;
  // A pattern that is fetched in parts grows by this factor each time a run reaches its end.
  static constexpr uint64_t kPartGrowth = 16;
  // After this many runs with lookups of one predicate, all of it is fetched if it fits. A search
  // (frontier.h) fetches it once its lookups have cost as much as the predicate would. If its
  // level is narrow or it lacks an estimate, they must also have cost as much as this many rounds.
  static constexpr int kRoundsPerPredicate = 8;
  // A round is priced at this many quads, and a request at two. A round trip with its changes of
  // thread is taken to last a millisecond, and a quad two microseconds.
  static constexpr uint64_t kQuadsPerRound = 512, kQuadsPerRequest = 2;
  // A fetched quad takes about this much memory with its terms and permutations.
  static constexpr size_t kBytesPerFetchedQuad = 256;

  // The shards that have more rows of a pattern, and where each goes on.
  using Rests = std::map<size_t, ShardCursor>;

  Coverage(ExecContext* context, size_t remote_shards);

  // Returns true if all remote quads that match the pattern have been fetched.
  bool Has(const IdQuad& pattern) const;
  // Returns true if a quad of each remote graph has been fetched.
  bool has_graphs() const { return has_graphs_ || Has({}); }

  // These concern the current run. `rows` is how many rows its caller wants first, or kAllRows.
  void BeginRun();
  void Note(ShardOperation operation, const IdQuad& pattern, uint64_t rows);
  // The rows of a search are missed (gathered_searches.h).
  void NoteSearch() { ++missed_searches_; }
  size_t misses() const { return misses_.size() + missed_searches_; }
  bool missed() const;
  // Counts rows that a scan has read. Returns Aborted once the run should end and fetch its misses.
  Status CountRows(size_t rows);
  uint64_t rows_of_run() const { return rows_of_run_; }
  // A search calls this instead of BeginRun. Its misses fetch at most `rows` from each shard.
  void BeginLevel();
  // Returns about how many shards must be asked for a pattern.
  size_t RequestsFor(const IdQuad& pattern) const;

  // Returns the most quads that a predicate may have if it is to be fetched whole.
  uint64_t PredicateQuadsMax() const;

  // Ends the run, and returns what to fetch. `estimate` gives the rows of a pattern, or 0.
  StatusOr<std::vector<Miss>> TakeMisses(const std::function<uint64_t(const IdQuad&)>& estimate);
  // Returns null unless the pattern has been fetched in part.
  const Rests* RestsOf(const IdQuad& pattern) const;
  // Records how far one shard has sent a miss.
  Status SetRest(const Miss& miss, size_t shard, const std::optional<ShardCursor>& rest);
  // Records that one shard has sent this many quads for a miss.
  void CountFetched(const Miss& miss, uint64_t quads);
  // Records that all shards have answered a miss.
  Status Settle(const Miss& miss);

  uint64_t rounds() const { return rounds_; }

 private:
  struct Part {
    // What the last round has asked of each shard.
    uint64_t rows_max = 0;
    Rests rests;
  };

  // What the lookups of one predicate have taken so far.
  struct Lookups {
    int runs = 0;
    uint64_t cost = 0;
    uint64_t last_requests = 0;
    bool estimated = false;
    // This counts the quads that have come for the whole predicate.
    uint64_t fetched = 0;
  };

  uint64_t NextPartRows(const IdQuad& pattern, uint64_t rows) const;
  // Returns the predicates that the round fetches whole, and may note misses of their estimates.
  StatusOr<std::vector<Miss>> Widen(const std::function<uint64_t(const IdQuad&)>& estimate);
  bool IsPartOfAnotherMiss(const IdQuad& pattern) const;

  const size_t remote_shards_;
  const size_t memory_bytes_max_;
  // A query that is only planned fetches estimates and no quads.
  const bool estimate_only_;
  const int rounds_per_predicate_;
  MemoryCharge charge_, round_charge_;
  absl::flat_hash_set<IdQuad> complete_;  // Never iterated.
  // Bit i is set if a complete pattern binds exactly the positions that are the bits of i.
  uint32_t shapes_ = 0;
  bool has_graphs_ = false;
  std::map<IdQuad, Part> parts_;
  // The key is the pattern of a lookup without its subject and object.
  std::map<IdQuad, Lookups> lookups_;
  uint64_t rounds_ = 0;
  size_t misses_max_;

  // The rows that the current run wants of each miss.
  absl::btree_map<std::pair<ShardOperation, IdQuad>, uint64_t> misses_;
  uint64_t rows_of_run_ = 0, rows_since_miss_ = 0;
  size_t missed_searches_ = 0;
  bool is_level_ = false;
  bool lacks_estimates_ = false;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_COVERAGE_H_
