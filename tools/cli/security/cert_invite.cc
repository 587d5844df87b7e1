#include "tools/cli/security/cert_invite.h"

#include <sys/epoll.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <system_error>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/auth/secrets.h"
#include "core/base/strings.h"
#include "net/env/epoll_env.h"
#include "net/http/client.h"
#include "net/http/percent.h"
#include "net/http/server.h"
#include "net/tls/certificate_folder.h"
#include "node/base/small_json.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/signal_watch.h"
#include "tools/cli/common/world.h"
#include "tools/cli/server/first_admin.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

constexpr std::string_view kPrefix = "qi_", kPath = "/certificate";
constexpr std::string_view kPemBegin = "-----BEGIN CERTIFICATE-----\n",
                           kPemEnd = "-----END CERTIFICATE-----\n";
constexpr size_t kPemColumns = 64, kSecretBytes = 16, kRequestBytesMax = 16u << 10;
constexpr Duration kLastAnswer = seconds(10);  // To be sent.
constexpr Duration kJoinTimeout = seconds(30);

http::Response Refuse(int status, std::string_view why) {
  return {.status = status,
          .headers = {{"content-type", "text/plain; charset=utf-8"}},
          .body = StrCat(why, "\n")};
}

// A folder of its own for files that are gone afterwards.
class PassingFolder {
 public:
  PassingFolder() {
    std::string path = (std::filesystem::temp_directory_path() / "quadraft-XXXXXX").string();
    if (mkdtemp(path.data()) != nullptr) path_ = path;
  }
  ~PassingFolder() {
    std::error_code ignored;
    if (!path_.empty()) std::filesystem::remove_all(path_, ignored);
  }
  PassingFolder(const PassingFolder&) = delete;
  PassingFolder& operator=(const PassingFolder&) = delete;
  const std::string& path() const { return path_; }

 private:
  std::string path_;  // Empty: there is none.
};

// Answers whoever knows the secret, once.
class Inviting {
 public:
  Inviting(net::EpollEnv& env, const CertOptions& options, std::string secret)
      : env_(env),
        options_(options),
        secret_(std::move(secret)),
        server_(env, {.body_bytes_max = kRequestBytesMax}) {}

  Status Start() {
    return server_.Start(StrCat("tls://", options_.at),
                         [this](http::Request request, http::ResponseWriter writer) {
                           const bool before = done_;
                           writer.Respond(Answer(request)).IgnoreError();
                           if (before || !done_) return;
                           server_.Stop(kLastAnswer, [this] { env_.Stop(); });
                         });
  }
  bool done() const { return done_; }

 private:
  http::Response Answer(const http::Request& request) {
    if (request.method != "POST" || request.path != kPath)
      return Refuse(404, StrCat("expected POST ", kPath, ", as `quadraft cert join` sends it"));
    const json said = json::parse(request.body, nullptr, /*allow_exceptions=*/false);
    if (done_ || !auth::SameSecret(node::TextIn(said, "secret"), secret_))
      return Refuse(403, "this invitation is not valid, or was used already: ask for another one");
    auto certificate = net::IssueFor(options_.folder, node::TextIn(said, "request"), options_.name,
                                     options_.hosts, options_.days);
    if (!certificate.ok()) return Refuse(400, Message(certificate.status()));
    done_ = true;
    const json answer = {{"name", options_.name}, {"certificate", *std::move(certificate)}};
    return {.headers = {{"content-type", "application/json"}}, .body = answer.dump()};
  }

  net::EpollEnv& env_;
  const CertOptions& options_;
  const std::string secret_;
  http::HttpServer server_;
  bool done_ = false;
};

int Fail(const Status& status) {
  Complain(status);
  return absl::IsInvalidArgument(status) || absl::IsNotFound(status) ? 2 : 1;
}

// The certificate that this program shows while it waits.
StatusOr<net::TlsFiles> MakeOwn(const net::Identity& authority, const std::string& address,
                                const std::string& folder) {
  if (folder.empty()) return Unavailable("cannot make a folder for temporary files");
  QR_ASSIGN_OR_RETURN(const http::Url url, http::ParseUrl(StrCat("https://", address)));
  std::string host = url.address.substr(url.address.find("//") + 2);
  host.resize(host.rfind(':'));
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  QR_ASSIGN_OR_RETURN(const net::Identity own,
                      net::MakeIdentity(authority, "invitation", {host}, /*days=*/1, "serverAuth"));
  QR_ASSIGN_OR_RETURN(net::TlsFiles files, net::KeepCertificate(folder, "invitation", own));
  files.authorities.clear();  // Whoever comes has no certificate yet.
  return files;
}

Task<StatusOr<std::string>> Ask(Env& env, const Invitation& invitation,
                                const std::string& request) {
  http::HttpClient client(env, StrCat("tls://", invitation.address), {});
  const json said = {{"secret", invitation.secret}, {"request", request}};
  http::Request ask{.method = "POST",
                    .path = std::string(kPath),
                    .headers = {{"content-type", "application/json"}},
                    .body = said.dump()};
  auto answer = co_await Callback<StatusOr<http::Response>>(
      [&](auto done) { client.Send(std::move(ask), {.timeout = kJoinTimeout}, std::move(done)); });
  QR_CO_RETURN_IF_ERROR(answer.status());
  QR_CO_RETURN_IF_ERROR(ErrorOf(*answer));
  co_return std::move(answer->body);
}

}  // namespace

std::string Invitation::Text() const {
  std::string bytes = authority.substr(std::min(authority.find('\n'), authority.size()));
  bytes.resize(std::min(bytes.find('-'), bytes.size()));
  std::erase(bytes, '\n');
  return StrCat(kPrefix, secret, ".", bytes, "@", address);
}

StatusOr<Invitation> Invitation::Parse(std::string_view text) {
  const size_t dot = text.find('.'), at = text.find('@');
  if (!text.starts_with(kPrefix) || dot == text.npos || at == text.npos || at < dot)
    return InvalidArgument(
        "an invitation begins with ", kPrefix,
        " and ends with an address: copy the whole line that `quadraft cert invite` printed");
  Invitation invitation{.secret = std::string(text.substr(kPrefix.size(), dot - kPrefix.size())),
                        .authority = std::string(kPemBegin),
                        .address = std::string(text.substr(at + 1))};
  std::string_view bytes = text.substr(dot + 1, at - dot - 1);
  for (; !bytes.empty(); bytes.remove_prefix(std::min(kPemColumns, bytes.size())))
    StrAppend(&invitation.authority, bytes.substr(0, kPemColumns), "\n");
  invitation.authority += kPemEnd;
  return invitation;
}

int RunCertInvite(const CertOptions& options) {
  const auto authority = net::AuthorityOf(options.folder);
  if (!authority.ok()) return Fail(authority.status());
  // Better now than when somebody asks.
  const auto tried = net::MakeIdentity(*authority, options.name, options.hosts, options.days);
  if (!tried.ok()) return Fail(tried.status());
  const SignalWatch signals;
  const PassingFolder passing;  // Of a secret: it goes when somebody ends the wait, too.
  const auto own = MakeOwn(*authority, options.at, passing.path());
  if (!own.ok()) return Fail(own.status());
  net::EpollOptions world;
  world.tls.server = *own;
  world.log_level = LogLevel::kError;
  world.offload_threads = 1;
  const auto env = net::EpollEnv::Create(std::move(world));
  if (!env.ok()) return Fail(env.status());
  const Invitation invitation{.secret = absl::BytesToHexString(KernelSecret(kSecretBytes)),
                              .authority = authority->certificate,
                              .address = options.at};
  bool done = false;
  {
    Inviting inviting(**env, options, invitation.secret);
    if (const Status started = inviting.Start(); !started.ok()) return Fail(started);
    std::printf("quadraft cert join certs %s\n", invitation.Text().c_str());
    std::fflush(stdout);
    std::fprintf(stderr,
                 "quadraft: run that on the machine of %s within %d minutes; it can be used once\n",
                 options.name.c_str(), options.minutes);
    (*env)->executor().RunAfter(std::chrono::minutes(options.minutes), [&env] { (*env)->Stop(); });
    const auto watch =
        (*env)->loop().WatchFd(signals.fd(), EPOLLIN, [&env](uint32_t) { (*env)->Stop(); });
    (*env)->Run();
    done = inviting.done();
  }
  if (!done)
    return Fail(Status(absl::StatusCode::kDeadlineExceeded, "the invitation was not used"));
  std::fprintf(stderr, "quadraft: %s has its certificate\n", options.name.c_str());
  return 0;
}

int RunCertJoin(const CertOptions& options) {
  const auto invitation = Invitation::Parse(options.name);
  if (!invitation.ok()) return Fail(invitation.status());
  const Status kept = net::KeepAuthority(options.folder, invitation->authority);
  if (!kept.ok()) return Fail(kept);
  const auto request = net::MakeRequest();
  if (!request.ok()) return Fail(request.status());
  ClientCommon common;
  common.tls_ca = options.folder + "/ca.crt";
  return RunFlow(common, [&](Env& env) -> Task<int> {
    const auto body = co_await Ask(env, *invitation, request->certificate);
    if (!body.ok()) co_return Complain(body.status());
    const json said = json::parse(*body, nullptr, /*allow_exceptions=*/false);
    const net::Identity own{.certificate = node::TextIn(said, "certificate"), .key = request->key};
    const auto files = net::KeepCertificate(options.folder, node::TextIn(said, "name"), own);
    if (!files.ok()) co_return Complain(files.status());
    std::cout << "--tls-cert " << files->certificate << " --tls-key " << files->key << " --peer-ca "
              << files->authorities << "\n";
    co_return 0;
  });
}

}  // namespace quadraft::cli
