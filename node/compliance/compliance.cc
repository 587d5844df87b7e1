#include "node/compliance/compliance.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <functional>
#include <utility>

namespace quadraft::node {
namespace {

constexpr uint64_t kTokenWarningSeconds = uint64_t{7} * 24 * 3600;

}  // namespace

Compliance::Compliance(const FeatureContext& context)
    : context_{context, context.services.Get<AuditedFront>(),
               context.services.Get<AccountRecords>(), context.services.Get<RequestSigner>()},
      ends_(context_),
      logouts_(context_),
      scans_(context_),
      reports_(context_, scans_),
      token_ends_(context_.records(), auth::kTokenRecords,
                  std::bind_front(&Compliance::DecodeTokenEnd, this)) {
  context.access.UseClock(&context.env.clock());
  context_.rpc.Handle(
      RpcMethod::kCompliance, [this](NodeId, std::string_view bytes, RpcEndpoint::Reply reply) {
        context_.tasks.Spawn(ReplyWhenDone(Answer(std::string(bytes)), std::move(reply)));
      });
}

Task<StatusOr<std::string>> Compliance::Answer(std::string bytes) {
  proto::ComplianceCall call;
  if (!call.ParseFromString(bytes)) co_return DataLoss("it could not decode the call");
  if (call.kind() == proto::ComplianceCall::SCAN)
    co_return co_await reports_.Serve(std::move(call));
  if (call.kind() != proto::ComplianceCall::CATCH_UP)
    co_return Unimplemented("it does not know this kind of call");
  // A witness accepts no browser logins.
  if (!context_.system.is_witness())
    QR_CO_RETURN_IF_ERROR(co_await context_.accounts.Freshen(Logouts::kConfirmTimeout));
  co_return std::string();
}

void Compliance::OnRecordsChanged() {
  Hash128 accounts;
  for (const std::string_view folder :
       {auth::kUserRecords, auth::kGroupRecords, auth::kTokenRecords})
    accounts.Add(context_.records().SummaryOf(folder).digest);
  if (std::exchange(accounts_, accounts) == accounts) return;
  ends_.Review();
  if (context_.follow_rights) context_.follow_rights();
}

// The cache decodes each record once, so the warning is not repeated.
StatusOr<uint64_t> Compliance::DecodeTokenEnd(std::string_view name, std::string_view text) const {
  const StatusOr<auth::Account> token = auth::Account::Decode(text);
  if (token.ok()) return token->ends;
  context_.env.Log(
      LogLevel::kWarning,
      StrCat("the token ", name, " no longer works, because its record cannot be read: ",
             Message(token.status()), ". Create another for its clients."));
  return token.status();
}

void Compliance::AddGauges(std::vector<Gauge>* out) const {
  uint64_t admin_added = 0;
  if (const std::string* const text = context_.records().Find(kAdminAddedRecord))
    std::from_chars(text->data(), text->data() + text->size(), admin_added);
  out->push_back(GaugeOf("quadraft_requests_denied_total",
                         "Requests that were answered with 403 because a right was missing.",
                         static_cast<double>(*context_.denials)));
  out->push_back(GaugeOf("quadraft_admin_added_timestamp_seconds",
                         "When an account other than the first last became an admin, or 0.",
                         static_cast<double>(admin_added)));
  out->push_back(GaugeOf("quadraft_audit_chain_broken",
                         "1 if this node's audit log failed its verification, at the start or in "
                         "a report.",
                         scans_.chain_is_broken() ? 1 : 0));
  const auto now_s = static_cast<uint64_t>(context_.WallNow().unix_us / 1'000'000);
  const auto expiring = std::ranges::count_if(token_ends_.all(), [now_s](const auto& token) {
    // A damaged token has already stopped working, like one that has expired.
    const StatusOr<uint64_t>& end = token.second;
    return end.ok() && now_s < *end && *end <= now_s + kTokenWarningSeconds;
  });
  out->push_back(GaugeOf("quadraft_tokens_expiring", "Tokens that expire within seven days.",
                         static_cast<double>(expiring)));
}

}  // namespace quadraft::node
