// The recovery of a shard in the cluster that holds the restored state of all features.
#include <algorithm>
#include <iterator>
#include <nlohmann/json.hpp>
#include <vector>

#include "sim/everything/restore.h"

namespace quadraft::sim::everything {
namespace {

constexpr Duration kRecoveryStepMax = seconds(60);
// The background work of a restored cluster has ended after this time.
constexpr Duration kSettlingTime = seconds(3);

void EraseIn(oracle::Dataset* data, const std::string& iri) {
  for (const rdf::Quad& quad : data->Quads()) {
    if (quad.subject.value == iri || quad.object.value == iri) data->Erase(quad);
  }
}

}  // namespace

Status RestoredCluster::Eventually(const std::function<Status()>& step) {
  const Duration end = cluster_.world().now() + kRecoveryStepMax;
  while (true) {
    Status done = step();
    if (done.ok() || cluster_.world().now() >= end) return done;
    cluster_.world().RunFor(seconds(1));
  }
}

Status RestoredCluster::RecoverShards() {
  const placement::Directory directory = cluster_.node(bed_.node)->shards().directory();
  Status recovered;
  for (const placement::ShardRow& row : directory.shards) {
    const auto runs = [this](NodeId id) { return cluster_.node(id) != nullptr; };
    if (2 * std::ranges::count_if(row.voters, runs) > std::ssize(row.voters)) continue;
    const http::Response answer = Ask("POST", StrCat("/shards/", row.id, "/recover"));
    if (answer.status != 200) recovered = Internal("shard ", row.id, " stays lost: ", answer.body);
  }
  return recovered;
}

// Its driver may first wait out a request to the lost nodes. Until then the old checkpoint holds.
Status RestoredCluster::CheckLedgerHasStarted() {
  const bool waits = node::PrivacyBed::Field(Ask("GET", ledger_path_), "state") == "starting";
  return waits ? Internal("the ledger does not begin its new origin") : OkStatus();
}

// The recovery may revive a batched update that the forced erasure has removed. Only an operator
// may discard it again, so the repetition fails with an error that asks for that.
bool RestoredCluster::RepetitionAwaitsOperator() {
  const auto page = nlohmann::json::parse(Ask("GET", "/tasks?jobs=failing").body, nullptr,
                                          /*allow_exceptions=*/false);
  return page.contains("jobs") && std::ranges::any_of(page["jobs"], [](const nlohmann::json& job) {
           return job.value("name", "") == "undone-erasures" &&
                  job.dump().find("--force would discard") != std::string::npos;
         });
}

Status RestoredCluster::CheckRecovery(Random& random) {
  cluster_.world().RunFor(kSettlingTime);
  if (!cluster_.WaitUntilSettled()) return Internal("the cluster does not settle");
  const std::string subject = DrawSubject(random);
  const node::Shards& shards = cluster_.node(bed_.node)->shards();
  const size_t shard = shards.map().Of(rdf::Term::Iri(subject));
  std::string neighbour = "urn:e:lost";
  while (shards.map().Of(rdf::Term::Iri(neighbour)) != shard) neighbour += "x";
  std::vector<NodeId> voters = shards.directory().shards[shard].voters;
  while (std::ranges::count(voters, bed_.node) > 0) bed_.node = bed_.node.Next();
  const NodeId survivor = voters[random.Below(voters.size())];
  std::erase(voters, survivor);

  const http::Response checkpoint = Ask("GET", ledger_path_ + "/checkpoint");
  const Keepsakes kept{
      std::string(http::Find(Ask("GET", "/changes").headers, "quadraft-cursor")),
      checkpoint.status == 200 ? checkpoint.body.substr(0, checkpoint.body.find('\n')) : ""};
  std::string limit;
  if (random.OneIn(2))
    limit = std::next(expected_.begin(), random.Between(0, std::ssize(expected_) - 1))->first;
  for (auto& [name, data] : expected_) {
    if (limit.empty() || name == limit) EraseIn(&data, subject);
  }
  const auto erase = [&]() -> Status {
    const http::Response answer =
        Ask("POST", StrCat("/erasures?force=true", limit.empty() ? "" : "&dataset=", limit),
            "subject=" + subject);
    return answer.status == 200 ? OkStatus() : Internal("the erasure fails: ", answer.body);
  };
  const auto listed = [this] { return node::PrivacyBed::Field(Ask("GET", "/erasures"), "count"); };
  const std::string listed_before = listed();

  cluster_.process(survivor).Crash(CrashKind::kKill);
  QR_RETURN_IF_ERROR(erase());
  // The epoch that the recovery begins has none of these updates.
  for (const auto& [name, data] : expected_) {
    const http::Response written =
        Ask("POST", StrCat("/", name, "/update"),
            StrCat(kPrologue, "INSERT DATA { GRAPH <", DrawNamedGraph(random), "> { <", neighbour,
                   "> :count 1 ; :label 'fox' } }"));
    if (written.status != 200) return Internal("an update in ", name, " fails: ", written.body);
  }
  if (random.OneIn(2)) cluster_.world().RunFor(seconds(1));
  for (const NodeId lost : voters) cluster_.process(lost).Crash(CrashKind::kPower);
  cluster_.process(survivor).Start();
  QR_RETURN_IF_ERROR(Eventually([this] { return RecoverShards(); }));
  // The cluster repeats the erasure by itself, unless the entry is lost too.
  if (listed() == listed_before) QR_RETURN_IF_ERROR(erase());
  bool forced = false;
  const auto check = [&]() -> Status {
    if (!forced && RepetitionAwaitsOperator()) {
      forced = true;
      QR_RETURN_IF_ERROR(erase());
    }
    return CheckDatasets();
  };
  QR_RETURN_IF_ERROR(
      Annotate(Eventually(check), StrCat("the erasure of ", subject, " in '", limit, "'")));
  QR_RETURN_IF_ERROR(Eventually([this] { return CheckLedgerHasStarted(); }));
  return CheckIsNew(kept);
}

}  // namespace quadraft::sim::everything
