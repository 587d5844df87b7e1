#include "net/tls/certificate_folder.h"

#include <filesystem>
#include <system_error>

#include "net/tls/certificate.h"
#include "net/tls/issued.h"
#include "net/tls/pem_files.h"

namespace quadraft::net {
namespace {

Status Write(const TlsFiles& files, const Identity& identity) {
  QR_RETURN_IF_ERROR(ReplaceFile(files.key, identity.key, kForOwner));
  return ReplaceFile(files.certificate, identity.certificate, kForAll);
}

// False of what is no certificate.
bool IsForServers(const std::string& pem) {
  const std::vector<bssl::UniquePtr<X509>> certificates = CertificatesIn(pem);
  return !certificates.empty() && MissingUsage(certificates.front().get(), true, false).empty();
}

Status MakeFolder(const std::string& folder) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  return error ? Unavailable("cannot make the folder ", folder, ": ", error.message()) : OkStatus();
}

Status CheckName(std::string_view name) {
  if (name.empty() || name == "ca" || name.front() == '.' || name.find('/') != name.npos)
    return InvalidArgument("'", name, "' cannot be the name of a certificate's files");
  return OkStatus();
}

// What shows it may be a server's unless it is for a client that never had one of those.
std::string UsagesFor(bool for_client, const std::string& certificate_path) {
  return for_client && !IsForServers(ReadText(certificate_path)) ? "clientAuth" : "serverAuth,clientAuth";
}

}  // namespace

StatusOr<Identity> AuthorityOf(const std::string& folder) {
  QR_RETURN_IF_ERROR(MakeFolder(folder));
  const TlsFiles ca = {.certificate = folder + "/ca.crt", .key = folder + "/ca.key"};
  Identity authority = {ReadText(ca.certificate), ReadText(ca.key)};
  if (authority.certificate.empty() != authority.key.empty()) {
    return InvalidArgument("only one of ", ca.certificate, " and ", ca.key, " exists: restore the other, or use another folder");
  }
  if (authority.certificate.empty()) {
    QR_ASSIGN_OR_RETURN(authority, MakeAuthority("quadraft", kAuthorityDays));
    QR_RETURN_IF_ERROR(Write(ca, authority));
  }
  QR_RETURN_IF_ERROR(MakeRevocationList(folder, authority));
  return authority;
}

StatusOr<TlsFiles> IssueCertificate(const std::string& folder, std::string_view name, const std::vector<std::string>& hosts, int days,
                                    bool for_client) {
  QR_RETURN_IF_ERROR(CheckName(name));
  QR_ASSIGN_OR_RETURN(const Identity authority, AuthorityOf(folder));
  const std::string path = StrCat(folder, "/", name);
  const TlsFiles files = {.certificate = path + ".crt", .key = path + ".key", .authorities = folder + "/ca.crt"};
  QR_ASSIGN_OR_RETURN(const Identity identity, MakeIdentity(authority, name, hosts, days, UsagesFor(for_client, files.certificate)));
  QR_RETURN_IF_ERROR(RememberIssued(folder, identity.certificate));
  QR_RETURN_IF_ERROR(Write(files, identity));
  return files;
}

StatusOr<TlsFiles> KeepCertificate(const std::string& folder, std::string_view name, const Identity& identity) {
  QR_RETURN_IF_ERROR(CheckName(name));
  const std::string path = StrCat(folder, "/", name);
  const TlsFiles files = {.certificate = path + ".crt", .key = path + ".key", .authorities = folder + "/ca.crt"};
  QR_RETURN_IF_ERROR(Write(files, identity));
  return files;
}

Status KeepAuthority(const std::string& folder, const std::string& authority) {
  if (CertificatesIn(authority).empty()) return InvalidArgument("this is not the certificate of an authority");
  QR_RETURN_IF_ERROR(MakeFolder(folder));
  const std::string path = folder + "/ca.crt", there = ReadText(path);
  if (!there.empty() && there != authority) return InvalidArgument(path, " belongs to another authority: use another folder");
  return there.empty() ? ReplaceFile(path, authority, kForAll) : OkStatus();
}

StatusOr<std::string> IssueFor(const std::string& folder, const std::string& request, std::string_view name, const std::vector<std::string>& hosts,
                               int days) {
  QR_RETURN_IF_ERROR(CheckName(name));
  QR_ASSIGN_OR_RETURN(const Identity authority, AuthorityOf(folder));
  const std::string path = StrCat(folder, "/", name, ".crt");
  QR_ASSIGN_OR_RETURN(std::string certificate, AnswerRequest(authority, request, name, hosts, days, UsagesFor(hosts.empty(), path)));
  QR_RETURN_IF_ERROR(RememberIssued(folder, certificate));
  QR_RETURN_IF_ERROR(ReplaceFile(path, certificate, kForAll));
  return certificate;
}

}  // namespace quadraft::net
