#include "net/login/kerberos.h"

#include <algorithm>
#include <utility>

#include "net/login/gss.h"
#include "net/login/spnego.h"

namespace quadraft::net {
namespace {

// Why a call failed: Kerberos' own words, else GSSAPI's.
std::string Explain(OM_uint32 major, OM_uint32 minor) {
  OM_uint32 ignored = 0;
  OM_uint32 more = 0;
  GssBuffer text;
  if (minor != 0) {
    gss_display_status(&ignored, minor, GSS_C_MECH_CODE, GssConst(gss_mech_krb5), &more,
                       &text.value);
  } else {
    gss_display_status(&ignored, major, GSS_C_GSS_CODE, GSS_C_NO_OID, &more, &text.value);
  }
  return GssText(text);
}

Status Refuse(std::string_view why) {
  return Status(absl::StatusCode::kUnauthenticated, Absl(why));
}

StatusOr<GssCredentials> ReadKeytab(const KerberosOptions& options) {
  OM_uint32 minor = 0;
  GssName service;
  if (!options.service.empty()) {
    gss_buffer_desc text = GssBytes(options.service);
    const OM_uint32 major =
        gss_import_name(&minor, &text, GssConst(GSS_KRB5_NT_PRINCIPAL_NAME), &service.value);
    if (GSS_ERROR(major)) {
      return Unavailable("'", options.service, "' is not a service name: ", Explain(major, minor));
    }
  }
  const std::string replays = "file2:" + options.replay_file;
  gss_key_value_element_desc settings[] = {{.key = "keytab", .value = options.keytab.c_str()},
                                           {.key = "rcache", .value = replays.c_str()}};
  const gss_key_value_set_desc store = {.count = options.replay_file.empty() ? 1U : 2U,
                                        .elements = settings};
  // Of Kerberos alone: else plug-ins are loaded for whatever else the machine knows (spnego.h).
  gss_OID_set_desc kerberos = {.count = 1, .elements = GssConst(gss_mech_krb5)};
  GssCredentials credentials;
  const OM_uint32 major =
      gss_acquire_cred_from(&minor, service.value, GSS_C_INDEFINITE, &kerberos, GSS_C_ACCEPT,
                            &store, &credentials.value, nullptr, nullptr);
  if (GSS_ERROR(major)) {
    return Unavailable("the keytab ", options.keytab, " cannot be used: ", Explain(major, minor));
  }
  return credentials;
}

}  // namespace

std::string NameOfPrincipal(std::string_view principal, const std::vector<std::string>& realms) {
  if (principal.starts_with("WELLKNOWN/")) return "";
  size_t at = 0;
  while (at < principal.size() && principal[at] != '@') {
    at += principal[at] == '\\' ? 2 : 1;  // A backslash takes the next one's meaning away.
  }
  const bool known = at < principal.size() && std::find(realms.begin(), realms.end(),
                                                        principal.substr(at + 1)) != realms.end();
  return std::string(known ? principal.substr(0, at) : principal);
}

StatusOr<std::unique_ptr<KerberosLogin>> KerberosLogin::Make(KerberosOptions options) {
  const StatusOr<GssCredentials> read = ReadKeytab(options);
  if (!read.ok()) return InvalidArgument(read.status().message());
  return std::unique_ptr<KerberosLogin>(new KerberosLogin(std::move(options)));
}

StatusOr<KerberosLogin::Accepted> KerberosLogin::Accept(std::string_view token) const {
  QR_ASSIGN_OR_RETURN(const SpnegoOffer offer, ReadOffer(token));
  QR_ASSIGN_OR_RETURN(const GssCredentials credentials, ReadKeytab(options_));
  gss_buffer_desc input = GssBytes(offer.token);
  OM_uint32 minor = 0;
  GssContext context;
  GssName client;
  GssBuffer reply;
  const OM_uint32 major = gss_accept_sec_context(&minor, &context.value, credentials.value, &input,
                                                 GSS_C_NO_CHANNEL_BINDINGS, &client.value, nullptr,
                                                 &reply.value, nullptr, nullptr, nullptr);
  if (GSS_ERROR(major)) {
    return Refuse(StrCat("the Kerberos ticket is refused: ", Explain(major, minor)));
  }
  if (major != GSS_S_COMPLETE) {
    return Refuse("the client wants a second round of Negotiate, and only one is supported");
  }

  GssBuffer name;
  const OM_uint32 named = gss_display_name(&minor, client.value, &name.value, nullptr);
  if (GSS_ERROR(named)) {
    return Refuse(StrCat("the Kerberos ticket has no name: ", Explain(named, minor)));
  }
  const std::string known_as = NameOfPrincipal(GssText(name), options_.realms);
  if (known_as.empty()) return Refuse("the Kerberos ticket is anonymous");
  return Accepted{.by = {.name = known_as, .proof = "kerberos"},
                  .reply = WriteAnswer(offer, GssText(reply))};
}

}  // namespace quadraft::net
