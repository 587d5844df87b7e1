#include "tools/cli/backup/s3_protocol.h"

#include <charconv>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/strings.h"
#include "core/env/network.h"
#include "tools/cli/backup/aws_document.h"
#include "tools/cli/backup/s3_signature.h"

namespace quadraft::cli {
namespace {

std::string_view HostNameOf(std::string_view address) {
  if (address.starts_with(kTlsScheme)) address.remove_prefix(kTlsScheme.size());
  return address.substr(0, address.rfind(':'));
}

std::optional<uint64_t> ParseObjectSize(const std::string& text) {
  uint64_t size = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), size);
  if (parsed.ec != std::errc() || parsed.ptr != text.data() + text.size()) return std::nullopt;
  return size;
}

}  // namespace

StatusOr<http::Url> LocateS3Bucket(std::string_view endpoint, std::string_view bucket,
                                   bool virtual_host) {
  QR_ASSIGN_OR_RETURN(http::Url url, http::ParseUrl(endpoint));
  if (!url.query.empty()) return InvalidArgument("s3: the endpoint ", endpoint, " has a query");
  QR_ASSIGN_OR_RETURN(std::string path, http::PercentDecode(url.path));
  while (path.ends_with('/')) path.pop_back();
  if (!virtual_host) {
    url.path = EncodeForS3(StrCat(path, "/", bucket), /*path=*/true);
    return url;
  }
  const std::string_view host = HostNameOf(url.address);
  const bool numeric = host.starts_with('[') || host.find_first_not_of("0123456789.") == host.npos;
  if (numeric ||
      bucket.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") != bucket.npos) {
    return InvalidArgument("s3: ", bucket, ".", host,
                           " is not a host name: use the addressing style \"path\"");
  }
  url.address.insert(url.address.starts_with(kTlsScheme) ? kTlsScheme.size() : 0,
                     StrCat(bucket, "."));
  url.path = EncodeForS3(path, /*path=*/true);
  return url;
}

std::string S3HostHeader(std::string_view address) {
  const bool tls = address.starts_with(kTlsScheme);
  if (tls) address.remove_prefix(kTlsScheme.size());
  const std::string_view usual_port = tls ? ":443" : ":80";
  if (address.ends_with(usual_port)) address.remove_suffix(usual_port.size());
  return std::string(address);
}

StatusOr<http::Url> FollowS3Redirect(std::string_view from, std::string_view location) {
  auto url = http::ParseUrl(location.starts_with('/') ? StrCat(http::UrlOf(from), location)
                                                      : std::string(location));
  if (url.ok()) {
    constexpr std::string_view kAws = ".amazonaws.com";
    const std::string_view old_host = HostNameOf(from), new_host = HostNameOf(url->address);
    const bool same_service = new_host == old_host || new_host.ends_with(StrCat(".", old_host)) ||
                              (old_host.ends_with(kAws) && new_host.ends_with(kAws));
    const bool leaves_tls = from.starts_with(kTlsScheme) && !url->address.starts_with(kTlsScheme);
    if (same_service && !leaves_tls) return url;
  }
  return FailedPrecondition("the redirect to \"", location,
                            "\" is not followed, because it leaves the service or TLS; if that "
                            "place is right, name it in AWS_ENDPOINT_URL");
}

StatusOr<S3ListingPage> ParseS3Listing(std::string_view xml, std::string_view prefix) {
  const AwsDocument document = AwsDocument::Parse(xml);
  if (!document.well_formed) return Unavailable("the listing is not well-formed XML");
  const std::string truncated = document.TextAt("/ListBucketResult/IsTruncated");
  if (truncated != "true" && truncated != "false")
    return Unavailable("the listing does not say whether it is complete (IsTruncated)");
  S3ListingPage page;
  if (truncated == "true") {
    page.next_token = document.TextAt("/ListBucketResult/NextContinuationToken");
    if (page.next_token.empty())
      return Unavailable("the listing is truncated and has no continuation token");
  }
  std::string key, size;
  for (const auto& [element, text] : document.elements) {
    if (element == "/ListBucketResult/Contents/Key") key = text;
    if (element == "/ListBucketResult/Contents/Size") size = text;
    if (element != "/ListBucketResult/Contents") continue;
    const std::optional<uint64_t> bytes = ParseObjectSize(size);
    if (!bytes || key.empty() || !key.starts_with(prefix))
      return Unavailable("the listing has an object without a size, or outside the prefix");
    if (key.size() > prefix.size()) page.sizes[key.substr(prefix.size())] = *bytes;
    key.clear();
    size.clear();
  }
  return page;
}

S3Error ParseS3Error(std::string_view xml) {
  const AwsDocument document = AwsDocument::Parse(xml);
  return {document.TextAt("/Error/Code"), document.TextAt("/Error/Message"),
          document.TextAt("/Error/Region")};
}

}  // namespace quadraft::cli
