#include "net/login/ldap_connection.h"

#include <errno.h>
#include <fcntl.h>
#include <lber.h>
#include <ldap.h>
#include <openldap.h>
#include <poll.h>
#include <sys/time.h>

#include <algorithm>
#include <mutex>
#include <system_error>
#include <utility>

#include "net/env/address.h"
#include "openssl/err.h"

namespace quadraft::net {
namespace {

constexpr ber_len_t kMessageBytesMax = 4 << 20;  // Of a server's answer, entry by entry.

struct FreeUrl {
  void operator()(LDAPURLDesc* url) const { ldap_free_urldesc(url); }
};
using Url = std::unique_ptr<LDAPURLDesc, FreeUrl>;

StatusOr<Url> ParseServer(const std::string& server) {
  LDAPURLDesc* parsed = nullptr;
  const int error = ldap_url_parse(server.c_str(), &parsed);
  Url url(parsed);
  const std::string_view scheme = url == nullptr ? "" : url->lud_scheme;
  if (error != LDAP_URL_SUCCESS || (scheme != "ldap" && scheme != "ldaps") ||
      url->lud_host == nullptr || *url->lud_host == '\0' || server.find(' ') != server.npos) {
    return InvalidArgument(
        "'", server,
        "' is not a directory server: expected ldaps://HOST[:PORT] or ldap://HOST[:PORT]");
  }
  return url;
}

std::chrono::milliseconds Left(Deadline deadline) {
  const auto left =
      std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  return std::max(left, std::chrono::milliseconds(0));
}

Status TooLate() { return Unavailable("no answer in time"); }

// Whether the server refuses a name and its password. Servers differ in the code that they send for
// a missing entry, a locked account or an expired password.
bool IsRefusal(int code) {
  for (const int refusal : {LDAP_INVALID_CREDENTIALS, LDAP_NO_SUCH_OBJECT, LDAP_INVALID_DN_SYNTAX,
                            LDAP_INAPPROPRIATE_AUTH, LDAP_INSUFFICIENT_ACCESS,
                            LDAP_CONSTRAINT_VIOLATION, LDAP_UNWILLING_TO_PERFORM}) {
    if (code == refusal) return true;
  }
  return false;
}

}  // namespace

void PrepareLdap() {
  static std::once_flag once;
  std::call_once(once, [] {
    // libldap starts now, and not on several threads at once: it reads ldap.conf and looks up this
    // machine's name.
    LDAP* first = nullptr;
    if (ldap_create(&first) == LDAP_SUCCESS) ldap_unbind_ext(first, nullptr, nullptr);
  });
}

Status CheckLdapServer(const std::string& server) { return ParseServer(server).status(); }

Status CheckLdapDn(const std::string& dn) {
  LDAPDN parsed = nullptr;
  const int code = ldap_str2dn(dn.c_str(), &parsed, LDAP_DN_FORMAT_LDAPV3);
  ldap_dnfree(parsed);
  if (code == LDAP_SUCCESS) return OkStatus();
  return InvalidArgument("'", dn,
                         "' is not a DN; expected one like uid=x,ou=people,dc=example,dc=org");
}

Status CheckLdapFilter(const std::string& filter) {
  // libldap parses a filter when it sends it. This one is sent nowhere: the root folder is no
  // socket.
  LDAP* ldap = nullptr;
  if (ldap_initialize(&ldap, "ldapi://%2F") != LDAP_SUCCESS) {
    return Internal("libldap could not be initialized");
  }
  int message = 0;
  const int code = ldap_search_ext(ldap, "", LDAP_SCOPE_BASE, filter.c_str(), nullptr, 0, nullptr,
                                   nullptr, nullptr, 0, &message);
  ldap_unbind_ext(ldap, nullptr, nullptr);
  if (code != LDAP_FILTER_ERROR) return OkStatus();
  return InvalidArgument(
      "'", filter,
      "' is not an LDAP filter; expected one like (&(objectClass=person)(uid={user}))");
}

// lber's table of functions. They say 0 at the end of the stream, and set errno with -1.
struct LdapConnection::Io {
  static int Setup(Sockbuf_IO_Desc* io, void* connection) {
    io->sbiod_pvt = connection;
    return 0;
  }
  static int Remove(Sockbuf_IO_Desc* io) { return 0; }
  static int Close(Sockbuf_IO_Desc* io) { return 0; }  // The socket is the connection's.
  static int Control(Sockbuf_IO_Desc* io, int option, void* argument) {
    const SSL* const ssl = Ssl(io);
    return option == LBER_SB_OPT_DATA_READY && ssl != nullptr && SSL_pending(ssl) > 0;
  }
  static ber_slen_t Read(Sockbuf_IO_Desc* io, void* to, ber_len_t size) {
    SSL* const ssl = Ssl(io);
    if (ssl == nullptr) return recv(Socket(io), to, size, 0);
    ERR_clear_error();
    return Result(ssl,
                  SSL_read(ssl, to, static_cast<int>(std::min<ber_len_t>(size, kMessageBytesMax))));
  }
  static ber_slen_t Write(Sockbuf_IO_Desc* io, void* from, ber_len_t size) {
    SSL* const ssl = Ssl(io);
    if (ssl == nullptr) return send(Socket(io), from, size, MSG_NOSIGNAL);
    ERR_clear_error();
    return Result(
        ssl, SSL_write(ssl, from, static_cast<int>(std::min<ber_len_t>(size, kMessageBytesMax))));
  }

  static Sockbuf_IO table;

 private:
  static SSL* Ssl(Sockbuf_IO_Desc* io) {
    return static_cast<LdapConnection*>(io->sbiod_pvt)->ssl_.get();
  }
  static int Socket(Sockbuf_IO_Desc* io) {
    return static_cast<LdapConnection*>(io->sbiod_pvt)->socket_.get();
  }
  static ber_slen_t Result(const SSL* ssl, int result) {
    if (result > 0) return result;
    const int why = SSL_get_error(ssl, result);
    ERR_clear_error();
    if (why == SSL_ERROR_ZERO_RETURN) return 0;
    errno = why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE ? EWOULDBLOCK : ECONNRESET;
    return -1;
  }
};

Sockbuf_IO LdapConnection::Io::table = {.sbi_setup = Setup,
                                        .sbi_remove = Remove,
                                        .sbi_ctrl = Control,
                                        .sbi_read = Read,
                                        .sbi_write = Write,
                                        .sbi_close = Close};

StatusOr<std::unique_ptr<LdapConnection>> LdapConnection::Open(const std::string& server,
                                                               const TlsContext& tls, bool plain,
                                                               Deadline deadline) {
  QR_ASSIGN_OR_RETURN(const Url url, ParseServer(server));
  const bool tls_at_once = std::string_view(url->lud_scheme) == "ldaps";
  std::unique_ptr<LdapConnection> made(new LdapConnection(deadline));
  const int default_port = tls_at_once ? LDAPS_PORT : LDAP_PORT;
  QR_RETURN_IF_ERROR(made->Connect(
      url->lud_host, static_cast<uint16_t>(url->lud_port == 0 ? default_port : url->lud_port)));
  if (tls_at_once) QR_RETURN_IF_ERROR(made->Handshake(url->lud_host, tls));

  if (ldap_init_fd(made->socket_.get(), LDAP_PROTO_EXT, server.c_str(), &made->ldap_) !=
      LDAP_SUCCESS) {
    return Unavailable("libldap could not be initialized");
  }
  Sockbuf* buffer = nullptr;
  ldap_get_option(made->ldap_, LDAP_OPT_SOCKBUF, &buffer);
  ber_sockbuf_add_io(buffer, &Io::table, LBER_SBIOD_LEVEL_PROVIDER, made.get());
  ber_len_t bytes_max = kMessageBytesMax;
  ber_sockbuf_ctrl(buffer, LBER_SB_OPT_SET_MAX_INCOMING, &bytes_max);
  const int version = LDAP_VERSION3;
  const int aliases = LDAP_DEREF_NEVER;
  ldap_set_option(made->ldap_, LDAP_OPT_PROTOCOL_VERSION, &version);
  ldap_set_option(made->ldap_, LDAP_OPT_DEREF, &aliases);
  // Else libldap would follow an answer to other servers by itself.
  ldap_set_option(made->ldap_, LDAP_OPT_REFERRALS, LDAP_OPT_OFF);
  ldap_set_option(made->ldap_, LDAP_OPT_RESTART, LDAP_OPT_ON);  // After a signal.
  if (!tls_at_once && !plain) {
    QR_RETURN_IF_ERROR(made->StartTls());
    QR_RETURN_IF_ERROR(made->Handshake(url->lud_host, tls));
  }
  return made;
}

LdapConnection::~LdapConnection() {
  if (ldap_ != nullptr) ldap_unbind_ext(ldap_, nullptr, nullptr);
}

Status LdapConnection::Wait(short events, Deadline deadline) const {
  for (;;) {
    const auto left = Left(deadline);
    if (left.count() == 0) return TooLate();
    pollfd waiting = {.fd = socket_.get(), .events = events};
    const int ready = poll(&waiting, 1, static_cast<int>(left.count()));
    if (ready > 0) return OkStatus();
    if (ready < 0 && errno != EINTR) return Unavailable(std::generic_category().message(errno));
  }
}

Status LdapConnection::Connect(const std::string& host, uint16_t port) {
  QR_ASSIGN_OR_RETURN(const std::vector<SocketAddress> addresses, ResolveBlocking({host, port}));
  Status last;
  for (size_t i = 0; i < addresses.size(); ++i) {
    const SocketAddress& address = addresses[i];
    socket_ = Fd(socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!socket_.valid()) return Unavailable("no socket: ", std::generic_category().message(errno));
    int error = connect(socket_.get(), address.get(), address.length) == 0 ? 0 : errno;
    Status waited;
    if (error == EINPROGRESS) {
      // The addresses behind this one get their share of the time, should nobody answer here.
      waited = Wait(POLLOUT,
                    std::chrono::steady_clock::now() + Left(deadline_) / (addresses.size() - i));
      socklen_t size = sizeof(error);
      getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &size);
    }
    if (waited.ok() && error == 0) return OkStatus();
    last = Annotate(waited.ok() ? Unavailable(std::generic_category().message(error)) : waited,
                    address.ToString());
  }
  return last;
}

Status LdapConnection::Handshake(const std::string& host, const TlsContext& tls) {
  bssl::UniquePtr<SSL> ssl = tls.Connect(host);
  SSL_set_mode(ssl.get(), SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_ENABLE_PARTIAL_WRITE);
  SSL_set_fd(ssl.get(), socket_.get());
  for (;;) {
    ERR_clear_error();
    const int done = SSL_connect(ssl.get());
    if (done == 1) break;
    const int why = SSL_get_error(ssl.get(), done);
    if (why != SSL_ERROR_WANT_READ && why != SSL_ERROR_WANT_WRITE) {
      return Unavailable("TLS: ", ExplainTls(ssl.get()), " (ldap-ca names the authorities)");
    }
    QR_RETURN_IF_ERROR(Wait(why == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT, deadline_));
  }
  ssl_ = std::move(ssl);
  return OkStatus();
}

Status LdapConnection::StartTls() {
  QR_RETURN_IF_ERROR(Begin());
  char* name = nullptr;
  berval* data = nullptr;
  const int code = ldap_extended_operation_s(ldap_, LDAP_EXOP_START_TLS, nullptr, nullptr, nullptr,
                                             &name, &data);
  ldap_memfree(name);
  ber_bvfree(data);
  if (code == LDAP_SUCCESS) return OkStatus();
  return Annotate(Explain(code), "StartTLS failed, and is required unless ldap-plain is set");
}

Status LdapConnection::Begin() {
  const auto left = Left(deadline_);
  broken_ |= left.count() == 0;
  if (left.count() == 0) return TooLate();
  const timeval timeout = {.tv_sec = left.count() / 1000, .tv_usec = left.count() % 1000 * 1000};
  ldap_set_option(ldap_, LDAP_OPT_TIMEOUT, &timeout);
  // After the other end has hung up, libldap would connect anew by itself, and without TLS.
  int socket = -1;
  ldap_get_option(ldap_, LDAP_OPT_DESC, &socket);
  broken_ |= socket != socket_.get();
  return socket == socket_.get() ? OkStatus() : Unavailable("the server hung up");
}

Status LdapConnection::Explain(int code) {
  broken_ |= code == LDAP_TIMEOUT || code == LDAP_SERVER_DOWN || code == LDAP_DECODING_ERROR;
  if (code == LDAP_TIMEOUT) return TooLate();
  if (code == LDAP_SERVER_DOWN) return Unavailable("the server hung up");
  char* details = nullptr;
  ldap_get_option(ldap_, LDAP_OPT_DIAGNOSTIC_MESSAGE, &details);
  const std::string why = details == nullptr || *details == '\0' ? "" : StrCat(" (", details, ")");
  ldap_memfree(details);
  return Unavailable(ldap_err2string(code), why);
}

Status LdapConnection::Bind(const std::string& dn, const std::string& password) {
  if (dn.empty() || password.empty()) {
    return Status(absl::StatusCode::kUnauthenticated, "a name or password is empty");
  }
  QR_RETURN_IF_ERROR(Begin());
  std::string secret = password;
  berval credentials = {.bv_len = secret.size(), .bv_val = secret.data()};
  const int code = ldap_sasl_bind_s(ldap_, dn.c_str(), LDAP_SASL_SIMPLE, &credentials, nullptr,
                                    nullptr, nullptr);
  if (code == LDAP_SUCCESS) return OkStatus();
  const Status why = Explain(code);
  return IsRefusal(code) ? Status(absl::StatusCode::kUnauthenticated, why.message()) : why;
}

StatusOr<std::vector<LdapConnection::Entry>> LdapConnection::Search(const std::string& base,
                                                                    Scope scope,
                                                                    const std::string& filter,
                                                                    const std::string& attribute,
                                                                    int entries_max) {
  QR_RETURN_IF_ERROR(Begin());
  std::string wanted = attribute;
  char* attributes[] = {wanted.data(), nullptr};
  LDAPMessage* answer = nullptr;
  const int code = ldap_search_ext_s(
      ldap_, base.c_str(), scope == Scope::kBase ? LDAP_SCOPE_BASE : LDAP_SCOPE_SUBTREE,
      filter.c_str(), attributes, 0, nullptr, nullptr, nullptr, entries_max, &answer);
  const std::unique_ptr<LDAPMessage, int (*)(LDAPMessage*)> owner(answer, ldap_msgfree);
  const std::string where = StrCat("searching ", filter, " below ", base);
  if (code == LDAP_SIZELIMIT_EXCEEDED) return ResourceExhausted(where, " finds too many entries");
  if (code != LDAP_SUCCESS) return Annotate(Explain(code), where);

  std::vector<Entry> found;
  for (LDAPMessage* one = ldap_first_entry(ldap_, answer); one != nullptr;
       one = ldap_next_entry(ldap_, one)) {
    char* const dn = ldap_get_dn(ldap_, one);
    found.push_back({.dn = dn == nullptr ? "" : dn, .values = {}});
    ldap_memfree(dn);
    berval** const values = ldap_get_values_len(ldap_, one, attribute.c_str());
    for (berval** value = values; value != nullptr && *value != nullptr; ++value) {
      found.back().values.emplace_back((*value)->bv_val, (*value)->bv_len);
    }
    ldap_value_free_len(values);
  }
  return found;
}

}  // namespace quadraft::net
