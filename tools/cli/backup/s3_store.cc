// Backups in a bucket of an S3 service: AWS, or another one that AWS_ENDPOINT_URL names.
#include <cstdio>
#include <functional>
#include <set>
#include <utility>

#include "net/http/client.h"
#include "tools/cli/backup/aws_config.h"
#include "tools/cli/backup/s3_protocol.h"
#include "tools/cli/backup/s3_signature.h"
#include "tools/cli/backup/s3_trust.h"
#include "tools/cli/backup/store.h"

namespace quadraft::cli {
namespace {

constexpr Duration kS3Timeout = seconds(120);  // For one object, which is a few megabytes.
constexpr Duration kS3RetryPause = seconds(1);
constexpr int kS3TriesMax = 5;
constexpr int kS3RedirectsMax = 3;
constexpr size_t kS3PagesMax = 100'000;  // A page of a listing has up to 1,000 keys.

struct S3Call {
  std::string method;
  std::string name;  // Empty for a call on the bucket itself.
  std::string query;
  std::string body;
  // The value of the Range header, or empty.
  std::string range;
  bool only_if_absent = false;
  // Judges the body of a successful answer. An error counts as a failed try.
  std::function<Status(const std::string&)> accept;
  // Set when a try failed in a way that leaves open whether the service did it.
  bool in_doubt = false;
};

class S3Store : public BackupStore {
 public:
  // `trusting` is null without TLS. `prefix` ends with '/', or is empty.
  S3Store(Env& env, std::unique_ptr<Env> trusting, http::Url location, std::string region,
          S3Credentials credentials, std::string bucket, std::string prefix)
      : trusting_(std::move(trusting)),
        env_(trusting_ != nullptr ? *trusting_ : env),
        location_(std::move(location)),
        client_(env_, location_.address, {}),
        region_(std::move(region)),
        credentials_(std::move(credentials)),
        bucket_(std::move(bucket)),
        prefix_(std::move(prefix)) {}

  Task<StatusOr<std::map<std::string, uint64_t>>> List() override {
    std::map<std::string, uint64_t> names;
    std::set<std::string> tokens;
    S3ListingPage page;
    do {
      S3Call call;
      call.method = "GET";
      if (!page.next_token.empty())
        call.query = StrCat("continuation-token=", EncodeForS3(page.next_token, false), "&");
      StrAppend(&call.query, "list-type=2&prefix=", EncodeForS3(prefix_, /*path=*/false));
      call.accept = [this, &page](const std::string& body) -> Status {
        QR_ASSIGN_OR_RETURN(page, ParseS3Listing(body, prefix_));
        return OkStatus();
      };
      const auto body = co_await Send(call);
      if (!body.ok()) co_return body.status();
      names.merge(page.sizes);
      if (!tokens.insert(page.next_token).second || tokens.size() > kS3PagesMax)
        co_return FailedPrecondition(UrlOf(""), ": the pages of the listing do not end");
    } while (!page.next_token.empty());
    co_return names;
  }

  Task<StatusOr<std::string>> Get(std::string name) override {
    S3Call call = CallOn("GET", std::move(name), "");
    co_return co_await Send(call);
  }

  Task<StatusOr<std::string>> GetHead(std::string name, size_t bytes) override {
    S3Call call = CallOn("GET", std::move(name), "");
    call.range = StrCat("bytes=0-", bytes - 1);
    co_return co_await Send(call);
  }

  Task<Status> Put(std::string name, std::string bytes) override {
    S3Call call = CallOn("PUT", std::move(name), std::move(bytes));
    const auto answer = co_await Send(call);
    co_return answer.status();
  }

  Task<Status> PutNew(std::string name, std::string bytes) override {
    S3Call call = CallOn("PUT", std::move(name), std::move(bytes));
    call.only_if_absent = true;
    if (has_conditional_writes_) {
      const auto answer = co_await Send(call);
      if (absl::IsAlreadyExists(answer.status()) && call.in_doubt) {
        // The object may be that of an earlier try whose answer was lost.
        QR_CO_ASSIGN_OR_RETURN(const std::string stored, co_await Get(call.name));
        if (stored == call.body) co_return OkStatus();
      }
      if (!absl::IsUnimplemented(answer.status())) co_return answer.status();
      has_conditional_writes_ = false;
      std::fputs(
          "quadraft: this S3 service has no conditional writes: do not let two commands write to "
          "the same place at once\n",
          stderr);
    }
    co_return co_await BackupStore::PutNew(std::move(call.name), std::move(call.body));
  }

  Task<Status> Remove(std::string name) override {
    S3Call call = CallOn("DELETE", std::move(name), "");
    const auto answer = co_await Send(call);
    co_return absl::IsNotFound(answer.status()) ? OkStatus() : answer.status();
  }

 private:
  static S3Call CallOn(std::string method, std::string name, std::string body) {
    S3Call call;
    call.method = std::move(method);
    call.name = std::move(name);
    call.body = std::move(body);
    return call;
  }

  std::string UrlOf(const std::string& name) const {
    return StrCat("s3://", bucket_, "/", prefix_, name);
  }

  // Returns the body of the answer. Every call may be repeated, as it says what is to be there.
  Task<StatusOr<std::string>> Send(S3Call& call) {
    Status last;
    for (int tries = 0; tries < kS3TriesMax; ++tries) {
      if (tries > 0) co_await Sleep(env_.executor(), tries * kS3RetryPause);
      // A file that is being replaced may be empty for a moment; the old credentials stay then.
      if (auto fresh = ReadAwsCredentials(); fresh.ok()) credentials_ = *std::move(fresh);
      auto response = co_await SendAndFollow(call);
      if (!response.ok()) {
        last = response.status();
        if (Message(last).find("CERTIFICATE_VERIFY_FAILED") != std::string::npos) {
          last = FailedPrecondition(Message(last), "; AWS_CA_BUNDLE names a bucket's authority");
        }
        if (absl::IsFailedPrecondition(last)) break;
      } else if (response->status / 100 == 2) {
        last = call.accept ? call.accept(response->body) : OkStatus();
        if (last.ok()) co_return std::move(response->body);
      } else {
        last = Refusal(*response);
        if (!absl::IsUnavailable(last)) break;
      }
      call.in_doubt = true;
    }
    co_return Annotate(last, UrlOf(call.name));
  }

  Task<StatusOr<http::Response>> SendAndFollow(const S3Call& call) {
    http::Url url = location_;
    if (!call.name.empty() || url.path.empty()) url.path += '/';
    if (!call.name.empty()) url.path += EncodeForS3(prefix_ + call.name, /*path=*/true);
    std::unique_ptr<http::HttpClient> redirected;
    for (int redirects = 0; redirects <= kS3RedirectsMax; ++redirects) {
      http::HttpClient& client = redirected != nullptr ? *redirected : client_;
      http::Request request = SignedRequest(call, url);
      auto response = co_await Callback<StatusOr<http::Response>>([&](auto done) {
        client.Send(std::move(request), {.timeout = kS3Timeout}, std::move(done));
      });
      if (!response.ok() || (response->status != 307 && response->status != 308))
        co_return response;
      QR_CO_ASSIGN_OR_RETURN(
          url, FollowS3Redirect(url.address, http::Find(response->headers, "location")));
      redirected = std::make_unique<http::HttpClient>(env_, url.address, http::ClientOptions());
    }
    co_return FailedPrecondition("the service redirects more than ", kS3RedirectsMax, " times");
  }

  http::Request SignedRequest(const S3Call& call, const http::Url& url) const {
    http::Request request{
        .method = call.method, .path = url.path, .query = call.query, .body = call.body};
    // Buckets with Object Lock refuse an object without a checksum.
    if (call.method == "PUT") request.headers.emplace_back("content-md5", ContentMd5(call.body));
    if (!call.range.empty()) request.headers.emplace_back("range", call.range);
    if (call.only_if_absent) request.headers.emplace_back("if-none-match", "*");
    SignS3(&request, S3HostHeader(url.address), region_, credentials_, env_.clock().WallNow());
    return request;
  }

  // Unavailable means that another try may succeed.
  Status Refusal(const http::Response& response) const {
    const S3Error error = ParseS3Error(response.body);
    const int status = response.status;
    std::string text = StrCat("HTTP ", status, " ", error.code, " ", error.message);
    std::string region(http::Find(response.headers, "x-amz-bucket-region"));
    if (region.empty()) region = error.region;
    if (!region.empty() && region != region_)
      StrAppend(&text, "; the bucket is in the region ", region, ": set AWS_REGION=", region);
    if (status == 404) return NotFound(text);
    if (status == 412) return AlreadyExists(text);
    if (status == 501) return Unimplemented(text);
    const bool transient = status >= 500 || status == 429 || status == 408 ||
                           error.code == "RequestTimeout" || error.code == "BadDigest" ||
                           error.code == "ConditionalRequestConflict" ||
                           error.code == "OperationAborted";
    const bool other_credentials = (status == 400 || status == 403) && CredentialsHaveChanged();
    return transient || other_credentials ? Unavailable(text) : FailedPrecondition(text);
  }

  bool CredentialsHaveChanged() const {
    const auto fresh = ReadAwsCredentials();
    return fresh.ok() && *fresh != credentials_;
  }

  const std::unique_ptr<Env> trusting_;
  Env& env_;
  const http::Url location_;
  http::HttpClient client_;
  const std::string region_;
  S3Credentials credentials_;
  const std::string bucket_, prefix_;
  bool has_conditional_writes_ = true;
};

}  // namespace

StatusOr<std::unique_ptr<BackupStore>> OpenS3Store(Env& env, const std::string& place) {
  std::string bucket = place.substr(std::string_view("s3://").size()), prefix;
  if (const size_t slash = bucket.find('/'); slash != std::string::npos) {
    prefix = bucket.substr(slash + 1);
    bucket.resize(slash);
    if (!prefix.empty() && !prefix.ends_with('/')) prefix += '/';
  }
  if (bucket.empty()) return InvalidArgument(place, ": expected s3://BUCKET/PREFIX");
  QR_ASSIGN_OR_RETURN(S3Credentials credentials, ReadAwsCredentials());
  QR_ASSIGN_OR_RETURN(const AwsConfig config, ReadAwsConfig());
  QR_ASSIGN_OR_RETURN(http::Url location,
                      LocateS3Bucket(config.endpoint, bucket, config.virtual_host));
  std::unique_ptr<Env> trusting;
  if (location.address.starts_with(kTlsScheme)) {
    QR_ASSIGN_OR_RETURN(trusting, WithS3Trust(env, config.ca_bundle));
  }
  return std::unique_ptr<BackupStore>(
      std::make_unique<S3Store>(env, std::move(trusting), std::move(location), config.region,
                                std::move(credentials), std::move(bucket), std::move(prefix)));
}

}  // namespace quadraft::cli
