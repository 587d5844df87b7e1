#include "tools/cli/common/world.h"

#include <sys/epoll.h>

#include <iostream>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "net/env/epoll_env.h"
#include "sparql/own_limit.h"
#include "tools/cli/common/datasets.h"
#include "tools/cli/common/inner_link.h"
#include "tools/cli/common/login.h"

namespace quadraft::cli {
namespace {

std::string_view NextStep(const Status& status, bool reads) {
  if (absl::StrContains(status.message(), "CERTIFICATE_VERIFY_FAILED")) {
    return "--tls-ca FILE (or QUADRAFT_TLS_CA) names the authority to trust; `quadraft cert` makes a certificate for other hosts";
  }
  if (absl::StrContains(status.message(), "HANDSHAKE_FAILURE")) {
    return "if the server has only older cipher suites, name one with --tls-ciphers (or QUADRAFT_TLS_CIPHERS); docs/hardening.md lists them";
  }
  switch (status.code()) {
    case absl::StatusCode::kUnauthenticated:
      return "to log in, set QUADRAFT_TOKEN, or QUADRAFT_USER with QUADRAFT_PASSWORD_FILE; if there is an identity provider, run `quadraft login`";
    case absl::StatusCode::kUnavailable:
      // A node that has answered is running, and has given its own advice.
      if (status.GetPayload(Absl(sparql::kHttpStatusPayload)).has_value()) return {};
      return "is the cluster running? `quadraft start` starts a node, and `quadraft status` shows the nodes; --endpoint may name several";
    case absl::StatusCode::kDeadlineExceeded:
      return reads ? "raise --timeout, or ask for less" : "raise --timeout; after an update, check whether it happened before doing it again";
    default:
      return {};
  }
}

void Print(const Status& status, std::string_view next) {
  std::cerr << StrCat("quadraft: ", Message(status), "\n");
  if (!next.empty()) std::cerr << StrCat("quadraft: next: ", next, "\n");
}

}  // namespace

Status SetClientTls(const ClientCommon& common, net::TlsOptions* tls) {
  tls->client = {.certificate = common.tls_cert, .key = common.tls_key, .authorities = common.tls_ca};
  auto ciphers = net::ParseTlsCiphers(common.tls_ciphers);
  if (!ciphers.ok()) return Annotate(ciphers.status(), "--tls-ciphers");
  tls->policy.ciphers = *std::move(ciphers);
  return OkStatus();
}

int RunFlow(const ClientCommon& common, absl::AnyInvocable<Task<int>(Env&)> flow) {
  return RunInterruptibleFlow(common, /*interrupt=*/-1, std::move(flow)).value_or(1);
}

std::optional<int> RunInterruptibleFlow(const ClientCommon& common, int interrupt, absl::AnyInvocable<Task<int>(Env&)> flow) {
  if (const auto login = LoginHeaders(); !login.ok()) return Complain(login.status()), 2;
  net::EpollOptions options;
  if (const Status set = SetClientTls(common, &options.tls); !set.ok()) return Complain(set), 2;
  options.log_level = LogLevel::kError;
  options.offload_threads = 1;
  auto env = net::EpollEnv::Create(std::move(options));
  if (!env.ok()) return Complain(env.status());
  const std::unique_ptr<Env> linked = common.link != nullptr ? common.link->ClientEnv(**env) : nullptr;
  const auto watch = interrupt < 0 ? nullptr : (*env)->loop().WatchFd(interrupt, EPOLLIN, [&env](uint32_t) { (*env)->Stop(); });
  std::optional<int> code;
  TaskScope tasks;
  tasks.Spawn([](net::EventLoop& loop, Env& env, absl::AnyInvocable<Task<int>(Env&)>& flow, std::optional<int>& code,
                 const ClientCommon& common) -> Task<void> {
    const Status dataset = co_await CheckSelectedDataset(env, common.endpoint, seconds(common.timeout_s));
    if (dataset.ok()) {
      code = co_await flow(env);
    } else {
      code = ComplainOfRead(dataset);
    }
    loop.Stop();
  }((*env)->loop(), linked != nullptr ? *linked : **env, flow, code, common));
  if (!code.has_value()) (*env)->Run();
  (*env)->loop().Shutdown();
  tasks.DestroyAll();
  return code;
}

int Complain(const Status& status) {
  Print(status, NextStep(status, /*reads=*/false));
  return 1;
}

int ComplainOfRead(const Status& status) {
  Print(status, NextStep(status, /*reads=*/true));
  return 1;
}

}  // namespace quadraft::cli
