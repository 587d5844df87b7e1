#include "node/http/system_graph.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <vector>

#include "absl/strings/ascii.h"
#include "node/http/settings_page.h"
#include "node/query/system_graph_name.h"
#include "node/update/mergeable_graphs.h"
#include "sparql/algebra/walk.h"
#include "sparql/federation/virtual_graph.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kSystemPrefix = "urn:quadraft:";

rdf::Term SystemIri(std::string_view name) { return rdf::Term::Iri(StrCat(kSystemPrefix, name)); }

bool IsComputedGraph(const rdf::Term& graph) {
  return graph.is_iri() && (graph.value == kSystemGraph || graph.value == kConflictsGraph);
}

// Every query takes this walk. It avoids AnyPattern, which lists each node's expressions twice.
struct AsksCluster {
  bool operator()(const sparql::Expression* expression) const {
    return expression->function.starts_with(kSystemPrefix) || (*this)(expression->pattern) ||
           std::ranges::any_of(expression->args, *this);
  }
  bool operator()(const sparql::Pattern* pattern) const {
    const auto* const name = std::get_if<rdf::Term>(&pattern->graph);
    return (pattern->kind == sparql::PatternKind::kGraph && name != nullptr &&
            IsComputedGraph(*name)) ||
           std::ranges::any_of(pattern->children, *this) ||
           std::ranges::any_of(sparql::ExpressionsOf(*pattern), *this);
  }
  template <typename Part>
  bool operator()(const std::unique_ptr<Part>& part) const {
    return part != nullptr && (*this)(part.get());
  }
};

// Turns the JSON of the pages into triples.
class SystemTriples {
 public:
  // Numbers of quads and bytes tell of hidden graphs, and are left out unless `reads_all` is set.
  explicit SystemTriples(bool reads_all) : reads_all_(reads_all) {}

  const std::vector<rdf::Quad>& quads() const { return quads_; }

  // `placed` is the page /nodes. Where both pages have a member, that of /cluster counts.
  void AddCluster(nlohmann::json page, const nlohmann::json& placed,
                  const std::string& partitioner) {
    if (!page.is_object()) return;
    std::map<uint64_t, nlohmann::json> placements;
    if (placed.contains("nodes")) {
      for (const nlohmann::json& row : placed["nodes"])
        placements[row.value("node", uint64_t{0})] = row;
    }
    for (nlohmann::json& row : page["nodes"]) {
      const auto placement = placements.find(row.value("node", uint64_t{0}));
      if (placement != placements.end())
        row.insert(placement->second.cbegin(), placement->second.cend());
    }
    AddRows(page["nodes"], "Node", "node");
    page.erase("nodes");
    page.erase("node");
    page["partitioner"] = partitioner;
    AddResource(SystemIri("cluster"), "Cluster", page);
  }

  // Each row becomes a resource that is named after its type and its member `key`.
  void AddRows(const nlohmann::json& rows, const std::string& type, const char* key) {
    for (const nlohmann::json& row : rows) {
      if (row.contains(key))
        AddResource(SystemIri(StrCat(absl::AsciiStrToLower(type), ":", LiteralOf(row[key]).value)),
                    type, row);
    }
  }

 private:
  static rdf::Term LiteralOf(const nlohmann::json& value) {
    if (value.is_string()) return rdf::Term::Literal(value.get<std::string>());
    if (value.is_boolean()) return rdf::Term::Literal(value.dump(), rdf::kXsdBoolean);
    return rdf::Term::Literal(value.dump(),
                              value.is_number_integer() ? rdf::kXsdInteger : rdf::kXsdDouble);
  }

  void AddResource(const rdf::Term& subject, std::string_view type, const nlohmann::json& row) {
    if (!type.empty())
      quads_.push_back({subject, rdf::Term::Iri(rdf::kRdfType), SystemIri(type), {}});
    for (const auto& [name, value] : row.items()) AddProperty(subject, name, value, name);
  }

  // A nested object is named after its parent and `place`.
  void AddProperty(const rdf::Term& subject, const std::string& name, const nlohmann::json& value,
                   const std::string& place) {
    if (value.is_null() || (!reads_all_ && (name == "quads" || name == "bytes"))) return;
    if (name == "buckets" && value.is_array() && value.size() == 2) {
      AddProperty(subject, "first_bucket", value[0], place);
      AddProperty(subject, "last_bucket", value[1], place);
    } else if (value.is_array()) {
      for (size_t i = 0; i < value.size(); ++i)
        AddProperty(subject, name, value[i], StrCat(place, ":", i + 1));
    } else if (value.is_object()) {
      const rdf::Term part = rdf::Term::Iri(StrCat(subject.value, ":", place));
      quads_.push_back({subject, SystemIri(name), part, {}});
      AddResource(part, {}, value);
    } else {
      const bool is_node = name == "leader" || name == "members" || name == "voters" ||
                           name == "from" || name == "to";
      quads_.push_back({subject,
                        SystemIri(name),
                        is_node ? SystemIri("node:" + LiteralOf(value).value) : LiteralOf(value),
                        {}});
    }
  }

  const bool reads_all_;
  std::vector<rdf::Quad> quads_;
};

// What a worker needs to answer the patterns of the system graph, and what it leaves.
struct SystemGraphJob {
  Status Run() {
    const auto parse = [](const std::string& page) {
      return nlohmann::json::parse(page, nullptr, /*allow_exceptions=*/false);
    };
    SystemTriples triples(reads_all);
    triples.AddCluster(parse(cluster), parse(nodes), partitioner);
    triples.AddRows(parse(shards), "Shard", "shard");
    triples.AddRows(parse(settings), "Setting", "name");
    QR_ASSIGN_OR_RETURN(view, sparql::ViewOfTriples(triples.quads()));
    QR_ASSIGN_OR_RETURN(const bool suffices,
                        sparql::AnswerVirtualGraph(kSystemGraph, view, limits, query.get()));
    if (!suffices) view = nullptr;
    return OkStatus();
  }

  std::string cluster = "[]", nodes = "[]", shards = "[]", settings = "[]", partitioner;
  bool reads_all = false;
  sparql::QueryLimits limits;
  std::shared_ptr<sparql::Query> query;
  // This is null if the query also reads the store.
  std::shared_ptr<const store::ReadView> view;
  Status status;
};

// In any other dataset, the name of the graph of conflicts is an ordinary one.
bool DatasetHasMergeableGraphs(const Shards& shards, Access& access, const PrincipalPtr& by) {
  const StatusOr<std::string> id = access.DatasetIdOf(by);
  MergeableGraphs graphs(shards.system().state().records());
  const auto is_in_it = [&id](const auto& one) { return one.second->name.dataset == *id; };
  return id.ok() && std::ranges::any_of(graphs.All(), is_in_it);
}

}  // namespace

bool SystemGraph::Concerns(const sparql::Query& query) {
  return std::ranges::any_of(query.dataset.default_graphs, IsComputedGraph) ||
         AsksCluster()(query.pattern);
}

std::shared_ptr<const sparql::PlaceOfSubject> SystemGraph::Places() const {
  const Shards& shards = parts_.shards;
  std::vector<sparql::SubjectPlace> places(shards.size());
  for (size_t i = 0; i < places.size(); ++i) {
    places[i].shard = shards.part(i).id.value();
    places[i].nodes = NodesHolding(shards, parts_.replicas, i);
  }
  return std::make_shared<const sparql::PlaceOfSubject>(
      [map = shards.map(), places = std::move(places)](const rdf::Term& term) {
        const uint32_t bucket = term.is_triple() ? map.partitioner().BucketOf(
                                                       term.Parts().subject, term.Parts().predicate)
                                                 : map.BucketOf(term);
        sparql::SubjectPlace place = places[map.OfBucket(bucket)];
        place.bucket = bucket;
        return place;
      });
}

Task<Status> SystemGraph::AnswerConflicts(std::shared_ptr<sparql::Query> query,
                                          QueryRequest* request) const {
  using View = StatusOr<std::shared_ptr<const store::ReadView>>;
  request->learns = false;
  QR_CO_ASSIGN_OR_RETURN(std::vector<rdf::Quad> triples,
                         co_await parts_.conflict_triples(request->by, request->deadline));
  sparql::QueryLimits limits = parts_.resources.Limits(parts_.env, request->deadline);
  Narrow(parts_.resources.access->LimitsOf(request->by), parts_.env.clock(), &limits);
  const auto view = std::make_shared<View>();
  Closure work = [view, query, limits, triples = std::move(triples)] {
    *view = sparql::ViewOfTriples(triples);
    if (!view->ok()) return;
    const StatusOr<bool> suffices =
        sparql::AnswerVirtualGraph(kConflictsGraph, **view, limits, query.get());
    if (!suffices.ok()) *view = suffices.status();
    if (suffices.ok() && !*suffices) *view = nullptr;
  };
  co_await RunOffloaded(parts_.env.executor(), std::move(work));
  QR_CO_ASSIGN_OR_RETURN(request->view, std::move(*view));
  co_return OkStatus();
}

Task<Status> SystemGraph::Prepare(std::shared_ptr<sparql::Query> query,
                                  QueryRequest* request) const {
  if (parts_.shards.awaits_directory())
    co_return Unavailable("this node does not know yet where the shards lie; retry");
  if (parts_.has_mergeable_graphs != nullptr && parts_.has_mergeable_graphs() &&
      sparql::NamesGraph(query->pattern.get(), query->dataset, kConflictsGraph) &&
      DatasetHasMergeableGraphs(parts_.shards, *parts_.resources.access, request->by))
    QR_CO_RETURN_IF_ERROR(co_await AnswerConflicts(query, request));
  // Only `ds` describes the cluster.
  if (request->by != nullptr && !request->by->dataset.empty()) co_return OkStatus();
  request->places = Places();
  if (!sparql::NamesGraph(query->pattern.get(), query->dataset, kSystemGraph)) co_return OkStatus();
  Access& access = *parts_.resources.access;
  const PrincipalPtr by = request->by;
  request->learns = false;
  const auto job = std::make_shared<SystemGraphJob>();
  // Like any other graph, it is empty for a user who may not read it.
  if (by == nullptr || access.RightsOf(*by)->graphs.Judge(auth::kRead, kSystemGraph).allowed) {
    job->cluster = co_await parts_.cluster_page(by);
    job->partitioner = parts_.shards.partitioner().plan().name();
    // Only the leader has this page, and the graph must also be readable without a quorum.
    if (KnowsDirectoryLeader(parts_.shards, parts_.replicas)) {
      const StatusOr<std::string> nodes = co_await parts_.nodes_page();
      if (nodes.ok()) job->nodes = *nodes;
    }
    job->shards = co_await parts_.shards_page();
    if (access.Check(by, auth::kOperate).ok())
      job->settings = SettingsJson(parts_.resources.rules->InForce());
  }
  job->reads_all = access.CheckReadsAll(by).ok();
  job->limits = parts_.resources.Limits(parts_.env, request->deadline);
  Narrow(access.LimitsOf(by), parts_.env.clock(), &job->limits);
  job->query = std::move(query);
  Closure work = [job] { job->status = job->Run(); };
  co_await RunOffloaded(parts_.env.executor(), std::move(work));
  request->view = job->view;
  co_return job->status;
}

}  // namespace quadraft::node
