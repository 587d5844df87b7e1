#include "node/http/dataset_handler.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/build_info.h"
#include "core/rdf/dataset_graph.h"
#include "nlohmann/json.hpp"
#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/datasets/configuration.h"
#include "node/datasets/datasets.h"
#include "node/http/dataset_routing.h"
#include "node/http/other_stores_handler.h"
#include "node/http/query_handler.h"
#include "node/indexes/indexes.h"
#include "sparql/protocol/errors.h"
#include "sparql/protocol/preconditions.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {
namespace {

using DatasetJson = nlohmann::ordered_json;

bool IsOfGraphDb(const http::Request& request) { return request.path.starts_with("/rest/"); }
bool IsOfRdf4j(const http::Request& request) { return request.path.starts_with("/repositories/"); }

// Returns the name at the end of the path, or an empty one for the path of a list.
std::string DatasetNamedBy(const http::Request& request) {
  const bool has_name = IsOfRdf4j(request) || std::ranges::count(request.path, '/') == 3;
  return has_name ? request.path.substr(request.path.rfind('/') + 1) : std::string();
}

DatasetJson AsFusekiShows(const Datasets::Listed& dataset) {
  DatasetJson services = DatasetJson::array();
  const auto add = [&services](const char* type, const char* description, DatasetJson endpoints) {
    services.push_back({{"srv.type", type},
                        {"srv.description", description},
                        {"srv.endpoints", std::move(endpoints)}});
  };
  add("query", "SPARQL Query", DatasetJson::array({"", "sparql", "query"}));
  add("update", "SPARQL Update", DatasetJson::array({"", "update"}));
  add("gsp-rw", "Graph Store Protocol", DatasetJson::array({"", "data"}));
  add("gsp-r", "Graph Store Protocol (Read)", DatasetJson::array({"get"}));
  add("SHACL", "SHACL Validation", DatasetJson::array({"shacl"}));
  DatasetJson shown = {
      {"ds.name", "/" + dataset.name}, {"ds.state", true}, {"ds.services", std::move(services)}};
  if (!dataset.entailment.empty()) shown["quadraft.entailment"] = dataset.entailment;
  return shown;
}

std::string RepositoryUrl(const http::Request& request, std::string_view name) {
  std::string url = sparql::RequestUrl(request);
  if (url.empty()) return url;
  url.resize(url.size() - request.path.size());
  return StrCat(url, "/repositories/", name);
}

DatasetJson AsGraphDbShows(const Datasets::Listed& dataset, const http::Request& request,
                           Access& access) {
  const std::string url = RepositoryUrl(request, dataset.name);
  DatasetJson parameters = DatasetJson::object();
  if (!dataset.entailment.empty()) {
    parameters["ruleset"] = {
        {"name", "ruleset"},
        {"label", "Ruleset"},
        {"value", dataset.entailment == "none" ? "empty" : dataset.entailment}};
  }
  return {{"id", dataset.name},
          {"title", ""},
          {"uri", url},
          {"externalUrl", url},
          {"local", true},
          {"type", "graphdb"},
          {"sesameType", "graphdb:SailRepository"},
          {"location", ""},
          {"readable", access.Check(dataset.by, auth::kReadData).ok()},
          {"writable", access.Check(dataset.by, auth::kWriteData).ok()},
          {"state", "RUNNING"},
          {"params", std::move(parameters)}};
}

}  // namespace

void DatasetHandler::DatasetsPage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(std::move(request), std::move(writer)));
}

void DatasetHandler::Ping(http::Request, http::ResponseWriter writer) {
  const auto unix_s = static_cast<uint64_t>(parts_.env.clock().WallNow().unix_us / 1'000'000);
  SendResponse(writer, TextResponse(200, auth::UtcText(unix_s) + "\n"));
}

void DatasetHandler::Rdf4jRepository(http::Request request, http::ResponseWriter writer) {
  // Released programs answer this request with 405.
  if (request.method == "DELETE" && DatasetNamedBy(request) == rdf::kFirstDataset) {
    const Status refusal = sparql::MethodNotAllowed("DELETE", "GET, HEAD, POST, OPTIONS");
    return RespondError(writer, sparql::WithAdvice(refusal, "To empty ds, send DROP ALL."),
                        AcceptOf(request));
  }
  if (request.method == "PUT" || request.method == "DELETE")
    return DatasetsPage(std::move(request), std::move(writer));
  parts_.other_stores.Rdf4jRepository(std::move(request), std::move(writer));
}

Task<void> DatasetHandler::Serve(http::Request request, http::ResponseWriter writer) {
  const bool reads = request.method == "GET" || request.method == "HEAD";
  std::string name = DatasetNamedBy(request);
  Task<StatusOr<http::Response>> answer =
      reads ? Show(request, std::move(name)) : Change(request, std::move(name));
  StatusOr<http::Response> response = co_await std::move(answer);
  if (response.ok()) co_return SendResponse(writer, *std::move(response));
  Status error = response.status();
  // RDF4J's client goes by these words.
  if (absl::IsAlreadyExists(error) && IsOfRdf4j(request))
    error = AlreadyExists("REPOSITORY EXISTS: ", error.message());
  writer.notes().reason = Message(error);
  RespondError(writer, error, AcceptOf(request));
}

Task<StatusOr<http::Response>> DatasetHandler::Show(const http::Request& request,
                                                    std::string name) {
  if (!name.empty()) QR_CO_RETURN_IF_ERROR(auth::CheckDatasetName(name));
  QR_CO_ASSIGN_OR_RETURN(const std::vector<Datasets::Listed> datasets,
                         co_await parts_.datasets.List(request.by, name));
  DatasetJson page = DatasetJson::array();
  for (const Datasets::Listed& one : datasets) {
    page.push_back(IsOfGraphDb(request) ? AsGraphDbShows(one, request, parts_.access)
                                        : AsFusekiShows(one));
  }
  if (!name.empty() && page.empty()) co_return NoSuchDataset(name);
  if (!name.empty()) {
    page = DatasetJson(page.front());
  } else if (!IsOfGraphDb(request)) {
    DatasetJson server = DatasetJson::object();
    if (request.path == "/$/server") {
      server["version"] = ThisBuild().version;
      server["uptime"] = (parts_.env.clock().Now() - started_) / seconds(1);
    }
    server["datasets"] = std::move(page);
    page = std::move(server);
  }
  co_return TextResponse(200,
                         page.dump(-1, ' ', false, DatasetJson::error_handler_t::replace) + "\n",
                         "application/json");
}

Task<StatusOr<http::Response>> DatasetHandler::Change(const http::Request& request,
                                                      std::string name) {
  if (const std::string_view header = sparql::FirstPrecondition(request); !header.empty())
    co_return FailedPrecondition("nothing was done: ", header, " means nothing here; leave it out");
  // An unknown parameter, such as dry-run, is an error for a drop too.
  QR_CO_ASSIGN_OR_RETURN(DatasetConfiguration wanted,
                         ParseDatasetConfiguration(http::Find(request.headers, "content-type"),
                                                   request.body, request.query));
  if (!name.empty() && !wanted.name.empty() && name != wanted.name)
    co_return InvalidArgument("nothing was done: the path and the configuration name two datasets");
  if (!name.empty()) wanted.name = name;
  if (wanted.name.empty())
    co_return InvalidArgument("nothing was done: the dataset has no name; give one as dbName");
  const bool creates = request.method == "POST" ||
                       (request.method == "PUT" && (IsOfRdf4j(request) || IsOfGraphDb(request)));
  if (creates) {
    QR_CO_RETURN_IF_ERROR(co_await Create(request, std::move(wanted)));
  } else if (request.method == "PUT") {
    QR_CO_RETURN_IF_ERROR(co_await parts_.datasets.SetEntailment(name, wanted.entailment));
  } else {
    QR_CO_RETURN_IF_ERROR(co_await parts_.datasets.Drop(name));
  }
  if (IsOfRdf4j(request)) co_return http::Response{.status = 204};
  co_return http::Response{.status = creates && IsOfGraphDb(request) ? 201 : 200};
}

Task<Status> DatasetHandler::Create(const http::Request& request, DatasetConfiguration wanted) {
  QR_CO_RETURN_IF_ERROR(CheckNameIsFree(wanted.name));
  QR_CO_RETURN_IF_ERROR(co_await parts_.datasets.Create(wanted.name, wanted.entailment));
  if (!wanted.text_index) co_return OkStatus();
  IndexRequest index;
  index.definition.name = "text";
  const StatusOr<Indexes::Created> created = co_await parts_.indexes.Create(
      std::move(index), Duration(0), /*dry_run=*/false, InDataset(request.by, wanted.name));
  co_return Annotate(created.status(), "the dataset was created, but its text index was not");
}

void DatasetHandler::Rdf4jRepositories(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(ListRepositories(std::move(request), std::move(writer)));
}

// The list is the answer to a query, so that it comes in whatever form a client asks for.
Task<void> DatasetHandler::ListRepositories(http::Request request, http::ResponseWriter writer) {
  const StatusOr<std::vector<Datasets::Listed>> all = co_await parts_.datasets.List(request.by);
  if (!all.ok()) co_return RespondError(writer, all.status(), AcceptOf(request));
  sparql::ProtocolRequest query;
  query.accept = AcceptOf(request);
  query.by = request.by;
  query.dialect.vendor = sparql::Vendor::kRdf4j;
  query.options.coding = http::NegotiateCoding(request.headers);
  query.options.entailment = sparql::Entailment::kSimple;
  std::string rows;
  for (const Datasets::Listed& one : *all) {
    if (!parts_.access.Check(one.by, auth::kReadData).ok()) continue;
    // The query needs the right to read in some dataset.
    if (rows.empty()) query.by = one.by;
    const std::string url = RepositoryUrl(request, one.name);
    StrAppend(&rows, "(", url.empty() ? "UNDEF" : StrCat("<", url, ">"), " \"", one.name,
              "\" \"QuadRaft\" true ",
              parts_.access.Check(one.by, auth::kWriteData).ok() ? "true" : "false", ") ");
  }
  constexpr std::string_view kColumns = "?uri ?id ?title ?readable ?writable";
  query.text = StrCat("SELECT ", kColumns, " { VALUES (", kColumns, ") { ", rows, "} }");
  parts_.query_handler.Query(std::move(query), {}, request.method == "HEAD", std::move(writer));
}

}  // namespace quadraft::node
