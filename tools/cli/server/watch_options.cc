#include "tools/cli/server/watch_options.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "core/alerts/standard_rules.h"
#include "core/rdf/text.h"
#include "net/http/post.h"
#include "node/cluster/strict_profile.h"
#include "node/operations/health_config.h"
#include "tools/cli/common/login.h"

namespace quadraft::cli {
namespace {

constexpr char kStandard[] = "standard";

Status ReadInto(std::string_view flag, const std::string& path,
                absl::FunctionRef<Status(std::string_view text)> take) {
  const StatusOr<std::string> text = ReadSecrets(path);
  if (!text.ok()) return Annotate(text.status(), flag);
  return Annotate(take(*text), StrCat(flag, " ", path));
}

Status AddHeaders(std::string_view text, http::Headers* headers) {
  int number = 0;
  for (const absl::string_view whole :
       absl::StrSplit(Absl(rdf::WithoutByteOrderMark(text)), '\n')) {
    ++number;
    const std::string_view line = Std(absl::StripAsciiWhitespace(whole));
    if (line.empty() || line.starts_with('#')) continue;
    const size_t colon = line.find(':');
    if (colon == std::string_view::npos)
      return InvalidArgument("line ", number, ": expected NAME: VALUE");
    QR_RETURN_IF_ERROR(
        Annotate(http::AddHeader(line.substr(0, colon), line.substr(colon + 1), headers),
                 StrCat("line ", number)));
  }
  return OkStatus();
}

}  // namespace

StatusOr<std::shared_ptr<const alerts::Config>> AlertsOf(const StartOptions& options) {
  alerts::Config config;
  const auto add_rules = [&config](std::string_view text) { return config.AddRules(text); };
  std::vector<std::string> files = options.alert_rules;
  if (files.empty()) files.emplace_back(kStandard);
  for (const std::string& file : files)
    QR_RETURN_IF_ERROR(file == kStandard ? add_rules(alerts::StandardRules(alerts::kInstalledDocs))
                                         : ReadInto("--alert-rules", file, add_rules));
  if (!options.alert_receivers.empty()) {
    QR_RETURN_IF_ERROR(
        ReadInto("--alert-receivers", options.alert_receivers,
                 [&config](std::string_view text) { return config.SetReceivers(text); }));
  }
  if (!options.health_checks.empty()) {
    QR_RETURN_IF_ERROR(ReadInto(
        "--health-checks", options.health_checks,
        [&config](std::string_view text) { return node::ReadHealthChecks(text, &config); }));
  }
  if (options.profile == "strict")
    QR_RETURN_IF_ERROR(node::StrictRefusal(FindPlainReceivers(config)));
  return std::make_shared<const alerts::Config>(std::move(config));
}

std::vector<std::string> FindPlainReceivers(const alerts::Config& config) {
  std::vector<std::string> gaps;
  for (const alerts::Receiver& receiver : config.receivers) {
    const bool by_mail = receiver.kind == alerts::Receiver::kMail;
    if (by_mail && receiver.mail.tls != alerts::MailRoute::kNone) continue;
    if (!node::IsPlainRemoteAddress(by_mail ? receiver.mail.server : receiver.url.address))
      continue;
    gaps.push_back(StrCat("alert-receivers: use TLS for the receiver ", receiver.name,
                          ", which is on another machine"));
  }
  return gaps;
}

StatusOr<node::TraceOptions> TracesOf(const StartOptions& options) {
  node::TraceOptions traces{.sampled_ppm = options.trace_ppm};
  if (options.trace_endpoint.empty()) {
    if (!options.trace_headers.empty())
      return InvalidArgument("--trace-headers needs --trace-endpoint");
    return traces;
  }
  StatusOr<http::Url> url = http::ParseUrl(options.trace_endpoint);
  if (!url.ok()) return Annotate(url.status(), "--trace-endpoint");
  if (url->path == "/") url->path = "/v1/traces";
  traces.collector = *std::move(url);
  if (!options.trace_headers.empty()) {
    QR_RETURN_IF_ERROR(
        ReadInto("--trace-headers", options.trace_headers,
                 [&traces](std::string_view text) { return AddHeaders(text, &traces.headers); }));
  }
  return traces;
}

}  // namespace quadraft::cli
