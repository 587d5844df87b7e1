#include "tools/cli/partition/cluster_source.h"

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_format.h"
#include "sparql/workload/shape_survey.h"
#include "tools/cli/common/download.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/quantity.h"

namespace quadraft::cli {
namespace {

// The quads are one answer, which may take this long unless --timeout allows more.
constexpr uint64_t kReadQuadsTimeoutS = 3600;
constexpr const char* kShapeSorts[] = {"calls", "moved"};

// The condition has only the subject, so each shard applies it. It leaves out blank nodes.
http::Request SampleRequest(double share, Duration timeout) {
  const auto bound = static_cast<uint32_t>(share * UINT32_MAX);
  const std::string star =
      absl::StrFormat(R"(?s ?p ?o FILTER(isIRI(?s) && MD5(STR(?s)) <= "%08x"))", bound);
  http::Request request{.method = "POST", .path = "/sparql"};
  request.query = StrCat("timeout=", timeout / milliseconds(1));
  request.headers.emplace_back("content-type", "application/sparql-query");
  request.headers.emplace_back("accept", rdf::MediaType(rdf::Syntax::kNTriples));
  request.body =
      StrCat("CONSTRUCT { ?s ?p ?o } { { ", star, " } UNION { GRAPH ?g { ", star, " } } }");
  return request;
}

http::Request WholeDatasetRequest() {
  http::Request request{.method = "GET", .path = "/store", .query = "all"};
  request.headers.emplace_back("accept", rdf::MediaType(rdf::Syntax::kNQuads));
  return request;
}

Task<StatusOr<nlohmann::json>> GetJsonPage(ClusterClient& client, std::string path,
                                           std::string query, Duration timeout) {
  return FetchJson(client, RequestTo("GET", std::move(path), std::move(query)), timeout);
}

}  // namespace

ClusterSource::ClusterSource(Env& env, std::vector<std::string> endpoints,
                             const ClientCommon& common)
    : env_(env), endpoints_(std::move(endpoints)), common_(common) {}

Task<Status> ClusterSource::ReadCounts(Workload* workload) {
  ClusterClient client(env_, endpoints_);
  nlohmann::json shapes = nlohmann::json::array();
  size_t missing = 0;
  for (const char* const sort : kShapeSorts) {
    std::string query = StrCat("sort=", sort, "&limit=", sparql::ShapeSurveyOptions::kLimitMax);
    QR_CO_ASSIGN_OR_RETURN(const nlohmann::json report,
                           co_await GetJsonPage(client, "/queries/shapes", std::move(query),
                                                seconds(common_.timeout_s)));
    if (!report.contains("shapes") || !report.contains("missing"))
      co_return DataLoss("the answer is not a report of query shapes");
    for (const nlohmann::json& shape : report["shapes"]) shapes.push_back(shape);
    missing = std::max(missing, report["missing"].size());
  }
  workload->AddShapes(shapes);
  if (missing > 0) {
    std::cerr << "Warning: the counts of queries lack " << Quantity(missing, "node")
              << "; `quadraft queries shapes` says why.\n";
  }
  co_return OkStatus();
}

Task<StatusOr<double>> ClusterSource::ReadQuads(uint64_t quads_max,
                                                rdf::Reader::QuadHandler handler) {
  ClusterClient client(env_, endpoints_);
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json shards,
                         co_await GetJsonPage(client, "/shards", "", seconds(common_.timeout_s)));
  uint64_t quads = 0;
  for (const nlohmann::json& shard : shards) {
    if (shard.contains("quads") && shard["quads"].is_number_unsigned())
      quads += shard["quads"].get<uint64_t>();
  }
  const double share =
      quads <= quads_max ? 1 : static_cast<double>(quads_max) / static_cast<double>(quads);

  const Duration timeout = seconds(std::max(common_.timeout_s, kReadQuadsTimeoutS));
  http::Request request = share < 1 ? SampleRequest(share, timeout) : WholeDatasetRequest();
  const std::unique_ptr<rdf::Reader> reader = rdf::NewReader(rdf::Syntax::kNQuads, {});
  reader->OnQuad(std::move(handler));
  Status parsed;
  DownloadReader download;
  download.take = [&](std::string_view piece) {
    if (parsed.ok()) parsed = reader->Feed(piece);
  };
  QR_CO_RETURN_IF_ERROR(
      co_await Download(env_, endpoints_, std::move(request), timeout, &download));
  QR_CO_RETURN_IF_ERROR(parsed);
  QR_CO_RETURN_IF_ERROR(reader->Finish());
  co_return share;
}

}  // namespace quadraft::cli
