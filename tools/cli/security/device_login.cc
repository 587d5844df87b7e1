// quadraft login, logout: through the cluster's identity provider, in whatever browser is at hand
// (RFC 8628).
#include <CLI/CLI.hpp>
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/audit/record.h"
#include "net/http/percent.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/kept_login.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

// Between questions, where the provider says nothing; and what "slow_down" adds (section 3.5).
constexpr uint64_t kIntervalS = 5;
constexpr uint64_t kWaitMaxS = 3600;  // However long the code is good.

std::string TextOf(const json& object, const char* name) {
  const bool there = object.is_object() && object.contains(name) && object[name].is_string();
  return there ? object[name].get<std::string>() : std::string();
}

uint64_t NumberOf(const json& object, const char* name, uint64_t otherwise) {
  const bool there =
      object.is_object() && object.contains(name) && object[name].is_number_unsigned();
  return there ? object[name].get<uint64_t>() : otherwise;
}

Task<StatusOr<json>> AskNode(Env& env, const ClientCommon& common, std::string path) {
  QR_CO_ASSIGN_OR_RETURN(std::vector<std::string> endpoints, ParseEndpoints(common.endpoint));
  ClusterClient client(env, std::move(endpoints));
  http::Request request{.method = "GET", .path = std::move(path)};
  QR_CO_ASSIGN_OR_RETURN(const http::Response response,
                         co_await Fetch(client, std::move(request), seconds(common.timeout_s)));
  co_return json::parse(response.body, nullptr, /*allow_exceptions=*/false);
}

// The provider's answer, whatever its status: errors are members of it, too.
Task<StatusOr<json>> AskProvider(Env& env, std::string to, const http::FormFields& form) {
  QR_CO_ASSIGN_OR_RETURN(const http::Url url, http::ParseUrl(to));
  http::HttpClient client(env, url.address, {});
  http::Request request{.method = "POST", .path = url.path, .query = url.query};
  request.headers = {{"content-type", "application/x-www-form-urlencoded"},
                     {"accept", "application/json"}};
  for (const auto& [name, value] : form)
    StrAppend(&request.body, request.body.empty() ? "" : "&", name, "=",
              http::PercentEncode(value));
  http::SendOptions options;
  options.timeout = seconds(30);
  const auto response = co_await Callback<StatusOr<http::Response>>(
      [&](auto done) { client.Send(std::move(request), std::move(options), std::move(done)); });
  if (!response.ok()) co_return Annotate(response.status(), to);
  json answer = json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  if (!answer.is_object()) co_return Internal(to, " answers ", response->status, " and no JSON");
  co_return answer;
}

Status RefusedBy(const json& answer) {
  const std::string error = TextOf(answer, "error"), why = TextOf(answer, "error_description");
  std::string text =
      StrCat("the identity provider refused the login: ", error, why.empty() ? "" : ", ", why);
  if (error == "invalid_client" || error == "unauthorized_client")
    StrAppend(&text,
              "\nthe client has to be one without a secret that may use the device flow; --client "
              "names another");
  return Status(absl::StatusCode::kPermissionDenied, Absl(text));
}

// Asks until somebody has entered the code, as often as the provider wants to be asked.
Task<StatusOr<std::string>> AwaitToken(Env& env, const json& provider, const json& begun) {
  const http::FormFields form = {{"grant_type", "urn:ietf:params:oauth:grant-type:device_code"},
                                 {"device_code", TextOf(begun, "device_code")},
                                 {"client_id", TextOf(provider, "client")}};
  uint64_t interval_s = std::max<uint64_t>(NumberOf(begun, "interval", kIntervalS), 1);
  const uint64_t good_s = std::min(NumberOf(begun, "expires_in", kWaitMaxS), kWaitMaxS);
  const MonotonicTime end = env.clock().Now() + seconds(good_s);
  while (env.clock().Now() < end) {
    co_await Sleep(env.executor(), seconds(interval_s));
    const auto answer = co_await AskProvider(env, TextOf(provider, "token_endpoint"), form);
    if (!answer.ok()) {  // It may come back: ask less often (section 3.5).
      interval_s += kIntervalS;
      continue;
    }
    std::string token = TextOf(*answer, "id_token");
    if (!token.empty()) co_return token;
    const std::string error = TextOf(*answer, "error");
    if (error == "slow_down") interval_s += kIntervalS;
    if (error == "expired_token") break;
    if (error != "authorization_pending" && error != "slow_down") co_return RefusedBy(*answer);
  }
  co_return DeadlineExceeded("the code was not entered in time: `quadraft login` shows a new one");
}

Task<StatusOr<std::string>> LogInAtProvider(Env& env, const json& provider) {
  const std::string endpoint = TextOf(provider, "device_authorization_endpoint");
  if (endpoint.empty())
    co_return Unimplemented(
        TextOf(provider, "issuer"),
        " has no device flow: log in with a token issued by the cluster (`quadraft token create`)");
  const http::FormFields form = {{"client_id", TextOf(provider, "client")},
                                 {"scope", TextOf(provider, "scope")}};
  QR_CO_ASSIGN_OR_RETURN(const json begun, co_await AskProvider(env, endpoint, form));
  if (TextOf(begun, "device_code").empty()) co_return RefusedBy(begun);
  std::string address = TextOf(begun, "verification_uri");
  if (address.empty()) address = TextOf(begun, "verification_url");  // Google's name for it.
  const std::string code = TextOf(begun, "user_code");
  if (address.empty() || code.empty())
    co_return Internal(endpoint, " answers without `verification_uri` or `user_code`");
  std::cout << "Open " << audit::Harmless(address) << " and enter the code "
            << audit::Harmless(code) << "\n";
  const std::string whole = TextOf(begun, "verification_uri_complete");
  if (!whole.empty()) std::cout << "or open " << audit::Harmless(whole) << "\n";
  std::cout << std::flush;
  co_return co_await AwaitToken(env, provider, begun);
}

}  // namespace

void AddDeviceLogin(CLI::App* app, const AddCommonOptions& common, DeviceLoginOptions* options) {
  CLI::App* const login = app->add_subcommand(
      "login",
      "Log in through the cluster's identity provider: shows a code to enter in a browser, "
      "and keeps the token for the other commands");
  common(login, &options->common);
  login->add_option("--client", options->client,
                    "Client id at the provider (default: the cluster's own)");
  login->add_option(
      "--provider-ca", options->provider_ca,
      "PEM file of the authority that signed the provider's certificate (default: the "
      "system's)");
  app->add_subcommand("logout", "Forget the token that login keeps");
}

int RunLogin(const DeviceLoginOptions& options) {
  const auto said = LoginHeaders();
  if (!said.ok()) return Complain(said.status()), 2;
  if (!said->empty())
    return Complain(FailedPrecondition("QUADRAFT_TOKEN or QUADRAFT_USER is set, and overrides the "
                                       "token that `quadraft login` saves: unset it first")),
           2;
  const auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  json provider;
  const int asked = RunFlow(options.common, [&](Env& env) -> Task<int> {
    auto page = co_await AskNode(env, options.common, "/login/provider");
    if (!page.ok()) co_return ComplainOfRead(page.status());
    provider = *std::move(page);
    co_return 0;
  });
  if (asked != 0) return asked;
  if (!options.client.empty()) provider["client"] = options.client;
  // Another world: the nodes' authority is rarely the provider's.
  const ClientCommon to_provider{.tls_ca = options.provider_ca,
                                 .tls_ciphers = options.common.tls_ciphers};
  const int logged_in = RunFlow(to_provider, [&](Env& env) -> Task<int> {
    const auto token = co_await LogInAtProvider(env, provider);
    if (!token.ok()) co_return ComplainOfRead(token.status());
    const Status kept = KeepLogin({.endpoints = *endpoints, .token = *token});
    if (!kept.ok()) co_return Complain(kept);
    co_return 0;
  });
  if (logged_in != 0) return logged_in;
  return RunFlow(options.common, [&](Env& env) -> Task<int> {
    const auto me = co_await AskNode(env, options.common, "/whoami");
    if (absl::IsUnauthenticated(me.status())) ForgetLogin().IgnoreError();
    if (!me.ok()) co_return ComplainOfRead(me.status());
    const std::string name = TextOf(*me, "name");
    std::cout << (name.empty() ? "logged in, though this cluster does not require it"
                               : StrCat("logged in as ", name))
              << "\n";
    co_return 0;
  });
}

int RunLogout() {
  const Status forgotten = ForgetLogin();
  if (!forgotten.ok() && !absl::IsNotFound(forgotten)) return Complain(forgotten);
  std::cout << (forgotten.ok() ? "logged out" : Message(forgotten)) << "\n";
  return 0;
}

}  // namespace quadraft::cli
