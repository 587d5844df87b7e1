#include "sim/applications/batch_workload.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

namespace quadraft::sim {
namespace {

rdf::Quad BatchQuad(std::string_view subject) {
  return {rdf::Term::Iri(subject), rdf::Term::Iri("urn:batch:p"), rdf::Term::Iri("urn:batch:o"),
          rdf::Term::DefaultGraph()};
}

std::string BatchText(const txn::WriteSet& writes) {
  std::string text;
  for (const auto* quads : {&writes.deletes, &writes.inserts}) {
    text += quads == &writes.deletes ? "DELETE DATA {" : " ; INSERT DATA {";
    for (const rdf::Quad& quad : *quads)
      StrAppend(&text, " <", quad.subject.value, "> <urn:batch:p> <urn:batch:o> .");
    text += " }";
  }
  return text;
}

uint64_t CountAmong(const std::vector<rdf::Quad>& quads, const std::vector<rdf::Quad>& changed) {
  return static_cast<uint64_t>(std::ranges::count_if(quads, [&](const rdf::Quad& quad) {
    return std::ranges::find(changed, quad) != changed.end();
  }));
}

}  // namespace

BatchWorkload::BatchWorkload(WorkloadContext context, const BatchWorkloadOptions& options)
    : ClientWorkload(std::move(context), "batches", options.clients), options_(options) {
  committed().Listen(
      [this](LogIndex version, const History::Entry& entry) { return OnVersion(version, entry); });
}

std::string BatchWorkload::Summary() const {
  return StrCat(ClientWorkload::Summary(), ", versions of several updates ", shared_versions_);
}

// A mark is a delete that changes nothing. So an update without one is the only kind that changes
// all of its quads, and one about its mark's subject the only marked kind that has one shard.
BatchWorkload::Sent BatchWorkload::Draw(uint64_t id, Random& random) const {
  Sent sent{.marked = !random.OneIn(4)};
  if (!sent.marked) {
    for (int64_t i = random.Between(1, 2); i > 0; --i)
      sent.writes.inserts.push_back(BatchQuad(StrCat("urn:batch:new:", id, ":", i)));
  } else if (random.OneIn(3)) {
    sent.writes.inserts.push_back(BatchQuad(StrCat("urn:mark:", id)));
  } else {
    std::set<uint64_t> numbers;
    for (int64_t i = random.Between(1, 3); i > 0; --i)
      numbers.insert(random.Below(options_.shared_quads));
    for (const uint64_t number : numbers) {
      (random.OneIn(2) ? sent.writes.inserts : sent.writes.deletes)
          .push_back(BatchQuad(StrCat("urn:batch:shared:", number)));
    }
  }
  return sent;
}

Task<void> BatchWorkload::Operate(Client& client) {
  co_await Sleep(client.env().executor(), options_.period - world()->now() % options_.period);
  const uint64_t id = sent_.size() + 1;
  Sent& sent = sent_[id] = Draw(id, client.random());
  std::string text = BatchText(sent.writes);
  if (sent.marked) StrAppend(&text, " ; ", History::MarkText(id));
  http::Request request{
      .method = "POST",
      .path = "/sparql",
      .headers = {{"content-type", "application/sparql-update"}, {"accept", "application/json"}},
      .body = text};
  const Answer answer = co_await client.Send(std::move(request));
  client.Count(answer.outcome);
  Status judged;
  if (answer.ok()) {
    client.Acknowledged();
    judged = CheckAnswer(sent, answer.body);
  } else if (answer.outcome == Outcome::kFail) {
    sent.refused = true;
    if (answer.status == 400) judged = Internal("acknowledged write: a valid update got 400");
    if (sent.effect) judged = Internal("refused write happened");
  }
  if (judged.ok()) co_return;
  Fail(Internal(judged.message(), "; the answer is ", answer.body, "; the request was ", text));
}

bool BatchWorkload::IsThere(const rdf::Quad& quad) const {
  return committed().data().graph(quad.graph).contains({quad.subject, quad.predicate, quad.object});
}

Status BatchWorkload::OnVersion(LogIndex version, const History::Entry& entry) {
  shared_versions_ += entry.marks.size() > 1;
  const auto is_there = [this](const rdf::Quad& quad) { return IsThere(quad); };
  for (const uint64_t mark : entry.marks) {
    Sent& sent = sent_.at(mark);
    if (sent.effect) return Internal("done twice: version ", version, " has update ", mark);
    if (sent.refused)
      return Internal("refused write happened: version ", version, " has update ", mark);
    if (!std::ranges::all_of(sent.writes.inserts, is_there) ||
        std::ranges::any_of(sent.writes.deletes, is_there)) {
      return Internal("acknowledged write lost: version ", version, " undoes its own update ",
                      mark);
    }
    sent.effect = {.inserted = CountAmong(sent.writes.inserts, entry.inserted),
                   .deleted = CountAmong(sent.writes.deletes, entry.erased),
                   .all_inserted = entry.inserted.size(),
                   .all_deleted = entry.erased.size()};
  }
  return OkStatus();
}

Status BatchWorkload::CheckAnswer(const Sent& sent, std::string_view body) const {
  const nlohmann::json answer = nlohmann::json::parse(body);
  const auto is_there = [this](const rdf::Quad& quad) { return IsThere(quad); };
  if (sent.marked ? !sent.effect : !std::ranges::all_of(sent.writes.inserts, is_there))
    return Internal("acknowledged write lost: no version has it");
  const Effect effect = sent.effect.value_or(Effect{.inserted = sent.writes.inserts.size()});
  if (answer["inserted"] != effect.inserted || answer["deleted"] != effect.deleted) {
    return Internal("acknowledged write: it inserted ", effect.inserted, " and deleted ",
                    effect.deleted, " quads");
  }
  if (!sent.marked) return OkStatus();
  const std::string contradiction = committed().Contradiction(
      answer["log_index"].get<uint64_t>(), effect.all_inserted, effect.all_deleted);
  return contradiction.empty() ? OkStatus() : Internal(contradiction);
}

// The state checker compares the replicas with the history, so a count suffices here.
Task<void> BatchWorkload::FinalReads(Client& client) {
  const Answer answer = co_await client.QueryPatiently("SELECT (COUNT(*) AS ?n) { ?s ?p ?o }");
  const uint64_t quads = committed().data().size();
  if (!answer.ok() || answer.body != StrCat("n\r\n", quads, "\r\n"))
    Fail(Internal("acknowledged write lost: there are ", quads, " quads, not ", answer.body));
  for (const auto& [id, sent] : sent_) {
    if (sent.refused && !sent.marked && IsThere(sent.writes.inserts.front()))
      Fail(Internal("refused write happened: update ", id));
  }
}

}  // namespace quadraft::sim
