#include "node/auth/logins.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "core/auth/secrets.h"
#include "node/auth/external_command.h"
#include "node/auth/external_proxy.h"
#include "node/base/small_json.h"

namespace quadraft::node {
namespace {

constexpr Duration kTurnPause = milliseconds(10), kTurnTimeout = seconds(10);
constexpr std::string_view kNodeNames = "node:";  // Of certificates of nodes, which are no people.
// For names that are nobody's: refusing those must take as long as refusing the others.
constexpr std::string_view kNobodysPassword =
    "$argon2id$v=19$m=19456,t=2,p=1$c29tZSBzYWx0IGhlcmUh$"
    "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

Status Unauthenticated(std::string_view what) {
  return Status(absl::StatusCode::kUnauthenticated, Absl(what));
}
// One text for all of them: nobody learns which names there are, nor who judges them.
Status WrongPassword() { return Unauthenticated("the name or the password is wrong"); }

Status UnknownToken() {
  return Unauthenticated("the token is unknown, has expired, or was revoked");
}

// A signed JWT has three parts, of which the first is a JSON object in Base64.
bool LooksLikeJwt(std::string_view token) {
  return token.starts_with("ey") && std::ranges::count(token, '.') == 2;
}

// A directory's messages repeat the name that the client typed, which may hold any bytes.
std::string ForLoginLog(const Status& status) { return absl::Utf8SafeCEscape(status.message()); }

// What stands behind the scheme's name, which may be written in any case.
std::optional<std::string_view> Behind(std::string_view scheme, std::string_view header) {
  if (header.size() <= scheme.size() || header[scheme.size()] != ' ') return std::nullopt;
  for (size_t i = 0; i < scheme.size(); ++i) {
    if (absl::ascii_tolower(static_cast<unsigned char>(header[i])) != scheme[i])
      return std::nullopt;
  }
  header.remove_prefix(scheme.size());
  while (header.starts_with(' ')) header.remove_prefix(1);
  return header;
}

// Name and password.
std::optional<std::pair<std::string, std::string>> ReadBasic(std::string_view credentials) {
  std::string text;
  if (!absl::Base64Unescape(Absl(credentials), &text)) return std::nullopt;
  const size_t colon = text.find(':');
  if (colon == std::string::npos) return std::nullopt;
  return std::pair(text.substr(0, colon), text.substr(colon + 1));
}

}  // namespace

Logins::Logins(Env& env, Access& access, LoginOptions options)
    : env_(env),
      access_(access),
      options_(std::move(options)),
      salt_(Secret(auth::kSaltBytes)),
      issuer_(env, options_.issuer),
      command_(options_.command ? std::make_shared<CommandLogins>(env, options_.command)
                                : nullptr) {}

std::string Logins::HostOf(std::string_view client) {
  return std::string(client.substr(0, client.rfind(':')));
}

bool Logins::AsksForCode(const auth::Principal& by) const {
  if (!IsByPassword(by)) return false;
  const auth::Account* const account = access_.Find(StrCat(auth::kUserRecords, by.name));
  return account != nullptr && !account->code_secret.empty();
}

std::string Logins::Secret(size_t bytes) {
  return options_.secrets ? options_.secrets(bytes) : env_.Secret(bytes);
}

Task<StatusOr<PrincipalPtr>> Logins::Identify(const http::Request& request, http::Headers* answer) {
  QR_CO_ASSIGN_OR_RETURN(PrincipalPtr by, co_await ByCredentials(request, answer));
  QR_CO_RETURN_IF_ERROR(CheckNotLocalAccount(*by));
  co_return by;
}

Status Logins::CheckNotLocalAccount(const auth::Principal& by) const {
  if (!auth::ClaimsLocalAccount(by, access_.Find(StrCat(auth::kUserRecords, by.name))))
    return OkStatus();
  if (IsByPassword(by)) return WrongPassword();
  const std::string why =
      StrCat("the cluster's user ", by.name, " has a password, so a login by ", by.proof,
             " cannot use this name: log in with that password, or ask an admin for an account "
             "under another name");
  // After a 401 that accepts its ticket, curl tries again with a new one, fifty times.
  if (by.proof == "kerberos") return Status(absl::StatusCode::kPermissionDenied, why);
  return Unauthenticated(why);
}

Task<StatusOr<PrincipalPtr>> Logins::ByCredentials(const http::Request& request,
                                                   http::Headers* answer) {
  // A proxy may pass on the credentials that it has checked itself, which mean nothing here.
  if (ProxyNamesUser(options_.proxy, request)) {
    QR_CO_ASSIGN_OR_RETURN(auth::Principal by, UserOfProxy(options_.proxy, request));
    co_return std::make_shared<const auth::Principal>(std::move(by));
  }
  const std::string_view shown = http::Find(request.headers, "authorization");
  if (const auto token = Behind("bearer", shown)) {
    if (token->starts_with(auth::kTokenPrefix)) co_return ByToken(*token);
    co_return co_await ByBearer(std::string(*token));
  }
  if (const auto basic = Behind("basic", shown)) {
    auto pair = ReadBasic(*basic);
    if (!pair)
      co_return Unauthenticated("the Basic credentials are not NAME:PASSWORD in Base64 (RFC 7617)");
    if (auth::NameOfToken(pair->second)) co_return ByToken(pair->second);
    auto by = co_await ByPassword(std::move(pair->first), std::move(pair->second),
                                  HostOf(request.client));
    if (by.ok() && AsksForCode(**by))
      co_return Unauthenticated(
          "this user logs in with one-time codes: in a browser, at /console/; programs need a "
          "token (`quadraft token create`)");
    co_return by;
  }
  if (const auto ticket = Behind("negotiate", shown); ticket && options_.ticket) {
    std::string token;
    if (!absl::Base64Unescape(Absl(*ticket), &token))
      co_return Unauthenticated("the ticket behind Negotiate is not in Base64 (RFC 4559)");
    co_return co_await ByTicket(std::move(token), answer);
  }
  // BrowserLogin has found no valid session in it.
  if (Behind("gdb", shown)) co_return Unauthenticated("this login has ended; log in again");
  if (!shown.empty())
    co_return Unauthenticated("Authorization has a scheme that is not known here");
  if (!ProxyOf(options_.proxy, request).empty()) {
    co_return Unauthenticated(StrCat("this request needs a login, and the proxy names no user in ",
                                     options_.proxy.user_header));
  }
  if (PrincipalPtr by = ByCertificate(request.certificate_names)) co_return by;
  co_return Unauthenticated("this request needs a login");
}

Task<StatusOr<PrincipalPtr>> Logins::ByBearer(std::string token) {
  const bool has_issuer = !options_.issuer.issuer.empty();
  if (command_ != nullptr && !(has_issuer && LooksLikeJwt(token)))
    co_return co_await ByCommandToken(std::move(token));
  if (!has_issuer) co_return ByToken(token);
  co_return co_await issuer_.Identify(std::move(token));
}

Task<StatusOr<PrincipalPtr>> Logins::ByCommandToken(std::string token) {
  const std::string digest = auth::HmacSha256(StrCat(salt_, "token"), token);
  if (PrincipalPtr known = Recall(digest)) co_return known;
  // A client that repeats a refused token must not start a process each time.
  if (!MayTry(digest).ok()) co_return UnknownToken();
  StatusOr<auth::Principal> said = co_await command_->ByToken(std::move(token));
  if (absl::IsUnauthenticated(said.status())) {
    NoteFailure(digest);
    co_return UnknownToken();
  }
  QR_CO_RETURN_IF_ERROR(said.status());
  failed_.erase(digest);
  auto by = std::make_shared<const auth::Principal>(*std::move(said));
  Remember(digest, by, env_.clock().Now() + kDirectoryAge);
  co_return by;
}

Task<StatusOr<PrincipalPtr>> Logins::ByCommandPassword(std::string user, std::string password) {
  StatusOr<auth::Principal> by =
      co_await command_->ByPassword(std::move(user), std::move(password));
  if (absl::IsUnauthenticated(by.status())) co_return WrongPassword();
  QR_CO_RETURN_IF_ERROR(by.status());
  // The command may answer with another name than the one that was typed.
  QR_CO_RETURN_IF_ERROR(CheckNotLocalAccount(*by));
  co_return std::make_shared<const auth::Principal>(*std::move(by));
}

PrincipalPtr Logins::Recall(const std::string& digest) const {
  const auto fitted = fitted_.find(digest);
  if (fitted == fitted_.end() || env_.clock().Now() >= fitted->second.until) return nullptr;
  return fitted->second.by;
}

void Logins::Remember(const std::string& digest, PrincipalPtr by, MonotonicTime until) {
  if (fitted_.size() >= kFittedMax) fitted_.clear();
  fitted_[digest] = {std::move(by), until};
}

std::string Logins::ClaimedName(const http::Request& request) {
  if (request.path == "/login")
    return TextIn(ReadSmallObject(request.body).value_or(nlohmann::json()), "user");
  const auto basic = Behind("basic", http::Find(request.headers, "authorization"));
  auto pair = basic ? ReadBasic(*basic) : std::nullopt;
  return pair ? std::move(pair->first) : std::string();
}

http::Headers Logins::Challenges() const {
  http::Headers headers = {
      {"www-authenticate", "Basic realm=\"QuadRaft\", charset=\"UTF-8\""},
  };
  if (options_.ticket) headers.emplace_back("www-authenticate", "Negotiate");
  return headers;
}

Task<StatusOr<PrincipalPtr>> Logins::ByTicket(std::string token, http::Headers* answer) {
  const auto ticket = std::make_shared<StatusOr<LoginOptions::Ticket>>(LoginOptions::Ticket());
  Closure accept = [ticket, token = std::move(token), &how = options_.ticket] {
    *ticket = how(token);
  };
  QR_CO_RETURN_IF_ERROR(co_await Aside(std::move(accept)));
  if (!ticket->ok()) co_return Said(ticket->status());
  if (!(*ticket)->reply.empty())
    answer->emplace_back("www-authenticate", StrCat("Negotiate ", (*ticket)->reply));
  co_return std::make_shared<const auth::Principal>(std::move((*ticket)->by));
}

StatusOr<PrincipalPtr> Logins::ByToken(std::string_view token) {
  if (!options_.first_admin_token.empty() && auth::SameSecret(token, options_.first_admin_token)) {
    if (access_.HasAdmin())
      return Unauthenticated(
          "the first admin's token is valid only until there is an admin: log in as one");
    return std::make_shared<const auth::Principal>(
        auth::Principal{.name = "first-admin", .proof = std::string(kFirstAdminProof)});
  }
  const auto name = auth::NameOfToken(token);
  if (!name) return UnknownToken();
  const auth::Account* const account = access_.Find(StrCat(auth::kTokenRecords, *name));
  if (account == nullptr && *name == "first-admin" && !access_.HasAdmin()) {
    return Unauthenticated(
        "the token is not known here: each node has its own first admin's token, and a new one "
        "after each start; send it only to that node, to make an admin (`quadraft user add NAME "
        "--role admin`)");
  }
  if (account == nullptr || !auth::SameSecret(auth::Sha256Hex(token), account->hash))
    return UnknownToken();
  if (account->ends != 0 &&
      env_.clock().WallNow() >= WallTime{static_cast<int64_t>(account->ends) * 1'000'000})
    return UnknownToken();
  auth::Principal by{.name = std::string(*name), .proof = "token", .login = std::string(*name)};
  if (!account->user.empty()) {
    by.name = account->user;
    by.limit = account->role;
    if (access_.Find(StrCat(auth::kUserRecords, by.name)) == nullptr) return UnknownToken();
  }
  return std::make_shared<const auth::Principal>(std::move(by));
}

PrincipalPtr Logins::ByCertificate(const std::vector<std::string>& names) {
  std::string_view first;
  for (const std::string& name : names) {
    if (name.starts_with(kNodeNames)) return nullptr;
    if (first.empty()) first = name;
    if (access_.Find(StrCat(auth::kUserRecords, name)) != nullptr) {
      first = name;
      break;
    }
  }
  if (first.empty()) return nullptr;
  auth::Principal by{.name = std::string(first), .proof = "certificate"};
  if (options_.external_certificates) by.login = auth::kExternalCertificate;
  return std::make_shared<const auth::Principal>(std::move(by));
}

Task<StatusOr<PrincipalPtr>> Logins::ByPassword(std::string user, std::string password,
                                                std::string client) {
  const std::string place = StrCat(user, "\n", client);
  const auth::Account* const account = access_.Find(StrCat(auth::kUserRecords, user));
  std::string kept = account == nullptr ? std::string() : account->password;
  const std::string digest = auth::HmacSha256(salt_, StrCat(user, "\n", kept, "\n", password));
  if (PrincipalPtr known = Recall(digest); known != nullptr && CheckNotLocalAccount(*known).ok())
    co_return known;
  QR_CO_RETURN_IF_ERROR(MayTry(place));
  const bool asks_command = kept.empty() && command_ != nullptr;
  const bool here = !kept.empty() || (!options_.directory && !asks_command);
  StatusOr<PrincipalPtr> by = WrongPassword();
  if (!asks_command || options_.directory) by = co_await Compare(user, password, std::move(kept));
  if (asks_command && absl::IsUnauthenticated(by.status()))
    by = co_await ByCommandPassword(std::move(user), std::move(password));
  if (absl::IsUnauthenticated(by.status())) NoteFailure(place);
  if (!by.ok()) co_return by;
  failed_.erase(place);
  Remember(digest, *by, here ? MonotonicTime::max() : env_.clock().Now() + kDirectoryAge);
  co_return by;
}

Task<StatusOr<PrincipalPtr>> Logins::Compare(std::string user, std::string password,
                                             std::string kept) {
  const auto by = std::make_shared<StatusOr<auth::Principal>>(WrongPassword());
  Closure compare = [by, user, password = std::move(password), kept = std::move(kept),
                     &directory = options_.directory] {
    if (password.size() > auth::kPasswordBytesMax) return;
    if (kept.empty() && directory) {
      *by = directory(user, password);
    } else if (auth::PasswordFits(password, kept.empty() ? std::string(kNobodysPassword) : kept)) {
      *by = auth::Principal{.name = user, .proof = "password"};
    }
  };
  QR_CO_RETURN_IF_ERROR(co_await Aside(std::move(compare)));
  if (absl::IsPermissionDenied(by->status())) {
    env_.Log(LogLevel::kWarning, StrCat("a login was refused: ", ForLoginLog(by->status())));
    co_return WrongPassword();
  }
  if (absl::IsUnauthenticated(by->status())) co_return WrongPassword();
  if (!by->ok()) co_return Said(by->status());
  // Directories take ROOT for root, whose password may be kept here: then theirs does not count.
  QR_CO_RETURN_IF_ERROR(CheckNotLocalAccount(**by));
  co_return std::make_shared<const auth::Principal>(std::move(**by));
}

// What others have said of a login. Why they could not be asked is the operator's business: it
// names servers and entries.
Status Logins::Said(const Status& status) {
  if (absl::IsUnauthenticated(status)) return status;
  env_.Log(LogLevel::kError, StrCat("a login could not be verified: ", ForLoginLog(status)));
  return Unavailable("the login cannot be verified now: the node's log says why");
}

Task<StatusOr<std::string>> Logins::Hash(std::string password) {
  const auto hash = std::make_shared<std::string>();
  Closure work = [hash, password = std::move(password), salt = Secret(auth::kSaltBytes)] {
    *hash = auth::HashPassword(password, salt);
  };
  QR_CO_RETURN_IF_ERROR(co_await Aside(std::move(work)));
  co_return *hash;
}

Task<Status> Logins::Aside(Closure work) {
  if (waiting_ >= kHashingWaitMax)
    co_return ResourceExhausted("more than ", kHashingWaitMax,
                                " logins with a password wait to be checked; retry later");
  ++waiting_;
  const MonotonicTime until = env_.clock().Now() + kTurnTimeout;
  while (hashing_ >= kHashingMax && env_.clock().Now() < until)
    co_await Sleep(env_.executor(), kTurnPause);
  --waiting_;
  if (hashing_ >= kHashingMax)
    co_return Unavailable("logins with a password take too long now; retry later");
  ++hashing_;
  co_await RunOffloaded(env_.executor(), std::move(work));
  --hashing_;
  co_return OkStatus();
}

Status Logins::MayTry(const std::string& place) const {
  const auto found = failed_.find(place);
  const MonotonicTime now = env_.clock().Now();
  if (found == failed_.end() || now >= found->second.wait_until) return OkStatus();
  return ResourceExhausted("too many wrong passwords for this name: the next one is checked in ",
                           (found->second.wait_until - now) / seconds(1) + 1, " s");
}

void Logins::NoteFailure(const std::string& place) {
  if (failed_.size() >= kFailedMax) {
    const MonotonicTime now = env_.clock().Now();
    std::erase_if(failed_, [now](const auto& row) { return now >= row.second.wait_until; });
    if (failed_.size() >= kFailedMax) failed_.clear();
  }
  Failures& failures = failed_[place];
  if (++failures.count <= kFreeFailures) return;
  const int doublings = std::min(failures.count - kFreeFailures - 1, 6);
  failures.wait_until =
      env_.clock().Now() + std::min<Duration>(kWaitMin * (1 << doublings), kWaitMax);
}

}  // namespace quadraft::node
