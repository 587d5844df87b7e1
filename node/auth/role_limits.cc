#include "node/auth/role_limits.h"

#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "core/auth/roles.h"

namespace quadraft::node {
namespace {

using nlohmann::ordered_json;

constexpr std::string_view kPath = "/roles/";

std::string ListOf(const txn::RecordTable& records) {
  ordered_json rows = ordered_json::array();
  for (const auth::Role& role : auth::Roles()) {
    rows.push_back({{"name", role.name},
                    {"says", role.says},
                    {"limits", ordered_json::parse(LimitsIn(records, role.name).Encode())}});
  }
  return rows.dump() + "\n";
}

http::Response LimitsResponse(std::string body) {
  return {.headers = {{"content-type", "application/json"}}, .body = std::move(body)};
}

}  // namespace

auth::Limits LimitsIn(const txn::RecordTable& records, std::string_view role) {
  const std::string* const text = records.Find(StrCat(auth::kRoleRecords, role));
  return text == nullptr ? auth::Limits() : auth::Limits::Decode(*text).value_or(auth::Limits());
}

Task<StatusOr<http::Response>> RoleLimits::Answer(http::Request request) {
  const txn::RecordTable& all = system_.state().records();
  if (!request.path.starts_with(kPath)) co_return LimitsResponse(ListOf(all));
  const std::string role = request.path.substr(kPath.size());
  if (auth::FindRole(role) == nullptr)
    co_return NotFound("there is no role ", role, "; GET /roles lists them");
  const MonotonicTime deadline = env_.clock().Now() + kTimeout;
  QR_CO_RETURN_IF_ERROR(co_await system_.Freshen(deadline));
  const std::string record = StrCat(auth::kRoleRecords, role);
  auth::Limits limits;
  if (request.method == "PUT") {
    QR_CO_RETURN_IF_ERROR(auth::Limits::Decode(request.body).status());
    // The body's members count, and what is kept fills in the others.
    ordered_json merged = ordered_json::parse(LimitsIn(all, role).Encode());
    merged.update(ordered_json::parse(request.body));
    QR_CO_ASSIGN_OR_RETURN(limits, auth::Limits::Decode(merged.dump()));
  }
  const bool none = limits == auth::Limits();
  std::vector<txn::RecordChange> changes;
  changes.push_back(
      {record, none ? std::nullopt : std::optional(limits.Encode()), all.FingerprintOf(record)});
  QR_CO_RETURN_IF_ERROR(co_await records_.Change(std::move(changes), deadline));
  co_return LimitsResponse(limits.Encode() + "\n");
}

}  // namespace quadraft::node
