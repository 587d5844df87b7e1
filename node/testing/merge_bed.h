// A client of one site of a mergeable graph, and further sites in a simulated cluster's world.
//
//   MergeBed hub(&cluster), ship = AddLoneSite(cluster, NodeId{51});
//   hub.Create();
//   ship.Join(hub);
//   ship.Write("INSERT DATA", ":a :p 1");
//   ship.Sync();
#ifndef QUADRAFT_NODE_TESTING_MERGE_BED_H_
#define QUADRAFT_NODE_TESTING_MERGE_BED_H_

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_replace.h"
#include "node/testing/privacy_bed.h"

namespace quadraft::node {

inline constexpr std::string_view kStock = "urn:quadraft:merge:stock";

class MergeBed : public PrivacyBed {
 public:
  explicit MergeBed(SimCluster* cluster, NodeId id = NodeId{1}) : PrivacyBed(cluster) { node = id; }

  std::string url() const { return StrCat("http://node", node, ":8000", path_); }
  // Creates a dataset, to which all further requests go.
  int UseNewDataset(const std::string& name) {
    headers.clear();
    const int status = Ask("POST", "/$/datasets?dbName=" + name).status;
    headers.emplace_back("quadraft-dataset", name);
    path_ = "/" + name;
    return status;
  }
  // `more` are further members of the body, each after a comma.
  http::Response Command(std::string_view name, std::string_view more = {}) {
    return Ask("POST", StrCat("/merges/", name), StrCat(R"({"graph": ")", kStock, "\"", more, "}"));
  }
  // The predicate :name has the policy last, and :count has the policy sum.
  int Create() {
    return Command("create", R"(, "last": ["urn:name"], "sum": ["urn:count"])").status;
  }
  int Join(const MergeBed& peer, std::string_view more = {}) {
    return Command("join", StrCat(R"(, "peer": ")", peer.url(), "\"", more)).status;
  }
  // Returns "ok", or the whole answer. `rounds` keeps the answer.
  std::string Sync() {
    const http::Response response = Command("sync");
    rounds = response.body;
    return Field(response, "ok") == "true" ? "ok" : rounds;
  }
  http::Response Write(std::string_view verb, std::string_view triples) {
    return Update(StrCat(verb, " { GRAPH <", kStock, "> { ", triples, " } }"));
  }
  int Add(std::string_view triples) { return Write("INSERT DATA", triples).status; }
  int Remove(std::string_view triples) { return Write("DELETE DATA", triples).status; }
  // Returns the rows as CSV without the header and without "urn:", with a space after each.
  std::string Rows(std::string_view query) {
    const std::string csv =
        Ask("POST", "/query", StrCat("PREFIX : <urn:> PREFIX qr: <urn:quadraft:> ", query),
            {{"content-type", "application/sparql-query"}, {"accept", "text/csv"}})
            .body;
    return absl::StrReplaceAll(csv.substr(csv.find('\n') + 1), {{"\r\n", " "}, {"urn:", ""}});
  }
  std::string Shown() {
    return Rows(StrCat("SELECT ?s ?p ?o { GRAPH <", kStock, "> { ?s ?p ?o } } ORDER BY ?s ?p ?o"));
  }
  // Returns a member of the graph's entry in GET /merges.
  std::string Fact(std::string_view name) {
    http::Response page = Ask("GET", "/merges?digest=true");
    if (page.body.size() > 2) page.body = page.body.substr(1, page.body.rfind(']') - 1);
    return Field(page, name);
  }

  std::string rounds;

 private:
  std::string path_;
};

// Starts a cluster of one node with one shard.
inline MergeBed AddLoneSite(SimCluster& cluster, NodeId id) {
  struct LoneSite : sim::Program {
    LoneSite(Env& env, NodeOptions options)
        : node(env, std::move(options)), started(node.Start()) {}
    Node node;
    Status started;
  };
  const auto start = [id](Env& env) {
    NodeOptions options;
    options.id = id;
    options.voters = {id};
    options.http_address = StrCat("node", id, ":8000");
    options.kv = store::KvOptions::Small();
    return std::make_unique<LoneSite>(env, std::move(options));
  };
  cluster.world().AddProcess(id, StrCat("node", id), start).Start();
  cluster.world().RunFor(seconds(2));
  return MergeBed(&cluster, id);
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_MERGE_BED_H_
