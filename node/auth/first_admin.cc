#include "node/auth/first_admin.h"

#include "core/replica/codec.h"

namespace quadraft::node {
namespace {

constexpr Duration kAdminPollInterval = seconds(1);
// A new cluster cannot store accounts until it has finalized its formats, which takes a moment. One
// that is being upgraded needs an operator for that, so the token is offered after the timeout.
constexpr Duration kFormatsPollInterval = milliseconds(50);
constexpr Duration kFormatsTimeout = seconds(5);

}  // namespace

Task<void> AwaitFirstAdmin(Env& env, const replica::ReplicaHost& replicas, Shard& system,
                           Access& access, Logins& logins) {
  bool offered = false;
  const MonotonicTime formats_deadline = env.clock().Now() + kFormatsTimeout;
  while (true) {
    const MonotonicTime deadline = env.clock().Now() + kAdminPollInterval;
    const Status fresh = co_await system.Freshen(deadline);
    const bool has_admin = access.HasAdmin();
    const bool may_have_one =
        replicas.formats() >= replica::kWireVersionRecords || env.clock().Now() >= formats_deadline;
    const bool tells = fresh.ok() && (has_admin || (!offered && may_have_one));
    if (tells) logins.TellOfFirstAdmin(!has_admin);
    if (fresh.ok() && has_admin) co_return;
    offered |= tells;
    const Duration pause = offered ? kAdminPollInterval : kFormatsPollInterval;
    co_await Sleep(env.executor(), pause);
  }
}

}  // namespace quadraft::node
