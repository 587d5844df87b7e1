#include "tools/cli/data/load_sender.h"

#include <charconv>
#include <iostream>
#include <utility>

#include "core/base/check.h"
#include "core/rdf/syntax.h"
#include "core/txn/write_set.h"
#include "sparql/protocol/protocol.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_request.h"

namespace quadraft::cli {
namespace {

// Labels are told apart by what LoadReader puts before them, which depends on the file; so all
// requests share one scope.
constexpr std::string_view kBlankScope = "file";
constexpr std::string_view kNQuadsType = "application/n-quads";
constexpr std::string_view kStrict = "&strict=true";
constexpr int kBadRequest = 400, kUnsupportedMediaType = 415;
constexpr size_t kPrintedWarningsMax = 100;

// Turns a request with a write set into one with the same quads as N-Quads.
void ConvertToNQuads(http::Request* request) {
  const StatusOr<txn::WriteSet> writes = txn::DecodeWriteSet(request->body);
  QR_CHECK(writes.ok()) << ToString(writes.status());
  request->body.clear();
  for (const rdf::Quad& quad : writes->inserts) rdf::AppendNQuad(&request->body, quad);
  request->headers = {{"content-type", std::string(kNQuadsType)}};
}

// Returns nullopt if the node does not say how many quads were new.
std::optional<uint64_t> InsertedBy(const http::Response& done) {
  const std::string_view text = http::Find(done.headers, "quadraft-inserted");
  uint64_t inserted = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), inserted);
  return !text.empty() && parsed.ec == std::errc() ? std::optional(inserted) : std::nullopt;
}

}  // namespace

LoadSender::LoadSender(Env& env, const LoadOptions& options,
                       const std::vector<std::string>& endpoints)
    : options_(options),
      pool_(env, endpoints, options.in_flight, seconds(options.common.timeout_s)) {}

std::string LoadSender::StoredBlankPrefix() { return StrCat("s", kBlankScope, "x"); }

http::Request LoadSender::NewRequest(std::string_view type, std::string body) const {
  http::Request request = RequestTo("POST", "/store");
  request.query =
      StrCat("blank-scope=", kBlankScope, "&timeout=", options_.common.timeout_s * 1000);
  if (strict_) request.query += kStrict;
  request.headers = {{"content-type", std::string(type)}};
  request.body = std::move(body);
  return request;
}

Task<Status> LoadSender::Send(std::string body, uint64_t quads) {
  return pool_.Send(
      NewRequest(kNQuadsType, std::move(body)),
      [this, quads](const http::Response& done, bool first_try) { Count(done, quads, first_try); });
}

Task<Status> LoadSender::SendWriteSet(std::string write_set, uint64_t quads,
                                      std::function<void(bool counted)> on_stored) {
  return Post(std::move(write_set), [this, quads, on_stored = std::move(on_stored)](
                                        const http::Response& done, bool first_try) {
    Count(done, quads, first_try);
    on_stored(InsertedBy(done).has_value());
  });
}

Task<StatusOr<bool>> LoadSender::WasStored(std::string write_set) {
  bool none_was_new = false;
  RequestPool::OnSuccess judge = [this, &none_was_new](const http::Response& done, bool first_try) {
    Count(done, /*quads=*/0, first_try);
    none_was_new = first_try && InsertedBy(done) == uint64_t{0};
  };
  QR_CO_RETURN_IF_ERROR(co_await Post(std::move(write_set), std::move(judge)));
  QR_CO_RETURN_IF_ERROR(co_await pool_.Finish());
  co_return none_was_new;
}

Task<Status> LoadSender::Post(std::string write_set, RequestPool::OnSuccess on_success) {
  http::Request request = NewRequest(sparql::kWriteSetMediaType, std::move(write_set));
  if (sends_nquads_) {
    ConvertToNQuads(&request);
    return pool_.Send(std::move(request), std::move(on_success));
  }
  return pool_.Send(std::move(request), std::move(on_success),
                    [this](const http::Response& refusal, http::Request* refused) {
                      // An older program lacks the parameter, and always keeps shapes as they are.
                      if (refusal.status == kBadRequest && refused->query.ends_with(kStrict)) {
                        refused->query.resize(refused->query.size() - kStrict.size());
                        return true;
                      }
                      if (refusal.status != kUnsupportedMediaType) return false;
                      sends_nquads_ = true;
                      ConvertToNQuads(refused);
                      return true;
                    });
}

void LoadSender::Count(const http::Response& done, uint64_t quads, bool first_try) {
  stored_ += quads;
  for (const std::string& value : WarningsOf(done.headers)) {
    if (warned_.size() > kPrintedWarningsMax || !warned_.insert(value).second) continue;
    std::cerr << "quadraft: "
              << (warned_.size() > kPrintedWarningsMax ? "There are more warnings." : value)
              << "\n";
  }
  const std::optional<uint64_t> inserted = InsertedBy(done);
  // What was sent again may have been stored by the first try: then it is counted as there.
  inserted_known_ = inserted_known_ && first_try && inserted.has_value();
  inserted_ += inserted.value_or(0);
}

}  // namespace quadraft::cli
