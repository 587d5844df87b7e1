#include "sim/applications/shapes_workload.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/rdf/syntax.h"
#include "sparql/protocol/shape_refusal.h"
#include "sparql/shacl/commit/shapes_root.h"
#include "sparql/shacl/vocabulary.h"

namespace quadraft::sim {
namespace {

using sparql::shacl::Rdf;
using sparql::shacl::Rdfs;
using sparql::shacl::Sh;

rdf::Term Shaped(std::string_view name) { return rdf::Term::Iri(StrCat("urn:shaped:", name)); }
rdf::Term RootOfShapes() { return rdf::Term::Iri(sparql::shacl::kShapesRoot); }

// The clients insert and delete these three, each of which turns one rule on.
rdf::Quad CountRule() {
  return {Shaped("Values"), Sh("maxCount"), rdf::Term::Literal("1", rdf::kXsdInteger),
          RootOfShapes()};
}
rdf::Quad ClassRule() { return {Shaped("Links"), Sh("class"), Shaped("Place"), RootOfShapes()}; }
rdf::Quad SubclassLink() {
  return {Shaped("Town"), Rdfs("subClassOf"), Shaped("Place"), rdf::Term::DefaultGraph()};
}

bool HasQuad(const oracle::Dataset& data, const rdf::Quad& quad) {
  return data.graph(quad.graph).contains({quad.subject, quad.predicate, quad.object});
}

// This restates the shapes without SHACL. Returns a violation, or an empty text.
std::string ViolationIn(const oracle::Dataset& data) {
  const auto is_place = [&data](const rdf::Term& node) {
    return HasQuad(data, {node, Rdf("type"), Shaped("Place"), Shaped("types")}) ||
           (HasQuad(data, {node, Rdf("type"), Shaped("Town"), Shaped("types")}) &&
            HasQuad(data, SubclassLink()));
  };
  const bool counts = HasQuad(data, CountRule()), needs_places = HasQuad(data, ClassRule());
  std::map<rdf::Term, int> values;
  for (const auto& [subject, predicate, object] : data.graph(rdf::Term::DefaultGraph())) {
    if (counts && predicate == Shaped("value") && ++values[subject] > 1)
      return StrCat(subject.value, " has two values");
    if (needs_places && predicate == Shaped("link") && !is_place(object))
      return StrCat(subject.value, " links to ", object.value, ", which is no place");
  }
  return "";
}

std::string QuadsText(const std::vector<rdf::Quad>& quads) {
  std::string text = "{ ";
  for (const rdf::Quad& quad : quads) {
    const bool is_named = !quad.graph.is_default_graph();
    if (is_named) StrAppend(&text, "GRAPH <", quad.graph.value, "> { ");
    rdf::AppendNQuad(&text, {quad.subject, quad.predicate, quad.object, rdf::Term::DefaultGraph()});
    if (is_named) text += "} ";
  }
  return text + "}";
}

}  // namespace

ShapesWorkload::ShapesWorkload(WorkloadContext context, const ShapesWorkloadOptions& options)
    : ClientWorkload(std::move(context), "shapes", options.clients), subjects_(options.subjects) {}

std::string ShapesWorkload::Summary() const {
  return StrCat(ClientWorkload::Summary(), ", refused by shapes ", refusals_.size());
}

ShapesWorkload::Drawn ShapesWorkload::DrawChangeOfSchema(Random& random) {
  Drawn update;
  if (random.OneIn(10)) return {.dropped = RootOfShapes()};
  if (random.OneIn(4)) {
    (random.OneIn(2) ? update.writes.inserts : update.writes.deletes).push_back(SubclassLink());
    return update;
  }
  const bool counts = random.OneIn(2);
  const rdf::Quad rule = counts ? CountRule() : ClassRule();
  if (random.OneIn(3)) return {.writes = {.deletes = {rule}}};
  const rdf::Term predicate = Shaped(counts ? "value" : "link");
  update.writes.inserts = {rule,
                           {rule.subject, Sh("path"), predicate, rule.graph},
                           {rule.subject, Sh("targetSubjectsOf"), predicate, rule.graph}};
  return update;
}

ShapesWorkload::Drawn ShapesWorkload::Draw(Random& random) const {
  if (random.OneIn(8)) return DrawChangeOfSchema(random);
  if (random.OneIn(40)) return {.dropped = Shaped("types")};
  const auto numbered = [&](std::string_view name, uint64_t count) {
    return Shaped(StrCat(name, random.Below(count)));
  };
  Drawn update;
  const rdf::Term subject = numbered("s", subjects_);
  for (int64_t i = random.Between(1, 2); i > 0; --i) {
    rdf::Quad quad{subject, Shaped("value"), numbered("v", 2), rdf::Term::DefaultGraph()};
    // Most values and links are deleted again, so that a rule can often be turned on.
    bool inserts = random.OneIn(3);
    if (random.OneIn(3)) {
      quad = {subject, Shaped("link"), numbered("t", subjects_), rdf::Term::DefaultGraph()};
    } else if (random.OneIn(2)) {
      quad = {numbered("t", subjects_), Rdf("type"), Shaped("Place"), Shaped("types")};
      if (random.OneIn(3)) quad.object = Shaped("Town");
      inserts = !inserts;
    }
    (inserts ? update.writes.inserts : update.writes.deletes).push_back(quad);
  }
  return update;
}

std::string ShapesWorkload::TextOf(const Drawn& update, bool as_template) {
  if (update.dropped) return StrCat("DROP SILENT GRAPH <", update.dropped->value, ">");
  const std::string deletes = QuadsText(update.writes.deletes);
  const std::string inserts = QuadsText(update.writes.inserts);
  return as_template ? StrCat("DELETE ", deletes, " INSERT ", inserts, " WHERE {}")
                     : StrCat("DELETE DATA ", deletes, " ; INSERT DATA ", inserts);
}

Task<void> ShapesWorkload::Operate(Client& client) {
  const Drawn update = Draw(client.random());
  const LogIndex from = committed().commit();
  http::Request request{.method = "POST",
                        .path = "/sparql",
                        .headers = {{"content-type", "application/sparql-update"}},
                        .body = TextOf(update, client.random().OneIn(4))};
  const Answer answer = co_await client.Send(std::move(request));
  client.Count(answer.outcome);
  if (answer.ok()) client.Acknowledged();
  if (answer.status == 400) Fail(Internal("acknowledged write: a valid update got ", answer.body));
  if (http::Find(answer.headers, "content-type") == sparql::kRefusalReportType)
    refusals_.push_back({update, from, committed().commit()});
}

bool ShapesWorkload::WouldViolate(const Drawn& update, oracle::Dataset state) {
  if (update.dropped) state.Clear(*update.dropped);
  for (const rdf::Quad& quad : update.writes.deletes) state.Erase(quad);
  for (const rdf::Quad& quad : update.writes.inserts) state.Insert(quad);
  return !ViolationIn(state).empty();
}

// The walk goes from the latest version to the first, and undoes each.
Status ShapesWorkload::CheckHistory() const {
  const History& history = committed();
  std::vector<Refusal> unexplained = refusals_;
  oracle::Dataset state = history.data();
  for (LogIndex version = history.commit();; version = history.Before(version)) {
    if (const std::string violation = ViolationIn(state); !violation.empty())
      return Internal("conformance: at version ", version, " ", violation);
    std::erase_if(unexplained, [&](const Refusal& one) {
      return one.from <= version && version <= one.to && WouldViolate(one.update, state);
    });
    if (version <= history.start()) break;
    history.Undo(version, &state);
  }
  if (unexplained.empty()) return OkStatus();
  const Refusal& wrong = unexplained.front();
  return Internal("conformance: this was refused, but conforms at all versions from ", wrong.from,
                  " to ", wrong.to, ": ", TextOf(wrong.update, /*as_template=*/false));
}

// The state checker compares the replicas with the history, so a count suffices here.
Task<void> ShapesWorkload::FinalReads(Client& client) {
  const Answer answer = co_await client.QueryPatiently("SELECT (COUNT(*) AS ?n) { ?s ?p ?o }");
  const size_t quads = committed().data().graph(rdf::Term::DefaultGraph()).size();
  if (!answer.ok() || answer.body != StrCat("n\r\n", quads, "\r\n"))
    Fail(Internal("acknowledged write lost: there are ", quads, " quads, not ", answer.body));
}

}  // namespace quadraft::sim
