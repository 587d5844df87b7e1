#include "tools/cli/data/batched.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <string>
#include <utility>

#include "core/base/hash.h"
#include "net/http/percent.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/time_left.h"
#include "tools/cli/common/world.h"
#include "tools/cli/data/load_progress.h"
#include "tools/cli/data/query.h"

namespace quadraft::cli {
namespace {

constexpr Duration kBatchedPollPause = milliseconds(250);
// The command outlasts elections and restarts that take less than this.
constexpr Duration kBatchedOutageMax = seconds(120);
// An update that has committed nothing for so long shows no remaining time.
constexpr Duration kBatchedStalledAfter = seconds(10);
constexpr size_t kBatchedNameDigits = 16;

struct BatchedOptions {
  ClientCommon common;
  std::string verb, name, output = "table";
  bool force = false;
};

http::Request BatchedRequest(std::string method, std::string_view name) {
  return RequestTo(std::move(method), StrCat("/update/batched/", http::PercentEncode(name)));
}

// Every request about a batched update is safe to repeat.
Task<StatusOr<nlohmann::json>> FetchBatched(CommandClient& client, http::Request request) {
  const MonotonicTime end = client.env().clock().Now() + kBatchedOutageMax;
  while (true) {
    StatusOr<nlohmann::json> answer =
        co_await client.FetchObject(request, Duration(0), /*may_be_empty=*/true);
    const bool may_pass =
        absl::IsUnavailable(answer.status()) || absl::IsDeadlineExceeded(answer.status());
    if (!may_pass || !client.cluster().reached_any() || client.env().clock().Now() >= end)
      co_return answer;
    co_await Sleep(client.env().executor(), kBatchedPollPause);
  }
}

uint64_t CommittedQuadsOf(const nlohmann::json& update) {
  return NumberAt(update, "deletions") + NumberAt(update, "insertions");
}

bool HasCommittedNothing(const nlohmann::json& update) {
  return update.contains("deletions") && CommittedQuadsOf(update) == 0;
}

// Returns a sentence for every way in which an update can end early, because none undoes a batch.
std::string CommittedBatchesNote(const nlohmann::json& update) {
  const uint64_t quads = CommittedQuadsOf(update);
  return StrCat("Any batches that it has committed stay committed",
                quads == 0 ? "" : StrCat(" (at least ", Thousands(quads), " changes)"), ".");
}

// `timed` of the committed quads have taken `elapsed`.
std::string BatchedProgressLine(const nlohmann::json& update, uint64_t timed, Duration elapsed,
                                bool is_stalled) {
  const uint64_t staged = NumberAt(update, "staged"), operations = NumberAt(update, "operations");
  std::string line = "update: ";
  if (operations > 1)
    StrAppend(&line, "operation ", NumberAt(update, "operations_done") + 1, " of ", operations,
              "  ");
  if (TextAt(update, "state") == "evaluating")
    return StrCat(line, "evaluating  ", Thousands(staged), " quads staged");
  StrAppend(&line, Thousands(CommittedQuadsOf(update)), " quads committed  ", Thousands(staged),
            " to go");
  if (is_stalled) return line + "  waiting";
  return line + TimeLeftNote(static_cast<double>(timed), static_cast<double>(staged), elapsed);
}

// Returns the first state in which the update does not work.
Task<StatusOr<nlohmann::json>> AwaitBatched(CommandClient& client,
                                            StatusOr<nlohmann::json> update) {
  const bool shows_progress = isatty(STDERR_FILENO) != 0;
  MonotonicTime timed_from = client.env().clock().Now();
  MonotonicTime advanced = timed_from;
  uint64_t untimed = CommittedQuadsOf(*update), committed = untimed;
  bool waits = false;
  while (update.ok() &&
         (TextAt(*update, "state") == "evaluating" || TextAt(*update, "state") == "committing")) {
    const MonotonicTime now = client.env().clock().Now();
    if (!std::exchange(waits, update->contains("error")) && waits) {
      if (shows_progress) std::fputs("\r\x1b[K", stderr);
      std::cerr << "quadraft: " << TextAt(*update, "error") << "\n";
    }
    const bool evaluates = TextAt(*update, "state") == "evaluating";
    const uint64_t before = std::exchange(committed, CommittedQuadsOf(*update));
    if (evaluates || committed != before) advanced = now;
    if (evaluates || waits) {
      timed_from = now;
      untimed = committed;
    }
    const std::string line = BatchedProgressLine(*update, committed - untimed, now - timed_from,
                                                 waits || now - advanced > kBatchedStalledAfter);
    if (shows_progress) std::fputs(("\r\x1b[K" + line).c_str(), stderr);
    co_await Sleep(client.env().executor(), kBatchedPollPause);
    StatusOr<nlohmann::json> next =
        co_await FetchBatched(client, BatchedRequest("GET", TextAt(*update, "name")));
    if (!next.ok()) {
      // The advice of the answer, such as "Nothing was done", is about this request alone.
      const std::string cause = Message(next.status());
      next = Aborted("the update can no longer be followed: ", cause.substr(0, cause.find('\n')),
                     "\n", CommittedBatchesNote(*update),
                     " Unless it was dropped, it goes on, and `quadraft batched list` shows it.");
    }
    update = std::move(next);
  }
  if (shows_progress) std::fputs("\r\x1b[K", stderr);
  co_return update;
}

// `request` starts or resumes the update. With `tidies`, the update is removed once its outcome has
// been printed, unless it is half done.
Task<StatusOr<int>> FollowBatched(CommandClient& client, http::Request request, std::string name,
                                  bool tidies, std::string output) {
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json first,
                         co_await FetchBatched(client, std::move(request)));
  const std::string flag = SelectedDataset().empty() ? "" : " --dataset " + SelectedDataset();
  const bool had_ended = TextAt(first, "state") == "done";
  std::cerr << StrCat("quadraft: the batched update ", name,
                      had_ended
                          ? " has ended earlier, and is not run again"
                          : " goes on even if this command ends; `quadraft batched list` shows it",
                      "\n");
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json last, co_await AwaitBatched(client, first));
  const std::string state = TextAt(last, "state");
  const std::string counts = StrCat(Thousands(NumberAt(last, "deletions")), " deletions and ",
                                    Thousands(NumberAt(last, "insertions")), " insertions");
  if (state == "removing")
    co_return Aborted("the update was dropped after ", counts, ". ", CommittedBatchesNote(last));
  if (state != "done" && !(tidies && HasCommittedNothing(last))) {
    co_return Aborted("the update has stopped after ", counts,
                      ", and keeps the rest for `quadraft batched resume ", name, flag,
                      "`. Its next step failed: ", TextAt(last, "error"));
  }
  if (state == "done" && !PrintsJson(output, last))
    std::cout << (last.contains("deletions") ? "committed " + counts : "done") << "\n";
  std::cout.flush();
  if (tidies) {
    const Status removed = (co_await FetchBatched(client, BatchedRequest("DELETE", name))).status();
    if (!removed.ok() && !absl::IsNotFound(removed))
      std::cerr << StrCat("quadraft: run `quadraft batched drop ", name, flag,
                          "` before you use the same text again", "\n");
  }
  if (tidies && had_ended)
    std::cerr << "quadraft: that is the earlier result; the same command would now run it anew\n";
  if (const uint64_t lost = NumberAt(last, "lost_batches"); lost > 0) {
    co_return Aborted("the result is INCOMPLETE, because the recovery of a shard has lost ", lost,
                      " of the update's batches; check the data, or restore a backup");
  }
  if (state == "done") co_return 0;
  co_return Aborted("the update has changed nothing: ", TextAt(last, "error"));
}

Task<StatusOr<int>> ManageBatched(CommandClient& client, const BatchedOptions& options) {
  if (options.verb == "resume")
    co_return co_await FollowBatched(client, BatchedRequest("POST", options.name), options.name,
                                     /*tidies=*/false, options.output);
  http::Request request = options.verb == "list" ? RequestTo("GET", "/update/batched")
                                                 : BatchedRequest("GET", options.name);
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json page,
                         co_await client.FetchObject(std::move(request)));
  if (options.verb == "drop") {
    const std::string state = TextAt(page, "state");
    const bool may_be_half_done =
        state != "done" && !(state == "stopped" && HasCommittedNothing(page));
    if (!options.force && may_be_half_done) {
      co_return FailedPrecondition(
          "nothing was done: the update is unfinished, so it may have deleted quads without "
          "inserting their replacements; --force drops it all the same");
    }
    QR_CO_RETURN_IF_ERROR((co_await client.Fetch(BatchedRequest("DELETE", options.name))).status());
    if (may_be_half_done)
      std::cerr << "quadraft: the unfinished update was dropped. " << CommittedBatchesNote(page)
                << "\n";
  } else if (!PrintsJson(options.output, page)) {
    const nlohmann::json rows =
        options.verb == "list" ? ArrayAt(page, "updates") : nlohmann::json::array({page});
    PrintTable(std::cout, TableOf(rows, {{"NAME", "name"},
                                         {"STATE", "state"},
                                         {"USER", "user"},
                                         {"DELETIONS", "deletions"},
                                         {"INSERTIONS", "insertions"},
                                         {"STAGED", "staged"},
                                         {"LOST BATCHES", "lost_batches"},
                                         {"ERROR", "error"}}));
  }
  co_return 0;
}

}  // namespace

int RunUpdateInBatches(const QueryOptions& options) {
  if (!options.transaction.empty() || std::getenv("QUADRAFT_TRANSACTION") != nullptr)
    return Complain(InvalidArgument(
               "--in-batches is not atomic, so it cannot be part of a transaction")),
           2;
  const StatusOr<std::string> text = CheckedTextOf(options);
  if (!text.ok()) return Complain(text.status()), 2;
  const std::string name = Fingerprint(*text).ToHex().substr(0, kBatchedNameDigits);
  http::Request request = RequestTo(
      "POST", "/sparql", StrCat("in-batches=", name, options.strict ? "&strict=true" : ""));
  request.headers.emplace_back("content-type", "application/sparql-update");
  request.body = *text;
  return RunCommand(options.common, /*only_reads=*/false, [&](CommandClient& client) {
    return FollowBatched(client, request, name, /*tidies=*/true, options.output);
  });
}

std::function<int()> AddBatchedCommand(CLI::App* app, const AddCommonOptions& common) {
  const auto options = std::make_shared<BatchedOptions>();
  CLI::App* const sub =
      app->add_subcommand("batched", "Watch, resume and drop updates that run in batches");
  common(sub, &options->common);
  sub->add_option("verb", options->verb, "list; show NAME; resume NAME; drop NAME")
      ->required()
      ->check(CLI::IsMember({"list", "show", "resume", "drop"}));
  sub->add_option("name", options->name, "The name of the update");
  sub->add_flag("--force", options->force, "drop: discard the changes that are not committed yet");
  AddOutputOption(sub, &options->output);
  return [options] {
    if (options->name.empty() != (options->verb == "list"))
      return Complain(InvalidArgument("list takes no name, and the other verbs need one")), 2;
    return RunCommand(options->common,
                      /*only_reads=*/options->verb == "list" || options->verb == "show",
                      [&](CommandClient& client) { return ManageBatched(client, *options); });
  };
}

}  // namespace quadraft::cli
