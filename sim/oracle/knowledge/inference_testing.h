// What the directed tests of inference on demand share.
#ifndef QUADRAFT_SIM_ORACLE_KNOWLEDGE_INFERENCE_TESTING_H_
#define QUADRAFT_SIM_ORACLE_KNOWLEDGE_INFERENCE_TESTING_H_

#include <algorithm>
#include <functional>
#include <memory>
#include <string>

#include "core/base/mutant.h"
#include "gtest/gtest.h"
#include "sim/oracle/knowledge/knowledge_bed.h"
#include "sparql/entailment/ontology_cache.h"

namespace quadraft::sim::oracle::inference {

inline constexpr auto kRdfs = sparql::Entailment::kRdfsOnDemand,
                      kOwl = sparql::Entailment::kOwlRlOnDemand;
inline constexpr size_t kLayouts[] = {0, 5};

inline constexpr char kPets[] =
    ":ontology { :Cat rdfs:subClassOf :Pet . :owns rdfs:range :Pet } :tom a :Cat . ";

inline Rows Sorted(const StatusOr<Rows>& answer) {
  Rows rows = answer.ok() ? *answer : Rows{std::string(Message(answer.status()))};
  std::ranges::sort(rows);
  return rows;
}

inline Rows Ask(std::string_view data, std::string_view query, const BedOptions& options) {
  return Sorted(KnowledgeBed(Trig(data), options).Select(query));
}

inline void ExpectKilled(const std::string& bug, const std::function<bool()>& is_right) {
  EXPECT_TRUE(is_right());
  SetActiveMutants({bug});
  EXPECT_FALSE(is_right()) << bug;
  SetActiveMutants({});
}

// Returns a source with which a node would answer all queries of one version of the data.
inline std::shared_ptr<const sparql::OntologySource> OneVersion() {
  return std::make_shared<const sparql::OntologySource>(sparql::OntologySource{
      .cache = std::make_shared<sparql::OntologyCache>(), .version = Fingerprint("one")});
}

}  // namespace quadraft::sim::oracle::inference

#endif  // QUADRAFT_SIM_ORACLE_KNOWLEDGE_INFERENCE_TESTING_H_
