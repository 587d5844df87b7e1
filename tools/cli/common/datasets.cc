#include "tools/cli/common/datasets.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/strings.h"
#include "net/http/percent.h"
#include "node/http/dataset_routing.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/login.h"

namespace quadraft::cli {
namespace {

http::Request WithDatasetForm(http::Request request, std::string form) {
  request.headers.emplace_back("content-type", "application/x-www-form-urlencoded");
  request.body = std::move(form);
  return request;
}

// Returns nullopt unless the URL is that of a node or of a dataset.
std::optional<std::string> DatasetInUrl(const http::Url& url) {
  const auto is_among = [](std::string_view word, std::initializer_list<std::string_view> words) {
    return std::ranges::find(words, word) != words.end();
  };
  std::vector<std::string> path = absl::StrSplit(url.path, '/', absl::SkipEmpty());
  // An empty segment is mostly a variable of a script that was not set.
  if (!url.query.empty() || absl::StrContains(url.path, "//")) return std::nullopt;
  if (path.empty() ||
      (path.size() == 1 && is_among(path[0], {"sparql", "query", "update", "store", "console"})))
    return "";
  const bool is_repository = path[0] == "repositories";
  if (is_repository) path.erase(path.begin());
  if (path.empty() || !CheckDatasetArgument(path[0]).ok() || !node::CheckNameIsFree(path[0]).ok())
    return std::nullopt;
  const std::string rest = absl::StrJoin(path.begin() + 1, path.end(), "/");
  const bool known =
      is_repository
          ? is_among(rest, {"", "statements", "rdf-graphs/service"})
          : is_among(rest, {"", "sparql", "query", "update", "data", "get", "shacl", "store"});
  return known ? std::optional(path[0]) : std::nullopt;
}

}  // namespace

Status CheckDatasetArgument(std::string_view name) { return auth::CheckDatasetName(name); }

StatusOr<std::string> DatasetInEndpoints(std::string_view endpoints) {
  std::optional<std::string> common;
  for (const auto endpoint : absl::StrSplit(Absl(endpoints), ',', absl::SkipEmpty())) {
    QR_ASSIGN_OR_RETURN(const http::Url url, http::ParseUrl(Std(endpoint)));
    const std::optional<std::string> name = DatasetInUrl(url);
    // The fragment of a browser's page may choose a dataset, which must not be ignored.
    if (!name || absl::StrContains(endpoint, "#")) {
      return InvalidArgument("the path or the query of ", endpoint,
                             " is not that of a dataset; write http://HOST:PORT, or add /NAME, "
                             "/NAME/sparql or /repositories/NAME");
    }
    if (common && *common != *name)
      return InvalidArgument("the URLs name different datasets; give all of them the same path");
    common = name;
  }
  return common.value_or("");
}

http::Request DatasetRequest(std::string method, std::string_view name) {
  return {.method = std::move(method),
          .path = StrCat("/$/datasets", name.empty() ? "" : "/", name)};
}

http::Request DatasetCreation(std::string_view name, std::string_view entailment) {
  std::string form = StrCat("dbName=", name);
  if (!entailment.empty()) StrAppend(&form, "&entailment=", http::PercentEncode(entailment));
  return WithDatasetForm(DatasetRequest("POST", ""), std::move(form));
}

http::Request DatasetChange(std::string_view name, std::string_view entailment) {
  return WithDatasetForm(DatasetRequest("PUT", name),
                         StrCat("entailment=", http::PercentEncode(entailment)));
}

Task<Status> CheckSelectedDataset(Env& env, std::string endpoints, Duration timeout) {
  const std::string& name = SelectedDataset();
  if (name.empty()) co_return OkStatus();
  StatusOr<std::vector<std::string>> addresses = ParseEndpoints(endpoints);
  if (!addresses.ok()) co_return OkStatus();
  ClusterClient client(env, *std::move(addresses));
  const auto response = co_await client.Send(DatasetRequest("GET", name), timeout);
  if (response.ok() && response->status == 404) {
    co_return NotFound("there is no dataset ", name,
                       ", or you have no right in it; `quadraft dataset list` shows the datasets");
  }
  co_return response.ok() && response->status == 401 ? ErrorOf(*response) : OkStatus();
}

}  // namespace quadraft::cli
