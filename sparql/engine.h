// The query engine's front door: text in, serialized answer out in pieces; updates in, write sets out. No sockets, no time,
// no threads: the caller decides when and where each step runs.
//
//   QR_ASSIGN_OR_RETURN(Query query, ParseQuery(text, options));                       // sparql/parser
//   QR_ASSIGN_OR_RETURN(auto run, StartQuery(std::move(query), view, format, limits));
//   do { QR_ASSIGN_OR_RETURN(std::string piece, run->NextPiece(64 << 10)); ... } while (!run->done());
#ifndef QUADRAFT_SPARQL_ENGINE_H_
#define QUADRAFT_SPARQL_ENGINE_H_

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/status.h"
#include "core/env/helper_threads.h"
#include "core/env/random.h"
#include "core/env/time.h"
#include "core/txn/write_set.h"
#include "sparql/algebra/algebra.h"
#include "sparql/own_limit.h"
#include "store/read/read_view.h"

namespace quadraft::search {
struct IndexCatalog;  // core/search/definition.h
}  // namespace quadraft::search

namespace quadraft::sparql {

class MemoryPool;
class PlanMemory;
class SpillSpace;
struct OntologySource;  // sparql/entailment/ontology_cache.h
struct ReportedOperator;

// kBinaryTable is the format of RDF4J and Sesame for the solutions of a SELECT.
enum class ResultFormat : uint8_t { kJson, kXml, kCsv, kTsv, kNTriples, kNQuads, kTurtle, kTriG, kRdfXml, kJsonLd, kBinaryTable };

// What a query has done so far: written by its steps, read from anywhere.
struct QueryProgress {
  std::atomic<uint64_t> rows{0};          // Of its solutions.
  std::atomic<uint64_t> memory_bytes{0};  // Of intermediate results, now.
  std::atomic<uint64_t> spilled_bytes{0};  // Of those, on disk, now.
  // The most that there was of both at once.
  std::atomic<uint64_t> memory_bytes_peak{0}, spilled_bytes_peak{0};
  // The rows that the plan's scans are expected to read, and how many of them have been read or
  // passed over. The second may exceed the first.
  std::atomic<uint64_t> scan_rows_expected{0}, scan_rows_done{0};
  // QueryLimits::skipped_geometry may point here.
  std::atomic<bool> skipped_geometry{false};
};

// The engine's fast paths. None of them changes the solutions of a query, so tests compare each
// with the general path (docs/adr/0027-columnar-engine.md).
struct FastPaths {
  bool column_scans = true;        // Scans read whole blocks by column, and seek past value ranges.
  bool column_expressions = true;  // Filters, BIND and aggregates work on many rows at a time.
  bool ordered_plans = true;       // Plans sort for merge joins, and use sorted input for groups.
  bool semi_joins = true;          // EXISTS, NOT EXISTS and MINUS are planned as joins.
  bool pruning = true;             // Operators leave out the columns that nothing reads.
  bool dense_keys = true;          // Hash joins address ids that lie close together directly.
  bool early_answers = true;       // ASK and LIMIT prefer work that gives a first row early.
  // Tests set this, so that a few rows take the paths that pay only for many.
  bool eager = false;
  bool direct_lookups = true;  // One pattern with a given subject is read without a plan.

  static constexpr FastPaths None() { return {false, false, false, false, false, false, false, false, false}; }
};

// Where the quads of a subject lie.
struct SubjectPlace {
  uint32_t bucket = 0;
  uint64_t shard = 0;
  std::vector<NodeId> nodes;
};
// Any thread may call it, with an IRI or a blank node.
using PlaceOfSubject = std::function<SubjectPlace(const rdf::Term&)>;

// The classes of operators whose times a node reports.
enum class OperatorClass : uint8_t { kScan, kJoin, kPath, kExpression, kAggregate, kSort, kOther };
inline constexpr size_t kOperatorClasses = 7;
// Any thread may call it, with the time that one plan has spent in the operators of one class.
using OperatorObserver = std::function<void(OperatorClass, Duration)>;

struct QueryLimits {
  const std::atomic<bool>* cancelled = nullptr;  // Set from outside: the next step returns Cancelled. May be null.
  const Clock* clock = nullptr;                  // With `deadline`; may be null.
  MonotonicTime deadline = MonotonicTime::max();  // Past it, every step returns DeadlineExceeded, felt within a batch.
  size_t memory_bytes_max = size_t{1} << 30;     // Of intermediate results; more: ResourceExhausted.
  std::shared_ptr<MemoryPool> pool;              // Whose memory that is; null: nobody else's. ResourceExhausted when it is empty.
  // Sorts, hash joins, groups and distinct rows go on there once the query holds half of its memory, or `spill_from_bytes` when
  // that is less, or its pool is half empty. Null: nowhere.
  std::shared_ptr<SpillSpace> spill;
  uint64_t spill_bytes_max = uint64_t{4} << 30;  // On disk at once; more: ResourceExhausted.
  size_t spill_from_bytes = SIZE_MAX;
  WallTime now;                                  // NOW(), one value per query.
  uint64_t random_seed = 0;                      // RAND(), UUID(), BNODE() draw from it.
  QueryProgress* progress = nullptr;             // May be null.
  bool measure = false;                          // Rows and time of every operator (StartExplain).
  // If this is set, StartExplain shows the planner's estimates without running the query.
  bool estimate_only = false;
  // These threads share the work of a large query. If it is null, the query uses one thread.
  std::shared_ptr<HelperThreads> helpers;
  FastPaths fast_paths;
  // If this is null, the functions of sparql/functions/placement.cc end the query with Unimplemented.
  std::shared_ptr<const PlaceOfSubject> places;
  // With this, the planner learns from the rows of the query, and may replace its plan while it runs.
  // All queries that share it must see the same graphs. A query over a gathered view ignores it.
  std::shared_ptr<PlanMemory> plan_memory;
  // Each plan whose operators were measured reports here when it ends. These are the plans that are
  // explained, and those that the planner expects to touch many rows. It may be null.
  std::shared_ptr<const OperatorObserver> observe_operators;
  // These definitions say what searches mean. If it is null, there is no index.
  std::shared_ptr<const search::IndexCatalog> indexes;
  // Inference on demand keeps its compiled ontologies there. If it is null, each query compiles its own.
  std::shared_ptr<const OntologySource> ontologies;
  // If this is true, a predicate such as text:query searches even if stored quads have it.
  bool always_searches = false;
  // The upgrade is not finalized. A search without an index then has version 1 of the analyzer, and
  // a fragment does not report `skipped_geometry`.
  bool has_older_nodes = false;
  // Any thread of the query sets this if a function or a search passes over a geometry that cannot
  // be read or transformed. It may be null.
  std::shared_ptr<std::atomic<bool>> skipped_geometry;
  // These say where `memory_bytes_max` and `spill_bytes_max` come from.
  LimitSource memory_source = LimitSource::kNode, spill_source = LimitSource::kNode;

  // Lowers the two limits to these, and notes `source` for each that it has lowered.
  void LowerTo(uint64_t memory_bytes, uint64_t spill_bytes, LimitSource source) {
    if (memory_bytes < memory_bytes_max) {
      memory_bytes_max = memory_bytes;
      memory_source = source;
    }
    if (spill_bytes < spill_bytes_max) {
      spill_bytes_max = spill_bytes;
      spill_source = source;
    }
  }
  std::string NameOfMemoryLimit() const { return NameOfLimit(memory_source, "--query-memory-mb"); }
};

// One query under way. Used from one place at a time (loop or an Offload worker).
class RunningQuery {
 public:
  virtual ~RunningQuery() = default;
  virtual std::string_view content_type() const = 0;
  // The next piece of the serialized answer: stops at about `bytes_target`, or earlier after a bounded amount of work (it may
  // then be empty although not done). An error ends the query: what was handed out before it is not a whole answer, and the
  // caller must let the client see that.
  virtual StatusOr<std::string> NextPiece(size_t bytes_target) = 0;
  virtual bool done() const = 0;
  // Between two pieces, when the next one is not wanted soon: gives back the memory of what can be made again.
  virtual void Rest() {}
  // About how many rows the whole query touches. Looks into indexes, as a step does.
  virtual double cost() const { return 0; }
  // The plan as text, an operator a line, for a log: also after the end or an error. The operators' true rows and times are in it when the
  // planner expected much of the query; it is then that measuring costs next to nothing. Looks up terms, as a step does. Empty: there is none.
  // `edit` makes of an operator's details, whose constants are written as in SPARQL, what is to be shown.
  virtual std::string PlanText(const std::function<std::string(std::string_view)>& edit) { return {}; }
  // Once a query that is being explained is done, this adds its operators below `parent` and gives
  // `parent` the figures of its solutions. It looks up terms, as a step does.
  virtual void Describe(ReportedOperator* parent) {}
};

// Plans and opens; cheap but for queries under an entailment regime, which first see what follows from the data. Unimplemented: well formed but not supported by this version. InvalidArgument: the format does not
// fit the query's form.
StatusOr<std::unique_ptr<RunningQuery>> StartQuery(Query query, std::shared_ptr<const store::ReadView> view,
                                                   ResultFormat format, const QueryLimits& limits);

enum class ExplainForm : uint8_t { kText, kJson, kSvg, kHtml };

// Runs the query to its end and answers with its plan in place of its result: for every operator the rows that the planner
// expected, those that came, the time that `limits.clock` saw pass in it, and what it held in memory and wrote to disk.
StatusOr<std::unique_ptr<RunningQuery>> StartExplain(Query query, std::shared_ptr<const store::ReadView> view, ExplainForm form,
                                                     const QueryLimits& limits);

// What an update does and what it read, at `view`. All operations of the request, in order, as one write set: a later
// operation sees what earlier ones did. Blank node labels come out unique by `blank_prefix`.
struct UpdateEffect {
  txn::WriteSet writes;
  std::vector<txn::ReadPattern> reads;  // Empty when the update reads nothing (INSERT DATA, DELETE DATA).
};
StatusOr<UpdateEffect> EvaluateUpdate(const Update& update, std::shared_ptr<const store::ReadView> view,
                                      std::string_view blank_prefix, const QueryLimits& limits);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENGINE_H_
