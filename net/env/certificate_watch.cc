#include "net/env/certificate_watch.h"

#include <utility>

namespace quadraft::net {
namespace {

constexpr int64_t kDayS = 86'400;

std::string InDays(int64_t seconds_left) {
  if (seconds_left < 0) return "has ended";
  return StrCat("ends in ", seconds_left / kDayS, " days");
}

}  // namespace

void CertificateWatch::Add(std::string_view use, TlsContext* context) {
  if (context != nullptr) all_.push_back({std::string(use), context});
}

void CertificateWatch::Read() {
  last_read_ = OkStatus();
  for (const Watched& watched : all_) Reload(watched);
}

void CertificateWatch::Reload(const Watched& watched) {
  TlsContext& context = *watched.context;
  if (const Status status = context.Reload(); !status.ok()) {
    const std::string use = watched.use.empty() ? "to other servers" : "with " + watched.use;
    ReportFailure(StrCat("connections ", use, " keep using the previous certificates"), status);
  }
  const TlsFiles& files = context.files();
  WarnOfEnd(files.certificate, context.own_end(),
            "replace the file with a new certificate, which the node loads within half a minute");
  if (watched.use.empty()) return;
  WarnOfEnd(files.authorities, context.authorities_end(),
            "after that, the certificates that it signed are refused; add a new authority to the "
            "file, have it sign new "
            "certificates, and take the old one out");
  const std::shared_ptr<Revocations>& revocations = context.revocations();
  if (revocations == nullptr) return;
  if (const Status status = revocations->Read(); !status.ok()) {
    ReportFailure("the revocation lists that were read before stay in force", status);
  }
  if (const std::string names = revocations->Overdue(); !names.empty()) {
    Warn(revocations->path(), StrCat("the revocation list ", revocations->path(), " of ", names,
                                     " has expired; it stays in force until it is replaced"));
  }
  if (const size_t ended = revocations->EndRevoked(); ended > 0) {
    env_.Log(LogLevel::kWarning, StrCat(ended,
                                        " connections ended: the certificate at their other "
                                        "end is in ",
                                        revocations->path()));
  }
}

void CertificateWatch::ReportFailure(std::string_view consequence, const Status& reason) {
  const Status failure = InvalidArgument(consequence, ": ", Message(reason));
  env_.Log(LogLevel::kError, Message(failure));
  last_read_.Update(failure);
}

void CertificateWatch::WarnOfEnd(const std::string& file, int64_t end, std::string_view advice) {
  const int64_t left = end - env_.clock().WallNow().unix_us / 1'000'000;
  if (end == 0 || left >= kCertificateDaysWarned * kDayS) return;
  Warn(file, StrCat("the certificate ", file, " ", InDays(left), "; ", advice));
}

void CertificateWatch::Warn(const std::string& about, std::string_view line) {
  const MonotonicTime now = env_.clock().Now();
  const auto [last, first] = warned_.try_emplace(about, now);
  if (!first && now < last->second + kCertificateWarnings) return;
  last->second = now;
  env_.Log(LogLevel::kWarning, line);
}

std::map<std::string, int64_t> CertificateWatch::Ends() const {
  std::map<std::string, int64_t> ends;
  for (const Watched& watched : all_) {
    if (watched.use.empty()) continue;
    if (const int64_t own = watched.context->own_end(); own != 0) ends[watched.use] = own;
    const int64_t authorities = watched.context->authorities_end();
    if (authorities != 0) ends[watched.use + "_authority"] = authorities;
  }
  return ends;
}

}  // namespace quadraft::net
