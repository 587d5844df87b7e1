// Answers validations and queries over quads in memory, either in one view or over remote shards.
//
//   KnowledgeBed bed(Trig(":a :knows :b ."), {.shards = 12});
//   EXPECT_EQ(*bed.Select("SELECT ?o { :a :knows ?o }"), Rows({"b"}));
#ifndef QUADRAFT_SIM_ORACLE_KNOWLEDGE_KNOWLEDGE_BED_H_
#define QUADRAFT_SIM_ORACLE_KNOWLEDGE_KNOWLEDGE_BED_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/rdf/term.h"
#include "sparql/dialect/dialect.h"
#include "sparql/shacl/commit/commit_check.h"
#include "sparql/shacl/validation.h"
#include "sparql/testing/memory_shards.h"

namespace quadraft::sim::oracle {

// Each row has its values separated by spaces. An IRI of the prefix `:` appears as its local name,
// a literal as its lexical form, and an unbound value as a hyphen.
using Rows = std::vector<std::string>;

// Returns the quads of a TriG text, which may use `:`, `sh:`, `rdf:`, `rdfs:`, `owl:` and `xsd:`.
std::vector<rdf::Quad> Trig(std::string_view text);

struct BedOptions {
  // With zero, all quads are in one view.
  size_t shards = 0;
  // The seed chooses the ids, the partitioner and the failovers.
  uint64_t seed = 1;
  // Even a few rows take the paths that are meant for many.
  bool eager = false;
  // The user may not read the graph `:hidden`.
  bool hides_graph = false;
  size_t memory_bytes_max = sparql::QueryLimits().memory_bytes_max;
  // Queries and updates match under this regime, and in the merge of all graphs if the flag is set.
  sparql::Entailment entailment = sparql::Entailment::kSimple;
  bool union_default_graph = false;
};

class KnowledgeBed {
 public:
  KnowledgeBed(const std::vector<rdf::Quad>& quads, const BedOptions& options);

  // The query may use the prefixes of Trig, and `qr:`, `path:` and `gas:`.
  StatusOr<Rows> Select(std::string_view text);
  // Returns the query's measured plan. All quads must be in one view.
  StatusOr<std::string> Explain(std::string_view text);
  // Returns what the update would write and lock, and changes nothing.
  StatusOr<sparql::UpdateEffect> Evaluate(std::string_view update);
  // Returns the triples of the report.
  StatusOr<std::vector<rdf::Quad>> Validate(const std::vector<rdf::Quad>& shapes,
                                            sparql::shacl::ValidationOptions options = {});
  // Judges an update of the quads by the shapes among them, and changes nothing.
  StatusOr<sparql::shacl::CommitVerdict> CheckCommit(const sparql::shacl::CommitToCheck& commit);
  // Returns how many quads and rows the remote shards have sent.
  uint64_t moved() const { return shards_->counts().quads + shards_->counts().rows; }
  sparql::QueryLimits& limits() { return limits_; }

 private:
  StatusOr<sparql::Query> Parse(std::string_view text) const;
  StatusOr<std::string> Answer(sparql::Query query, sparql::ResultFormat format);

  sparql::QueryLimits limits_;
  const sparql::Dialect dialect_;
  std::optional<std::vector<auth::Grant>> grants_;
  std::shared_ptr<const store::ReadView> view_;
  std::shared_ptr<sparql::MemoryShards> shards_;
};

}  // namespace quadraft::sim::oracle

#endif  // QUADRAFT_SIM_ORACLE_KNOWLEDGE_KNOWLEDGE_BED_H_
