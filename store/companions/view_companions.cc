#include "store/companions/view_companions.h"

namespace quadraft::store {

Status AppendCompanions(const CompanionSource& source, const CompanionRequest& request,
                        search::Companions* out) {
  return source.view.ReadView::CompanionsOf(request, out);
}

}  // namespace quadraft::store
