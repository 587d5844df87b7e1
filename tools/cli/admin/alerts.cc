#include "tools/cli/admin/alerts.h"

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_join.h"
#include "core/alerts/number_text.h"
#include "core/promql/labels.h"
#include "core/rdf/text.h"
#include "net/http/percent.h"
#include "re2/re2.h"
#include "tools/cli/backup/catalog.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using Json = nlohmann::ordered_json;
using Rows = std::vector<std::vector<std::string>>;

Json ListIn(const Json& object, const char* name) { return object.value(name, Json::array()); }
std::string Shown(const Json& object, const char* name) {
  return rdf::Visible(object.value(name, ""));
}
std::string TimeIn(const Json& object, const char* name) {
  return TimeText(object.value(name, int64_t{0}) * 1000);
}
std::string Joined(const Json& object, const char* name) {
  return absl::StrJoin(ListIn(object, name).get<std::vector<std::string>>(), ", ");
}

void PrintPart(const Rows& rows, std::string_view when_empty) {
  if (rows.size() == 1) {
    std::cout << when_empty;
    return;
  }
  std::cout << "\n";
  PrintTable(std::cout, rows);
}

void PrintList(const Json& list) {
  if (list.contains("evaluated_by"))
    std::cout << "Node " << list["evaluated_by"] << " evaluated " << ListIn(list, "rules").size()
              << " rules at " << TimeIn(list, "evaluated_at") << ".\n";
  for (const Json& warning : ListIn(list, "warnings"))
    std::cout << warning.get<std::string>() << "\n";
  for (const Json& rule : ListIn(list, "rules")) {
    if (rule.contains("error"))
      std::cout << "The rule " << Shown(rule, "name") << " fails: " << Shown(rule, "error") << "\n";
  }
  Rows alerts = {{"STATE", "ALERT", "INSTANCE", "SEVERITY", "SINCE", "TOLD", "SUMMARY"}};
  for (const Json& alert : ListIn(list, "alerts")) {
    alerts.push_back({Shown(alert, "state") + (alert.contains("silence") ? ", silenced" : ""),
                      Shown(alert, "name"), Shown(alert["labels"], "instance"),
                      Shown(alert["labels"], "severity"), TimeIn(alert, "since"),
                      Joined(alert, "told"), Shown(alert["annotations"], "summary")});
  }
  PrintPart(alerts, "No alert fires or is pending.\n");
  Rows silences = {{"SILENCE", "MATCHES", "ENDS", "BY", "COMMENT"}};
  for (const Json& silence : ListIn(list, "silences"))
    silences.push_back({Shown(silence, "id"), Shown(silence, "match"), TimeIn(silence, "ends"),
                        Shown(silence, "by"), Shown(silence, "comment")});
  PrintPart(silences, "");
  Rows receivers = {{"RECEIVER", "KIND", "DELIVERED", "FAILED", "LAST ERROR"}};
  for (const Json& receiver : ListIn(list, "receivers"))
    receivers.push_back({Shown(receiver, "name"), Shown(receiver, "kind"),
                         receiver["delivered"].dump(), receiver["failed"].dump(),
                         Shown(receiver, "error")});
  PrintPart(receivers,
            "No notifications are sent: --alert-receivers names receivers (docs/alerts.md).\n");
}

void PrintRules(const Json& list) {
  for (const Json& rule : ListIn(list, "rules")) {
    std::cout << Shown(rule, "name") << ", after "
              << alerts::HumanizeDuration(rule.value("for_s", 0.0)) << "\n  "
              << rule.value("expr", "") << "\n";
    if (rule.contains("error")) std::cout << "  fails: " << Shown(rule, "error") << "\n";
    if (rule.contains("without_samples"))
      std::cout << "  no node has samples of " << Joined(rule, "without_samples") << "\n";
  }
}

// Each word is the name of a rule, or LABEL=VALUE with any of the four operators and with or
// without quotes.
StatusOr<std::string> MatchOf(const std::vector<std::string>& words, const Json& rules) {
  static const LazyRE2 kMatcher = {R"((?s)(\w+)(=~|!~|!=|=)(.*))"};
  if (words.size() == 1 && words[0].starts_with('{')) return words[0];
  std::vector<std::string> matchers, names;
  for (const std::string& word : words) {
    if (std::string label, relation, value;
        RE2::FullMatch(word, *kMatcher, &label, &relation, &value)) {
      matchers.push_back(
          StrCat(label, relation, value.starts_with('"') ? value : promql::Quoted(value)));
    } else if (std::any_of(rules.begin(), rules.end(),
                           [&](const Json& rule) { return rule["name"] == word; })) {
      names.push_back(word);
    } else {
      return InvalidArgument(
          word,
          " is neither LABEL=VALUE nor the name of a rule; `quadraft alerts rules` lists those");
    }
  }
  if (!names.empty())
    matchers.insert(matchers.begin(), StrCat("alertname=", names.size() > 1 ? "~" : "",
                                             promql::Quoted(absl::StrJoin(names, "|"))));
  return StrCat("{", absl::StrJoin(matchers, ", "), "}");
}

class AlertsCommand {
 public:
  AlertsCommand(Env& env, std::vector<std::string> endpoints, const AlertsOptions& options)
      : client_(env, std::move(endpoints)), options_(options) {}

  Task<int> Run() {
    const StatusOr<Json> list = co_await Ask("GET", "/alerts");
    if (!list.ok()) co_return ComplainOfRead(list.status());
    if (options_.verb == "test") co_return co_await Test(*list);
    if (options_.verb == "silence") co_return co_await Silence(*list);
    if (options_.verb == "unsilence") co_return co_await Unsilence();
    if (options_.output == "json") {
      std::cout << list->dump(2) << "\n";
    } else {
      (options_.verb == "rules" ? PrintRules : PrintList)(*list);
    }
    co_return 0;
  }

 private:
  Task<StatusOr<Json>> Ask(const char* method, std::string_view path, std::string_view body = {}) {
    http::Request request{.method = method, .path = std::string(path), .body = std::string(body)};
    if (!body.empty()) request.headers.emplace_back("content-type", "application/json");
    QR_CO_ASSIGN_OR_RETURN(
        const http::Response response,
        co_await Fetch(client_, std::move(request), seconds(options_.common.timeout_s)));
    Json answer = Json::parse(response.body, nullptr, /*allow_exceptions=*/false);
    if (!answer.is_object())
      co_return DataLoss("the answer to ", path, " is not from a QuadRaft node");
    co_return StatusOr<Json>(absl::in_place, std::move(answer));
  }

  void Say(const Json& answer, const std::string& sentence) const {
    std::cout << (options_.output == "json" ? answer.dump() : sentence) << "\n";
  }

  Task<int> Test(const Json& list) {
    if (options_.names.empty()) {
      std::string names;
      for (const Json& receiver : ListIn(list, "receivers"))
        StrAppend(&names, " ", Shown(receiver, "name"));
      co_return Complain(
          InvalidArgument("alerts test: name the receivers to test; the receivers are:",
                          names.empty() ? " none" : names)),
          2;
    }
    int code = 0;
    for (const std::string& name : options_.names) {
      const StatusOr<Json> sent = co_await Ask("POST", "/alerts/test/" + http::PercentEncode(name));
      if (sent.ok()) {
        Say(*sent, StrCat(name, " has taken a test from node ", sent->value("node", uint64_t{0})));
      } else {
        code = Complain(sent.status());
      }
    }
    co_return code;
  }

  Task<int> Silence(const Json& list) {
    const StatusOr<std::string> match = MatchOf(options_.names, ListIn(list, "rules"));
    if (!match.ok()) co_return Complain(match.status()), 2;
    const Json asked = {{"match", *match}, {"for", options_.lasts}, {"comment", options_.comment}};
    const StatusOr<Json> made = co_await Ask(
        "POST", "/alerts/silences", asked.dump(-1, ' ', false, Json::error_handler_t::replace));
    if (!made.ok()) co_return Complain(made.status());
    Say(*made, StrCat("silence ", Shown(*made, "id"), ": no notifications for ", *match, " until ",
                      TimeIn(*made, "ends")));
    co_return 0;
  }

  Task<int> Unsilence() {
    for (const std::string& id : options_.names) {
      const StatusOr<Json> ended =
          co_await Ask("DELETE", "/alerts/silences/" + http::PercentEncode(id));
      if (!ended.ok()) co_return Complain(ended.status());
      Say(*ended, StrCat("silence ", id, " has ended"));
    }
    co_return 0;
  }

  ClusterClient client_;
  const AlertsOptions& options_;
};

Task<int> Run(Env& env, const AlertsOptions& options) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) co_return Complain(endpoints.status()), 2;
  AlertsCommand command(env, *std::move(endpoints), options);
  co_return co_await command.Run();
}

}  // namespace

void AddAlerts(CLI::App* app, const AddCommonOptions& common, AlertsOptions* options) {
  CLI::App* const sub = app->add_subcommand(
      "alerts", "Show the alerts that fire, test their receivers, or silence them");
  common(sub, &options->common);
  sub->add_option("verb", options->verb,
                  "list; rules; test RECEIVER...; silence [RULE] [LABEL=VALUE]...; unsilence ID...")
      ->capture_default_str()
      ->check(CLI::IsMember({"list", "rules", "test", "silence", "unsilence"}));
  sub->add_option("names", options->names, "The arguments of the verb");
  sub->add_option("--for", options->lasts, "silence: for how long, such as 30m, 2h or 7d")
      ->capture_default_str();
  sub->add_option("--comment", options->comment, "silence: why");
  AddOutputOption(sub, &options->output);
}

int RunAlerts(const AlertsOptions& options) {
  const auto refuse = [&options](std::string_view why) {
    return Complain(InvalidArgument("alerts ", options.verb, ": ", why)), 2;
  };
  const bool named = !options.names.empty();
  if (named && (options.verb == "list" || options.verb == "rules"))
    return refuse("it takes no names");
  if (!named && options.verb == "silence")
    return refuse(
        "name the alerts to silence: quadraft alerts silence QuadraftNodeDown instance=node-2 "
        "--for 2h");
  if (!named && options.verb == "unsilence")
    return refuse("name the silences to end; `quadraft alerts list` shows their ids");
  return RunFlow(options.common, [&options](Env& env) { return Run(env, options); });
}

}  // namespace quadraft::cli
