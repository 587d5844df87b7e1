#include "node/query/cluster_shapes.h"

#include <memory>
#include <string>
#include <utility>

#include "core/base/task_group.h"

namespace quadraft::node {

ClusterShapes::ClusterShapes(NodeId self, RpcEndpoint& rpc, sparql::ShapeTable& table)
    : self_(self), rpc_(rpc), table_(table) {
  rpc.Handle(RpcMethod::kQueryShapes,
             [&table](NodeId, std::string_view request, RpcEndpoint::Reply reply) {
               reply(sparql::AnswerShapeRequest(request, &table));
             });
}

Task<StatusOr<sparql::ShapeReport>> ClusterShapes::Survey(std::set<NodeId> members,
                                                          sparql::ShapeSurveyOptions options) {
  if (surveys_ == kSurveysMax) {
    co_return ResourceExhausted("this node is already collecting query shapes for ", kSurveysMax,
                                " requests; retry later");
  }
  ++surveys_;
  const auto survey = std::make_shared<sparql::ShapeSurvey>(std::move(members), options);
  const auto calls = std::make_shared<TaskGroup>();
  for (auto round = survey->NextRound(); !round.empty(); round = survey->NextRound()) {
    for (auto& [node, request] : round) {
      if (node == self_) {
        survey->Take(node, sparql::AnswerShapeRequest(request, &table_));
        continue;
      }
      calls->Add();
      rpc_.Call(node, RpcMethod::kQueryShapes, std::move(request), kTimeout,
                [survey, calls, from = node](const StatusOr<std::string>& answer) {
                  survey->Take(from, answer);
                  calls->Finish();
                });
    }
    co_await calls->Wait();
  }
  --surveys_;
  co_return survey->Finish();
}

}  // namespace quadraft::node
