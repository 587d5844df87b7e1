// What the admin of `everything` does, and the checks at the end of a run. The model learns the
// effects from the log, so these operations need not know their outcomes.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/rdf/dataset_state.h"
#include "core/rdf/syntax.h"
#include "net/http/percent.h"
#include "node/cluster/cluster_metadata.h"
#include "sim/everything/workload.h"
#include "sim/workloads/rights_workload.h"

namespace quadraft::sim::everything {

Task<Workload::Answer> Workload::AsAdmin(Client& client, std::string method, std::string target,
                                         std::string body, bool may_await_upgrade) {
  const Caller admin;
  // A cluster writes its first record only once its leader knows that every member can read it.
  const bool is_first_record = !metadata_.has_records();
  const Answer answer =
      co_await Send(client, RequestOf(admin, std::move(method), target, std::move(body)));
  const bool awaits_members =
      is_first_record && answer.body.find("or has not answered yet") != std::string::npos;
  const bool awaits_upgrade = (may_await_upgrade || awaits_members) && answer.status == 412;
  // Another client may have removed what this request is about.
  if (!answer.ok() && answer.status != 404 && !awaits_upgrade) CheckRefusal(Begin(admin), answer);
  co_return answer;
}

Task<void> Workload::Establish(Client& client, std::string path, std::string body,
                               std::string method) {
  while (true) {
    const Answer answer = co_await AsAdmin(client, method, path, body);
    if (answer.ok()) co_return;
    co_await Sleep(client.env().executor(), kRetryPause);
  }
}

Task<void> Workload::CreateAdmin(Client& client) {
  const Caller admin;
  while (true) {
    const bool exists = metadata_.now().users.contains("root");
    logins_[""] = exists ? AdminAuthorization() : StrCat("Bearer ", kFirstAdminToken);
    http::Request request = exists ? RequestOf(admin, "PUT", StrCat("/tokens/t", ++names_),
                                               R"({"user": "root", "role": "admin"})")
                                   : RequestOf(admin, "PUT", "/users/root",
                                               R"({"role": "admin", "password": "correct horse"})");
    const Answer answer = co_await Send(client, std::move(request));
    logins_[""] = "Bearer " + MemberIn(answer, "token");
    if (exists && answer.ok()) co_return;
    if (!answer.ok()) co_await Sleep(client.env().executor(), kRetryPause);
  }
}

Task<void> Workload::ChangeUser(Client& client) {
  Random& random = client.random();
  const std::string user = random.OneIn(3) ? "kim" : "lee", path = "/users/" + user;
  int grants = 1;
  if (!metadata_.now().users.contains(user)) {
    co_await AsAdmin(client, "PUT", path, R"({"role": "none"})");
    const std::string name = StrCat("t", ++names_);
    const Answer made = co_await AsAdmin(client, "PUT", "/tokens/" + name,
                                         StrCat(R"({"role": "writer", "user": ")", user, "\"}"));
    if (!made.ok()) co_return;
    logins_[name] = "Bearer " + MemberIn(made, "token");
    tokens_.push_back(name);
    grants = 3;
  } else if (const auto& held = metadata_.now().users.at(user); !held.empty() && random.OneIn(3)) {
    const std::string grant = http::PercentEncode(held[random.Below(held.size())].Text());
    const std::string target = random.OneIn(2) ? path : StrCat(path, "/grants?grant=", grant);
    co_await AsAdmin(client, "DELETE", target, "");
    co_return;
  }
  for (; grants > 0; --grants) {
    const std::string dataset = DrawDataset(random);
    const bool merges = Has(kMergeable) && dataset == HomeOf(kMergeable) && random.OneIn(4);
    const std::string graph = merges ? std::string(kMergeableGraph) : DrawGraph(random);
    const std::string_view purpose = random.OneIn(5) ? " for billing" : "";
    const std::string grant = StrCat("allow ", random.OneIn(4) ? "read" : "read,insert,delete",
                                     purpose, dataset == "ds" ? "" : " in " + dataset,
                                     graph.empty() ? " default" : " graph " + graph);
    co_await AsAdmin(client, "POST", path + "/grants", grant);
  }
}

Task<void> Workload::ChangeDataset(Client& client) {
  Random& random = client.random();
  const bool second =
      options_.away.any() || (metadata_.now().datasets.size() > 1 && random.OneIn(2));
  const std::string name(kFurtherDatasets[second ? 1 : 0]);
  if (metadata_.now().datasets.contains(name)) {
    co_await AsAdmin(client, "DELETE", "/$/datasets/" + name, "");
    if (random.OneIn(3)) co_return;
  }
  const bool has_versions = metadata_.now().above != Timestamp();
  const Timestamp acknowledged = judge_.acknowledged();
  const Answer created = co_await AsAdmin(client, "POST", "/$/datasets?dbName=" + name, "");
  if (created.ok() && has_versions && metadata_.now().above < acknowledged)
    Fail(Internal("increments: a restore to ", acknowledged, " would have the later dataset ",
                  name));
}

// Gives a dataset that comes and goes the same names as the judged features have. They must not
// disturb those, and a drop must remove them while they work.
Task<void> Workload::FurnishDataset(Client& client) {
  const std::string name(kFurtherDatasets[1]), root = "/" + name;
  if (!metadata_.now().datasets.contains(name)) co_return;
  const bool early = IsUpgrading();
  if (Has(kLedger))
    co_await AsAdmin(client, "PUT", root + "/ledgers/books", R"({"all_graphs": true})", early);
  if (Has(kMergeable))
    co_await AsAdmin(client, "POST", root + "/merges/create", MergeableDefinition(), early);
  if (!Has(kTriggers)) co_return;
  co_await AsAdmin(client, "PUT", root + "/sagas/count", IdleSaga(), early);
  co_await AsAdmin(client, "PUT", root + "/triggers/count", CountingTrigger(), early);
}

Task<void> Workload::ChangeEntailment(Client& client) {
  const Caller admin{.dataset = DrawDataset(client.random())};
  if (!metadata_.now().datasets.contains(admin.dataset)) co_return;
  const bool infers = !metadata_.now().datasets.at(admin.dataset).infers;
  const std::string regime = !infers ? "none" : client.random().OneIn(2) ? "rdfs" : "owl2-rl";
  if (admin.dataset == "ds") {
    size_t changed = metadata_.newest();
    const Answer set = co_await AsAdmin(client, "PUT", "/settings/entailment", regime);
    if (!set.ok()) co_return;
    while (changed < metadata_.newest() && metadata_.at(changed).datasets.at("ds").infers != infers)
      ++changed;
    acknowledged_settings_ = std::max(acknowledged_settings_, changed);
  } else {
    co_await AsAdmin(client, "PUT", StrCat("/$/datasets/", admin.dataset, "?entailment=", regime),
                     "");
  }
  // Some node may not have applied the change yet.
  std::vector<Task<void>> queries;
  queries.reserve(addresses_.size());
  for (size_t node = 0; node < addresses_.size(); ++node)
    queries.push_back(QueryInstancesAt(client, admin, node));
  co_await RunTogether(client, std::move(queries));
}

Task<void> Workload::QueryInstancesAt(Client& client, Caller caller, size_t node) {
  MemoryOf(client).node = node;
  co_await Query(client, Begin(std::move(caller)), QueryOfInstances(DrawGraph(client.random())), "",
                 Timestamp());
}

Task<void> Workload::ChangeIndex(Client& client) {
  const std::string path = StrCat("/", DrawDataset(client.random()), "/indexes/labels");
  if (client.random().OneIn(4)) {
    co_await AsAdmin(client, "DELETE", path, "");
  } else {
    co_await AsAdmin(client, "PUT", path, R"({"kind": "text", "predicates": ["urn:e:label"]})");
  }
}

Task<void> Workload::ChangeNamedFeed(Client& client) {
  const std::string path = StrCat("/", DrawDataset(client.random()), "/feeds/all");
  const std::string method = client.random().OneIn(2) ? "DELETE" : "PUT";
  co_await AsAdmin(client, method, path, "");
}

// A node that is held back does not finalize a new cluster, so this writes what the release would.
Task<void> Workload::FoundAsLastRelease(Client& client) {
  const Cluster& cluster = *options_.cluster;
  const std::string records = txn::EncodeRecordChanges(
      {{std::string(node::kFormatsRecord), StrCat(kLastReleasedVersion), Fingerprint("")},
       {std::string(node::kClusterRecord), node::NewClusterId(client.env())}});
  while (true) {
    if (const NodeId leader = cluster.Leader(); leader != NodeId{}) {
      if (cluster.node(leader)->state().records().Find(node::kClusterRecord) != nullptr) co_return;
      world()->Schedule({}, EventKind::kPost, world()->index_of(leader), 0,
                        [&cluster, leader, records] {
                          if (node::Node* const node = cluster.node(leader))
                            node->shards().system().Propose(records, [](const auto&) {});
                        });
    }
    co_await Sleep(client.env().executor(), milliseconds(20));
  }
}

Task<void> Workload::Finalize(Client& client) {
  const Cluster& cluster = *options_.cluster;
  // Only a node that has applied the finalization can repeat it without the other members.
  const std::string& asked = addresses_[MemoryOf(client).node % addresses_.size()];
  const bool may_await_upgrade = std::ranges::none_of(cluster.ids(), [&](NodeId id) {
    const node::Node* const node = cluster.node(id);
    return cluster.address(id) == asked && node != nullptr &&
           node->replicas().formats() == replica::kWireVersion;
  });
  const Answer finalized = co_await AsAdmin(client, "POST", "/upgrade", "", may_await_upgrade);
  if (!finalized.ok()) co_return;
  succeeded_.set(kUpgrade);
  const raft::Raft* const leader = cluster.RaftOf(cluster.Leader(), node::kSystemGroup);
  if (leader == nullptr) co_return;
  for (const NodeId id : leader->configuration().voters()) {
    const node::Node* const node = cluster.node(id);
    if (node != nullptr && node->replicas().wire_version() < replica::kWireVersion)
      Fail(Internal("upgrade: it is finalized while node ", id, " runs the older program"));
  }
}

Task<void> Workload::AskForProof(Client& client) {
  Caller caller = DrawStart(client.random()).caller;
  caller.dataset = HomeOf(kLedger);
  const Outset start = Begin(caller);
  const rdf::Term graph = rdf::Term::Iri(kGraphs[1]);
  const rdf::Term stored = rdf::StoredGraph(metadata_.now().datasets.at(caller.dataset).id, graph);
  if (!committed().data().Has(stored)) co_return;
  const oracle::Triple& triple = *committed().data().graph(stored).begin();
  std::string quad;
  rdf::AppendNQuad(&quad, {triple.subject, triple.predicate, triple.object, graph});
  const Answer proof =
      co_await Send(client, RequestOf(caller, "POST", "/ledgers/books/proof", quad));
  const auto contradiction = [&graph](const Standpoint& standpoint) -> std::string {
    return standpoint.May(auth::kRead, graph.value) ? "" : "it proves a hidden quad";
  };
  if (proof.ok()) Fail(Annotate(judge_.CheckRead(start, contradiction), "rights"));
}

Task<void> Workload::AskForReport(Client& client) {
  const Status checked = co_await CheckAuditLog(client);
  if (!absl::IsUnavailable(checked)) Fail(checked);
}

Task<void> Workload::AuditLedger(Client& client) { (co_await ReadLedger(client)).IgnoreError(); }

Task<Status> Workload::ReadLedger(Client& client) {
  const Answer answer =
      co_await AsAdmin(client, "GET", PathOf(kLedger, "/ledgers/books/checkpoint"), "");
  if (!answer.ok()) co_return Internal("proofs: there is no checkpoint: ", answer.body);
  QR_CO_ASSIGN_OR_RETURN(const ledger::Note note, ledger::Note::Parse(answer.body));
  const std::string& origin = note.checkpoint.origin;
  kept_.ledger_origin = origin;
  while (auditor_.KnownLeaves(origin) < note.checkpoint.tree.size && violation().ok()) {
    const uint64_t from = auditor_.KnownLeaves(origin);
    const Answer leaves = co_await AsAdmin(
        client, "GET", StrCat(PathOf(kLedger, "/ledgers/books/leaves?from="), from), "");
    if (!leaves.ok()) co_return Internal("proofs: there are no leaves: ", leaves.body);
    Fail(leaves.body.empty() ? Internal("proofs: a signed leaf is missing")
                             : auditor_.AddLeaves(origin, from, leaves.body));
  }
  if (violation().ok()) Fail(auditor_.CheckRoot(note.checkpoint));
  co_return auditor_.CheckComplete(origin);
}

// A forced erasure cancels sagas and removes them, and a trigger says if it has lost its history.
Task<Status> Workload::CheckSagas(Client& client) {
  if (judge_.saga_steps() == judge_.triggering_inserts()) co_return OkStatus();
  const Answer triggers = co_await AsAdmin(client, "GET", PathOf(kTriggers, "/triggers"), "");
  const Answer open =
      co_await AsAdmin(client, "GET", PathOf(kTriggers, "/sagas?state=unfinished"), "");
  const bool may_miss = has_forced_erasure_ || triggers.body.find("\"lost\"") != std::string::npos;
  if (may_miss && MemberIn(open, "sagas") == "[]") co_return OkStatus();
  const Answer undone =
      co_await AsAdmin(client, "GET", PathOf(kTriggers, "/sagas?state=undone"), "");
  co_return Internal("saga: ", judge_.triggering_inserts(), " inserts have led to ",
                     judge_.saga_steps(), " steps: ", triggers.body, open.body, undone.body);
}

// A report that admits a gap promises nothing.
Task<Status> Workload::CheckAuditLog(Client& client) {
  const std::string graph = DrawNamedGraph(client.random());
  const uint64_t changes = changes_of_graph_[graph];
  http::Request request =
      RequestOf({.dataset = HomeOf(kAudit)}, "GET",
                "/audit/report?since=1970-01-02&only=changes&timeout=1000&graph=" + graph);
  // The report waits several seconds for a node that stays down.
  http::SendOptions options;
  options.timeout = seconds(15);
  const Answer answer = co_await Send(client, std::move(request), std::move(options));
  if (!answer.ok()) co_return Unavailable("audit records: there is no report: ", answer.body);
  const nlohmann::json report = nlohmann::json::parse(answer.body);
  if (!report["gaps"].empty()) co_return OkStatus();
  uint64_t recorded = 0;
  for (const nlohmann::json& use : report["uses"]) {
    if (use["action"] == "changed") recorded += use["requests"].get<uint64_t>();
  }
  if (recorded > 0) succeeded_.set(kAudit);
  if (recorded >= changes) co_return OkStatus();
  co_return Internal("audit records: ", graph, " has had ", changes, " changes, but the report is ",
                     answer.body);
}

Task<Status> Workload::CheckDatasets(Client& client) {
  for (const auto& [name, graph] : committed().data().graphs()) {
    if (!metadata_.now().HasDatasetWithId(rdf::DatasetOfGraph(name)))
      co_return Internal("progress: a dropped dataset keeps ", name.value);
  }
  for (const auto& [name, graph] : committed().internal_data().graphs()) {
    if (!metadata_.now().HasDatasetWithId(rdf::SplitInternalGraph(name).dataset))
      co_return Internal("progress: a dropped dataset keeps ", name.value);
  }
  for (const auto& dataset : metadata_.now().datasets) {
    const Caller admin{.dataset = dataset.first};
    const auto read = co_await Query(client, Begin(admin), QueryOfAllQuads(), "", Timestamp());
    if (!read) co_return Internal("progress: the dataset ", admin.dataset, " cannot be read");
  }
  const Answer page = co_await AsAdmin(client, "GET", "/changes", "");
  kept_.cursor = http::Find(page.headers, "quadraft-cursor");
  co_return OkStatus();
}

}  // namespace quadraft::sim::everything
