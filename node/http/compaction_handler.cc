#include "node/http/compaction_handler.h"

#include <charconv>
#include <utility>

#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/base/json.h"
#include "node/cluster/compaction.h"
#include "sparql/protocol/form.h"

namespace quadraft::node {
namespace {

constexpr uint32_t kBlockedSecondsMax = 86'400;

StatusOr<CompactionOptions> DecodeCompactionOptions(std::string_view query) {
  QR_ASSIGN_OR_RETURN(const auto fields, sparql::DecodeForm(query));
  CompactionOptions options;
  for (const auto& [name, value] : fields) {
    if (name == "erase" || name == "force") {
      if (value != "true" && value != "false") return InvalidArgument(name, " is true or false");
      (name == "erase" ? options.erase : options.force) = value == "true";
    } else if (name == "blocked-timeout") {
      uint32_t number = 0;
      const char* const end = value.data() + value.size();
      if (std::from_chars(value.data(), end, number).ptr != end || number == 0 ||
          number > kBlockedSecondsMax) {
        return InvalidArgument("blocked-timeout is a number of seconds from 1 to ",
                               kBlockedSecondsMax);
      }
      options.blocked_timeout = seconds(number);
    } else {
      return InvalidArgument("/compact takes the parameters erase, force and blocked-timeout");
    }
  }
  if (options.force && !options.erase) return InvalidArgument("force applies only with erase=true");
  return options;
}

std::string_view CompactionStateName(proto::CompactionState state) {
  if (state == proto::COMPACTION_RUNNING) return "running";
  if (state == proto::COMPACTION_DONE) return "done";
  return state == proto::COMPACTION_FAILED ? "failed" : "none";
}

std::string NodeCompactionJson(const proto::NodeCompaction& node) {
  JsonObject out;
  out.Add("node", uint64_t{node.node()});
  out.Add("state", CompactionStateName(node.state()));
  if (!node.error().empty()) out.Add("error", node.error());
  if (node.state() == proto::COMPACTION_RUNNING) out.Add("step", node.step());
  if (node.state() == proto::COMPACTION_RUNNING && !node.unit().empty()) {
    out.Add("done", uint64_t{node.done()});
    out.Add("total", uint64_t{node.total()});
    out.Add("unit", node.unit());
  }
  if (node.bytes_before() > 0) out.Add("bytes_before", uint64_t{node.bytes_before()});
  if (node.state() == proto::COMPACTION_DONE) {
    out.Add("bytes_after", uint64_t{node.bytes_after()});
    out.Add("terms_forgotten", uint64_t{node.terms_forgotten()});
  }
  return out.Text();
}

std::string CompactionJson(const proto::CompactionReport& report) {
  JsonObject out;
  out.Add("state", CompactionStateName(report.state()));
  if (report.state() == proto::COMPACTION_NONE) return out.Text();
  if (!report.error().empty()) out.Add("error", report.error());
  out.Add("id", uint64_t{report.id()});
  out.AddRaw("erase", report.erase() ? "true" : "false");
  out.Add("coordinator", uint64_t{report.coordinator()});
  out.Add("started", static_cast<uint64_t>(report.started()));
  out.Add("attempt", uint64_t{report.attempt()});
  if (!report.step().empty()) out.Add("step", report.step());
  std::string nodes;
  for (const proto::NodeCompaction& node : report.nodes())
    StrAppend(&nodes, nodes.empty() ? "" : ", ", NodeCompactionJson(node));
  out.AddRaw("nodes", StrCat("[", nodes, "]"));
  return out.Text();
}

}  // namespace

void CompactionHandler::CompactPage(http::Request request, http::ResponseWriter writer) {
  if (request.method != "POST")
    return parts_.tasks.Spawn(Report(AcceptOf(request), std::move(writer)));
  const StatusOr<CompactionOptions> options = DecodeCompactionOptions(request.query);
  if (!options.ok()) return RespondError(writer, options.status(), AcceptOf(request));
  RespondJson(writer, CompactionJson(parts_.compaction.Start(*options)));
}

Task<void> CompactionHandler::Report(std::string accept, http::ResponseWriter writer) {
  const StatusOr<proto::CompactionReport> report = co_await parts_.compaction.Report();
  if (!report.ok()) co_return RespondError(writer, report.status(), accept);
  RespondJson(writer, CompactionJson(*report));
}

}  // namespace quadraft::node
