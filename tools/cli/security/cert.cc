// quadraft cert: certificates for those who have no authority of their own yet.
#include <algorithm>
#include <cstdio>
#include <ctime>
#include <iostream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <utility>

#include "net/tls/certificate_folder.h"
#include "net/tls/issued.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/world.h"
#include "tools/cli/security/cert_invite.h"

namespace quadraft::cli {
namespace {

int Refuse(const Status& status) {
  Complain(status);
  return absl::IsInvalidArgument(status) || absl::IsNotFound(status) ? 2 : 1;
}

std::string DayOf(int64_t unix_s) {
  const std::time_t time = unix_s;
  std::tm parts = {};
  gmtime_r(&time, &parts);
  char text[sizeof("2026-12-22")] = {};
  std::strftime(text, sizeof(text), "%Y-%m-%d", &parts);
  return text;
}

std::string_view StateOf(const net::IssuedCertificate& one) {
  if (one.revoked) return "revoked";
  if (one.end < std::time(nullptr)) return "ended";
  return one.replaced ? "replaced, still good" : "good";
}

int List(const CertOptions& options) {
  const auto all = net::ListIssued(options.folder);
  if (!all.ok()) return Refuse(all.status());
  if (options.output == "json") {
    nlohmann::ordered_json rows = nlohmann::ordered_json::array();
    for (const net::IssuedCertificate& one : *all) {
      rows.push_back({{"name", one.name},
                      {"for", one.hosts},
                      {"ends", one.end},
                      {"replaced", one.replaced},
                      {"revoked", one.revoked}});
    }
    std::cout << rows.dump(2) << "\n";
    return 0;
  }
  std::vector<std::vector<std::string>> rows = {{"name", "for", "ends", "state"}};
  for (const net::IssuedCertificate& one : *all)
    rows.push_back({one.name, one.hosts, DayOf(one.end), std::string(StateOf(one))});
  PrintTable(std::cout, rows);
  return 0;
}

int Revoke(const CertOptions& options) {
  const auto which = options.replaced ? net::RevokeWhich::kReplaced : net::RevokeWhich::kAll;
  const auto count = net::RevokeIssued(options.folder, options.name, which);
  if (!count.ok()) return Refuse(count.status());
  std::printf("%zu revoked; nodes that run with %s/crl.pem refuse them within half a minute\n",
              *count, options.folder.c_str());
  return 0;
}

}  // namespace

void FindCertVerb(CertOptions* options) {
  constexpr std::string_view kVerbs[] = {"list", "revoke", "invite", "join"};
  if (std::find(std::begin(kVerbs), std::end(kVerbs), options->folder) == std::end(kVerbs)) return;
  options->verb = std::exchange(options->folder, std::exchange(options->name, ""));
  if (options->hosts.empty()) return;
  options->name = options->hosts.front();
  options->hosts.erase(options->hosts.begin());
}

int RunCert(const CertOptions& options) {
  if (options.verb == "invite") {
    if (!options.name.empty() && !options.at.empty()) return RunCertInvite(options);
    return Refuse(InvalidArgument("cert invite takes a folder, a name, and --at HOST:PORT, where this machine is reached"));
  }
  if (options.verb == "join" && !options.name.empty() && options.hosts.empty()) return RunCertJoin(options);
  if (options.verb == "join")
    return Refuse(InvalidArgument("cert join takes a folder and what `quadraft cert invite` printed"));
  const bool lists = options.verb == "list";
  if (!options.verb.empty() && (options.name.empty() != lists || !options.hosts.empty())) {
    return Refuse(InvalidArgument(lists ? "cert list takes a folder, and no more"
                                        : "cert revoke takes a folder and a name"));
  }
  if (lists) return List(options);
  if (!options.verb.empty()) return Revoke(options);
  const auto files = net::IssueCertificate(options.folder, options.name, options.hosts,
                                           options.days, /*for_client=*/options.hosts.empty());
  if (!files.ok()) return Complain(files.status()), absl::IsInvalidArgument(files.status()) ? 2 : 1;
  std::printf("--tls-cert %s --tls-key %s %s %s\n", files->certificate.c_str(), files->key.c_str(),
              options.hosts.empty() ? "--tls-ca" : "--peer-ca", files->authorities.c_str());
  return 0;
}

}  // namespace quadraft::cli
