// Runs one planned search for many lists of arguments, which are called probes.
//
//   Searcher searcher(context, planned);
//   QR_ASSIGN_OR_RETURN(size_t done, searcher.Run(probes, &matches));
//
// Over a local view it asks the companions and joins their hits with the view. Over a gathered view
// the shards do that (searcher_shards.cc), and it merges their matches.
#ifndef QUADRAFT_SPARQL_SEARCH_SEARCHER_H_
#define QUADRAFT_SPARQL_SEARCH_SEARCHER_H_

#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/geo/figure.h"
#include "sparql/planner/planned_search.h"
#include "sparql/search/matches.h"
#include "sparql/search/search_call.h"
#include "store/read/shard_search.h"

namespace quadraft::sparql {

class Searcher {
 public:
  // These are the ids of the arguments. None is kNoTerm.
  using Probe = std::vector<TermId>;

  // Both arguments outlive the searcher.
  Searcher(ExecContext* context, const PlannedSearch& planned);

  // Replaces *matches by those of the first probes, and returns how many probes that are, which is
  // at least one. The matches of a probe with scores come together, the best first.
  StatusOr<size_t> Run(std::span<const Probe> probes, std::vector<SearchMatch>* matches);
  // Returns the statistics of this shard for a probe, as the text that ShardPart describes.
  StatusOr<std::string> CountsOf(const Probe& probe);
  // Returns the literals that may be among the best rows, or nullopt if any may. `rows` has one
  // quad for each row, of which only the literal is set.
  StatusOr<std::optional<std::vector<TermId>>> BestLiterals(const Probe& probe,
                                                            std::vector<SearchedQuad> rows);

 private:
  // What the searches of one group of predicates share.
  struct Source {
    PredicateGroup group;
    std::shared_ptr<const search::Indexer> indexer;
    std::optional<std::vector<TermId>> predicates;
    // `dataset` is null if it would have the same quads as `active`.
    std::unique_ptr<QuadCorpus> active, dataset;
    // These are the hits that await their join with the view.
    std::vector<SearchMatch> hits;
  };
  struct GroupSearch {
    Source* source;
    std::unique_ptr<search::Search> search;
  };
  // A probe with its arguments read. It has no groups if it matches nothing.
  struct Call {
    std::vector<rdf::Term> arguments;
    SearchCall parsed;
    std::vector<GroupSearch> groups;
    // The statistics of all groups follow each other.
    std::vector<uint64_t> sums;
  };

  StatusOr<Call> Prepare(const Probe& probe);
  StatusOr<Source*> SourceOf(const SearchCall& call, const PredicateGroup& group);
  StatusOr<bool> NeedsDatasetCorpus();
  Status ReadIgnoredQuads();
  // Returns false if neither the scores nor a limit can show the statistics.
  bool NeedsStatistics(const Call& call) const;
  Status AddStatistics(Call* call);
  Status FindHits(Call* call, uint32_t probe);
  Status JoinHits(Source* source, std::vector<SearchMatch>* matches);
  Status Finish(const Call& call, size_t first, std::vector<SearchMatch>* matches);
  Status Highlight(const Call& call, std::span<SearchMatch> matches);

  // These are in searcher_shards.cc. The first returns false if the view has no shards.
  StatusOr<bool> RunAtShards(Call* first, std::span<const Probe> probes, size_t* done,
                             std::vector<SearchMatch>* matches);
  StatusOr<SearchPattern> PartOf(const store::ShardSearch& reach, bool counts) const;
  Status SumStatistics(const store::ShardSearch& reach, std::span<Call> calls);
  Status AddOwnMatches(const store::ShardSearch& reach, Call* call, uint32_t probe,
                       std::vector<SearchMatch>* matches);
  std::unique_ptr<QuadCorpus> OwnQuads(const store::ShardSearch& reach, const Source& source,
                                       const SearchedGraphs<TermId>& graphs) const;

  ExecContext* const context_;
  const PlannedSearch& planned_;
  const SearchPattern& pattern_;
  MemoryCharge charge_, figures_charge_;
  geo::KeptFigures figures_;
  std::deque<Source> sources_;
  std::set<SearchedQuad> ignored_;
  std::optional<bool> needs_dataset_corpus_;
};

// The statistics travel as decimal numbers with spaces between them.
std::string StatisticsText(std::span<const uint64_t> counts);
// Adds the numbers to `sums`. Returns DataLoss unless there is exactly one for each.
Status AddStatisticsText(std::string_view text, std::span<uint64_t> sums);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_SEARCH_SEARCHER_H_
