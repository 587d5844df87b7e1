#include "node/http/query_shapes_handler.h"

#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/query/shapes_json.h"
#include "node/shard/shards.h"
#include "sparql/protocol/form.h"

namespace quadraft::node {
namespace {

Status UnknownShapeSort(std::string_view value) {
  std::string names;
  for (const sparql::ShapeCounter& counter : sparql::kShapeCounters) {
    if (!counter.sort.empty()) StrAppend(&names, names.empty() ? "" : ", ", counter.sort);
  }
  return InvalidArgument("sort=", value, ": give one of ", names);
}

StatusOr<sparql::ShapeSurveyOptions> DecodeShapeOptions(const http::Request& request) {
  constexpr size_t kMost = sparql::ShapeSurveyOptions::kLimitMax;
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(request.query));
  sparql::ShapeSurveyOptions options{.reset = request.method == "DELETE"};
  if (options.reset && !fields.empty())
    return InvalidArgument("DELETE /queries/shapes resets all shapes, and takes no parameters");
  for (const auto& [name, value] : fields) {
    if (name == "sort") {
      options.sort = sparql::FindShapeSort(value);
      if (options.sort == nullptr) return UnknownShapeSort(value);
    } else if (name == "limit") {
      if (!absl::SimpleAtoi(value, &options.limit) || options.limit == 0 || options.limit > kMost)
        return InvalidArgument("limit=", value, ": give a number from 1 to ", kMost);
    } else {
      return InvalidArgument("/queries/shapes takes the parameters sort and limit, not ", name);
    }
  }
  return options;
}

}  // namespace

void QueryShapesHandler::ShapesPage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(std::move(request), std::move(writer)));
}

Task<void> QueryShapesHandler::Serve(http::Request request, http::ResponseWriter writer) {
  StatusOr<std::string> json = co_await Answer(request);
  if (!json.ok()) co_return RespondError(writer, json.status(), AcceptOf(request));
  RespondJson(writer, *std::move(json));
}

Task<StatusOr<std::string>> QueryShapesHandler::Answer(const http::Request& request) {
  // A witness keeps no accounts, so it would take every operator for a reader of all graphs.
  if (parts_.witness)
    co_return Unavailable("this node is a witness, which runs no queries: ask another node");
  const raft::NodeSet members = parts_.replicas.raft(kSystemGroup).configuration().Members();
  std::set<NodeId> nodes(members.begin(), members.end());
  if (!nodes.contains(parts_.id))
    co_return Unavailable("this node is not a member of the cluster: ask another node");
  QR_CO_ASSIGN_OR_RETURN(const sparql::ShapeSurveyOptions options, DecodeShapeOptions(request));
  const bool reads_all = parts_.access.CheckReadsAll(request.by).ok();
  if (options.sort->reveals_data && !reads_all) {
    co_return Status(absl::StatusCode::kPermissionDenied,
                     StrCat("sort=", options.sort->sort, " needs the right to read every graph"));
  }
  QR_CO_ASSIGN_OR_RETURN(const sparql::ShapeReport report,
                         co_await cluster_.Survey(std::move(nodes), options));
  if (options.reset) co_return ShapeResetJson(report);
  co_return ShapeReportJson(report, reads_all);
}

}  // namespace quadraft::node
