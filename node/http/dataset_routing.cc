#include "node/http/dataset_routing.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "core/auth/grants.h"
#include "core/auth/principal.h"
#include "core/base/strings.h"
#include "core/rdf/dataset_graph.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kRepositoryPaths = "/repositories/";

std::string_view FirstSegmentOf(std::string_view path) {
  path.remove_prefix(std::min<size_t>(1, path.size()));
  return path.substr(0, path.find('/'));
}

bool IsAmong(std::string_view segment, std::initializer_list<std::string_view> segments) {
  return std::ranges::find(segments, segment) != segments.end();
}

}  // namespace

std::optional<DatasetInPath> FindDatasetInPath(const http::Request& request, const ApiTable& api) {
  std::string_view path = request.path;
  const bool is_repository = path.starts_with(kRepositoryPaths);
  if (is_repository) path.remove_prefix(kRepositoryPaths.size() - 1);
  const std::string_view name = FirstSegmentOf(path);
  const bool is_first = name == rdf::kFirstDataset;
  if ((!is_first && !is_repository && api.IsOwnSegment(name)) || !auth::CheckDatasetName(name).ok())
    return std::nullopt;
  const std::string_view rest = path.substr(1 + name.size());
  if (is_repository) {
    const bool creates_or_drops =
        rest.empty() && (request.method == "PUT" || request.method == "DELETE");
    if (is_first || creates_or_drops) return std::nullopt;
    return DatasetInPath{std::string(name), StrCat(kRepositoryPaths, rdf::kFirstDataset, rest)};
  }
  if (IsAmong(rest, {"", "/sparql", "/query", "/update", "/data", "/get", "/shacl"})) {
    if (is_first) return std::nullopt;
    return DatasetInPath{std::string(name), StrCat("/", rdf::kFirstDataset, rest)};
  }
  const Path* const own = api.Find(rest).path;
  if (own == nullptr ||
      (!IsOfOneDataset(*own) && DatasetScopeOf(*own, request.method) != DatasetScope::kAllOrOne) ||
      IsAmong(FirstSegmentOf(rest), {rdf::kFirstDataset, "repositories"}))
    return std::nullopt;
  return DatasetInPath{std::string(name), std::string(rest)};
}

Status MoveDatasetToHeader(DatasetInPath found, http::Request* request) {
  request->path = std::move(found.path);
  const std::string_view named = http::Find(request->headers, auth::kDatasetHeader);
  if (named.empty()) request->headers.emplace_back(auth::kDatasetHeader, std::move(found.name));
  if (named.empty() || named == found.name) return OkStatus();
  return InvalidArgument("nothing was done: the path names the dataset ", found.name,
                         ", and Quadraft-Dataset names another one");
}

bool IsOfOneDataset(const Path& path) { return path.writes_in == DatasetScope::kOne; }

Status NormalizeDatasetHeader(const Path& path, http::Request* request) {
  const auto is_header = [](const auto& header) { return header.first == auth::kDatasetHeader; };
  const auto found = std::ranges::find_if(request->headers, is_header);
  if (found == request->headers.end()) return OkStatus();
  if (std::ranges::count_if(request->headers, is_header) > 1)
    return InvalidArgument("nothing was done: a request has at most one Quadraft-Dataset");
  QR_RETURN_IF_ERROR(
      Annotate(auth::CheckDatasetName(found->second), "nothing was done: Quadraft-Dataset"));
  const bool is_first = found->second == rdf::kFirstDataset;
  const std::string_view feature = FirstSegmentOf(path.pattern);
  switch (DatasetScopeOf(path, request->method)) {
    case DatasetScope::kCluster:
      if (is_first) break;
      return InvalidArgument(
          "nothing was done: this request changes the whole cluster, and cannot be limited to the "
          "dataset ",
          found->second, "; leave out Quadraft-Dataset");
    case DatasetScope::kIgnored:
      break;
    case DatasetScope::kOne:
      if (is_first) break;
      return OkStatus();
    case DatasetScope::kAll:
      return InvalidArgument("nothing was done: /", feature,
                             " covers all datasets, and Quadraft-Dataset names one; leave that "
                             "header out if you mean all of them");
    case DatasetScope::kAllOrOne:
      // The handler refuses a parameter that comes twice.
      StrAppend(&request->query, request->query.empty() ? "" : "&", "dataset=", found->second);
      break;
  }
  request->headers.erase(found);
  return OkStatus();
}

std::string PathInDataset(const http::Request& request) {
  if (request.by == nullptr || request.by->dataset.empty()) return request.path;
  std::string_view rest = request.path;
  if (!rest.starts_with(kRepositoryPaths)) return StrCat("/", request.by->dataset, rest);
  rest.remove_prefix(kRepositoryPaths.size() + rdf::kFirstDataset.size());
  return StrCat(kRepositoryPaths, request.by->dataset, rest);
}

Status CheckNameIsFree(std::string_view name, const ApiTable& api) {
  if (name == rdf::kFirstDataset || name.empty() || !api.IsOwnSegment(name)) return OkStatus();
  return InvalidArgument("nothing was done: /", name,
                         " is one of the node's own paths; choose another name for the dataset");
}

}  // namespace quadraft::node
