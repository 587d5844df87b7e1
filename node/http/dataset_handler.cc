// The paths at which the clients of Fuseki, RDF4J and GraphDB create, list and drop datasets
// (docs/datasets.md).
#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/build_info.h"
#include "core/rdf/dataset_graph.h"
#include "node/datasets/configuration.h"
#include "node/datasets/datasets.h"
#include "node/http/dataset_routing.h"
#include "node/http/handlers.h"
#include "node/http/query_handler.h"
#include "node/indexes/indexes.h"
#include "sparql/protocol/preconditions.h"

namespace quadraft::node {
namespace {

bool IsOfGraphDb(const http::Request& request) { return request.path.starts_with("/rest/"); }
bool IsOfRdf4j(const http::Request& request) { return request.path.starts_with("/repositories/"); }

// Returns the name at the end of the path, or an empty one for the path of a list.
std::string DatasetNamedBy(const http::Request& request) {
  const bool has_name = IsOfRdf4j(request) || std::ranges::count(request.path, '/') == 3;
  return has_name ? request.path.substr(request.path.rfind('/') + 1) : std::string();
}

Json AsFusekiShows(const Datasets::Listed& dataset) {
  Json services = Json::array();
  const auto add = [&services](const char* type, const char* description, Json endpoints) {
    services.push_back({{"srv.type", type},
                        {"srv.description", description},
                        {"srv.endpoints", std::move(endpoints)}});
  };
  add("query", "SPARQL Query", Json::array({"", "sparql", "query"}));
  add("update", "SPARQL Update", Json::array({"", "update"}));
  add("gsp-rw", "Graph Store Protocol", Json::array({"", "data"}));
  add("gsp-r", "Graph Store Protocol (Read)", Json::array({"get"}));
  add("SHACL", "SHACL Validation", Json::array({"shacl"}));
  Json shown = {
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

Json AsGraphDbShows(const Datasets::Listed& dataset, const http::Request& request, Access& access) {
  const std::string url = RepositoryUrl(request, dataset.name);
  Json parameters = Json::object();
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

HttpAnswer PingAsFuseki(const Call& call) {
  co_return TextResponse(200,
                         auth::UtcText(call.Get<Front>().WallNow().unix_us / 1'000'000) + "\n");
}

HttpAnswer ShowDatasets(const Call& call) {
  const http::Request& request = call.request;
  const std::string name = DatasetNamedBy(request);
  if (!name.empty()) QR_CO_RETURN_IF_ERROR(auth::CheckDatasetName(name));
  QR_CO_ASSIGN_OR_RETURN(const std::vector<Datasets::Listed> datasets,
                         co_await call.Get<Datasets>().List(request.by, name));
  Json page = Json::array();
  for (const Datasets::Listed& one : datasets) {
    page.push_back(IsOfGraphDb(request) ? AsGraphDbShows(one, request, call.node.access)
                                        : AsFusekiShows(one));
  }
  if (!name.empty() && page.empty()) co_return NoSuchDataset(name);
  if (!name.empty()) {
    page = Json(page.front());
  } else if (!IsOfGraphDb(request)) {
    Json server = Json::object();
    if (request.path == "/$/server") {
      server["version"] = ThisBuild().version;
      server["uptime"] = (call.Now() - call.Get<Front>().started) / seconds(1);
    }
    server["datasets"] = std::move(page);
    page = std::move(server);
  }
  co_return JsonTextResponse(page.dump(-1, ' ', false, Json::error_handler_t::replace));
}

StatusOr<DatasetConfiguration> WantedDataset(const http::Request& request) {
  const std::string name = DatasetNamedBy(request);
  if (const std::string_view header = sparql::FirstPrecondition(request); !header.empty())
    return FailedPrecondition("nothing was done: ", header, " means nothing here; leave it out");
  // An unknown parameter, such as dry-run, is an error for a drop too.
  QR_ASSIGN_OR_RETURN(DatasetConfiguration wanted,
                      ParseDatasetConfiguration(http::Find(request.headers, "content-type"),
                                                request.body, request.query));
  if (!name.empty() && !wanted.name.empty() && name != wanted.name)
    return InvalidArgument("nothing was done: the path and the configuration name two datasets");
  if (!name.empty()) wanted.name = name;
  if (wanted.name.empty())
    return InvalidArgument("nothing was done: the dataset has no name; give one as dbName");
  return wanted;
}

HttpAnswer CreateDataset(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const DatasetConfiguration wanted, WantedDataset(call.request));
  QR_CO_RETURN_IF_ERROR(CheckNameIsFree(wanted.name, call.node.api));
  QR_CO_RETURN_IF_ERROR(co_await call.Get<Datasets>().Create(wanted.name, wanted.entailment));
  if (wanted.text_index) {
    IndexRequest index;
    index.definition.name = "text";
    const StatusOr<Indexes::Created> created = co_await call.Get<Indexes>().Create(
        std::move(index), Duration(0), /*dry_run=*/false, InDataset(call.by(), wanted.name));
    QR_CO_RETURN_IF_ERROR(
        Annotate(created.status(), "the dataset was created, but its text index was not"));
  }
  co_return http::Response{.status = IsOfGraphDb(call.request) ? 201 : 200};
}

HttpAnswer SetDatasetEntailment(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const DatasetConfiguration wanted, WantedDataset(call.request));
  QR_CO_RETURN_IF_ERROR(
      co_await call.Get<Datasets>().SetEntailment(wanted.name, wanted.entailment));
  co_return http::Response();
}

HttpAnswer DropDataset(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const DatasetConfiguration wanted, WantedDataset(call.request));
  QR_CO_RETURN_IF_ERROR(co_await call.Get<Datasets>().Drop(wanted.name));
  co_return http::Response();
}

// clang-format off
constexpr Path kDatasetPaths[] = {
    Spec("/$/datasets", auth::kSee, auth::kAdmin, "Lists and creates datasets, as Fuseki does.",
         {OnGet(ShowDatasets, "Lists the datasets in which the caller has a right.")
              .Returns("FusekiDatasets").See("datasets.md"),
          OnPost(CreateDataset, "Creates a dataset.").Takes("DatasetConfiguration")
              .Returns("DatasetChanged 400 422 @commit").See("datasets.md")}),
    Spec("/$/datasets/NAME", auth::kSee, auth::kAdmin, "Shows, changes or drops a dataset.",
         {OnGet(ShowDatasets, "Describes a dataset.").Returns("FusekiDataset 400 404")
              .See("datasets.md"),
          OnPut(SetDatasetEntailment, "Sets the entailment of a dataset.")
              .Takes("DatasetConfiguration").Returns("DatasetChanged 400 404 @commit")
              .See("datasets.md"),
          OnDelete(DropDataset, "Drops a dataset with all of its data.")
              .Returns("DatasetChanged 400 404 @commit").See("datasets.md")}),
    Spec("/$/ping", auth::kOpen, "Returns the node's time, as Fuseki does.",
         {OnGet(PingAsFuseki).Returns("Text")}),
    Spec("/$/server", auth::kSee, "Returns the node's version and the datasets, as Fuseki does.",
         {OnGet(ShowDatasets).Returns("FusekiDatasets")}),
    Spec("/rest/repositories", auth::kSee, auth::kAdmin,
         "Lists and creates datasets, as GraphDB does.",
         {OnGet(ShowDatasets, "Lists the datasets in which the caller has a right.")
              .Returns("GraphDbRepositories").See("datasets.md"),
          OnPost(CreateDataset, "Creates a dataset.").Takes("DatasetConfiguration")
              .Returns("DatasetCreated 400 422 @commit").See("datasets.md")}),
    Spec("/rest/repositories/ID", auth::kSee, auth::kAdmin,
         "Shows, creates or drops a dataset, as GraphDB does.",
         {OnGet(ShowDatasets, "Describes a dataset.").Returns("GraphDbRepository 400 404")
              .See("datasets.md"),
          OnPut(CreateDataset, "Creates a dataset.").Takes("DatasetConfiguration")
              .Returns("DatasetCreated 400 422 @commit").See("datasets.md"),
          OnDelete(DropDataset, "Drops a dataset with all of its data.")
              .Returns("DatasetChanged 400 404 @commit").See("datasets.md")}),
};
// clang-format on

constexpr openapi::Parameter kDatasetParameters[] = {
    {"Quadraft-Dataset", "header", "string",
     "The name of the dataset. The default is `ds`. The name may also stand before the path, or "
     "in the place of its `ds`."},
};

constexpr openapi::RequestBody kDatasetBodies[] = {
    {"DatasetConfiguration",
     "The body is a form with `dbName` and `entailment`, or a configuration of Fuseki, RDF4J or "
     "GraphDB. Only the name, the rule set and the text index are used.",
     "application/x-www-form-urlencoded application/json multipart/form-data @rdf"},
};

constexpr openapi::Response kDatasetResponses[] = {
    {"DatasetChanged", 200, "The dataset has been created, changed or dropped."},
    {"DatasetCreated", 201, "The dataset has been created."},
    {"FusekiDatasets", 200, "The body lists the datasets.", "application/json=FusekiServer"},
    {"FusekiDataset", 200, "The body describes the dataset.", "application/json=FusekiDataset"},
    {"GraphDbRepositories", 200, "The body lists the datasets.",
     "application/json=GraphDbRepository[]"},
    {"GraphDbRepository", 200, "The body describes the dataset.",
     "application/json=GraphDbRepository"},
};

constexpr openapi::Schema kDatasetSchemas[] = {
    {"FusekiServer",
     "The datasets. Only `/$/server` has the version and the seconds since the start.",
     "version?:string uptime?:integer datasets:FusekiDataset[]"},
    {"FusekiDataset",
     "A dataset, whose name begins with a slash. Without an entailment it follows the setting.",
     "ds.name:string ds.state:boolean ds.services:FusekiService[] quadraft.entailment?:string"},
    {"FusekiService", "A protocol, and the paths below the dataset's at which it is served.",
     "srv.type:string srv.description:string srv.endpoints:string[]"},
    {"GraphDbRepository", "A dataset, with what the caller may do in it.",
     "id:string title:string uri:string externalUrl:string local:boolean type:string "
     "sesameType:string location:string readable:boolean writable:boolean state:string "
     "params:GraphDbParameters"},
    {"GraphDbParameters", "The rule set of a dataset that does not follow the setting.",
     "ruleset?:GraphDbParameter"},
    {"GraphDbParameter", "A parameter with its value.", "name:string label:string value:string"},
};

constexpr openapi::Placeholder kDatasetPlaceholders[] = {
    openapi::Verbatim("datasets", "The name of the dataset.")};

}  // namespace

ApiPart DatasetApi() {
  return {.paths = kDatasetPaths,
          .parameters = kDatasetParameters,
          .bodies = kDatasetBodies,
          .responses = kDatasetResponses,
          .schemas = kDatasetSchemas,
          .placeholders = kDatasetPlaceholders,
          .scope = DatasetScope::kIgnored,
          .rules = &kUndecoded};
}

HttpAnswer CreateRdf4jRepository(const Call& call) {
  const Status done = (co_await CreateDataset(call)).status();
  // RDF4J's client goes by these words.
  if (absl::IsAlreadyExists(done)) co_return AlreadyExists("REPOSITORY EXISTS: ", done.message());
  co_return NoContent(done);
}

HttpAnswer DropRdf4jRepository(const Call& call) {
  if (DatasetNamedBy(call.request) != rdf::kFirstDataset)
    co_return NoContent((co_await DropDataset(call)).status());
  // Released programs answer this request with 405.
  co_return sparql::WithAdvice(sparql::MethodNotAllowed("DELETE", "GET, HEAD, POST, OPTIONS"),
                               "To empty ds, send DROP ALL.");
}

HttpAnswer ListRdf4jRepositories(const Call& call) {
  const http::Request& request = call.request;
  QR_CO_ASSIGN_OR_RETURN(const auto all, co_await call.Get<Datasets>().List(request.by));
  sparql::ProtocolRequest query = Rdf4jRead(request);
  query.options.entailment = sparql::Entailment::kSimple;
  std::string rows;
  for (const Datasets::Listed& one : all) {
    if (!call.node.access.Check(one.by, auth::kReadData).ok()) continue;
    // The query needs the right to read in some dataset.
    if (rows.empty()) query.by = one.by;
    const std::string url = RepositoryUrl(request, one.name);
    StrAppend(&rows, "(", url.empty() ? "UNDEF" : StrCat("<", url, ">"), " \"", one.name,
              "\" \"QuadRaft\" true ",
              call.node.access.Check(one.by, auth::kWriteData).ok() ? "true" : "false", ") ");
  }
  constexpr std::string_view kColumns = "?uri ?id ?title ?readable ?writable";
  query.text = StrCat("SELECT ", kColumns, " { VALUES (", kColumns, ") { ", rows, "} }");
  co_return StreamRdf4jList(call, std::move(query));
}

}  // namespace quadraft::node
