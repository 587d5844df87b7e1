#include "sim/protection/proofs_workload.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "core/rdf/syntax.h"
#include "net/http/percent.h"

namespace quadraft::sim {
namespace {

constexpr Duration kProofsRetryPause = milliseconds(200);
constexpr int kProofsFinalTries = 40, kLargeUpdatesMax = 2;

rdf::Quad BookQuad(std::string_view subject, uint64_t graph) {
  // The last of the three graphs is not covered.
  return {rdf::Term::Iri(StrCat("urn:s", subject)), rdf::Term::Iri("urn:p"),
          rdf::Term::Literal("v"),
          rdf::Term::Iri(StrCat(graph % 3 == 2 ? "urn:other:" : kAuditedPrefix, graph % 3))};
}

std::string InGraph(const rdf::Quad& quad) {
  return StrCat("GRAPH <", quad.graph.value, "> { <", quad.subject.value, "> <urn:p> \"v\" } ");
}

}  // namespace

ProofsWorkload::ProofsWorkload(WorkloadContext context, const ProofsOptions& options)
    : ClientWorkload(context, "proofs", options.clients),
      options_(options),
      auditor_(context.committed) {}

void ProofsWorkload::OnNewCluster(History* committed, Loss loss) {
  ClientWorkload::OnNewCluster(committed, loss);
  auditor_.OnNewCluster(committed);
  written_.clear();
  exists_ = false;
}

std::string ProofsWorkload::Summary() const {
  return StrCat(ClientWorkload::Summary(), ", leaves ", auditor_.leaves(), ", gaps ",
                auditor_.gaps(), ", checkpoints ", checkpoints_.size(), ", proofs ", proofs_);
}

bool ProofsWorkload::Passes(const Status& status) {
  if (!status.ok()) Fail(Internal(status.message()));
  return status.ok();
}

Task<ClientWorkload::Answer> ProofsWorkload::Request(Client& client, std::string method,
                                                     std::string page, std::string query,
                                                     std::string body) {
  http::Request request;
  request.method = std::move(method);
  request.path = StrCat("/ledgers/books", page);
  request.query = std::move(query);
  request.body = std::move(body);
  const Answer answer = co_await client.Send(std::move(request));
  client.Count(answer.outcome);
  if (answer.status == 400) Fail(Internal("a node refused a valid request: ", answer.body));
  co_return answer;
}

Task<void> ProofsWorkload::Create(Client& client) {
  std::string scope = StrCat(R"({"graph_prefixes": [")", kAuditedPrefix, "\"]}");
  const Answer answer = co_await Request(client, "PUT", "", "", std::move(scope));
  if (!answer.ok()) co_return;
  const auto key = ledger::PublicKey::Parse(nlohmann::json::parse(answer.body).value("key", ""));
  if (Passes(key.status())) keys_.push_back(*key);
  exists_ = true;
}

// The auditor must know the first origin, to tell it from those of a later cluster.
Task<void> ProofsWorkload::Prepare(Client& client) {
  for (int i = 0; i < 3; ++i) co_await Write(client);
  while (!exists_ || checkpoints_.empty()) {
    if (!exists_) co_await Create(client);
    if (exists_) co_await Audit(client);
    if (!violation().ok()) co_return;
    co_await Sleep(client.env().executor(), kProofsRetryPause);
  }
}

Task<void> ProofsWorkload::Operate(Client& client) {
  if (!exists_) co_await Create(client);
  co_await Write(client);
  // A request to the ledger waits for its next round, so most operations only write.
  const uint64_t choice = client.random().Below(24);
  if (choice == 0 && exists_) co_await Audit(client);
  if (choice == 1 && exists_ && !written_.empty()) co_await Prove(client);
}

Task<void> ProofsWorkload::Write(Client& client) {
  Random& random = client.random();
  const auto draw = [&] {
    const int64_t subject = random.Between(1, options_.subjects);
    return BookQuad(StrCat(subject), random.Next());
  };
  rdf::Quad named = draw();
  const rdf::Quad deleted = draw();
  std::string inserts = InGraph(named);
  if (random.OneIn(20) && large_updates_ < kLargeUpdatesMax) {
    const int number = ++large_updates_;
    for (int i = 0; i < options_.large_quads; ++i) {
      const rdf::Quad quad = BookQuad(StrCat(number, ":", i), 0);
      inserts += InGraph(quad);
      if (random.OneIn(i + 1)) named = quad;
    }
  } else if (random.OneIn(2)) {
    named = deleted;
  }
  const std::string text =
      random.OneIn(40)
          ? StrCat("DROP SILENT GRAPH <", deleted.graph.value, ">")
          : StrCat("DELETE DATA { ", InGraph(deleted), "}; INSERT DATA { ", inserts, "}");
  const Answer answer = co_await client.Update(text);
  client.Count(answer.outcome);
  if (!answer.ok()) co_return;
  client.Acknowledged();
  const Timestamp at(nlohmann::json::parse(answer.body).value("log_index", uint64_t{0}));
  if (named.graph.value.starts_with(kAuditedPrefix)) written_.push_back({std::move(named), at});
}

const ledger::PublicKey* ProofsWorkload::KeyOf(const std::string& origin) const {
  for (const ledger::PublicKey& key : keys_) {
    if (key.Owns(origin)) return &key;
  }
  return nullptr;
}

Task<bool> ProofsWorkload::CheckNote(Client& client, ledger::Note note) {
  const ledger::Checkpoint& checkpoint = note.checkpoint;
  const ledger::PublicKey* const key = KeyOf(checkpoint.origin);
  if (!Passes(key == nullptr ? Internal("proofs: an origin has no known key: ", note.Text())
                             : key->CheckOwnNote(note))) {
    co_return false;
  }
  for (uint64_t from = auditor_.KnownLeaves(checkpoint.origin); from < checkpoint.tree.size;
       from = auditor_.KnownLeaves(checkpoint.origin)) {
    std::string query = StrCat("from=", from, "&origin=", http::PercentEncode(checkpoint.origin));
    const Answer leaves = co_await Request(client, "GET", "/leaves", std::move(query), "");
    if (!leaves.ok()) co_return false;
    if (!Passes(leaves.body.empty() ? Internal("proofs: a signed leaf is missing: ", note.Text())
                                    : auditor_.AddLeaves(checkpoint.origin, from, leaves.body))) {
      co_return false;
    }
  }
  co_return Passes(auditor_.CheckRoot(checkpoint));
}

Task<std::optional<ledger::Checkpoint>> ProofsWorkload::Audit(Client& client) {
  std::optional<ledger::Checkpoint> older;
  if (!checkpoints_.empty()) older = checkpoints_[client.random().Below(checkpoints_.size())];
  if (older && !auditor_.IsOfThisCluster(older->origin)) older.reset();
  const std::string query = StrCat("old=", older ? older->tree.size : 0);
  const Answer answer = co_await Request(client, "GET", "/extension", query, "");
  if (answer.status == 412) Fail(Internal("proofs: the ledger has shrunk: ", answer.body));
  if (!answer.ok()) co_return std::nullopt;
  const StatusOr<ledger::Extension> extension = ledger::Extension::Parse(answer.body);
  if (!Passes(extension.status())) co_return std::nullopt;
  const bool checked = co_await CheckNote(client, extension->note);
  if (!checked) co_return std::nullopt;
  const ledger::Checkpoint& newest = extension->note.checkpoint;
  if (older) Passes(Annotate(extension->Verify(*KeyOf(newest.origin), *older), "proofs"));
  checkpoints_.push_back(newest);
  co_return newest;
}

Task<void> ProofsWorkload::Prove(Client& client) {
  const Written written = written_[client.random().Below(written_.size())];
  std::optional<Timestamp> at;
  if (client.random().OneIn(2)) at = written.at;
  const bool existed = auditor_.HasAlwaysStayed(written.quad);
  const std::string query = at ? StrCat("at=", *at) : "";
  const Answer answer =
      co_await Request(client, "POST", "/proof", query, ledger::CanonicalLine(written.quad));
  // Only an erasure removes entries, and only those of deleted quads.
  if (answer.status == 404 && !at && existed && auditor_.HasAlwaysStayed(written.quad))
    Fail(Internal("proofs: a quad that has always stayed has no proof: ", answer.body));
  if (!answer.ok()) co_return;
  const StatusOr<ledger::Proof> proof = ledger::Proof::Parse(answer.body);
  if (!Passes(proof.status())) co_return;
  const bool checked = co_await CheckNote(client, proof->note);
  if (checked && Passes(proof->Verify(*KeyOf(proof->note.checkpoint.origin))) &&
      Passes(auditor_.CheckProof(*proof, written.quad, at))) {
    ++proofs_;
  }
}

Task<void> ProofsWorkload::FinalReads(Client& client) {
  complete_ = Internal("proofs: the final checkpoint could not be read");
  for (int i = 0; i < kProofsFinalTries && !complete_.ok() && violation().ok(); ++i) {
    if (!exists_) co_await Create(client);
    const std::optional<ledger::Checkpoint> newest = co_await Audit(client);
    if (newest) complete_ = auditor_.CheckComplete(newest->origin);
    if (!complete_.ok()) co_await Sleep(client.env().executor(), kProofsRetryPause);
  }
  for (int i = 0; i < 8 && complete_.ok() && !written_.empty(); ++i) co_await Prove(client);
}

}  // namespace quadraft::sim
