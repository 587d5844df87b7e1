// quadraft shard: the shards of the dataset, and which one has a subject's quads.
#include <algorithm>
#include <iostream>
#include <map>
#include <nlohmann/json.hpp>

#include "net/http/percent.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

Task<StatusOr<json>> Get(Env& env, std::vector<std::string> endpoints, std::string query,
                         const ShardOptions& options) {
  ClusterClient client(env, std::move(endpoints));
  http::Request request;
  request.method = "GET";
  request.path = "/shards";
  request.query = std::move(query);
  auto response = co_await client.Send(std::move(request), seconds(options.common.timeout_s));
  if (!response.ok()) co_return response.status();
  if (response->status == 404)
    co_return Unimplemented("the node runs a program of before shards: upgrade it");
  QR_CO_RETURN_IF_ERROR(ErrorOf(*response));
  json answer = json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  if (answer.is_discarded()) co_return DataLoss("the answer is not JSON");
  co_return answer;
}

std::string Cell(const json& row, const char* key) {
  const auto found = row.find(key);
  return found == row.end() ? "-" : found->dump();
}

// Of several views of a shard its leader's: only that one knows what the others lack.
Task<int> List(Env& env, std::vector<std::string> endpoints, const ShardOptions& options) {
  std::map<uint64_t, json> shards;
  Status failed;
  for (const std::string& endpoint : endpoints) {
    std::vector<std::string> only(1, endpoint);
    const auto answer = co_await Get(env, std::move(only), std::string(), options);
    if (!answer.ok()) {
      failed = Annotate(answer.status(), endpoint);
      continue;
    }
    for (const json& row : *answer) {
      json& known = shards[row["shard"].get<uint64_t>()];
      if (known.is_null() || row.contains("lag")) known = row;
    }
  }
  if (shards.empty()) co_return Complain(failed);
  if (!failed.ok()) Complain(failed);
  if (options.output == "json") {
    json all = json::array();
    for (const auto& [id, row] : shards) all.push_back(row);
    std::cout << all.dump(2) << "\n";
    co_return failed.ok() ? 0 : 1;
  }
  std::vector<std::vector<std::string>> rows = {
      {"SHARD", "BUCKETS", "EPOCH", "LEADER", "MEMBERS", "QUADS", "BYTES", "LAG", "OPEN", "GROUP"}};
  for (const auto& [id, row] : shards) {
    std::string members;
    for (const json& node : row["members"])
      StrAppend(&members, members.empty() ? "" : ",", node.dump());
    rows.push_back({StrCat(id), StrCat(row["buckets"][0].dump(), "-", row["buckets"][1].dump()),
                    Cell(row, "epoch"), Cell(row, "leader"), members, Cell(row, "quads"),
                    Cell(row, "bytes"), Cell(row, "lag"), Cell(row, "open_transactions"),
                    Cell(row, "group")});
  }
  PrintTable(std::cout, rows);
  co_return failed.ok() ? 0 : 1;
}

Task<int> Explain(Env& env, std::vector<std::string> endpoints, const ShardOptions& options) {
  const auto answer = co_await Get(env, std::move(endpoints),
                                   "subject=" + http::PercentEncode(options.subject), options);
  if (!answer.ok()) co_return Complain(answer.status());
  if (options.output == "json") {
    std::cout << answer->dump(2) << "\n";
  } else {
    std::cout << (*answer)["subject"].get<std::string>() << " has bucket "
              << Cell(*answer, "bucket") << ", which is in shard " << Cell(*answer, "shard")
              << ", led by node " << Cell(*answer, "leader") << "\n";
  }
  co_return 0;
}

}  // namespace

int RunShard(const ShardOptions& options) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  if (options.verb == "list" && !options.subject.empty())
    return Complain(InvalidArgument("shard list takes no subject; shard explain does")), 2;
  if (options.verb == "list")
    return RunFlow(options.common, [&](Env& env) { return List(env, *endpoints, options); });
  if (options.subject.empty())
    return Complain(InvalidArgument("shard explain: of which subject? its IRI is missing")), 2;
  return RunFlow(options.common, [&](Env& env) { return Explain(env, *endpoints, options); });
}

}  // namespace quadraft::cli
