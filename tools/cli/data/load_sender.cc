#include "tools/cli/data/load_sender.h"

#include <charconv>
#include <utility>

namespace quadraft::cli {
namespace {

// Labels are told apart by what Loader puts before them, which depends on the file; so all requests
// share one scope.
constexpr std::string_view kBlankScope = "file";

}  // namespace

LoadSender::LoadSender(Env& env, const LoadOptions& options,
                       const std::vector<std::string>& endpoints)
    : options_(options),
      pool_(env, endpoints, options.in_flight, seconds(options.common.timeout_s)) {}

std::string LoadSender::StoredBlankPrefix() { return StrCat("s", kBlankScope, "x"); }

Task<Status> LoadSender::Send(std::string body, uint64_t quads) {
  http::Request request;
  request.method = "POST";
  request.path = "/store";
  request.query =
      StrCat("blank-scope=", kBlankScope, "&timeout=", options_.common.timeout_s * 1000);
  request.headers = {{"content-type", "application/n-quads"}};
  request.body = std::move(body);
  return pool_.Send(std::move(request), [this, quads](const http::Response& done, bool first_try) {
    Count(done, quads, first_try);
  });
}

void LoadSender::Count(const http::Response& done, uint64_t quads, bool first_try) {
  stored_ += quads;
  const std::string_view text = http::Find(done.headers, "quadraft-inserted");
  uint64_t inserted = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), inserted);
  // What was sent again may have been stored by the first try: then it is counted as there.
  inserted_known_ = inserted_known_ && first_try && !text.empty() && parsed.ec == std::errc();
  inserted_ += inserted;
}

}  // namespace quadraft::cli
