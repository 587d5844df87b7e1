#include "node/http/void_document.h"

#include <cstdint>
#include <iterator>
#include <optional>
#include <span>
#include <string_view>
#include <tuple>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/base/check.h"
#include "sparql/results/result_reader.h"
#include "sparql/results/result_writer.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kVoidSpace = "http://rdfs.org/ns/void#",
                           kVoidExtSpace = "http://ldf.fi/void-ext#",
                           kVoidShaclSpace = "http://www.w3.org/ns/shacl#";

// One step from a set of triples to a part of it. The names are local to `space`.
struct VoidStep {
  std::string_view space, partition, key;
};
constexpr VoidStep kByClass{kVoidSpace, "classPartition", "class"},
    kByProperty{kVoidSpace, "propertyPartition", "property"},
    kByDatatype{kVoidExtSpace, "datatypePartition", "datatype"};

// A kind of partition. Its query has a column for each step, and then the count.
struct VoidKind {
  std::string_view columns, pattern;
  const VoidStep* steps[3];
  // The property that gives the count of a partition.
  std::string_view count;
  // The properties that give the dataset's number of partitions and the sum of their counts.
  std::string_view number = {}, sum = {};
};

// A blank node as a class is an OWL expression, which means nothing outside its graph.
// clang-format off
constexpr VoidKind kVoidKinds[] = {
    {"?p", "?s ?p ?o", {&kByProperty}, "triples", "properties", "triples"},
    {"?c", "?s a ?c FILTER isIRI(?c)", {&kByClass}, "entities", "classes"},
    {"?c ?p", "?s a ?c ; ?p ?o FILTER isIRI(?c)", {&kByClass, &kByProperty}, "triples"},
    {"?c ?p ?t", "?s a ?c ; ?p ?o . ?o a ?t FILTER isIRI(?c) FILTER isIRI(?t)",
     {&kByClass, &kByProperty, &kByClass}, "triples"},
    {"?c ?p ?t", "?s a ?c ; ?p ?o FILTER isIRI(?c) FILTER isLiteral(?o) BIND(DATATYPE(?o) AS ?t)",
     {&kByClass, &kByProperty, &kByDatatype}, "triples"},
};
// clang-format on

class VoidWriter {
 public:
  VoidWriter(sparql::ResultWriter* out, const VoidFacts& facts) : out_(out), facts_(facts) {}

  Status Write(const std::vector<std::string>& answers) {
    for (const rdf::Quad& quad : facts_.description) status_.Update(out_->Triple(quad));
    // Comunica skips a source if the counts of its void:Dataset or sd:Graph rule out a match. Ours
    // may be stale and lack inferred triples, so a description has them only on its sd:Dataset.
    if (facts_.description.empty())
      Add(dataset_, rdf::Term::Iri(rdf::kRdfType), Name(kVoidSpace, "Dataset"));
    if (!facts_.endpoint.empty())
      Add(dataset_, Name(kVoidSpace, "sparqlEndpoint"), rdf::Term::Iri(facts_.endpoint));
    for (const auto& [prefix, iri] : facts_.prefixes) {
      const rdf::Term declaration = NewNode();
      Add(dataset_, Name(kVoidShaclSpace, "declare"), declaration);
      Add(declaration, Name(kVoidShaclSpace, "prefix"), rdf::Term::Literal(prefix));
      Add(declaration, Name(kVoidShaclSpace, "namespace"),
          rdf::Term::Literal(iri, StrCat(rdf::kXsd, "anyURI")));
    }
    for (size_t i = 0; i < answers.size(); ++i) {
      QR_ASSIGN_OR_RETURN(const sparql::Results table, sparql::ReadTsvResults(answers[i]));
      QR_RETURN_IF_ERROR(AddPartitions(kVoidKinds[i], table.rows));
    }
    if (!complete_) {
      Add(dataset_, rdf::Term::Iri("http://www.w3.org/2000/01/rdf-schema#comment"),
          rdf::Term::Literal(StrCat("This summary is incomplete. It has only the ",
                                    facts_.partitions_max, " largest partitions of each kind.")));
    }
    return status_;
  }

 private:
  using Row = std::vector<std::optional<rdf::Term>>;

  static rdf::Term Name(std::string_view space, std::string_view local) {
    return rdf::Term::Iri(StrCat(space, local));
  }
  rdf::Term NewNode() { return rdf::Term::Blank(StrCat("v", ++nodes_)); }
  void Add(const rdf::Term& subject, rdf::Term predicate, rdf::Term object) {
    status_.Update(out_->Triple({subject, std::move(predicate), std::move(object), {}}));
  }
  void AddCount(const rdf::Term& subject, std::string_view property, uint64_t count) {
    Add(subject, Name(kVoidSpace, property), rdf::Term::Literal(StrCat(count), rdf::kXsdInteger));
  }

  // Returns the node of a partition, and describes it when it is first needed.
  const rdf::Term& PartOf(const rdf::Term& whole, const VoidStep& step, const rdf::Term& key) {
    const auto [part, is_new] = parts_.try_emplace({whole.value, step.key, key.value});
    if (!is_new) return part->second;
    part->second = NewNode();
    Add(whole, Name(step.space, step.partition), part->second);
    Add(part->second, Name(step.space, step.key), key);
    return part->second;
  }

  Status AddPartitions(const VoidKind& kind, std::span<const Row> rows) {
    const bool complete = rows.size() <= facts_.partitions_max;
    if (!complete) rows = rows.first(facts_.partitions_max);
    complete_ = complete_ && complete;
    uint64_t sum = 0;
    for (const Row& row : rows) {
      uint64_t count = 0;
      if (row.empty() || row.size() > std::size(kind.steps) + 1 || !row.back() ||
          !absl::SimpleAtoi(row.back()->value, &count)) {
        return Internal("a partition of the summary has no count");
      }
      const rdf::Term* part = &dataset_;
      for (size_t i = 0; i + 1 < row.size(); ++i) {
        if (!row[i]) return Internal("a partition of the summary has no key");
        part = &PartOf(*part, *kind.steps[i], *row[i]);
      }
      AddCount(*part, kind.count, count);
      sum += count;
    }
    if (complete && !kind.number.empty()) AddCount(dataset_, kind.number, rows.size());
    if (complete && !kind.sum.empty()) AddCount(dataset_, kind.sum, sum);
    return OkStatus();
  }

  sparql::ResultWriter* const out_;
  const VoidFacts& facts_;
  const rdf::Term dataset_ = rdf::Term::Blank("dataset");
  // The key has the label of the whole, the kind of the step, and the IRI that selects the part.
  std::map<std::tuple<std::string, std::string_view, std::string>, rdf::Term> parts_;
  size_t nodes_ = 0;
  bool complete_ = true;
  Status status_;
};

}  // namespace

// One row beyond the limit shows that a list is incomplete.
std::vector<std::string> VoidQueries(size_t partitions_max) {
  std::vector<std::string> texts;
  for (const VoidKind& kind : kVoidKinds) {
    texts.push_back(StrCat("SELECT ", kind.columns, " (COUNT(*) AS ?n) { ", kind.pattern,
                           " } GROUP BY ", kind.columns, " ORDER BY DESC(?n) ", kind.columns,
                           " LIMIT ", partitions_max + 1));
  }
  return texts;
}

StatusOr<std::string> WriteVoid(const std::vector<std::string>& answers, const VoidFacts& facts,
                                sparql::ResultFormat format) {
  QR_CHECK(answers.empty() || answers.size() == std::size(kVoidKinds))
      << "each query of the summary needs an answer";
  std::string text;
  QR_ASSIGN_OR_RETURN(const auto out,
                      sparql::ResultWriter::New(format, sparql::QueryForm::kConstruct, &text));
  out->Begin({});
  QR_RETURN_IF_ERROR(VoidWriter(out.get(), facts).Write(answers));
  out->End();
  return text;
}

}  // namespace quadraft::node
