// The stored prefixes and the VoID summaries of `everything`.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_replace.h"
#include "core/base/check.h"
#include "core/rdf/syntax.h"
#include "sim/everything/workload.h"

namespace quadraft::sim::everything {
namespace {

constexpr std::string_view kFoaf = "http://xmlns.com/foaf/0.1/", kVoid = "http://rdfs.org/ns/void#";

// The number of triples of each property, and of instances of each class.
using PartitionSizes = std::map<std::string, uint64_t>;

PartitionSizes PartitionsOfData(const oracle::Dataset& visible) {
  oracle::Graph merge;
  for (const auto& [name, graph] : visible.graphs()) merge.insert(graph.begin(), graph.end());
  PartitionSizes sizes;
  for (const oracle::Triple& triple : merge) {
    ++sizes[triple.predicate.value];
    if (triple.predicate.value == rdf::kRdfType) ++sizes[triple.object.value];
  }
  return sizes;
}

PartitionSizes PartitionsOfSummary(std::string_view turtle) {
  std::vector<std::string> partitions;
  std::map<std::string, std::string> keys, counts;
  const auto reader = rdf::NewReader(rdf::Syntax::kTurtle, {});
  reader->OnQuad([&](rdf::Quad&& quad) {
    if (!quad.predicate.value.starts_with(kVoid)) return OkStatus();
    const std::string name = quad.predicate.value.substr(kVoid.size());
    if (name.ends_with("Partition") && quad.subject.value.ends_with("dataset"))
      partitions.push_back(quad.object.value);
    if (name == "property" || name == "class") keys[quad.subject.value] = quad.object.value;
    if (name == "triples" || name == "entities") counts[quad.subject.value] = quad.object.value;
    return OkStatus();
  });
  QR_CHECK(reader->Feed(turtle).ok() && reader->Finish().ok()) << turtle;
  PartitionSizes sizes;
  for (const std::string& node : partitions) sizes[keys.at(node)] = std::stoull(counts.at(node));
  return sizes;
}

std::string SizesText(const PartitionSizes& sizes) {
  std::string text;
  for (const auto& [key, size] : sizes) StrAppend(&text, " ", key, "=", size);
  return text;
}

}  // namespace

// The prefix is a well-known one, so a query is valid whether it is stored or not.
Task<void> Workload::ChangePrefix(Client& client) {
  const Caller caller = DrawStart(client.random()).caller;
  const std::string path = StrCat("/repositories/", caller.dataset, "/namespaces/foaf");
  if (client.random().OneIn(4)) {
    co_await AsAdmin(client, "DELETE", path, "");
  } else {
    co_await AsAdmin(client, "PUT", path, StrCat("urn:space:", ++names_));
  }
  std::vector<Task<void>> queries;
  queries.reserve(addresses_.size());
  for (size_t node = 0; node < addresses_.size(); ++node)
    queries.push_back(QueryWithPrefix(client, caller, node));
  co_await RunTogether(client, std::move(queries));
}

Task<void> Workload::QueryWithPrefix(Client& client, Caller caller, size_t node) {
  MemoryOf(client).node = node;
  const Outset start = Begin(caller);
  const size_t first = metadata_.newest();
  const Answer answer =
      co_await Send(client, SparqlRequest(caller, "query", "SELECT (foaf: AS ?space) {}"));
  if (!answer.ok()) co_return CheckRefusal(start, answer);
  const std::string space = AnswerOf(answer.body).value().rows.at(0).at(0).value().value;
  const auto has_it = [&](const Metadata& metadata) {
    const Standpoint standpoint(metadata, caller);
    const auto stored = metadata.prefixes.find(standpoint.dataset_id() + "/foaf");
    return standpoint.IsAdmitted() &&
           (stored == metadata.prefixes.end() ? space == kFoaf : space == stored->second);
  };
  if (!metadata_.Any({first, metadata_.newest()}, has_it))
    Fail(Internal("answers: the prefix was not ", space, " during the query in ", caller.dataset));
  if (space != kFoaf) succeeded_.set(kPrefixes);
}

// This prefix never changes once it is stored, so the update has one meaning on every node.
Task<void> Workload::WriteWithPrefix(Client& client) {
  if (!metadata_.now().prefixes.contains("/own")) {
    co_await AsAdmin(client, "PUT", "/repositories/ds/namespaces/own?if-absent=true", "urn:e:");
    co_return;
  }
  Caller caller = DrawStart(client.random()).caller;
  caller.dataset = "ds";
  Update update = DrawUpdate(DrawWritableGraph(caller, client.random()), client.random());
  if (update.text.plain.empty()) update.text.plain = update.text.sent;
  absl::StrReplaceAll({{" :", " own:"}}, &update.text.sent);
  co_await SendUpdate(client, Begin(caller), std::move(update), /*may_use_session=*/true);
}

// A description may have an older summary or none, so it is read only to fill the node's cache.
Task<void> Workload::ReadSummary(Client& client) {
  if (client.random().OneIn(2)) {
    const Outset other = DrawStart(client.random());
    const Answer description = co_await Send(client, RequestOf(other.caller, "GET", "/sparql"));
    if (!description.ok()) CheckRefusal(other, description);
  }
  const Outset start = DrawStart(client.random());
  const Answer answer = co_await Send(client, RequestOf(start.caller, "GET", "/.well-known/void"));
  if (!answer.ok()) co_return CheckRefusal(start, answer);
  const Timestamp at = std::max(TimestampIn(answer), start.acknowledged);
  const PartitionSizes found = PartitionsOfSummary(answer.body);
  const auto contradiction = [&](const Standpoint& standpoint) {
    const PartitionSizes right = PartitionsOfData(standpoint.Visible(judge_.StoredAt(at)));
    return found == right ? "" : StrCat("it has", SizesText(found), " for", SizesText(right));
  };
  Fail(Annotate(judge_.CheckRead(start, contradiction), StrCat("answers: the summary at ", at)));
  if (!found.empty()) succeeded_.set(kSummaries);
}

}  // namespace quadraft::sim::everything
