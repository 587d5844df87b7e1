#include "sim/workloads/sparql_workload.h"

#include <algorithm>
#include <utility>

#include "sparql/parser/parser.h"
#include "sparql/results/json_reader.h"

namespace quadraft::sim {
namespace {

using jepsen::Value;
using oracle::Judgement;

constexpr std::string_view kPrefix = "urn:q:";
constexpr int kFinalQueries = 12;
// Seven updates have this many orders. An entry fails the check if none of the tried ones fits.
constexpr int kUpdateOrdersMax = 5040;

}  // namespace

SparqlWorkload::SparqlWorkload(WorkloadContext context, const SparqlOptions& options)
    : ClientWorkload(std::move(context), "sparql", options.clients), options_(options) {
  committed().Listen(
      [this](LogIndex index, const History::Entry& entry) { return OnEntry(index, entry); });
}

// The graphs that this workload uses.
oracle::Dataset SparqlWorkload::OwnData(oracle::Dataset data) const {
  if (!options_.isolated) return data;
  oracle::Dataset own;
  for (const auto& [name, graph] : data.graphs()) {
    if (name.value.starts_with(kPrefix)) own.Replace(name, graph);
  }
  return own;
}

std::string SparqlWorkload::Summary() const {
  return StrCat(ClientWorkload::Summary(), ", judged ", judged_, ", beyond the oracle ", beyond_);
}

oracle::Generator SparqlWorkload::NewGenerator(Random* random) const {
  oracle::GeneratorOptions options;
  options.prefix = kPrefix;
  options.isolated = options_.isolated;
  options.depth = options_.depth;
  return {options, random};
}

Task<void> SparqlWorkload::Operate(Client& client) {
  oracle::Generator generator = NewGenerator(&client.random());
  if (client.random().Below(10) >= static_cast<uint64_t>(options_.updates_of_ten)) {
    std::string text = client.random().OneIn(5) ? generator.NestedQuery() : generator.Query();
    co_await Query(client, std::move(text));
    co_return;
  }
  size_t quads = 0;
  for (const auto& [name, graph] : committed().data().graphs()) {
    if (!options_.isolated || name.value.starts_with(kPrefix)) quads += graph.size();
  }
  // Enough to find something, not so much that everything takes long.
  if (quads > options_.quads_high) {
    co_await Update(client, generator.ClearSome());
  } else if (quads < options_.quads_high / 4) {
    co_await Update(client, generator.InsertData(8));
  } else {
    co_await Update(client, generator.Update());
  }
}

Task<void> SparqlWorkload::Query(Client& client, std::string text) {
  const LogIndex low = committed().commit();
  client.Invoke("query", Value::String(text));
  const Answer answer = co_await client.Query(text, "application/sparql-results+json");
  client.Complete(answer.outcome, Value::String(answer.ok() ? answer.body : text));
  if (answer.ok()) JudgeQuery(text, answer.body, low, committed().commit());
}

void SparqlWorkload::JudgeQuery(const std::string& text, const std::string& body, LogIndex low,
                                LogIndex high) {
  const auto query = sparql::ParseQuery(text, {});
  auto results = sparql::ReadJsonResults(body);
  if (!query.ok() || !results.ok()) {
    return Fail(Internal("answers: ", Message(query.ok() ? results.status() : query.status()),
                         "; the query was ", text, "; the answer ", body));
  }
  const oracle::Answer answer{
      results->boolean, std::move(results->variables), std::move(results->rows), {}};
  oracle::Dataset data = OwnData(committed().data());
  std::string why;
  uint64_t versions = 0;
  for (LogIndex index = high;; index = committed().Before(index)) {
    const Judgement judged = JudgeAnswer(*query, data, answer, kStepsMax);
    if (judged.verdict == Judgement::kBeyond || versions++ > kVersionsMax) {
      ++beyond_;
      return;
    }
    if (judged.verdict == Judgement::kRight) break;
    StrAppend(&why, why.empty() ? "" : "; ", "at ", index, ": ", judged.why);
    if (index <= low) {
      return Fail(Internal("answers: no version from ", low, " to ", high, " gives this answer: ",
                           why, ". The query was ", text, "; the answer ", body));
    }
    while (committed().Before(index) > low && committed().at(index).inserted.empty() &&
           committed().at(index).erased.empty()) {
      index = committed().Before(index);  // The same data before it.
    }
    committed().Undo(index, &data);
  }
  ++judged_;
}

Task<void> SparqlWorkload::Update(Client& client, std::string text) {
  const uint64_t mark = next_mark_++;
  updates_[mark].text = text;
  const LogIndex low = committed().commit();
  client.Invoke("update", Value::String(text));
  const Answer answer =
      co_await client.Update(StrCat(text, " ; ", History::MarkText(mark)), /*may_miss=*/true);
  client.Complete(answer.outcome, Value::String(text));
  SentUpdate& update = updates_[mark];
  if (answer.ok()) {
    client.Acknowledged();
    if (update.entry == LogIndex{})
      Fail(Internal("acknowledged write lost: no entry has the effect of ", text));
  } else if (answer.outcome == Outcome::kFail) {
    update.refused = true;
    if (update.entry != LogIndex{}) {
      Fail(Internal("refused write happened: entry ", update.entry, " is of ", text));
    }
    if (answer.status == 404) JudgeMiss(text, low, committed().commit());
  }
}

// A graph to copy from was not there: so it must have been at some version.
void SparqlWorkload::JudgeMiss(const std::string& text, LogIndex low, LogIndex high) {
  const auto update = sparql::ParseUpdate(text, {});
  oracle::Dataset data = OwnData(committed().data());
  for (LogIndex index = high;; index = committed().Before(index)) {
    const auto expected = oracle::Apply(*update, data, "o", kStepsMax);
    if (absl::IsNotFound(expected.status())) break;
    if (absl::IsUnimplemented(expected.status())) {
      ++beyond_;
      return;
    }
    if (index <= low) {
      return Fail(
          Internal("answers: an update was refused for want of a graph that was there: ", text));
    }
    committed().Undo(index, &data);
  }
  ++judged_;
}

Status SparqlWorkload::OnEntry(LogIndex index, const History::Entry& entry) {
  std::vector<std::string> texts;
  for (const uint64_t mark : entry.marks) {
    const auto found = updates_.find(mark);
    if (found == updates_.end()) continue;  // Another workload's.
    SentUpdate& update = found->second;
    if (update.entry != LogIndex{}) {
      return Internal("done twice: entries ", update.entry, " and ", index, " are both of ",
                      update.text);
    }
    update.entry = index;
    if (update.refused)
      return Internal("refused write happened: entry ", index, " is of ", update.text);
    texts.push_back(update.text);
  }
  if (texts.empty()) return OkStatus();
  const oracle::Dataset after = OwnData(committed().DataAt(index));
  oracle::Dataset before = after;
  committed().Undo(index, &before);
  // Concurrent updates of hot subjects may share an entry, which does not record their order.
  std::sort(texts.begin(), texts.end());
  Status mismatch;
  int orders = 0;
  do {
    if (++orders > kUpdateOrdersMax)
      return Internal(Message(mismatch), " (only ", kUpdateOrdersMax, " orders were tried)");
    StatusOr<oracle::Dataset> expected = before;
    std::string applied;
    for (size_t i = 0; i < texts.size() && expected.ok(); ++i) {
      const auto parsed = sparql::ParseUpdate(texts[i], {});
      if (!parsed.ok()) return Internal("effects: entry ", index, " is of ", texts[i]);
      StrAppend(&applied, i == 0 ? "" : " ; ", texts[i]);
      expected = oracle::Apply(*parsed, *expected, std::string(i + 1, 'o'), kStepsMax);
    }
    if (absl::IsUnimplemented(expected.status())) {
      beyond_ += texts.size();
      return OkStatus();
    }
    if (!expected.ok()) {
      mismatch = Internal("effects: entry ", index, " should have been refused (",
                          Message(expected.status()), "): ", applied);
    } else if (SameData(*expected, after)) {
      mismatch = OkStatus();
    } else {
      mismatch = Internal("effects: entry ", index, " left ", after.size(), " quads of ",
                          before.size(), " (inserted ", entry.inserted.size(), ", deleted ",
                          entry.erased.size(), "), the oracle ", expected->size(), ": ", applied);
    }
  } while (!mismatch.ok() && std::next_permutation(texts.begin(), texts.end()));
  judged_ += texts.size();
  return mismatch;
}

Task<void> SparqlWorkload::FinalReads(Client& client) {
  oracle::Generator generator = NewGenerator(&client.random());
  for (int i = 0; i < kFinalQueries; ++i) co_await Query(client, generator.Query());
}

Status SparqlWorkload::CheckHistory() const {
  if (beyond_ > 20 && beyond_ > judged_ / 4) {
    return Internal("answers: ", beyond_, " were beyond the oracle and only ", judged_,
                    " were judged");
  }
  return OkStatus();
}

}  // namespace quadraft::sim
