#include "node/merge/context.h"

#include <algorithm>

#include "core/base/bytes.h"
#include "node/base/service.h"
#include "node/shard/shards.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node::merging {

Task<Status> Context::Freshen() const {
  Shard& system = shards.system();
  if (system.is_witness())
    co_return Unavailable("node ", self, " is a witness and holds no data; ask another");
  QR_CO_RETURN_IF_ERROR(co_await system.Freshen(Deadline()));
  QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(system.formats(), "mergeable graphs"));
  co_return shards.CheckServesData();
}

Task<StatusOr<GraphPtr>> Context::FindFresh(std::string iri) const {
  QR_CO_RETURN_IF_ERROR(co_await Freshen());
  if (GraphPtr graph = graphs.Find(iri)) co_return graph;
  QR_CO_RETURN_IF_ERROR(merge::Definition::Make(iri, merge::Policies()).status());
  co_return sparql::WithAdvice(NotFound("this site has no mergeable graph <", iri, ">"),
                               "`quadraft merge status` lists its graphs.");
}

uint64_t Context::DrawName() const {
  return std::max<uint64_t>(LoadFixed<uint64_t>(env.Secret(sizeof(uint64_t)).data()), 1);
}

Status Conflict(std::string_view why) {
  return sparql::WithAdvice(AlreadyExists(why),
                            "`quadraft merge status` shows the state of each graph.");
}

}  // namespace quadraft::node::merging
