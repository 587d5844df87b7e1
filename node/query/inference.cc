#include "node/query/inference.h"

#include <utility>

#include "node/auth/readable_graphs.h"
#include "sparql/entailment/ontology_cache.h"
#include "sparql/entailment/regimes.h"

namespace quadraft::node {

sparql::Entailment RegimeOf(const sparql::RequestOptions& options, LiveSettings& settings,
                            Access& access, const PrincipalPtr& by) {
  if (options.entailment) return *options.entailment;
  if (const std::optional<DatasetRecord> dataset = access.DatasetOf(by)) {
    if (const auto own = sparql::OnDemandRegimeNamed(dataset->entailment)) return *own;
  }
  return sparql::OnDemandRegimeNamed(settings.Value("entailment").front())
      .value_or(sparql::Entailment::kSimple);
}

std::shared_ptr<const sparql::OntologySource> OntologiesOf(
    std::shared_ptr<const sparql::OntologySource> shared, const DatasetView& dataset) {
  if (shared == nullptr || !dataset.version) return shared;
  auto source = std::make_shared<sparql::OntologySource>(*shared);
  source->version = dataset.version;
  source->scope = DatasetIdIn(dataset.rights.get());
  if (dataset.rights != nullptr && !dataset.rights->graphs.Everywhere(auth::kRead)) {
    source->rights = "grants:";
    for (const auth::Grant& grant : dataset.rights->graphs.grants())
      StrAppend(&source->rights, Fingerprint(grant.Text()).ToHex());
  }
  return source;
}

}  // namespace quadraft::node
