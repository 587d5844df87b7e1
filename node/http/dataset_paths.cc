// The paths that create, list and drop datasets, and their description.
#include "node/http/api_parts.h"
#include "node/http/dataset_handler.h"

namespace quadraft::node {
namespace {

// clang-format off
constexpr Path kDatasetPaths[] = {
    Path("/$/datasets", auth::kSee, auth::kAdmin, "Lists and creates datasets, as Fuseki does.",
         {OnGet("Lists the datasets in which the caller has a right.").Returns("FusekiDatasets")
              .See("datasets.md"),
          OnPost("Creates a dataset.").Takes("DatasetConfiguration")
              .Returns("DatasetChanged 400 422 @commit").See("datasets.md")})
        .In(DatasetScope::kIgnored).StreamedBy<&DatasetHandler::DatasetsPage>(),
    Path("/$/datasets/NAME", auth::kSee, auth::kAdmin, "Shows, changes or drops a dataset.",
         {OnGet("Describes a dataset.").Returns("FusekiDataset 400 404").See("datasets.md"),
          OnPut("Sets the entailment of a dataset.").Takes("DatasetConfiguration")
              .Returns("DatasetChanged 400 404 @commit").See("datasets.md"),
          OnDelete("Drops a dataset with all of its data.")
              .Returns("DatasetChanged 400 404 @commit").See("datasets.md")})
        .In(DatasetScope::kIgnored).StreamedBy<&DatasetHandler::DatasetsPage>(),
    Path("/$/ping", auth::kOpen, "Returns the node's time, as Fuseki does.",
         {OnGet().Returns("Text")}).StreamedBy<&DatasetHandler::Ping>(),
    Path("/$/server", auth::kSee, "Returns the node's version and the datasets, as Fuseki does.",
         {OnGet().Returns("FusekiDatasets")}).StreamedBy<&DatasetHandler::DatasetsPage>(),
    Path("/rest/repositories", auth::kSee, auth::kAdmin,
         "Lists and creates datasets, as GraphDB does.",
         {OnGet("Lists the datasets in which the caller has a right.")
              .Returns("GraphDbRepositories").See("datasets.md"),
          OnPost("Creates a dataset.").Takes("DatasetConfiguration")
              .Returns("DatasetCreated 400 422 @commit").See("datasets.md")})
        .In(DatasetScope::kIgnored).StreamedBy<&DatasetHandler::DatasetsPage>(),
    Path("/rest/repositories/ID", auth::kSee, auth::kAdmin,
         "Shows, creates or drops a dataset, as GraphDB does.",
         {OnGet("Describes a dataset.").Returns("GraphDbRepository 400 404").See("datasets.md"),
          OnPut("Creates a dataset.").Takes("DatasetConfiguration")
              .Returns("DatasetCreated 400 422 @commit").See("datasets.md"),
          OnDelete("Drops a dataset with all of its data.")
              .Returns("DatasetChanged 400 404 @commit").See("datasets.md")})
        .In(DatasetScope::kIgnored).StreamedBy<&DatasetHandler::DatasetsPage>(),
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

constexpr openapi::Placeholder kDatasetPlaceholders[] = {{"datasets", "The name of the dataset."}};

}  // namespace

ApiPart DatasetApi() {
  return {.paths = kDatasetPaths,
          .parameters = kDatasetParameters,
          .bodies = kDatasetBodies,
          .responses = kDatasetResponses,
          .schemas = kDatasetSchemas,
          .placeholders = kDatasetPlaceholders};
}

}  // namespace quadraft::node
