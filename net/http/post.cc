#include "net/http/post.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"

namespace quadraft::http {
namespace {

constexpr size_t kReasonBytesMax = 200;

bool IsFinal(int status) {
  return status >= 400 && status < 500 && status != 408 && status != 425 && status != 429;
}

// The beginning of an answer's body, for a line of the log. Pages that repeat the path or the
// query are left out, because a webhook's URL is its secret.
std::string ReasonIn(const std::string& body, const Url& url) {
  for (const std::string* const part : {&url.path, &url.query}) {
    if (part->size() > 1 && body.find(*part) != std::string::npos) return {};
  }
  std::string reason = body.substr(0, kReasonBytesMax);
  std::replace_if(
      reason.begin(), reason.end(), [](char c) { return !absl::ascii_isprint(c); }, ' ');
  absl::RemoveExtraAsciiWhitespace(&reason);
  return reason.empty() ? reason
                        : StrCat(": ", reason, body.size() > kReasonBytesMax ? " ..." : "");
}

}  // namespace

Task<Posted> Post(HttpClient& client, Url url, Headers headers, std::string body,
                  Duration timeout) {
  if (Find(headers, "content-type").empty())
    headers.emplace_back("content-type", "application/json");
  Request request{.method = "POST",
                  .path = url.path,
                  .query = url.query,
                  .headers = std::move(headers),
                  .body = std::move(body)};
  Callback<StatusOr<Response>> answered(
      [&](auto done) { client.Send(std::move(request), {.timeout = timeout}, std::move(done)); });
  const StatusOr<Response> response = co_await answered;
  Posted posted;
  if (response.ok()) posted.code = response->status;
  if (!response.ok()) {
    posted.status = Unavailable(response.status().message());
  } else if (response->status / 100 != 2) {
    const std::string why =
        StrCat("it answered with status ", response->status, ReasonIn(response->body, url));
    posted.status = IsFinal(response->status) ? InvalidArgument(why) : Unavailable(why);
    if (uint32_t asked = 0; absl::SimpleAtoi(Absl(Find(response->headers, "retry-after")), &asked))
      posted.retry_after = std::min<Duration>(seconds(asked), kRetryAfterMax);
  } else {
    posted.body = response->body;
  }
  co_return posted;
}

Status AddHeader(std::string_view name, std::string_view value, Headers* headers) {
  const auto of_name = [](char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_'; };
  if (name.empty() || !std::all_of(name.begin(), name.end(), of_name))
    return InvalidArgument("the name of a header has only letters, digits, '-' and '_'");
  const absl::string_view trimmed = absl::StripAsciiWhitespace(Absl(value));
  if (std::any_of(trimmed.begin(), trimmed.end(), absl::ascii_iscntrl))
    return InvalidArgument("the value of the header ", name, " must be one line");
  headers->emplace_back(absl::AsciiStrToLower(Absl(name)), Std(trimmed));
  return OkStatus();
}

}  // namespace quadraft::http
