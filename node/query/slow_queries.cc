#include "node/query/slow_queries.h"

#include <iterator>
#include <utility>

#include "node/base/json.h"
#include "sparql/parser/redact.h"

namespace quadraft::node {

std::string_view SlowQueries::OutcomeOf(const Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kOk:
      return "ok";
    case absl::StatusCode::kCancelled:
      return "cancelled";
    case absl::StatusCode::kDeadlineExceeded:
      return "timeout";
    case absl::StatusCode::kResourceExhausted:
      return "limit";
    default:
      return "error";
  }
}

std::string SlowQueries::EditPlanDetails(std::string_view details) {
  return sparql::Redact(details, kDetailsBytesMax);
}

std::string SlowQueries::CutPlan(std::string plan) {
  if (plan.size() <= kPlanBytesMax) return plan;
  plan.resize(plan.rfind('\n', kPlanBytesMax) + 1);  // Between two operators.
  return plan + "...\n";
}

void SlowQueries::Forget() {
  const MonotonicTime now = env_.clock().Now();
  std::erase_if(kept_, [&](const auto& kept) { return now - kept.second.at > kKeptFor; });
}

bool SlowQueries::Wants(Duration took) {
  Forget();
  return kept_.size() < kKeptMax || took > kept_.rbegin()->first;
}

void SlowQueries::Note(SlowQuery query) {
  if (!Wants(query.took)) return;
  query.text = sparql::Redact(std::string_view(query.text).substr(0, kTextReadMax), kTextBytesMax);
  const Duration took = query.took;
  kept_.emplace(took, Kept{env_.clock().Now(), env_.clock().WallNow(), std::move(query)});
  if (kept_.size() > kKeptMax) kept_.erase(std::prev(kept_.end()));
}

std::string JsonOfQueries(const std::vector<ListedQuery>& queries) {
  std::vector<std::string> rows;
  rows.reserve(queries.size());
  for (const ListedQuery& query : queries) rows.push_back(query.json.Text());
  return JsonRows(rows);
}

std::string SlowQueries::Json(bool with_counts) { return JsonOfQueries(List(with_counts)); }

std::vector<ListedQuery> SlowQueries::List(bool with_counts) {
  Forget();
  std::vector<ListedQuery> listed;
  for (const auto& [took, kept] : kept_) {
    JsonObject row;
    row.Add("ended", static_cast<uint64_t>(kept.ended.unix_us / 1'000'000));
    row.Add("ms", static_cast<uint64_t>(took / milliseconds(1)));
    if (with_counts) {
      row.Add("rows", kept.query.rows);
      if (kept.query.memory_bytes) row.Add("memory_bytes", *kept.query.memory_bytes);
      if (kept.query.spilled_bytes) row.Add("spilled_bytes", *kept.query.spilled_bytes);
    }
    row.Add("outcome", kept.query.outcome);
    row.Add("query", kept.query.text);
    if (with_counts && !kept.query.plan.empty()) row.Add("plan", kept.query.plan);
    listed.push_back({static_cast<uint64_t>(took / milliseconds(1)), std::move(row)});
  }
  return listed;
}

}  // namespace quadraft::node
