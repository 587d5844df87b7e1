#include "tools/cli/backup/restore_world.h"

#include "node/keys/sealed_env.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {

StatusOr<std::unique_ptr<RestoreWorld>> RestoreWorld::Open(const std::string& folder,
                                                           const RestoreRequest& request) {
  net::EpollOptions options;
  options.data_dir = folder;
  QR_RETURN_IF_ERROR(SetClientTls(request.common, &options.tls));
  options.log_level = LogLevel::kError;
  QR_ASSIGN_OR_RETURN(auto plain, net::EpollEnv::Create(std::move(options)));
  return std::unique_ptr<RestoreWorld>(new RestoreWorld(std::move(plain), request));
}

Status RestoreWorld::Protect(Use use) {
  const bool has_master_key = request_.master_key != nullptr;
  if (use == Use::kScratch && (has_master_key || request_.keys.current != nullptr))
    sealed_ = node::SealedEnv::Scratch(*plain_);
  if (use == Use::kScratch || !has_master_key) return OkStatus();
  auto sealed =
      std::make_unique<node::SealedEnv>(*plain_, node::MasterKeys{.master = request_.master_key});
  const Status founded =
      Run(sealed->Unlock(node::SealedEnv::Start::kSealNewFolder, seal::kCommandPatience));
  sealed_ = std::move(sealed);
  // Unavailable would make the command blame the cluster.
  return founded.ok() ? founded : FailedPrecondition("--master-key: ", Message(founded));
}

}  // namespace quadraft::cli
