// Serves /compact, with which an administrator compacts all nodes and erases deleted data.
#include "node/cluster/compaction.h"
#include "node/http/handlers.h"

namespace quadraft::node {
namespace {

std::string_view CompactionStateName(proto::CompactionState state) {
  if (state == proto::COMPACTION_RUNNING) return "running";
  if (state == proto::COMPACTION_DONE) return "done";
  return state == proto::COMPACTION_FAILED ? "failed" : "none";
}

Json NodeCompactionJson(const proto::NodeCompaction& node) {
  Json out = {{"node", node.node()}, {"state", CompactionStateName(node.state())}};
  if (!node.error().empty()) out["error"] = node.error();
  if (node.state() == proto::COMPACTION_RUNNING) out["step"] = node.step();
  if (node.state() == proto::COMPACTION_RUNNING && !node.unit().empty()) {
    out["done"] = node.done();
    out["total"] = node.total();
    out["unit"] = node.unit();
  }
  if (node.bytes_before() > 0) out["bytes_before"] = node.bytes_before();
  if (node.state() == proto::COMPACTION_DONE) {
    out["bytes_after"] = node.bytes_after();
    out["terms_forgotten"] = node.terms_forgotten();
  }
  return out;
}

Json CompactionJson(const proto::CompactionReport& report) {
  Json out = {{"state", CompactionStateName(report.state())}};
  if (report.state() == proto::COMPACTION_NONE) return out;
  if (!report.error().empty()) out["error"] = report.error();
  out["id"] = report.id();
  out["erase"] = report.erase();
  out["coordinator"] = report.coordinator();
  out["started"] = static_cast<uint64_t>(report.started());
  out["attempt"] = report.attempt();
  if (!report.step().empty()) out["step"] = report.step();
  out["nodes"] = JsonList(report.nodes(), NodeCompactionJson);
  for (const std::string& loss : report.losses()) out["losses"].push_back(loss);
  return out;
}

}  // namespace

HttpAnswer BeginCompaction(const Call& call) {
  CompactionOptions options;
  options.erase = call.Flag("erase");
  options.force = call.Flag("force");
  if (call.Has("blocked-timeout"))
    options.blocked_timeout = seconds(call.Number("blocked-timeout"));
  if (options.force && !options.erase)
    co_return InvalidArgument("force applies only with erase=true");
  co_return JsonResponse(CompactionJson(call.Get<Front>().compaction.Start(options)));
}

HttpAnswer ReportCompaction(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const auto report, co_await call.Get<Front>().compaction.Report());
  co_return JsonResponse(CompactionJson(report));
}

}  // namespace quadraft::node
