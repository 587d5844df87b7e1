#include "sparql/graph/neighbourhood.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/own_limit.h"

namespace quadraft::sparql::graph {
namespace {

// These include the slack of the containers, and what listing the paths takes.
constexpr size_t kBytesPerSeenNode = 96, kBytesPerSeenEdge = 64;
constexpr size_t kSeenEdgesMax = size_t{1} << 31;

}  // namespace

Neighbourhood::Neighbourhood(ExecContext* context, size_t width, TermId origin, TermId goal)
    : charge_(context), width_(width) {
  const auto start = [this](Side side, TermId node) {
    const Vertex vertex = VertexOf(node);
    sides_[side].depths[vertex] = 0;
    sides_[side].frontier = {vertex};
    return vertex;
  };
  start(kOrigin, origin);
  if (goal != kNoTerm) goal_ = start(kGoal, goal);
  has_met_ = goal == origin;
}

Vertex Neighbourhood::VertexOf(TermId node) {
  const auto [found, is_new] = vertices_.try_emplace(node, static_cast<Vertex>(nodes_.size()));
  if (is_new) {
    nodes_.push_back(node);
    for (Front& front : sides_) front.depths.push_back(kUnreachable);
  }
  return found->second;
}

std::optional<Neighbourhood::Side> Neighbourhood::NextSide() const {
  const size_t ahead = sides_[kOrigin].frontier.size(), behind = sides_[kGoal].frontier.size();
  if (ahead == 0 || (goal_ && behind == 0)) return std::nullopt;
  return goal_ && behind < ahead ? kGoal : kOrigin;
}

std::vector<TermId> Neighbourhood::FrontierOf(Side side) const {
  std::vector<TermId> frontier;
  frontier.reserve(sides_[side].frontier.size());
  for (const Vertex vertex : sides_[side].frontier) frontier.push_back(nodes_[vertex]);
  return frontier;
}

Status Neighbourhood::AddEdges(Side side, const ChargedRows& rows, size_t near, bool skips_loops) {
  if (edges_.size() + rows.size() > kSeenEdgesMax)
    return OverOwnLimit("a path search has seen more than ", kSeenEdgesMax, " edges");
  QR_RETURN_IF_ERROR(charge_.Set((nodes_.size() + rows.size()) * kBytesPerSeenNode +
                                 (edges_.size() + rows.size()) *
                                     (kBytesPerSeenEdge + 2 * width_ * sizeof(TermId))));
  Front &own = sides_[side], &other = sides_[side == kOrigin ? kGoal : kOrigin];
  for (size_t row = 0; row < rows.size(); ++row) {
    const TermId near_node = rows.column(near)[row], far_node = rows.column(1 - near)[row];
    if (far_node == kNoTerm || (skips_loops && far_node == near_node)) continue;
    if (has_met_ && QR_MUTANT("search-stops-mid-level")) break;
    const Vertex here = VertexOf(near_node), there = VertexOf(far_node);
    if (own.depths[there] == kUnreachable) {
      own.depths[there] = own.level + 1;
      own.discovered.push_back(there);
      has_met_ = has_met_ || other.depths[there] != kUnreachable;
    }
    // The other side has added this edge if it has expanded the far end.
    if (other.depths[there] < other.level) continue;
    const auto number = static_cast<uint32_t>(edges_.size());
    edges_.push_back(side == kOrigin ? Edge{here, there, number} : Edge{there, here, number});
    for (size_t column = 0; column < width_; ++column) cells_.push_back(rows.column(column)[row]);
  }
  return OkStatus();
}

void Neighbourhood::EndLevel(Side side) {
  sides_[side].frontier = std::exchange(sides_[side].discovered, {});
  ++sides_[side].level;
}

}  // namespace quadraft::sparql::graph
