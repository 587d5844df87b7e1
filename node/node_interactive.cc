// The part of Node that wires transactions over several requests.
#include "node/http/handlers.h"
#include "node/http/transaction_handler.h"
#include "node/interactive/open_transactions.h"
#include "node/node.h"

namespace quadraft::node {

void Node::MakeInteractive() {
  const Workspace::Parts work{.env = env_,
                              .shards = *shards_,
                              .queries = *queries_,
                              .changes = *changes_,
                              .evaluation = mutations_->evaluation(),
                              .resources = resources_};
  open_transactions_ = AddService<OpenTransactions>(
      OpenTransactions::Parts{.work = work,
                              .self = options_.id,
                              .tasks = tasks_,
                              .holds = *holds_,
                              .secret = [this](size_t bytes) { return logins_->Secret(bytes); }});
  auto& handler = services_.Add<TransactionHandler>({.env = env_,
                                                     .self = options_.id,
                                                     .tasks = tasks_,
                                                     .settings = *live_settings_,
                                                     .replicas = *replicas_,
                                                     .system = shards_->system(),
                                                     .rpc = *rpc_,
                                                     .signer = *resources_.signer,
                                                     .access = *access_,
                                                     .authorizer = *authorizer_,
                                                     .mutations = *mutations_,
                                                     .transactions = *open_transactions_,
                                                     .dispatcher = services_.Get<Dispatcher>(),
                                                     .leader_timeout = options_.leader_timeout});
  http_->OnBrokenBody(
      [&handler](const http::Request& request) { handler.NoteBrokenBody(request); });
}

}  // namespace quadraft::node
