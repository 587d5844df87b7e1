#include "node/auth/one_time_codes.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "core/auth/encoding.h"
#include "core/auth/totp.h"
#include "net/http/percent.h"
#include "node/base/small_json.h"

namespace quadraft::node {
namespace {

using nlohmann::json;

constexpr size_t kSecretBytes = 20;  // As RFC 4226, section 4, recommends.
constexpr std::string_view kIssuer = "QuadRaft";

Status WrongCode() {
  return Status(absl::StatusCode::kUnauthenticated,
                "the one-time code is wrong or was used before: wait for the next one");
}

}  // namespace

Task<Status> OneTimeCodes::Use(std::string user, std::string code) {
  const std::string place = StrCat(user, "\ncode");  // Whoever guesses may do it from many places.
  QR_CO_RETURN_IF_ERROR(logins_.MayTry(place));
  AccountRecords::Edit use = [this, code = std::move(code)](std::optional<auth::Account>* account) {
    if (!account->has_value()) return WrongCode();
    const auto secret = auth::DecodeBase32((*account)->code_secret);
    const auto step = auth::MatchTotp(secret.value_or(""), code, env_.clock().WallNow());
    if (!step || *step <= (*account)->code_step) return WrongCode();
    (*account)->code_step = *step;
    return OkStatus();
  };
  Status used = co_await accounts_.Change(StrCat(auth::kUserRecords, user), std::move(use));
  if (absl::IsUnauthenticated(used)) {
    logins_.NoteFailure(place);
  } else if (used.ok()) {
    logins_.ForgetFailures(place);
  }
  co_return used;
}

Task<StatusOr<http::Response>> OneTimeCodes::Answer(http::Request request) {
  const PrincipalPtr by = request.by;
  if (by == nullptr || !Logins::IsByPassword(*by))
    co_return FailedPrecondition("one-time codes go with a password: log in with one first");
  if (request.method == "POST") co_return co_await Begin(by->name, std::move(request.body));
  QR_CO_ASSIGN_OR_RETURN(const http::FormFields fields, http::ParseForm(request.query));
  if (fields.size() != 1 || fields.front().first != "code")
    co_return InvalidArgument("expected ?code= with a current one-time code");
  QR_CO_RETURN_IF_ERROR(co_await Use(by->name, fields.front().second));
  AccountRecords::Edit end = [](std::optional<auth::Account>* account) {
    if (account->has_value()) (*account)->code_secret.clear();
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(
      co_await accounts_.Change(StrCat(auth::kUserRecords, by->name), std::move(end)));
  co_return http::Response{.status = 204};
}

Task<StatusOr<http::Response>> OneTimeCodes::Begin(std::string user, std::string body) {
  QR_CO_ASSIGN_OR_RETURN(const json said, ReadSmallObject(body));
  const std::string shown = TextIn(said, "secret"), code = TextIn(said, "code");
  if (shown.empty()) {
    const std::string secret = logins_.Secret(kSecretBytes);
    const json answer = {{"secret", auth::EncodeBase32(secret)},
                         {"uri", auth::TotpUri(kIssuer, user, secret)}};
    co_return http::Response{.headers = {{"content-type", "application/json"}},
                             .body = answer.dump() + "\n"};
  }
  const auto secret = auth::DecodeBase32(shown);
  if (!secret || secret->size() < kSecretBytes)
    co_return InvalidArgument("the secret is not one that POST {} gave");
  const auto step = auth::MatchTotp(*secret, code, env_.clock().WallNow());
  if (!step)
    co_return InvalidArgument(
        "the code does not belong to this secret: check that the phone's clock is right, and send "
        "the current code");
  const std::string kept = auth::EncodeBase32(*secret);
  AccountRecords::Edit set = [kept, step = *step](std::optional<auth::Account>* account) {
    if (!account->has_value())
      return Status(FailedPrecondition(
          "an account of this name is needed here first: `quadraft user add` makes one"));
    if (!(*account)->code_secret.empty())
      return Status(FailedPrecondition("there are one-time codes already: end those first"));
    (*account)->code_secret = kept;
    (*account)->code_step = step;
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(
      co_await accounts_.Change(StrCat(auth::kUserRecords, user), std::move(set)));
  co_return http::Response{.status = 204};
}

}  // namespace quadraft::node
