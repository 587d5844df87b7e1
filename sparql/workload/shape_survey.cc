#include "sparql/workload/shape_survey.h"

#include <algorithm>
#include <utility>

namespace quadraft::sparql {

ShapeSurvey::ShapeSurvey(std::set<NodeId> nodes, ShapeSurveyOptions options)
    : options_(options), nodes_(std::move(nodes)) {}

std::map<NodeId, std::string> ShapeSurvey::NextRound() {
  using Kind = ShapeRequest::Kind;
  if (round_ == Kind::kRank) return AskAll({.kind = Kind::kCount, .ids = ChooseShapes()});
  if (round_ == Kind::kCount) return AskHolders();
  if (round_.has_value() || nodes_.empty()) return {};
  if (options_.reset) return AskAll({.kind = Kind::kReset});
  return AskAll({.kind = Kind::kRank,
                 .sort = std::string(options_.sort->sort),
                 .limit = std::max(options_.limit, kRankedMax / nodes_.size())});
}

std::map<NodeId, std::string> ShapeSurvey::AskAll(const ShapeRequest& request) {
  round_ = request.kind;
  const std::string bytes = EncodeShapeRequest(request);
  std::map<NodeId, std::string> requests;
  for (const NodeId node : nodes_) requests[node] = bytes;
  return requests;
}

std::map<NodeId, std::string> ShapeSurvey::AskHolders() {
  round_ = ShapeRequest::Kind::kDescribe;
  std::erase_if(chosen_, [](const auto& chosen) { return chosen.second.nodes == 0; });
  std::map<NodeId, std::vector<QueryShapeId>> held;
  for (const auto& [id, row] : chosen_) held[row.holder].push_back(id);
  std::map<NodeId, std::string> requests;
  for (auto& [node, ids] : held)
    requests[node] = EncodeShapeRequest({.kind = *round_, .ids = std::move(ids)});
  return requests;
}

std::vector<QueryShapeId> ShapeSurvey::ChooseShapes() {
  ShapeRanking ranking;
  for (const auto& [id, candidate] : candidates_) ranking.emplace_back(id, candidate.sum);
  KeepHighest(options_.limit, &ranking);
  std::vector<QueryShapeId> ids;
  for (const auto& [id, sum] : ranking) {
    ids.push_back(id);
    chosen_[id].id = id;
    candidates_.erase(id);
  }
  // A node that has not ranked a shape contributes at most its threshold to it.
  unchosen_max_ = thresholds_;
  for (const auto& [id, candidate] : candidates_)
    unchosen_max_ = std::max(unchosen_max_, candidate.sum + thresholds_ - candidate.thresholds);
  candidates_.clear();
  return ids;
}

void ShapeSurvey::Take(NodeId node, const StatusOr<std::string>& answer) {
  StatusOr<ShapeReply> reply = answer.ok() ? DecodeShapeReply(*answer) : answer.status();
  if (!reply.ok()) {
    // By the third round the node's counts have arrived, so only texts are lost.
    if (round_ == ShapeRequest::Kind::kDescribe) return;
    nodes_.erase(node);
    report_.missing[node] = reply.status();
    return;
  }
  thresholds_ += reply->threshold;
  for (const auto& [id, value] : reply->ranking) {
    Candidate& candidate = candidates_[id];
    candidate.sum += value;
    candidate.thresholds += reply->threshold;
  }
  report_.total.Add(reply->total);
  report_.evicted.Add(reply->evicted);
  for (const auto& [id, counts] : reply->counts) {
    const auto row = chosen_.find(id);
    if (row == chosen_.end()) continue;
    row->second.counts.Add(counts);
    if (row->second.nodes++ == 0) row->second.holder = node;
  }
  for (auto& [id, shape] : reply->shapes) {
    if (const auto row = chosen_.find(id); row != chosen_.end())
      row->second.shape = std::move(shape);
  }
}

ShapeReport ShapeSurvey::Finish() {
  ShapeRanking ranking;
  for (const auto& [id, row] : chosen_) ranking.emplace_back(id, row.counts.*options_.sort->field);
  KeepHighest(options_.limit, &ranking);
  for (const auto& [id, value] : ranking) report_.rows.push_back(std::move(chosen_[id]));
  const uint64_t last = ranking.size() < options_.limit ? 0 : ranking.back().second;
  report_.approximate = unchosen_max_ > last;
  report_.nodes = nodes_.size();
  return std::move(report_);
}

}  // namespace quadraft::sparql
