#include "tools/cli/discovery/ec2.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/env/network.h"
#include "core/raft/configuration.h"
#include "net/http/client.h"
#include "net/http/percent.h"
#include "tools/cli/backup/aws_config.h"
#include "tools/cli/backup/aws_document.h"
#include "tools/cli/backup/s3_protocol.h"
#include "tools/cli/backup/s3_signature.h"
#include "tools/cli/backup/s3_trust.h"

namespace quadraft::cli {
namespace {

constexpr Duration kEc2Timeout = seconds(20);
// The description of an instance has about 10 kB.
constexpr int kEc2PageInstances = 200;
constexpr size_t kEc2PageBytesMax = 32u << 20;
// A page may be empty and still have a successor, since EC2 filters after it has cut the pages.
constexpr int kEc2PagesMax = 500;
// Each throttled look doubles the pause, up to so many times.
constexpr int kEc2DoublingsMax = 4;
constexpr std::string_view kEc2Instance =
    "/DescribeInstancesResponse/reservationSet/item/instancesSet/item";

struct TagFilter {
  std::string key, value;
  uint32_t port = 0;
};

// A key may have colons, as in aws:autoscaling:groupName.
StatusOr<TagFilter> ParseTagFilter(std::string_view text) {
  const size_t equals = text.find('='), colon = text.rfind(':');
  TagFilter filter;
  if (equals == 0 || colon == std::string_view::npos || equals >= colon ||
      !absl::SimpleAtoi(Absl(text.substr(colon + 1)), &filter.port) || filter.port == 0 ||
      filter.port > UINT16_MAX) {
    return InvalidArgument("expected ec2:TAG=VALUE:PORT, such as ec2:cluster=quadraft:7001");
  }
  filter.key = text.substr(0, equals);
  filter.value = text.substr(equals + 1, colon - equals - 1);
  return filter;
}

StatusOr<http::Url> Ec2Url(const AwsConfig& config, const DiscoveryServers& servers) {
  const bool is_set = !servers.ec2_endpoint.empty();
  StatusOr<http::Url> url = http::ParseUrl(is_set ? servers.ec2_endpoint : config.endpoint);
  if (url.ok()) return url;
  return Annotate(url.status(), is_set ? "--ec2-endpoint" : "the endpoint that AWS is set to");
}

// Adds the private IPv4 address of each instance, or its IPv6 address if it has none.
void AddInstances(const AwsDocument& page, uint32_t port, std::vector<std::string>* addresses) {
  const std::string ipv4 = StrCat(kEc2Instance, "/privateIpAddress");
  const std::string ipv6 = StrCat(kEc2Instance, "/ipv6Address");
  std::string host;
  for (const auto& [path, text] : page.elements) {
    if (path == ipv4 && !text.empty()) host = text;
    if (path == ipv6 && !text.empty() && host.empty()) host = StrCat("[", text, "]");
    if (path != kEc2Instance || host.empty()) continue;
    std::string address = StrCat(std::exchange(host, {}), ":", port);
    if (raft::CheckAddress(address).ok() && addresses->size() < kDiscoveredMax)
      addresses->push_back(std::move(address));
  }
}

class Ec2Source : public DiscoverySource {
 public:
  // `trusting` is null without TLS.
  Ec2Source(Env& env, std::unique_ptr<Env> trusting, http::Url endpoint, std::string region,
            TagFilter filter)
      : trusting_(std::move(trusting)),
        env_(trusting_ != nullptr ? *trusting_ : env),
        endpoint_(std::move(endpoint)),
        region_(std::move(region)),
        filter_(std::move(filter)),
        client_(env_, endpoint_.address, {.body_bytes_max = kEc2PageBytesMax}) {}

  Task<Found> Find() override {
    std::vector<std::string> addresses;
    std::string token;
    for (int pages = 0; pages < kEc2PagesMax; ++pages) {
      QR_CO_ASSIGN_OR_RETURN(const AwsDocument page, co_await Describe(token));
      AddInstances(page, filter_.port, &addresses);
      token = page.TextAt("/DescribeInstancesResponse/nextToken");
      if (!token.empty() && addresses.size() < kDiscoveredMax) continue;
      doublings_ = 0;
      if (!addresses.empty()) co_return addresses;
      co_return NotFound("no running instance in ", region_,
                         " has that tag; check the tag and AWS_REGION");
    }
    co_return Unavailable("the list of instances has more than ", kEc2PagesMax, " pages");
  }

  // All nodes of an account share one rate limit for this call.
  Duration Pause(bool eager) const override { return seconds(eager ? 3 : 60) * (1 << doublings_); }

 private:
  std::string Form(const std::string& token) const {
    std::string form =
        StrCat("Action=DescribeInstances&Version=2016-11-15&MaxResults=", kEc2PageInstances,
               "&Filter.1.Name=", EncodeForS3("tag:" + filter_.key, /*path=*/false),
               "&Filter.1.Value.1=", EncodeForS3(filter_.value, /*path=*/false),
               "&Filter.2.Name=instance-state-name&Filter.2.Value.1=running");
    if (!token.empty()) StrAppend(&form, "&NextToken=", EncodeForS3(token, /*path=*/false));
    return form;
  }

  Task<StatusOr<AwsDocument>> Describe(std::string token) {
    // Temporary credentials are replaced while the node runs.
    QR_CO_ASSIGN_OR_RETURN(const S3Credentials credentials, ReadAwsCredentials("ec2"));
    http::Request request;
    request.method = "POST";
    request.path = endpoint_.path;
    request.body = Form(token);
    request.headers.emplace_back("content-type", "application/x-www-form-urlencoded");
    SignAws(&request, "ec2", S3HostHeader(endpoint_.address), region_, credentials,
            env_.clock().WallNow());
    const auto response = co_await Callback<StatusOr<http::Response>>([&](auto done) {
      client_.Send(std::move(request), {.timeout = kEc2Timeout}, std::move(done));
    });
    const std::string at = http::UrlOf(endpoint_.address);
    if (!response.ok()) co_return Annotate(response.status(), at);
    AwsDocument page = AwsDocument::Parse(response->body);
    if (response->status != 200) {
      const std::string code(page.TextAt("/Response/Errors/Error/Code"));
      std::string advice;
      if (code == "RequestLimitExceeded" || response->status == 429 || response->status == 503) {
        doublings_ = std::min(doublings_ + 1, kEc2DoublingsMax);
        advice = "; the node asks less often until EC2 answers again";
      } else if (response->status == 401 || response->status == 403) {
        advice = StrCat("; the credentials need the right ec2:DescribeInstances in ", region_);
      }
      co_return Unavailable(at, " answers HTTP ", response->status, " ", code, " ",
                            page.TextAt("/Response/Errors/Error/Message"), advice);
    }
    if (!page.well_formed || page.elements.back().first != "/DescribeInstancesResponse")
      co_return Unavailable(at, " does not answer as EC2 does");
    co_return page;
  }

  const std::unique_ptr<Env> trusting_;
  Env& env_;
  const http::Url endpoint_;
  const std::string region_;
  const TagFilter filter_;
  http::HttpClient client_;
  int doublings_ = 0;
};

}  // namespace

Status CheckEc2Source(std::string_view filter, const DiscoveryServers& servers) {
  QR_RETURN_IF_ERROR(ParseTagFilter(filter).status());
  QR_ASSIGN_OR_RETURN(const AwsConfig config, ReadAwsConfig("ec2"));
  return Ec2Url(config, servers).status();
}

MadeSource MakeEc2Source(Env& env, std::string_view filter, const DiscoverySelf& self,
                         const DiscoveryServers& servers) {
  QR_ASSIGN_OR_RETURN(TagFilter tag, ParseTagFilter(filter));
  QR_ASSIGN_OR_RETURN(const AwsConfig config, ReadAwsConfig("ec2"));
  QR_ASSIGN_OR_RETURN(http::Url endpoint, Ec2Url(config, servers));
  if (config.region_is_default) {
    env.Log(LogLevel::kWarning,
            StrCat("discover: ec2:", filter, ": no region is set, so the node looks in ",
                   config.region, "; set AWS_REGION"));
  }
  std::unique_ptr<Env> trusting;
  if (endpoint.address.starts_with(kTlsScheme)) {
    QR_ASSIGN_OR_RETURN(trusting, WithS3Trust(env, config.ca_bundle));
  }
  return std::unique_ptr<DiscoverySource>(std::make_unique<Ec2Source>(
      env, std::move(trusting), std::move(endpoint), config.region, std::move(tag)));
}

}  // namespace quadraft::cli
