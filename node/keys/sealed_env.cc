#include "node/keys/sealed_env.h"

namespace quadraft::node {

Task<Status> SealedEnv::Unlock(Start start, Duration patience) {
  const seal::Access access =
      start == Start::kReadOnly ? seal::Access::kRead : seal::Access::kWrite;
  QR_CO_RETURN_IF_ERROR(co_await folder_.Unlock(access, patience));
  if (start != Start::kSealNewFolder) co_return OkStatus();
  co_return co_await folder_.SealNewFolder(patience);
}

}  // namespace quadraft::node
