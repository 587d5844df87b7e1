// Follows the files of certificates and revocation lists while a program runs, and says in the log
// what its operator has to do. Internal to net/env.
//
//   watch.Add("clients", tls_server.get());
//   watch.Read();  // Now and then, and when somebody says that they have changed.
#ifndef QUADRAFT_NET_ENV_CERTIFICATE_WATCH_H_
#define QUADRAFT_NET_ENV_CERTIFICATE_WATCH_H_

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/env/env.h"
#include "net/tls/context.h"

namespace quadraft::net {

inline constexpr Duration kCertificatesLookedAt = seconds(30);
inline constexpr Duration kCertificateWarnings = seconds(24 * 60 * 60);  // From one to the next.
inline constexpr int64_t kCertificateDaysWarned = 21;  // From so many days before its end on.

class CertificateWatch {
 public:
  explicit CertificateWatch(Env& env) : env_(env) {}

  // `context`, which may be null, outlives this. `use` names its certificate in Ends(), as in
  // "clients"; empty: the context of a client, whose authorities are many and none of ours.
  void Add(std::string_view use, TlsContext* context);

  // Takes over what has changed, and ends connections whose certificate has been revoked.
  void Read();
  // Returns InvalidArgument with the first file that the last Read could not take over.
  const Status& last_read() const { return last_read_; }

  // When certificates in use end, in seconds since 1970: of "clients" and "clients_authority", and
  // so on. Of several in one file the first end counts.
  std::map<std::string, int64_t> Ends() const;

 private:
  struct Watched {
    std::string use;
    TlsContext* context;
  };

  void Reload(const Watched& watched);
  void ReportFailure(std::string_view consequence, const Status& reason);
  void WarnOfEnd(const std::string& file, int64_t end, std::string_view advice);
  // At most once in kCertificateWarnings for each `about`.
  void Warn(const std::string& about, std::string_view line);

  Env& env_;
  std::vector<Watched> all_;
  Status last_read_;
  std::map<std::string, MonotonicTime> warned_;  // Of at most a few things for each context.
};

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_CERTIFICATE_WATCH_H_
