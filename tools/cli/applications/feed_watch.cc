// `quadraft watch` prints changes as RDF Patch, and moves on to another node when a stream breaks.
//
// It resumes from the id in the header of the last change that it has printed, so it prints each
// change once. A large change is printed as it arrives. If the stream breaks inside one, the row TA
// takes that part back, and the change follows again as a whole.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "core/rdf/patch.h"
#include "net/http/event_stream.h"
#include "node/base/wakeup.h"
#include "node/feed/cursor.h"
#include "tools/cli/applications/feed_commands.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

// A node sends progress every ten seconds, so a stream that is silent for this long is dead.
constexpr Duration kWatchSilenceMax = seconds(35);
constexpr Duration kWatchRetryDelay = milliseconds(200);
constexpr Duration kWatchAckInterval = seconds(1);
constexpr Duration kWatchStreamLife = seconds(365 * 86'400);
constexpr size_t kWatchErrorBytesMax = 64u << 10;

struct WatchOptions {
  ClientCommon common;
  FeedFilterOptions filter;
  std::string since, feed;
  bool initial = false, ack = false;
  uint64_t count = 0;
};

class ChangeWatcher {
 public:
  ChangeWatcher(Env& env, std::vector<std::string> endpoints, const WatchOptions& options)
      : env_(env), options_(options), acks_(env, std::move(endpoints)), wakeup_(env) {}

  Task<int> Run();

 private:
  // Follows one stream. Returns Unavailable if another stream may go on, and OK after --count
  // changes.
  Task<Status> Listen(std::string endpoint);
  http::Request NewRequest() const;
  void TakeBytes(std::string_view bytes);
  Status TakeEvent(const http::ServerEvent& event);
  Status PrintPatch(const http::ServerEvent& event);
  Task<Status> Acknowledge();
  bool done() const { return options_.count != 0 && printed_ >= options_.count; }

  Env& env_;
  const WatchOptions& options_;
  ClusterClient acks_;
  node::Wakeup wakeup_;
  // Everything up to the first is printed, and the second is the last that the cluster has stored.
  std::string cursor_, acknowledged_;
  uint64_t printed_ = 0;
  // When a node last sent a change or progress.
  MonotonicTime served_at_;

  // These describe the present stream.
  http::EventStreamParser parser_;
  // The id of the change of which a part is printed, or empty.
  std::string open_change_;
  std::optional<Status> ended_;
};

http::Request ChangeWatcher::NewRequest() const {
  http::Request request{.method = "GET",
                        .path = "/changes",
                        .query = options_.filter.Query(),
                        .headers = {{"accept", std::string(http::kEventStreamType)}}};
  AddFeedParameter(&request.query, "feed", options_.feed);
  AddFeedParameter(&request.query, "since", cursor_.empty() ? options_.since : cursor_);
  if (options_.initial && cursor_.empty()) AddFeedParameter(&request.query, "initial", "true");
  return request;
}

Status ChangeWatcher::PrintPatch(const http::ServerEvent& event) {
  if (open_change_.empty()) {
    const auto header = rdf::ParsePatch(event.data.substr(0, event.data.find('\n')));
    if (!header.ok() || header->size() != 1 || header->front().name != "id")
      return DataLoss("the node has sent a change without an id");
    QR_ASSIGN_OR_RETURN(const node::Cursor id, node::Cursor::Parse(header->front().value.value));
    open_change_ = id.Text();
  }
  if (!(std::cout << event.data << std::flush)) return OutputFailure();
  if (event.type == "part") return OkStatus();
  cursor_ = std::exchange(open_change_, {});
  ++printed_;
  return OkStatus();
}

Status ChangeWatcher::TakeEvent(const http::ServerEvent& event) {
  if (event.type == "reset" || event.type == "end") {
    const auto data = nlohmann::json::parse(event.data, nullptr, /*allow_exceptions=*/false);
    if (!data.is_object() || !data.contains("status") || !data["status"].is_number_integer())
      return DataLoss("the node has ended the stream with a malformed event");
    http::Response refusal{.status = data["status"].get<int>(), .body = data.value("reason", "")};
    if (event.type == "reset") refusal.body += "; discard the copy, and start again with --initial";
    return refusal.status == 429 ? Unavailable(refusal.body) : ErrorOf(refusal);
  }
  served_at_ = env_.clock().Now();
  if (event.type == "progress") cursor_ = event.data;
  return event.type == "change" || event.type == "part" ? PrintPatch(event) : OkStatus();
}

void ChangeWatcher::TakeBytes(std::string_view bytes) {
  if (ended_) return;
  const StatusOr<std::vector<http::ServerEvent>> events = parser_.Feed(bytes);
  if (!events.ok()) ended_ = events.status();
  for (size_t i = 0; !ended_ && i < events->size(); ++i) {
    const Status taken = TakeEvent((*events)[i]);
    if (!taken.ok() || done()) ended_ = taken;
  }
}

Task<Status> ChangeWatcher::Acknowledge() {
  if (!options_.ack || cursor_ == acknowledged_) co_return OkStatus();
  const std::string cursor = cursor_;
  http::Request request{
      .method = "POST", .path = StrCat("/feeds/", options_.feed, "/ack"), .body = cursor};
  QR_CO_ASSIGN_OR_RETURN(
      const http::Response response,
      co_await acks_.Send(std::move(request), seconds(options_.common.timeout_s)));
  QR_CO_RETURN_IF_ERROR(ErrorOf(response));
  acknowledged_ = cursor;
  co_return OkStatus();
}

Task<Status> ChangeWatcher::Listen(std::string endpoint) {
  parser_ = {};
  ended_.reset();
  http::Response head;
  MonotonicTime heard_at = env_.clock().Now();
  http::HttpClient client(env_, endpoint, ClientOptionsWithLogin(endpoint));
  http::SendOptions send;
  send.timeout = kWatchStreamLife;
  send.on_head = [&head](const http::Response& response) { head = response; };
  send.on_body = [&](std::string_view piece) {
    if (head.status == 200) TakeBytes(piece);
    if (head.status != 200 && head.body.size() < kWatchErrorBytesMax) head.body += piece;
    heard_at = env_.clock().Now();
    if (ended_) wakeup_.Wake();
  };
  client.Send(NewRequest(), std::move(send), [&](const StatusOr<http::Response>& response) {
    const bool refused = response.ok() && head.status != 200;
    const std::string why = response.ok() ? "the stream has ended" : Message(response.status());
    if (!ended_) ended_ = refused && head.status != 429 ? ErrorOf(head) : Unavailable(why);
    if (head.status == 429) ended_ = Unavailable(FailureOf(head).detail);
    wakeup_.Wake();
  });
  while (!ended_) {
    co_await wakeup_.Until(env_.clock().Now() + kWatchAckInterval);
    if (!ended_ && env_.clock().Now() - heard_at > kWatchSilenceMax)
      ended_ = Unavailable("the node has been silent for ", kWatchSilenceMax / seconds(1), " s");
    if (ended_) break;
    // An acknowledgement that may have got lost is repeated a second later.
    const Status stored = co_await Acknowledge();
    const bool transient =
        absl::IsUnavailable(stored) || absl::IsDeadlineExceeded(stored) || absl::IsAborted(stored);
    if (!stored.ok() && !transient && !ended_) ended_ = stored;
  }
  if (!std::exchange(open_change_, {}).empty()) std::cout << rdf::kPatchAbort << std::flush;
  co_return ended_.value_or(OkStatus());
}

Task<int> ChangeWatcher::Run() {
  const std::vector<std::string>& endpoints = acks_.endpoints();
  served_at_ = env_.clock().Now();
  Status status;
  for (size_t attempt = 0;; ++attempt) {
    const std::string endpoint = endpoints[attempt % endpoints.size()];
    const MonotonicTime served_before = served_at_;
    status = co_await Listen(endpoint);
    if (!absl::IsUnavailable(status)) break;
    const bool tried_all = attempt + 1 >= endpoints.size();
    if (tried_all && env_.clock().Now() - served_at_ > seconds(options_.common.timeout_s)) break;
    if (attempt == 0 || served_at_ != served_before)
      std::cerr << StrCat("quadraft: ", endpoint, ": ", Message(status), "; reconnecting\n");
    co_await Sleep(env_.executor(), kWatchRetryDelay);
  }
  if (status.ok()) status = co_await Acknowledge();
  if (status.ok()) co_return 0;
  if (!cursor_.empty()) std::cerr << StrCat("quadraft: printed all changes up to ", cursor_, "\n");
  co_return ComplainOfRead(status);
}

Task<int> WatchChanges(Env& env, std::vector<std::string> endpoints, const WatchOptions& options) {
  ChangeWatcher watcher(env, std::move(endpoints), options);
  co_return co_await watcher.Run();
}

}  // namespace

void AddWatchCommand(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  const auto options = std::make_shared<WatchOptions>();
  CLI::App* const watch =
      app->add_subcommand("watch", "Print committed changes as RDF Patch (docs/feeds.md)");
  common(watch, &options->common);
  options->filter.AddTo(watch);
  CLI::Option* const since =
      watch->add_option("--since", options->since,
                        "A cursor or a timestamp; the default is now, or the feed's cursor");
  watch->add_flag("--initial", options->initial, "Begin with the quads that exist now")
      ->excludes(since);
  CLI::Option* const feed = watch->add_option("--feed", options->feed, "Read this named feed");
  watch->add_flag("--ack", options->ack, "Acknowledge what has been printed, once a second")
      ->needs(feed);
  watch->add_option("--count", options->count, "End after this many changes; 0 means never");
  (*runners)["watch"] = [options] {
    return RunOnCluster(options->common, [&](Env& env, const auto& nodes) {
      return WatchChanges(env, nodes, *options);
    });
  };
}

}  // namespace quadraft::cli
