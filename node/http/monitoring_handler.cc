// The part of Routes for those who watch a node: metrics and their history, the log, and alerts.
#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "node/base/errors.h"
#include "node/http/routes.h"
#include "node/monitor/monitoring.h"
#include "sparql/protocol/form.h"

namespace quadraft::node {
namespace {

constexpr uint64_t kSecondsMax = kHistoryKept / seconds(1);

struct HistoryRequest {
  Duration length = seconds(3600);
  std::set<std::string, std::less<>> names;
};

StatusOr<HistoryRequest> DecodeHistoryRequest(std::string_view query) {
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(query));
  HistoryRequest request;
  for (const auto& [name, value] : fields) {
    if (name == "seconds") {
      uint64_t length = 0;
      const auto parsed = std::from_chars(value.data(), value.data() + value.size(), length);
      if (parsed.ec != std::errc() || parsed.ptr != value.data() + value.size() || length == 0 ||
          length > kSecondsMax) {
        return InvalidArgument("seconds=", value, ": a number from 1 to ", kSecondsMax,
                               ", as samples are kept for a day");
      }
      request.length = seconds(static_cast<int64_t>(length));
    } else if (name == "names") {
      std::string_view rest = value;
      while (!rest.empty()) {
        const size_t comma = std::min(rest.find(','), rest.size());
        if (comma > 0) request.names.emplace(rest.substr(0, comma));
        rest.remove_prefix(std::min(comma + 1, rest.size()));
      }
    } else {
      return InvalidArgument("/metrics/history takes seconds=NUMBER and names=NAME,NAME; not ",
                             name);
    }
  }
  return request;
}

void Send(http::ResponseWriter& writer, std::string content_type, std::string body) {
  // A client that has gone needs no answer.
  writer.Respond({.headers = {{"content-type", std::move(content_type)}}, .body = std::move(body)})
      .IgnoreError();
}

Task<void> SendJson(Task<StatusOr<std::string>> work, std::string accept,
                    http::ResponseWriter writer) {
  const StatusOr<std::string> json = co_await std::move(work);
  if (!json.ok()) co_return RespondError(writer, json.status(), accept);
  Send(writer, "application/json", *json + "\n");
}

Task<StatusOr<std::string>> NoteBackup(ClusterMetadata& records, WallTime now,
                                       MonotonicTime deadline) {
  const std::string unix_s = StrCat(now.unix_us / 1'000'000);
  std::vector<txn::RecordChange> changes;
  changes.push_back({std::string(kLastBackupRecord), unix_s});
  QR_CO_RETURN_IF_ERROR(co_await records.Change(std::move(changes), deadline));
  co_return StrCat("{\"last_backup\": ", unix_s, "}");
}

}  // namespace

void Routes::MetricsText(http::Request, http::ResponseWriter writer) {
  Send(writer, "text/plain; version=0.0.4; charset=utf-8",
       PrometheusText(node_.metrics_, node_.monitoring_->GaugesNow()));
}

void Routes::LogPage(http::Request request, http::ResponseWriter writer) {
  if (!node_.options_.recent_log)
    return RespondError(writer, NotFound("this node keeps no lines of its log"),
                        http::Find(request.headers, "accept"));
  Send(writer, "text/plain; charset=utf-8", node_.options_.recent_log());
}

void Routes::AlertsPage(http::Request request, http::ResponseWriter writer) {
  std::string accept(http::Find(request.headers, "accept"));
  node_.tasks_.Spawn(SendJson(node_.monitoring_->AnswerAlerts(std::move(request)),
                              std::move(accept), std::move(writer)));
}

void Routes::BackupDone(http::Request request, http::ResponseWriter writer) {
  const Clock& clock = node_.env_.clock();
  node_.tasks_.Spawn(SendJson(
      NoteBackup(*node_.records_, clock.WallNow(), clock.Now() + node_.options_.leader_timeout),
      std::string(http::Find(request.headers, "accept")), std::move(writer)));
}

void Routes::MetricsHistoryPage(http::Request request, http::ResponseWriter writer) {
  const std::string accept(http::Find(request.headers, "accept"));
  if (!node_.options_.remembers_metrics) {
    return RespondError(writer, NotFound("this node keeps no samples of its metrics"), accept);
  }
  auto asked = DecodeHistoryRequest(request.query);
  if (!asked.ok()) return RespondError(writer, asked.status(), accept);
  node_.tasks_.Spawn(
      SendHistory(node_.monitoring_->history().Range(asked->length, std::move(asked->names)),
                  std::move(writer)));
}

Task<void> Routes::SendHistory(HistoryRange range, http::ResponseWriter writer) {
  // A day of all series takes tens of milliseconds to write down. The worker has its own share of everything: the flow may end before it.
  const auto text = std::make_shared<std::string>();
  Closure work = [text, range = std::move(range)] { *text = range.Json(); };
  co_await RunOffloaded(node_.env_.executor(), std::move(work));
  Send(writer, "application/json", std::move(*text));
}

}  // namespace quadraft::node
