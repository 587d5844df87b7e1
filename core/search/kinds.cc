#include "core/search/kinds.h"

#include "core/geo/geo_search.h"
#include "core/text/text_search.h"
#include "core/vector/vector_search.h"

namespace quadraft::search {

std::shared_ptr<const Indexer> NewIndexer(const IndexDefinition& definition) {
  if (definition.kind == IndexKind::kText) return text::NewTextIndexer(definition);
  if (definition.kind == IndexKind::kGeo) return geo::NewGeoIndexer(definition);
  return vectors::NewVectorIndexer(definition);
}

}  // namespace quadraft::search
