#include "node/feed/live_answer.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "net/http/event_stream.h"
#include "node/base/json_text.h"
#include "node/query/read_set.h"
#include "node/query/system_graph_name.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/walk.h"
#include "sparql/federation/federation.h"
#include "sparql/federation/virtual_graph.h"
#include "sparql/functions/registry.h"
#include "sparql/protocol/errors.h"
#include "sparql/update/scan_recorder.h"

namespace quadraft::node {
namespace {

constexpr size_t kLivePieceBytes = 64u << 10;

// Returns the name of a function in `expression` whose value changes without a write, or "".
std::string VolatileFunctionIn(const sparql::Expression& expression) {
  if (expression.kind == sparql::ExpressionKind::kFunction) {
    const sparql::FunctionRow* const row = sparql::FindFunction(expression.function);
    if (row != nullptr && (!row->deterministic || row->name == "NOW")) return expression.function;
  }
  for (const auto& argument : expression.args) {
    if (std::string name = VolatileFunctionIn(*argument); !name.empty()) return name;
  }
  return {};
}

bool HasOrderBy(const sparql::Pattern& root) {
  using sparql::PatternKind;
  const sparql::Pattern* pattern = &root;
  while (pattern->kind == PatternKind::kSlice || pattern->kind == PatternKind::kDistinct ||
         pattern->kind == PatternKind::kReduced || pattern->kind == PatternKind::kProject) {
    pattern = pattern->children.front().get();
  }
  return pattern->kind == PatternKind::kOrderBy;
}

Status LiveAnswerTooLarge(size_t limit, std::string_view unit) {
  const Status status =
      ResourceExhausted("the answer of this live query may have at most ", limit, " ", unit);
  return sparql::WithAdvice(sparql::WithHttpStatus(status, 422),
                            "Add a LIMIT or a filter, or follow /changes instead.");
}

std::string CompactJson(const nlohmann::json& value) {
  return value.dump(-1, ' ', /*ensure_ascii=*/false, nlohmann::json::error_handler_t::replace);
}

// The rows of one answer, divided by whether the other answer has them too.
struct RowSplit {
  std::vector<std::string_view> shared;
  // The other rows and their indexes, each as the elements of a JSON array.
  std::string own, own_at;
};

RowSplit SplitRows(const std::vector<std::string>& rows, const std::vector<std::string>& others) {
  std::map<std::string_view, size_t> left;
  for (const std::string& row : others) ++left[row];
  RowSplit split;
  for (size_t i = 0; i < rows.size(); ++i) {
    if (size_t& copies = left[rows[i]]; copies > 0) {
      --copies;
      split.shared.emplace_back(rows[i]);
      continue;
    }
    const std::string_view comma = split.own.empty() ? "" : ",";
    StrAppend(&split.own, comma, rows[i]);
    StrAppend(&split.own_at, comma, i);
  }
  return split;
}

}  // namespace

Status CheckLiveQuery(const sparql::Query& query) {
  if (query.form != sparql::QueryForm::kSelect || query.pattern == nullptr)
    return InvalidArgument("only a SELECT can be a live query; leave out text/event-stream");
  std::string culprit;
  if (sparql::HasService(*query.pattern)) culprit = "SERVICE";
  for (const std::string_view graph : {kSystemGraph, kConflictsGraph}) {
    if (sparql::NamesGraph(query.pattern.get(), query.dataset, graph))
      culprit = StrCat("the graph <", graph, ">");
  }
  sparql::AnyPattern(*query.pattern, [&culprit](const sparql::Pattern& pattern) {
    for (const sparql::Expression* const expression : sparql::ExpressionsOf(pattern)) {
      if (culprit.empty()) culprit = VolatileFunctionIn(*expression);
    }
    return !culprit.empty();
  });
  if (culprit.empty()) return OkStatus();
  return InvalidArgument("a live query cannot use ", culprit,
                         ", because its answer could then change without an update");
}

StatusOr<LiveAnswer> EvaluateLiveQuery(const sparql::Query& query,
                                       std::shared_ptr<const store::ReadView> view,
                                       const sparql::QueryLimits& limits, size_t rows_max) {
  LiveAnswer answer{.ordered = HasOrderBy(*query.pattern), .reads = PatternsReadBy(query)};
  // Only over a gathered view do the scans alone decide the answer.
  std::shared_ptr<sparql::ScanRecorder> recorder;
  if (view->is_gathered() && query.entailment == sparql::Entailment::kSimple)
    view = recorder = std::make_shared<sparql::ScanRecorder>(view);
  sparql::QueryProgress progress;
  sparql::QueryLimits counted = limits;
  counted.progress = &progress;
  QR_ASSIGN_OR_RETURN(const auto run, sparql::StartQuery(sparql::CloneQuery(query), std::move(view),
                                                         sparql::ResultFormat::kJson, counted));
  std::string text;
  do {
    QR_ASSIGN_OR_RETURN(const std::string piece, run->NextPiece(kLivePieceBytes));
    text += piece;
    if (progress.rows > rows_max) return LiveAnswerTooLarge(rows_max, "rows");
    if (text.size() > kLiveBytesMax) return LiveAnswerTooLarge(kLiveBytesMax, "bytes");
  } while (!run->done());
  nlohmann::json document = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!document.is_object()) return Internal("the answer of a live query is not JSON");
  answer.head = CompactJson(document["head"]);
  for (const nlohmann::json& row : document["results"]["bindings"])
    answer.rows.push_back(CompactJson(row));
  if (recorder != nullptr) answer.reads = recorder->Narrow(std::move(answer.reads));
  return answer;
}

std::string LiveEvent(const LiveAnswer* before, const LiveAnswer& after, Timestamp at) {
  Json data;
  data["timestamp"] = at.value();
  std::string event;
  if (before != nullptr) {
    const RowSplit went = SplitRows(before->rows, after.rows);
    const RowSplit came = SplitRows(after.rows, before->rows);
    // A delta cannot say that rows have changed places.
    if (!after.ordered || went.shared == came.shared) {
      if (went.own.empty() && came.own.empty()) return event;
      data["removed"] = RawJson(StrCat("[", went.own, "]"));
      data["added"] = RawJson(StrCat("[", came.own, "]"));
      if (after.ordered) {
        data["removed_at"] = RawJson(StrCat("[", went.own_at, "]"));
        data["added_at"] = RawJson(StrCat("[", came.own_at, "]"));
      }
      http::AppendEvent(&event, "delta", JsonText(data));
      return event;
    }
  }
  data["head"] = RawJson(after.head);
  data["results"] = RawJson(StrCat("{\"bindings\": [", SplitRows(after.rows, {}).own, "]}"));
  http::AppendEvent(&event, "rows", JsonText(data));
  return event;
}

}  // namespace quadraft::node
