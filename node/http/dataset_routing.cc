#include "node/http/dataset_routing.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "core/auth/grants.h"
#include "core/auth/principal.h"
#include "core/base/strings.h"
#include "core/rdf/dataset_graph.h"
#include "node/auth/access.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kRepositoryPaths = "/repositories/";
// In the paths of other stores, the name of a dataset follows one of these.
constexpr std::string_view kPathsBeforeName[] = {kRepositoryPaths, "/rest/repositories/",
                                                 "/bigdata/namespace/", "/blazegraph/namespace/"};

// Such a path in its three parts. All are empty for any other path.
struct AroundName {
  std::string_view before, name, after;
};

AroundName SplitAtName(std::string_view path) {
  for (const std::string_view before : kPathsBeforeName) {
    if (!path.starts_with(before)) continue;
    const size_t end = std::min(path.find('/', before.size()), path.size());
    return {before, path.substr(before.size(), end - before.size()), path.substr(end)};
  }
  return {};
}

std::string_view FirstSegmentOf(std::string_view path) {
  path.remove_prefix(std::min<size_t>(1, path.size()));
  return path.substr(0, path.find('/'));
}

bool IsAmong(std::string_view segment, std::initializer_list<std::string_view> segments) {
  return std::ranges::find(segments, segment) != segments.end();
}

// Datasets could have the names of Blazegraph's first segments before the node had those paths.
bool IsReservedSegment(std::string_view name, const ApiTable& api) {
  return name != rdf::kFirstDataset && api.IsOwnSegment(name) &&
         !IsAmong(name, {"bigdata", "blazegraph"});
}

std::optional<DatasetInPath> FindInPathOfOtherStore(const AroundName& path,
                                                    std::string_view method) {
  // These requests are about a dataset, and not within one.
  const bool manages = path.before == kRepositoryPaths
                           ? path.after.empty() && (method == "PUT" || method == "DELETE")
                           : path.after.empty();
  if (manages || path.name == rdf::kFirstDataset || !auth::CheckDatasetName(path.name).ok())
    return std::nullopt;
  return DatasetInPath{std::string(path.name), StrCat(path.before, rdf::kFirstDataset, path.after)};
}

}  // namespace

std::optional<DatasetInPath> FindDatasetInPath(const http::Request& request, const ApiTable& api) {
  const std::string_view path = request.path;
  if (const AroundName parts = SplitAtName(path); !parts.before.empty())
    return FindInPathOfOtherStore(parts, request.method);
  const std::string_view name = FirstSegmentOf(path);
  if (IsReservedSegment(name, api) || !auth::CheckDatasetName(name).ok()) return std::nullopt;
  const std::string_view rest = path.substr(1 + name.size());
  if (IsAmong(rest, {"", "/sparql", "/query", "/update", "/data", "/get", "/shacl", "/patch"})) {
    if (name == rdf::kFirstDataset) return std::nullopt;
    const bool is_own_too = api.IsOwnSegment(name) && api.Find(path).path != nullptr;
    return DatasetInPath{std::string(name), StrCat("/", rdf::kFirstDataset, rest), is_own_too};
  }
  const Path* const own = api.Find(rest).path;
  if (own == nullptr ||
      (!IsOfOneDataset(*own) && DatasetScopeOf(*own, request.method) != DatasetScope::kAllOrOne) ||
      IsAmong(FirstSegmentOf(rest), {rdf::kFirstDataset, "repositories"}) ||
      !SplitAtName(own->pattern).before.empty())
    return std::nullopt;
  return DatasetInPath{std::string(name), std::string(rest)};
}

Status CheckDatasetWasFound(std::string_view path) {
  const std::string_view name = SplitAtName(path).name;
  return name.empty() || name == rdf::kFirstDataset ? OkStatus() : NoSuchDataset(name);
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
  const AroundName parts = SplitAtName(request.path);
  if (parts.before.empty()) return StrCat("/", request.by->dataset, request.path);
  return StrCat(parts.before, request.by->dataset, parts.after);
}

Status CheckNameIsFree(std::string_view name, const ApiTable& api) {
  if (name.empty() || !IsReservedSegment(name, api)) return OkStatus();
  return InvalidArgument("nothing was done: /", name,
                         " is one of the node's own paths; choose another name for the dataset");
}

}  // namespace quadraft::node
