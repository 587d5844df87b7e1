#include "node/auth/request_signer.h"

#include <utility>
#include <vector>

#include "core/auth/secrets.h"
#include "core/base/bytes.h"
#include "core/base/hash.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kReadPurpose = "read of a shard";

// Who it is, and what he wants: a signature that somebody has seen is good for the same request
// only.
std::string SignedText(const proto::MutationRequest& request) {
  std::string text;
  const proto::Principal& by = request.by();
  for (const std::string* field : {&by.name(), &by.proof(), &by.limit(), &by.login(), &by.client()})
    PutLengthPrefixed(&text, *field);
  for (const std::string& group : by.groups()) PutLengthPrefixed(&text, group);
  PutLengthPrefixed(&text, request.base());
  for (const auto* graphs : {&request.using_graphs(), &request.using_named_graphs()}) {
    PutVarint(&text, static_cast<uint64_t>(graphs->size()));
    for (const std::string& graph : *graphs) PutLengthPrefixed(&text, graph);
  }
  PutVarint(&text, request.has_using() ? 1 : 0);
  StrAppend(&text, Fingerprint(request.update()).ToHex(), Fingerprint(request.write_set()).ToHex(),
            Fingerprint(request.session().SerializeAsString()).ToHex(),
            Fingerprint(request.condition().SerializeAsString()).ToHex());
  if (request.has_dialect()) text += Fingerprint(request.dialect().SerializeAsString()).ToHex();
  if (!request.optimistic().empty())
    StrAppend(&text, "optimistic", Fingerprint(request.optimistic()).ToHex());
  if (request.restores()) text += "restores";
  if (!by.purpose().empty() || !by.session().empty()) {
    text += "limits";
    PutLengthPrefixed(&text, by.purpose());
    PutLengthPrefixed(&text, by.session());
  }
  if (!by.dataset().empty()) StrAppend(&text, "dataset ", by.dataset());
  return text;
}

}  // namespace

Task<Status> RequestSigner::MakeKey(MonotonicTime deadline) {
  const txn::RecordTable& records = system_.state().records();
  // A node that cannot apply the log would otherwise propose a key for every attempt of a request.
  if (records.Find(kVouchingRecord) == nullptr && !system_.is_witness())
    QR_CO_RETURN_IF_ERROR(co_await system_.Freshen(deadline));
  if (records.Find(kVouchingRecord) == nullptr) {
    std::vector<txn::RecordChange> changes;
    changes.push_back({std::string(kVouchingRecord), logins_.Secret(kKeyBytes), Fingerprint("")});
    const Status made = co_await records_.Change(std::move(changes), deadline);
    if (!made.ok() && !absl::IsAborted(made)) co_return made;  // Aborted: another node was first.
  }
  if (records.Find(kVouchingRecord) == nullptr)
    co_return Unavailable("nothing was done: this node has not heard of the cluster's key yet");
  co_return OkStatus();
}

std::string RequestSigner::KeyFor(std::string_view purpose) const {
  const std::string* const key = system_.state().records().Find(kVouchingRecord);
  return key == nullptr ? std::string() : auth::HmacSha256(*key, purpose);
}

Task<Status> RequestSigner::Sign(const proto::MutationRequest& request, std::string* signature,
                                 MonotonicTime deadline) {
  if (!request.has_by()) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(co_await MakeKey(deadline));
  const std::string* const key = system_.state().records().Find(kVouchingRecord);
  *signature = auth::HmacSha256(*key, SignedText(request));
  co_return OkStatus();
}

Task<StatusOr<std::string>> RequestSigner::SignRead(std::string text, MonotonicTime deadline) {
  QR_CO_RETURN_IF_ERROR(co_await MakeKey(deadline));
  co_return auth::HmacSha256(KeyFor(kReadPurpose), text);
}

bool RequestSigner::IsSignedRead(std::string_view text, std::string_view signature) const {
  const std::string key = KeyFor(kReadPurpose);
  return !key.empty() && auth::SameSecret(signature, auth::HmacSha256(key, text));
}

Status RequestSigner::Check(const proto::MutationRequest& request) const {
  if (!request.has_by()) return OkStatus();  // Access::RightsFor knows whether that will do.
  const std::string* const key = system_.state().records().Find(kVouchingRecord);
  if (key != nullptr &&
      auth::SameSecret(request.by().signature(), auth::HmacSha256(*key, SignedText(request))))
    return OkStatus();
  return Status(
      absl::StatusCode::kPermissionDenied,
      "nothing was done: no node of this cluster has signed the identity of this update's user");
}

}  // namespace quadraft::node
