#include "tools/cli/backup/cluster_target.h"

#include <algorithm>
#include <cstdio>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/match.h"
#include "node/base/service.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/time_left.h"
#include "tools/cli/data/disk_forecast.h"
#include "tools/cli/data/shard_spread.h"

namespace quadraft::cli {
namespace {

constexpr Duration kTargetProgressInterval = milliseconds(500);
constexpr std::string_view kClearLine = "\r\x1b[K";

// Returns an empty list unless `answer` has buckets that ascend from 0.
std::vector<uint32_t> FirstBucketsOfTarget(const nlohmann::json& answer) {
  std::vector<uint32_t> begins;
  if (!answer.is_object() || !answer.contains("first_buckets")) return begins;
  for (const nlohmann::json& bucket : answer["first_buckets"]) {
    if (!bucket.is_number_unsigned()) return {};
    const auto begin = bucket.get<uint32_t>();
    if (begins.empty() ? begin != 0 : begin <= begins.back()) return {};
    begins.push_back(begin);
  }
  return begins;
}

}  // namespace

ClusterTarget::ClusterTarget(Env& env, const std::vector<std::string>& endpoints, Duration timeout,
                             bool shows_progress, bool checks_disk)
    : env_(env),
      endpoints_(endpoints),
      shows_progress_(shows_progress),
      checks_disk_(checks_disk),
      pool_(env, endpoints, kBatchesInFlight, timeout) {}

http::Request ClusterTarget::RequestFor(std::string_view step, std::string body) const {
  return {.method = "POST",
          .path = "/restore",
          .query = StrCat("step=", step, "&index=", content_.index, "&quads=", content_.quads,
                          "&digest=", content_.digest),
          .headers = {{"content-type", "application/octet-stream"}},
          .body = std::move(body)};
}

Task<StatusOr<std::string>> ClusterTarget::Call(std::string_view step, std::string body) {
  return Call(RequestFor(step, std::move(body)));
}

Task<StatusOr<std::string>> ClusterTarget::Call(http::Request request) {
  const auto answer = std::make_shared<std::string>();
  RequestPool::OnSuccess keep = [answer](const http::Response& response, bool) {
    *answer = response.body;
  };
  QR_CO_RETURN_IF_ERROR(co_await pool_.Send(std::move(request), std::move(keep)));
  QR_CO_RETURN_IF_ERROR(co_await pool_.Finish());
  co_return std::move(*answer);
}

Task<Status> ClusterTarget::CheckFormats(uint32_t needed, std::string_view feature) {
  for (bool is_fresh = false;; is_fresh = true) {
    QR_CO_ASSIGN_OR_RETURN(const std::string body, co_await Call(RequestTo("GET", "/upgrade")));
    const auto answer = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
    const auto formats = static_cast<uint32_t>(NumberAt(answer, "formats"));
    const Status offered = node::CheckApplicationFormats(formats, feature, needed);
    if (offered.ok() || is_fresh) co_return offered;
    // A node that has restarted may not have applied the finalization yet. It catches up before it
    // answers this request.
    const StatusOr<std::string> list = co_await Call(RequestTo("GET", "/backup/erasures"));
    if (absl::IsUnavailable(list.status()) || absl::IsDeadlineExceeded(list.status())) {
      co_return Unavailable("nothing was restored; check that the cluster has a quorum: ",
                            Message(list.status()));
    }
    if (absl::IsPermissionDenied(list.status()) || absl::IsUnauthenticated(list.status()))
      co_return Annotate(list.status(), "nothing was restored");
    if (!list.ok()) co_return offered;
  }
}

Task<Status> ClusterTarget::Begin(node::RestoredContent content) {
  content_ = std::move(content);
  if (checks_disk_) {
    const auto forecast = co_await ForecastClusterDisks(env_, endpoints_, content_.quads);
    QR_CO_RETURN_IF_ERROR(HeedForecast("restore", forecast));
  }
  // A cluster with any quad will refuse the restore, and must stay as it is.
  const std::string news =
      co_await SpreadShards(env_, endpoints_, content_.quads, /*stored_max=*/0);
  if (!news.empty()) std::cerr << "restore: " << news << "\n";
  notice_.emplace(shows_progress_ ? "\r\x1b[Krestore: stopped after " : "restore: stopped after ",
                  &written_,
                  " quads; the cluster stays closed and serves no data until the same command has "
                  "succeeded (docs/backups.md says how to give up)\n");
  const StatusOr<std::string> body = co_await Call("begin", std::string());
  if (absl::StrContains(body.status().message(), "nothing is at /restore")) {
    co_return FailedPrecondition(
        "the cluster runs a program that is too old for --into: upgrade its nodes as "
        "docs/upgrading.md describes, or restore into a folder with --data");
  }
  QR_CO_RETURN_IF_ERROR(body.status());
  const auto answer = nlohmann::json::parse(*body, nullptr, /*allow_exceptions=*/false);
  std::vector<uint32_t> begins = FirstBucketsOfTarget(answer);
  if (begins.empty()) co_return DataLoss("the answer to POST /restore does not list the shards");
  verified_ = answer.contains("verified") && answer["verified"] == true;
  const std::string plan = answer.contains("partitioner") ? answer["partitioner"].dump() : "";
  QR_CO_ASSIGN_OR_RETURN(const Partitioner partitioner, Partitioner::Parse(plan));
  batches_ = std::make_unique<node::RestoreBatches>(node::ShardMap(std::move(begins), partitioner));
  begun_ = env_.clock().Now();
  co_return OkStatus();
}

Task<Status> ClusterTarget::AddChunk(std::string_view chunk) {
  QR_CO_RETURN_IF_ERROR(batches_->Add(chunk));
  co_return co_await SendReady();
}

Task<Status> ClusterTarget::EndStream() {
  batches_->EndStream();
  QR_CO_RETURN_IF_ERROR(co_await SendReady());
  co_return co_await pool_.Finish();
}

Task<Status> ClusterTarget::SendReady() {
  std::vector<node::RestoreBatches::Batch> ready = batches_->TakeReady();
  if (verified_) co_return OkStatus();
  for (node::RestoreBatches::Batch& batch : ready) {
    RequestPool::OnSuccess count = [this, quads = batch.quads](const http::Response&, bool) {
      written_ += quads;
      ShowProgress();
    };
    http::Request request = RequestFor("quads", std::move(batch.writes));
    QR_CO_RETURN_IF_ERROR(co_await pool_.Send(std::move(request), std::move(count)));
  }
  co_return OkStatus();
}

Task<StatusOr<store::SnapshotEnd>> ClusterTarget::Finish() {
  QR_CO_RETURN_IF_ERROR(co_await EndStream());
  if (shows_progress_) std::fputs(std::string(kClearLine).c_str(), stderr);
  const std::optional<node::RestoreBatches::Tables>& complete = batches_->tables();
  if (!complete) co_return DataLoss("the backup has no whole state: it was not finished");
  const node::RestoreBatches::Tables& tables = *complete;
  QR_CO_RETURN_IF_ERROR((co_await Call("verify", std::string())).status());
  for (const std::string& sessions : tables.sessions)
    QR_CO_RETURN_IF_ERROR((co_await Call("sessions", sessions)).status());
  const Status finished = (co_await Call("finish", tables.records)).status();
  notice_.reset();
  if (finished.ok()) co_return tables.end;
  if (!absl::IsUnauthenticated(finished) && !absl::IsPermissionDenied(finished)) co_return finished;
  // The answer to the first copy may have been lost, and that copy may have changed the accounts.
  co_return Annotate(finished,
                     "the last step was refused; if the accounts of the backup can log in now, the "
                     "restore is complete");
}

void ClusterTarget::ShowProgress() {
  const MonotonicTime now = env_.clock().Now();
  if (!shows_progress_ || now - shown_ < kTargetProgressInterval) return;
  shown_ = now;
  const auto elapsed_ms = static_cast<uint64_t>((now - begun_) / milliseconds(1));
  const uint64_t written = written_, total = std::max<uint64_t>(content_.quads, 1);
  const std::string rate = StrCat(1000 * written / std::max<uint64_t>(elapsed_ms, 1), " quads/s");
  // The changes of an incremental backup come on top of the final number, and are not counted.
  const std::string line =
      written > total ? StrCat(kClearLine, "restore: ", written, " quads and changes  ", rate)
                      : StrCat(kClearLine, "restore: ", written, " of ", total, " quads, ",
                               100 * written / total, " %  ", rate,
                               TimeLeftNote(static_cast<double>(written),
                                            static_cast<double>(total - written), now - begun_));
  std::fputs(line.c_str(), stderr);
}

}  // namespace quadraft::cli
