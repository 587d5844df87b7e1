#include "node/alerts/page.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <tuple>
#include <utility>

#include "core/alerts/number_text.h"
#include "core/promql/parser.h"
#include "node/base/small_json.h"
#include "node/cluster/node_calls.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::alerts {
namespace {

using nlohmann::ordered_json;

constexpr std::string_view kSilencePath = "/alerts/silences/", kTestPath = "/alerts/test/";

std::string Dump(const ordered_json& json) {
  return json.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
}

ordered_json AlertRow(const Alert& alert, std::string_view silence) {
  const int64_t since_ms =
      alert.pending() ? alert.active_ms : std::max(alert.fired_ms, alert.resolved_ms);
  ordered_json row = {{"id", IdOf(alert.labels)},         {"name", alert.name()},
                      {"state", alert.state()},           {"since", since_ms / 1000},
                      {"value", NumberText(alert.value)}, {"labels", alert.labels},
                      {"annotations", alert.annotations}, {"told", ordered_json::array()}};
  for (const auto& [receiver, at_ms] : alert.told) row["told"].push_back(receiver);
  if (!silence.empty()) row["silence"] = silence;
  return row;
}

// The most urgent come first.
ordered_json AlertRows(std::vector<Alert> alerts, const Silences& silences, int64_t now_ms) {
  const auto rank = [](const Alert& alert) {
    return std::tuple<std::string_view, bool, const Labels&>(
        alert.state(), promql::ValueOf(alert.labels, "severity") != "critical", alert.labels);
  };
  std::sort(alerts.begin(), alerts.end(),
            [&](const Alert& a, const Alert& b) { return rank(a) < rank(b); });
  ordered_json rows = ordered_json::array();
  for (const Alert& alert : alerts)
    rows.push_back(AlertRow(alert, SilenceOf(silences, alert.labels, now_ms)));
  return rows;
}

ordered_json SilenceRow(const std::string& id, const Silence& silence) {
  return {{"id", id},
          {"match", silence.match},
          {"ends", silence.ends_ms / 1000},
          {"by", silence.by},
          {"comment", silence.comment}};
}

// `evaluation` is empty when these rules have not been evaluated here.
ordered_json RuleRows(const std::vector<Rule>& rules, const Evaluation& evaluation) {
  ordered_json rows = ordered_json::array();
  for (size_t i = 0; i < rules.size(); ++i) {
    ordered_json row = {
        {"name", rules[i].name}, {"expr", rules[i].expr_text}, {"for_s", rules[i].for_ms / 1000}};
    if (i < evaluation.findings.size() && !evaluation.findings[i].ok())
      row["error"] = Message(evaluation.findings[i].status());
    for (const std::string& metric : evaluation.unknown_metrics) {
      if (rules[i].needs.contains(metric)) row["without_samples"].push_back(metric);
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

ordered_json ReceiverRows(const Engine& engine) {
  ordered_json rows = ordered_json::array();
  for (const Receiver& receiver : engine.config()->receivers) {
    const Notifiers::Stats stats = engine.notifiers().StatsOf(receiver.name);
    rows.push_back({{"name", receiver.name},
                    {"kind", receiver.kind_name()},
                    {"delivered", stats.delivered},
                    {"failed", stats.failed}});
    if (!stats.last.ok()) rows.back()["error"] = Message(stats.last);
  }
  return rows;
}

std::vector<std::string> WarningsOf(const Engine& engine) {
  if (!engine.evaluates())
    return {"No node has evaluated the rules just now; these are the alerts that were saved last."};
  std::vector<std::string> warnings;
  if (engine.stands_in())
    warnings.push_back(StrCat(
        "Node ", engine.parts().self,
        " stands in, because it reaches no leader that can commit; silences cannot be changed."));
  if (!engine.saving().ok())
    warnings.push_back(
        StrCat("A new leader may repeat notifications, because alerts are not saved: ",
               engine.saving().message(), "."));
  if (const size_t lost = engine.last_round().without_room; lost > 0)
    warnings.push_back(StrCat(lost, " further alerts are left out, because there may be ",
                              kAlertsMax, "; aggregate them in their rules."));
  const node::Shards& shards = engine.parts().shards;
  for (const auto& [node, shard] : engine.digests().differing()) {
    // The shard is not found if this node's directory differs from the one of the answers.
    for (size_t i = 0; i < shards.size(); ++i) {
      const std::optional<GroupId> group = shards.WireGroupOf(shards[i]);
      const int key = group ? DigestComparison::KeyOf(*group) : static_cast<int>(i);
      if (key != shard) continue;
      warnings.push_back(StrCat("Node ", node, " holds other quads than node ",
                                engine.digests().ReferenceOf(shard), " in shard ",
                                shards.part(i).id, "."));
    }
  }
  return warnings;
}

StatusOr<Silence> SilenceAskedFor(const http::Request& request, int64_t now_ms) {
  QR_ASSIGN_OR_RETURN(const nlohmann::json said, node::ReadSmallObject(request.body));
  for (const auto& member : said.items()) {
    if (!member.value().is_string() ||
        (member.key() != "match" && member.key() != "for" && member.key() != "comment"))
      return InvalidArgument("a silence has the texts match, for and comment, and not this: ",
                             member.key());
  }
  const StatusOr<int64_t> lasts_ms = promql::ParseDuration(node::TextIn(said, "for"));
  if (!lasts_ms.ok()) return Annotate(lasts_ms.status(), "for");
  if (*lasts_ms == 0) return InvalidArgument("for: a silence must last longer than 0");
  return Silence::Make(node::TextIn(said, "match"), now_ms + *lasts_ms,
                       request.by != nullptr ? request.by->name : "",
                       node::TextIn(said, "comment"));
}

Alert TestAlert(const NodeParts& parts) {
  Alert alert;
  alert.labels = {{kAlertName, "QuadraftTest"},
                  {"cluster", parts.cluster},
                  {"instance", InstanceOf(parts.self)},
                  {"job", "quadraft"},
                  {"severity", "info"}};
  alert.annotations = {
      {"summary", StrCat("A test from ", InstanceOf(parts.self))},
      {"description", "Nothing is wrong. An operator wanted to see whether alerts arrive here."}};
  alert.active_ms = alert.fired_ms = NowMs(parts.env);
  return alert;
}

}  // namespace

AlertsPage::AlertsPage(Engine& engine) : engine_(engine), parts_(engine.parts()) {
  parts_.rpc.Handle(
      node::RpcMethod::kAlertList,
      [this](NodeId, std::string_view, node::RpcEndpoint::Reply reply) { reply(OwnList()); });
}

std::string AlertsPage::OwnList() {
  const int64_t now_ms = NowMs(parts_.env);
  const Engine::LastRound& last = engine_.last_round();
  ordered_json list;
  std::vector<Alert> alerts;
  if (engine_.evaluates()) {
    list["evaluated_by"] = parts_.self.value();
    list["evaluated_at"] = last.at_ms / 1000;
    for (const auto& [id, alert] : engine_.board().alerts()) alerts.push_back(alert);
  } else {
    alerts = SavedAlerts(engine_.records(), parts_.cluster);
  }
  list["warnings"] = WarningsOf(engine_);
  list["alerts"] = AlertRows(std::move(alerts), engine_.silences(), now_ms);
  list["silences"] = ordered_json::array();
  for (const auto& [id, silence] : engine_.silences()) {
    if (now_ms < silence.ends_ms) list["silences"].push_back(SilenceRow(id, silence));
  }
  list["receivers"] = ReceiverRows(engine_);
  const Evaluation none;
  list["rules"] =
      RuleRows(engine_.config()->rules,
               engine_.evaluates() && last.config == engine_.config() ? last.evaluation : none);
  return Dump(list);
}

Task<std::string> AlertsPage::List() {
  const NodeId evaluator = engine_.evaluator().value_or(parts_.self);
  if (evaluator != parts_.self) {
    StatusOr<std::string> list = co_await node::CallNode(
        parts_.rpc, evaluator, node::RpcMethod::kAlertList, "", kListTimeout);
    if (list.ok()) co_return *std::move(list);
  }
  co_return OwnList();
}

Task<StatusOr<std::string>> AlertsPage::AddSilence(const http::Request& request) {
  QR_CO_ASSIGN_OR_RETURN(const Silence silence, SilenceAskedFor(request, NowMs(parts_.env)));
  if (engine_.silences().size() >= kSilencesMax)
    co_return ResourceExhausted("there are ", kSilencesMax, " silences already; end some first");
  const std::string encoded = silence.Encode();
  const std::string id = Fingerprint(encoded).ToHex().substr(0, 12);
  std::vector<txn::RecordChange> changes;
  changes.push_back({StrCat(kSilenceRecords, id), encoded});
  QR_CO_RETURN_IF_ERROR(co_await parts_.records.Change(std::move(changes),
                                                       parts_.env.clock().Now() + kChangeTimeout));
  co_return Dump(SilenceRow(id, silence));
}

Task<StatusOr<std::string>> AlertsPage::EndSilence(std::string id) {
  const MonotonicTime deadline = parts_.env.clock().Now() + kChangeTimeout;
  QR_CO_RETURN_IF_ERROR(co_await parts_.shards.system().Freshen(deadline));
  if (!engine_.silences().contains(id))
    co_return NotFound("there is no silence ", id, "; `quadraft alerts list` shows those in force");
  std::string ended = Dump(SilenceRow(id, engine_.silences().at(id)));
  std::vector<txn::RecordChange> changes;
  changes.push_back({StrCat(kSilenceRecords, id), std::nullopt});
  QR_CO_RETURN_IF_ERROR(co_await parts_.records.Change(std::move(changes), deadline));
  co_return ended;
}

Task<StatusOr<std::string>> AlertsPage::Test(std::string name) {
  const std::shared_ptr<const Config> config = engine_.config();
  const Receiver* const receiver = config->FindReceiver(name);
  if (receiver == nullptr)
    co_return NotFound("node ", parts_.self, " has no receiver ", name,
                       "; --alert-receivers names the file that has them");
  if (!testing_.insert(name).second)
    co_return ResourceExhausted("a test of ", name, " is under way");
  std::vector<Alert> alerts(1, TestAlert(parts_));
  const http::Posted posted = co_await Deliver(parts_.env, *receiver, std::move(alerts));
  testing_.erase(name);
  if (!posted.status.ok()) {
    co_return sparql::WithAdvice(
        sparql::BadGateway(
            StrCat("node ", parts_.self, " does not reach ", name, ": ", posted.status.message())),
        "Check the receiver, and its entry in the file of --alert-receivers.");
  }
  const ordered_json delivered = {{"node", parts_.self.value()}, {"receiver", name}};
  co_return Dump(delivered);
}

Task<StatusOr<std::string>> AlertsPage::Answer(http::Request request) {
  if (request.path == "/alerts") co_return co_await List();
  if (request.path.starts_with(kTestPath))
    co_return co_await Test(request.path.substr(kTestPath.size()));
  if (request.path.starts_with(kSilencePath))
    co_return co_await EndSilence(request.path.substr(kSilencePath.size()));
  co_return co_await AddSilence(request);
}

}  // namespace quadraft::alerts
