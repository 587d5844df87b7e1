#include "tools/cli/common/datasets.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "core/base/strings.h"
#include "net/http/percent.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/login.h"

namespace quadraft::cli {
namespace {

http::Request WithDatasetForm(http::Request request, std::string form) {
  request.headers.emplace_back("content-type", "application/x-www-form-urlencoded");
  request.body = std::move(form);
  return request;
}

}  // namespace

Status CheckDatasetArgument(std::string_view name) {
  const auto is_allowed = [](char c) {
    return absl::ascii_isalnum(c) || c == '_' || c == '.' || c == '-';
  };
  if (!name.empty() && name.size() <= kDatasetArgumentBytesMax && absl::ascii_isalnum(name[0]) &&
      std::ranges::all_of(name, is_allowed)) {
    return OkStatus();
  }
  return InvalidArgument("the name of a dataset has 1 to ", kDatasetArgumentBytesMax,
                         " letters, digits, '_', '.' and '-', and begins with a letter or a digit");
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
