// Logs in as the tests of this folder want it.
//   # Makes FOLDER/NAME.crt and NAME.key, signed by FOLDER/ca.crt.
//   login_client cert FOLDER NAME HOST...
//   # Prints "alice staff,writers", or the error. The options are the members of LdapOptions, and
//   # threads= for many at once
//   login_client ldap USER PASSWORD OPTION=VALUE...
//   # What a client with a ticket sends; bare: without SPNEGO.
//   login_client ticket SERVICE [bare] >TOKEN
//   # As ldap does; options are the members of KerberosOptions
//   login_client kerberos OPTION=VALUE... <TOKEN
//   # Damages a token that was used in each way, which must not help.
//   login_client garbled OPTION=VALUE... <TOKEN
//   # Both sides; the client wants proof that the server has the service's key.
//   login_client mutual SERVICE OPTION=VALUE...
#include <signal.h>

#include <atomic>
#include <iostream>
#include <iterator>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "core/base/strings.h"
#include "net/login/gss.h"
#include "net/login/kerberos.h"
#include "net/login/ldap.h"
#include "net/tls/certificate_folder.h"

namespace quadraft::net {
namespace {

int Print(const StatusOr<auth::Principal>& by) {
  if (!by.ok()) {
    std::cout << ToString(by.status()) << "\n";
    return absl::IsUnauthenticated(by.status()) ? 1 : 2;
  }
  std::cout << by->name << " " << by->proof;
  for (const std::string& group : by->groups) std::cout << " " << group;
  std::cout << "\n";
  return 0;
}

constexpr int kThreads = 8;
constexpr int kTimes = 5;

// What `check` says, which must be the same on several threads at once.
template <typename Check>
StatusOr<auth::Principal> OnThreads(const Check& check) {
  const StatusOr<auth::Principal> first = check();
  std::atomic<int> others = 0;
  std::vector<std::thread> threads;
  threads.reserve(kThreads);
  for (int i = 0; i < kThreads; ++i) {
    threads.emplace_back([&] {
      for (int time = 0; time < kTimes; ++time) {
        const StatusOr<auth::Principal> by = check();
        if (by.status() != first.status() || (by.ok() && *by != *first)) ++others;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  return others == 0 ? first : Internal(others.load(), " of ", kThreads * kTimes, " differ");
}

int Ldap(const std::vector<std::string>& words) {
  LdapOptions options;
  bool threads = false;
  for (size_t i = 3; i < words.size(); ++i) {
    const size_t equals = words[i].find('=');
    const std::string name = words[i].substr(0, equals);
    const std::string value = words[i].substr(equals + 1);
    if (name == "server") options.servers.push_back(value);
    if (name == "plain") options.plain = true;
    if (name == "ca") options.authorities = value;
    if (name == "timeout") options.timeout = std::chrono::milliseconds(std::stoi(value));
    if (name == "user_dn") options.user_dn = value;
    if (name == "user_base") options.user_base = value;
    if (name == "user_filter") options.user_filter = value;
    if (name == "user_attribute") options.user_attribute = value;
    if (name == "service_dn") options.service_dn = value;
    if (name == "service_password") options.service_password = value;
    if (name == "group_base") options.group_base = value;
    if (name == "group_filter") options.group_filter = value;
    if (name == "group_attribute") options.group_attribute = value;
    if (name == "threads") threads = true;
  }
  const auto login = LdapLogin::Make(options);
  if (!login.ok()) return Print(login.status());
  const auto check = [&] { return (*login)->Check(words[1], words[2]); };
  return Print(threads ? OnThreads(check) : check());
}

// One step of a client: what it answers to `reply`.
StatusOr<std::string> Negotiate(GssContext* context, const std::string& service, bool bare,
                                const std::string& reply) {
  const gss_OID_desc spnego = {.length = 6,
                               .elements = const_cast<char*>("\x2b\x06\x01\x05\x05\x02")};
  gss_buffer_desc name = GssBytes(service);
  gss_buffer_desc input = GssBytes(reply);
  GssBuffer output;
  GssName server;
  OM_uint32 minor = 0;
  OM_uint32 flags = 0;
  gss_import_name(&minor, &name, GssConst(GSS_KRB5_NT_PRINCIPAL_NAME), &server.value);
  const OM_uint32 major = gss_init_sec_context(
      &minor, GSS_C_NO_CREDENTIAL, &context->value, server.value,
      GssConst(bare ? gss_mech_krb5 : &spnego), GSS_C_MUTUAL_FLAG | GSS_C_DELEG_FLAG, 0,
      GSS_C_NO_CHANNEL_BINDINGS, &input, nullptr, &output.value, &flags, nullptr);
  if (GSS_ERROR(major)) return Internal("the client fails: ", major, " ", minor);
  const bool knows_server = major == GSS_S_COMPLETE && (flags & GSS_C_MUTUAL_FLAG) != 0;
  if (!reply.empty() && !knows_server) return Internal("the client knows no server");
  return GssText(output);
}

int Ticket(const std::vector<std::string>& words) {
  GssContext context;
  const StatusOr<std::string> token = Negotiate(&context, words[1], words.size() > 2, "");
  if (!token.ok()) std::cerr << ToString(token.status()) << "\n";
  if (token.ok()) std::cout << *token;
  return token.ok() ? 0 : 1;
}

// A token that was used, cut off at each place, and with each byte changed.
int Garbled(const KerberosLogin& login, const std::string& token) {
  for (size_t i = 0; i < 2 * token.size(); ++i) {
    std::string changed = token.substr(0, i);
    if (i >= token.size()) {
      changed = token;
      changed[i - token.size()] ^= 0x11;
    }
    const auto accepted = login.Accept(changed);
    if (!absl::IsUnauthenticated(accepted.status())) {
      std::cout << "change " << i << " of " << token.size()
                << " bytes: " << ToString(accepted.status()) << "\n";
      return 1;
    }
  }
  std::cout << "all refused\n";
  return 0;
}

// A client with a ticket and the server know each other.
StatusOr<auth::Principal> Mutual(const KerberosLogin& login, const std::string& service) {
  GssContext context;
  QR_ASSIGN_OR_RETURN(const std::string token, Negotiate(&context, service, false, ""));
  QR_ASSIGN_OR_RETURN(const KerberosLogin::Accepted accepted, login.Accept(token));
  QR_RETURN_IF_ERROR(Negotiate(&context, service, false, accepted.reply).status());
  return accepted.by;
}

int Kerberos(const std::vector<std::string>& words) {
  KerberosOptions options;
  bool threads = false;
  for (const std::string& word : words) {
    const size_t equals = word.find('=');
    const std::string name = word.substr(0, equals);
    const std::string value = word.substr(equals + 1);
    if (name == "keytab") options.keytab = value;
    if (name == "service") options.service = value;
    if (name == "realm") options.realms.push_back(value);
    if (name == "replay_file") options.replay_file = value;
    if (name == "threads") threads = true;
  }
  const auto login = KerberosLogin::Make(options);
  if (!login.ok()) return Print(login.status());
  if (words[0] == "mutual") {
    const auto check = [&] { return Mutual(**login, words[1]); };
    return Print(threads ? OnThreads(check) : check());
  }
  const std::string token(std::istreambuf_iterator<char>(std::cin), {});
  if (words[0] == "garbled") return Garbled(**login, token);
  const auto accepted = (*login)->Accept(token);
  return accepted.ok() ? Print(accepted->by) : Print(accepted.status());
}

int Certificate(const std::vector<std::string>& words) {
  const auto files = IssueCertificate(words[1], words[2], {words.begin() + 3, words.end()}, 1);
  if (!files.ok()) std::cerr << ToString(files.status()) << "\n";
  return files.ok() ? 0 : 1;
}

int Main(const std::vector<std::string>& words) {
  signal(SIGPIPE, SIG_IGN);
  if (words.size() >= 3 && words[0] == "cert") return Certificate(words);
  if (words.size() >= 3 && words[0] == "ldap") return Ldap(words);
  if (words.size() >= 2 && words[0] == "ticket") return Ticket(words);
  if (words.size() >= 2 &&
      (words[0] == "kerberos" || words[0] == "garbled" || words[0] == "mutual")) {
    return Kerberos(words);
  }
  std::cerr << "see the first lines of login_client.cc\n";
  return 64;
}

}  // namespace
}  // namespace quadraft::net

int main(int argc, char** argv) { return quadraft::net::Main({argv + 1, argv + argc}); }
