// Tests of the readers and writers of RDF, and of entailment.
#include <algorithm>

#include "core/rdf/document_writer.h"
#include "core/rdf/isomorphism.h"
#include "core/rdf/syntax.h"
#include "core/rdf/testing.h"
#include "sparql/engine.h"
#include "sparql/entailment/entailment.h"
#include "sparql/entailment/regimes.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/whole_answer.h"
#include "sparql/w3c/evaluate.h"
#include "sparql/w3c/stored_data.h"

namespace quadraft::sparql::w3c {
namespace {

// In its second way byte by byte, and what was read is written in the same syntax and read again.
StatusOr<rdf::Parsed> Read(const W3cSuite& manifest, const rdf::Term& file, const World& world) {
  const auto syntax = rdf::SyntaxByExtension(file.value);
  if (!syntax) return Unimplemented("no reader for ", file.value.substr(file.value.rfind('.')), " as yet");
  QR_ASSIGN_OR_RETURN(const std::string text, manifest.Load(file));
  const rdf::ReaderOptions options{.base = file.value};
  if (!world.again) return rdf::Parse(text, *syntax, options);
  rdf::Parsed parsed = rdf::Parse(text, *syntax, options, 1);
  if (!parsed.status.ok()) return parsed;
  std::string written;
  const auto writer = rdf::NewWriter(*syntax, &written);
  for (const rdf::Quad& quad : parsed.quads) {
    if (!writer->Write(quad).ok()) return parsed;  // RDF/XML cannot say everything.
  }
  writer->Finish();
  return rdf::Parse(written, *syntax, {});
}

}  // namespace

Verdict EvaluateReader(const W3cSuite& manifest, const W3cTest& test, World& world) {
  const auto parsed = Read(manifest, test.action, world);
  if (absl::IsUnimplemented(parsed.status())) return NotRun(Message(parsed.status()));
  if (!parsed.ok()) return Failed(ToString(parsed.status()));
  const bool negative = test.kind.ends_with("NegativeSyntax") || test.kind.ends_with("NegativeEval");
  if (negative) return parsed->status.ok() ? Failed("accepted") : Passed();
  if (!parsed->status.ok()) return Failed(ToString(parsed->status));
  if (test.kind.ends_with("PositiveSyntax")) return Passed();
  const auto expected = Read(manifest, test.result, world);
  if (!expected.ok()) return Failed(ToString(expected.status()));
  if (!expected->status.ok()) return Failed(StrCat("the expected result cannot be read: ", ToString(expected->status)));
  return rdf::Isomorphic(parsed->quads, expected->quads) ? Passed() : Failed(StrCat("got:\n", rdf::Write(parsed->quads)));
}

Verdict EvaluateCanonical(const W3cSuite& manifest, const W3cTest& test, World& world) {
  const auto parsed = Read(manifest, test.action, world);
  if (!parsed.ok()) return Failed(ToString(parsed.status()));
  if (!parsed->status.ok()) return Failed(ToString(parsed->status));
  const auto expected = manifest.Load(test.result);
  if (!expected.ok()) return Failed(ToString(expected.status()));
  const std::string written = rdf::Write(parsed->quads);
  return written == *expected ? Passed() : Failed(StrCat("expected:\n", *expected, "got:\n", written));
}

std::vector<Entailment> RegimesOf(const W3cSuite& manifest, const W3cTest& test) {
  std::vector<Entailment> regimes;
  const auto take = [&regimes](const rdf::Term& named) {
    // An IRI, or the name alone, then with "simple".
    const std::string_view name = std::string_view(named.value).substr(named.value.starts_with(kRegimeNamespace) ? kRegimeNamespace.size() : 0);
    for (const Regime& regime : kRegimes) {
      const bool fits = name == regime.name || (name == "simple" && regime.entailment == Entailment::kSimple);
      if (fits && std::find(regimes.begin(), regimes.end(), regime.entailment) == regimes.end()) regimes.push_back(regime.entailment);
    }
  };
  for (const rdf::Term& node : {test.action, test.node}) {
    for (const rdf::Term& regime : manifest.Objects(node, "entailmentRegime")) {
      take(regime);
      for (const rdf::Term& item : manifest.Items(regime)) take(item);
    }
  }
  return regimes;
}

namespace {

// Whether the data entails the graph that is the pattern of `query`: whether that, blank nodes read as variables, has a match in
// what follows from the data (RDF 1.1 Semantics, section 5.2). Data that contradicts itself entails everything.
StatusOr<bool> Entails(const std::vector<rdf::Quad>& data, Query query, const EntailOptions& options, const World& world) {
  std::shared_ptr<const store::ReadView> base = MemoryView::Of(data);
  if (world.again) {
    QR_ASSIGN_OR_RETURN(const auto stored, StoredData::Of(data));
    base = StoredData::View(stored);
  }
  auto view = Entail(base, &query, {}, options);
  if (IsInconsistency(view.status())) return true;
  QR_RETURN_IF_ERROR(view.status());
  query.entailment = Entailment::kSimple;  // What follows is in the view.
  QR_ASSIGN_OR_RETURN(const std::string answer, WholeAnswer(StartQuery(std::move(query), *std::move(view), ResultFormat::kCsv, {}), 1000));
  return answer.starts_with("true");
}

}  // namespace

Verdict EvaluateEntailment(const W3cSuite& manifest, const W3cTest& test, World& world) {
  const std::vector<Entailment> regimes = RegimesOf(manifest, test);
  if (regimes.size() != 1) return Failed("the regime is not offered");
  EntailOptions options{.about_graph = true};
  if (const auto datatypes = manifest.Object(test.node, "recognizedDatatypes")) {
    for (const rdf::Term& datatype : manifest.Items(*datatypes)) options.datatypes.push_back(datatype.value);
  }
  const auto data = Read(manifest, test.action, world);
  if (!data.ok()) return Failed(ToString(data.status()));
  if (!data->status.ok()) return Failed(ToString(data->status));
  // The result `false` is a graph that no data without contradictions entails.
  const bool falsehood = test.result.is_literal();
  std::string pattern;
  if (!falsehood) {
    const auto graph = Read(manifest, test.result, world);
    if (!graph.ok()) return Failed(ToString(graph.status()));
    if (!graph->status.ok()) return Failed(ToString(graph->status));
    pattern = rdf::Write(graph->quads);
  }
  auto query = ParseQuery(StrCat("ASK {\n", pattern, falsehood ? "FILTER(false)" : "", "}"), {.entailment = regimes[0]});
  if (!query.ok()) return Failed(ToString(query.status()));
  const auto entailed = Entails(data->quads, *std::move(query), options, world);
  if (!entailed.ok()) return Failed(ToString(entailed.status()));
  return *entailed == test.kind.starts_with("Positive") ? Passed() : Failed(*entailed ? "is entailed" : "is not entailed");
}

}  // namespace quadraft::sparql::w3c
