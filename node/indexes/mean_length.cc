#include "node/indexes/mean_length.h"

#include <memory>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "node/auth/access.h"
#include "node/query/dataset_work.h"
#include "node/query/query_resources.h"
#include "node/txn/read_snapshots.h"
#include "sparql/distributed/gathered_query.h"
#include "sparql/parser/parser.h"

namespace quadraft::node {
namespace {

constexpr size_t kWordTotalsPieceBytes = 4096;
// The measurement takes at most this many snapshots when remote shards fail.
constexpr int kWordTotalsSnapshotsMax = 3;

struct WordTotals {
  uint64_t words = 0, quads = 0;
};

// A worker shares this, because it may outlive the coroutine that waits for it.
struct WordTotalsRun {
  void AppendPiece() {
    const StatusOr<std::string> piece = query->NextPiece(kWordTotalsPieceBytes);
    status = piece.status();
    if (piece.ok()) answer += *piece;
  }

  std::shared_ptr<sparql::RunningQuery> query;
  std::string answer;
  Status status;
};

// Each query is one star with an aggregate, so a shard answers it with one row.
std::vector<std::string> WordTotalsQueries(const std::vector<std::string>& predicates) {
  std::vector<std::string> patterns, queries;
  patterns.reserve(predicates.size());
  for (const std::string& iri : predicates) patterns.push_back(StrCat("?s <", iri, "> ?o"));
  if (predicates.empty()) patterns.emplace_back("?s ?p ?o");
  for (const std::string& pattern : patterns) {
    for (const std::string& quads : {pattern, StrCat("GRAPH ?g { ", pattern, " }")}) {
      queries.push_back(StrCat("SELECT (SUM(?n) AS ?words) (COUNT(*) AS ?quads) { ", quads,
                               " BIND(<urn:quadraft:wordCount>(?o) AS ?n) FILTER(?n > 0) }"));
    }
  }
  return queries;
}

Task<StatusOr<std::string>> RunWordTotalsQuery(const FeatureContext& context, sparql::Query query,
                                               const DatasetView& dataset, MonotonicTime deadline) {
  constexpr sparql::ResultFormat kFormat = sparql::ResultFormat::kCsv;
  const auto run = std::make_shared<WordTotalsRun>();
  sparql::QueryLimits limits = context.resources.Limits(context.env, deadline);
  std::shared_ptr<sparql::GatheredQuery> gathered;
  if (dataset.shards == nullptr) {
    Closure open = [run, query = std::move(query), view = dataset.view, limits]() mutable {
      auto started = sparql::StartQuery(std::move(query), std::move(view), kFormat, limits);
      run->status = started.status();
      if (started.ok()) run->query = *std::move(started);
    };
    co_await RunOffloaded(context.env.executor(), std::move(open));
    QR_CO_RETURN_IF_ERROR(run->status);
  } else {
    sparql::GatherOptions options =
        GatherOptionsOf(context.env, context.resources.metrics, dataset, std::move(limits));
    context.resources.ConfigureFragments(&options);
    auto gatherer = std::make_shared<sparql::Gatherer>(std::move(options));
    QR_CO_ASSIGN_OR_RETURN(gathered,
                           sparql::StartGathered(std::move(query), std::move(gatherer), kFormat));
    run->query = gathered;
  }
  do {
    if (gathered != nullptr) QR_CO_RETURN_IF_ERROR(co_await gathered->Fill());
    Closure step = [run] { run->AppendPiece(); };
    co_await RunOffloaded(context.env.executor(), std::move(step));
    QR_CO_RETURN_IF_ERROR(run->status);
  } while (!run->query->done());
  co_return run->answer;
}

Status AddWordTotals(const std::string& answer, WordTotals* totals) {
  const std::vector<std::string> cells =
      absl::StrSplit(answer, absl::ByAnyChar(",\r\n"), absl::SkipEmpty());
  WordTotals more;
  if (cells.size() != 4 || !absl::SimpleAtoi(cells[2], &more.words) ||
      !absl::SimpleAtoi(cells[3], &more.quads)) {
    return Internal("the count of words is not one row of two numbers");
  }
  totals->words += more.words;
  totals->quads += more.quads;
  return OkStatus();
}

Task<StatusOr<WordTotals>> CountWordsOfPredicates(const FeatureContext& context,
                                                  const std::vector<std::string>& predicates,
                                                  MonotonicTime deadline,
                                                  const std::string& dataset_id) {
  ReadRequest request{.read_set = WholeDataset(),
                      .deadline = deadline,
                      .retry_timeout = context.leader_timeout,
                      .opens_all = true};
  QR_CO_ASSIGN_OR_RETURN(ReadSnapshot snapshot,
                         co_await context.snapshots.Take(std::move(request)));
  if (HasDatasets(context.records()))
    snapshot.dataset = RestrictTo(std::move(snapshot.dataset), AllRightsIn(dataset_id));
  WordTotals totals;
  for (const std::string& text : WordTotalsQueries(predicates)) {
    QR_CO_ASSIGN_OR_RETURN(sparql::Query query, sparql::ParseQuery(text, {}));
    QR_CO_ASSIGN_OR_RETURN(
        const std::string answer,
        co_await RunWordTotalsQuery(context, std::move(query), snapshot.dataset, deadline));
    QR_CO_RETURN_IF_ERROR(AddWordTotals(answer, &totals));
  }
  co_return totals;
}

}  // namespace

Task<StatusOr<double>> MeasureMeanLength(const FeatureContext& context,
                                         std::vector<std::string> predicates,
                                         MonotonicTime deadline, std::string dataset_id) {
  StatusOr<WordTotals> totals;
  for (int snapshots = 0; snapshots < kWordTotalsSnapshotsMax; ++snapshots) {
    totals = co_await CountWordsOfPredicates(context, predicates, deadline, dataset_id);
    if (!sparql::IsShardFailure(totals.status()) || context.Now() >= deadline) break;
  }
  // DeadlineExceeded would say that the outcome of the creation is unknown.
  if (absl::IsDeadlineExceeded(totals.status())) {
    co_return Aborted(
        "nothing was done: the mean length of the literals was not measured in time; raise the "
        "timeout, or give the mean length");
  }
  QR_CO_RETURN_IF_ERROR(Annotate(
      totals.status(), "nothing was done: the mean length of the literals cannot be measured"));
  if (totals->quads == 0) co_return search::kDefaultMeanLength;
  co_return static_cast<double>(totals->words) / static_cast<double>(totals->quads);
}

}  // namespace quadraft::node
