// Alerts of whole nodes in the simulator: what a receiver hears while nodes die and links are cut.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "core/alerts/standard_rules.h"
#include "core/promql/parser.h"
#include "node/alerts/config.h"
#include "node/alerts/digests.h"
#include "node/alerts/node_rules.h"
#include "node/alerts/samples.h"
#include "node/testing/sim_cluster.h"
#include "node/testing/variants.h"
#include "node/testing/web_receiver.h"

namespace quadraft::alerts {
namespace {

using nlohmann::json;
using std::chrono::minutes;
using Lines = std::vector<std::string>;

constexpr NodeId kNodes[] = {NodeId{1}, NodeId{2}, NodeId{3}};
constexpr char kRules[] = R"(
groups:
- name: test
  rules:
  - {alert: Hot, expr: process_open_fds > 0, for: 1m}
  - {alert: NoLeader, expr: max(quadraft_raft_has_leader) == 0, for: 20s}
  - {alert: Digests, expr: max(quadraft_digests_differ) > 0}
)";
constexpr char kReceivers[] =
    "receivers:\n- {name: hook, kind: webhook, url: 'http://receiver/hook'}\n";

std::shared_ptr<const Config> ConfigOf(std::string_view rules,
                                       std::string_view receivers = kReceivers) {
  auto config = std::make_shared<Config>();
  EXPECT_EQ(config->AddRules(rules), OkStatus());
  EXPECT_EQ(config->SetReceivers(receivers), OkStatus());
  return config;
}

// Three nodes and a receiver. The alert Hot is active for the nodes in `hot`.
struct Watched {
  explicit Watched(std::shared_ptr<const Config> config = ConfigOf(kRules), uint64_t seed = 1,
                   node::SimCluster::Configure more = {})
      : cluster(seed, 3, {}, 0,
                [this, config, more](NodeId id, node::NodeOptions* options) {
                  options->alerts = config;
                  // Only the tests move leaders.
                  options->replica.placement_interval = Duration(0);
                  options->machine = [this, id] {
                    return node::MachineStats{.descriptors_open = hot.count(id)};
                  };
                  if (more) more(id, options);
                }),
        receiver(cluster.world()) {
    EXPECT_TRUE(cluster.WaitForLeader());
    records_at_first = cluster.node(leader())->state().records().summary().count;
  }

  // What the receiver hears in that time: "firing Hot node-2".
  Lines Hear(Duration time) {
    cluster.world().RunFor(time);
    Lines lines;
    for (const http::Request& request : std::exchange(receiver.taken, {})) {
      const json alert = json::parse(request.body)["alerts"][0];
      lines.push_back(StrCat(alert.value("status", ""), " ", alert["labels"].value("alertname", ""),
                             " ", alert["labels"].value("instance", "all")));
    }
    return lines;
  }
  json Ask(NodeId node, const char* method, std::string path, std::string body = {},
           int status = 200) {
    const http::Response response =
        cluster.Call(node, {.method = method, .path = std::move(path), .body = std::move(body)})
            .value();
    EXPECT_EQ(response.status, status) << response.body;
    return json::parse(response.body, nullptr, false);
  }
  void Link(NodeId a, NodeId b, bool up) {
    auto& network = cluster.world().network();
    for (const auto& [from, to] : {std::pair(a, b), std::pair(b, a)})
      up ? network.Heal(from, to) : network.Cut(from, to);
  }
  void Isolate(NodeId node, bool isolated) {
    isolated ? cluster.Isolate(node) : cluster.Reconnect(node);
  }
  // Returns how many records the alerts have added to those that a new cluster has.
  uint64_t SavedRecords(NodeId node) {
    return cluster.node(node)->state().records().summary().count - records_at_first;
  }
  NodeId leader() { return cluster.leader().value(); }

  std::set<NodeId> hot;
  uint64_t records_at_first = 0;
  node::SimCluster cluster;
  node::WebReceiver receiver;
};

Lines Hot(const char* state, NodeId node) { return {StrCat(state, " Hot node-", node)}; }

TEST(AlertsTest, NodeRulesNeverCombineNodes) {
  for (const char* text : {"a / b < 0.1", "-a - time() < 5", "a unless on (instance) b",
                           "sum without (le) (rate(a[5m]))", "max_over_time(a[5m:])"})
    EXPECT_TRUE(IsNodeRule(promql::Parse(text).value())) << text;
  for (const char* text : {"up == 0", "sum(a)", "topk(1, a)", "a > scalar(b)", "a and on (job) b",
                           "a / ignoring (instance) b", "absent(a)", "a or vector(1)", "hour()",
                           "1", "label_replace(a, 'instance', 'x', 'job', '.*')"})
    EXPECT_FALSE(IsNodeRule(promql::Parse(text).value())) << text;
}

TEST(AlertsTest, ANodeSendsTheSamplesOfNodeRulesOnlyIfTheyFindSomething) {
  const auto config = ConfigOf(R"(
groups:
- name: test
  rules:
  - {alert: OfNode, expr: a unless b > 1}
  - {alert: OfCluster, expr: sum(a) == 3}
)");
  proto::AlertPoll poll = PollFor(config->needs);
  AddNodeRules(config->rules, kIntervalMs, &poll);
  Answers answers;
  for (const NodeId node : {kNodes[0], kNodes[1]}) {
    for (const char* metric : {"a", "b"}) {
      auto* const series = answers[node].add_series();
      series->set_metric(metric);
      series->add_values(static_cast<double>(node.value()));
    }
    WithholdSamples(poll, node, &answers[node]);
  }
  EXPECT_EQ(answers[kNodes[0]].series_size(), 2);
  EXPECT_EQ(answers[kNodes[1]].series_size(), 1);
  const auto up = node::MetricsHistory().Range(seconds(10), {});
  const Evaluation evaluation = EvaluateRules(config->rules, answers, up, kIntervalMs, {});
  ASSERT_EQ(evaluation.findings[0].value().size(), 1u);
  EXPECT_EQ(evaluation.findings[0]->front().labels.at("instance"), "node-1");
  EXPECT_EQ(evaluation.findings[1].value().size(), 1u);
}

TEST(AlertsTest, NoNewLeaderTellsAgain) {
  Watched w;
  const NodeId first = w.leader();
  w.hot = {first};
  EXPECT_EQ(w.Hear(seconds(55)), Lines());
  EXPECT_EQ(w.Hear(seconds(20)), Hot("firing", first));
  const json list = w.Ask(w.cluster.follower(), "GET", "/alerts");
  EXPECT_EQ(list["evaluated_by"], first.value());
  EXPECT_EQ(list["alerts"][0]["told"], json::array({"hook"}));
  const LogIndex saved = w.cluster.node(first)->state().applied_index();
  EXPECT_EQ(w.Hear(minutes(2)), Lines());
  EXPECT_EQ(w.cluster.node(first)->state().applied_index(), saved) << "nothing has changed";

  w.cluster.process(first).Crash();
  EXPECT_EQ(w.Hear(minutes(2)), Lines()) << "the alert of a dead node is not resolved, either";
  w.cluster.process(first).Start();
  EXPECT_EQ(w.Hear(minutes(1)), Lines());
  for (const NodeId node : w.cluster.all_nodes()) w.cluster.process(node).Crash();
  EXPECT_EQ(w.Hear(seconds(5)), Lines());
  for (const NodeId node : w.cluster.all_nodes()) w.cluster.process(node).Start();
  EXPECT_EQ(w.Hear(minutes(2)), Lines());
  w.hot = {};
  EXPECT_EQ(w.Hear(minutes(1)), Hot("resolved", first));
  EXPECT_EQ(w.SavedRecords(first), 0u);
}

TEST(AlertsTest, TheWaitGoesOnUnderANewLeader) {
  Watched w;
  const NodeId node = w.cluster.follower();
  w.hot = {node};
  EXPECT_EQ(w.Hear(seconds(50)), Lines());
  w.cluster.process(w.leader()).Crash();
  EXPECT_EQ(w.Hear(seconds(30)), Hot("firing", node));
}

TEST(AlertsTest, ALeaderThatCannotCommitStillNotifiesOnce) {
  Watched w;
  EXPECT_EQ(w.Hear(seconds(15)), Lines());
  const auto voters =
      w.cluster.node(w.leader())->replicas().raft(node::kSystemGroup).configuration().voters();
  const NodeId next = voters.front() == w.leader() ? voters.back() : voters.front();
  w.cluster.ElectBesideFullDisks(next);
  w.hot = {next};
  const Lines heard = w.Hear(minutes(2));
  // Nodes with full disks cannot store a vote, so the other classic shards may lose their leaders.
  Lines firing = Hot("firing", next), resolved;
  if (!node::TestIsElastic() && node::TestShards() > 1) {
    int leaderless = 0;
    for (const auto& part : w.cluster.node(next)->shards().all())
      leaderless += part.shard->leader() ? 0 : 1;
    EXPECT_GT(leaderless, 0);
    firing.insert(firing.begin(), "firing NoLeader all");
    resolved = {"resolved NoLeader all"};
  }
  EXPECT_EQ(heard, firing);
  w.cluster.FreeAllDisks();
  EXPECT_EQ(w.Hear(minutes(1)), resolved);
  w.hot = {};
  EXPECT_EQ(w.Hear(minutes(1)), Hot("resolved", next));
}

TEST(AlertsTest, TheLastNodeSaysThatThereIsNoLeader) {
  for (const NodeId last : kNodes) {
    Watched w;
    EXPECT_EQ(w.Hear(seconds(15)), Lines());
    for (const NodeId node : w.cluster.all_nodes()) {
      if (node != last) w.cluster.process(node).Crash();
    }
    EXPECT_EQ(w.Hear(minutes(2)), Lines{"firing NoLeader all"});
    EXPECT_EQ(w.Ask(last, "GET", "/alerts")["evaluated_by"], last.value());
    for (const NodeId node : w.cluster.all_nodes()) {
      if (node != last) w.cluster.process(node).Start();
    }
    EXPECT_EQ(w.Hear(minutes(2)), Lines{"resolved NoLeader all"});
  }
}

TEST(AlertsTest, ANodeThatIsCutOffResolvesNothingOfTheOthers) {
  Watched w(ConfigOf(StrCat(kRules, "  - {alert: Any, expr: sum(process_open_fds) > 0}\n")));
  const NodeId alone = w.cluster.follower();
  w.hot = {w.leader()};
  EXPECT_EQ(w.Hear(minutes(2)).size(), 2u);
  w.Isolate(alone, true);
  EXPECT_EQ(w.Hear(minutes(2)), Lines{"firing NoLeader all"});
  w.Isolate(alone, false);
  EXPECT_EQ(w.Hear(minutes(2)), Lines{"resolved NoLeader all"});
}

TEST_IN(kOneShardVariant, AlertsTest, NothingIsSavedWhileOlderProgramsMayComeBack) {
  Watched w(ConfigOf(kRules), 1, [](NodeId id, node::NodeOptions* options) {
    options->shards = 1;  // The first release has no shards.
    options->formats_before_upgrade = replica::kWireVersionReleased;
    if (id == NodeId{3}) options->replica.wire_version = replica::kWireVersionReleased;
  });
  w.hot = {NodeId{1}};
  EXPECT_EQ(w.Hear(minutes(2)), Hot("firing", NodeId{1}));
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "alerts are not saved",
                      w.Ask(NodeId{1}, "GET", "/alerts").dump());
  const NodeId next = w.cluster.follower();
  ASSERT_TRUE(
      w.cluster.node(w.leader())->replicas().TransferLeadership(node::kSystemGroup, next).ok());
  EXPECT_EQ(w.Hear(minutes(2)), Lines()) << "a leader that lives hands its alerts over";
  EXPECT_EQ(w.leader(), next);
  EXPECT_EQ(w.SavedRecords(next), 0u);
}

TEST(AlertsTest, SeveralShardsSaveWhileAMemberHasNeverBeenHeard) {
  Watched w(ConfigOf(kRules), 1, [](NodeId, node::NodeOptions* options) { options->shards = 2; });
  EXPECT_EQ(w.Hear(seconds(5)), Lines());
  w.cluster.process(NodeId{3}).Crash();
  w.hot = {NodeId{1}};
  for (const Lines& expected : {Hot("firing", NodeId{1}), Lines()}) {
    for (const NodeId node : {NodeId{1}, NodeId{2}}) w.cluster.process(node).Crash();
    EXPECT_EQ(w.Hear(seconds(5)), Lines());
    for (const NodeId node : {NodeId{1}, NodeId{2}}) w.cluster.process(node).Start();
    EXPECT_EQ(w.Hear(minutes(2)), expected);
  }
}

TEST(AlertsTest, SilencesOutliveTheLeaderAndEnd) {
  Watched w;
  const NodeId node = w.cluster.follower();
  for (const char* const wrong : {R"({"match": "{}", "for": "1h"})", R"({"match": "{a='b'}"})",
                                  R"({"match": "a", "for": "1h"})", R"({"for": 1})", "["})
    w.Ask(node, "POST", "/alerts/silences", wrong, 400);
  const std::string id = w.Ask(node, "POST", "/alerts/silences",
                               R"({"match": "{alertname=~'H.*'}", "for": "1h"})")["id"];
  w.Ask(node, "POST", "/alerts/silences", R"({"match": "{alertname='Hot'}", "for": "3m"})");
  w.hot = {node};
  w.cluster.process(w.leader()).Crash();
  EXPECT_EQ(w.Hear(minutes(2)), Lines());
  w.Ask(node, "DELETE", "/alerts/silences/" + id);
  w.Ask(node, "DELETE", "/alerts/silences/" + id, "", 404);
  EXPECT_EQ(w.Hear(seconds(50)), Lines());
  EXPECT_EQ(w.Hear(seconds(30)), Hot("firing", node));
  EXPECT_EQ(w.SavedRecords(node), 1u);
}

TEST(AlertsTest, AReceiverInTroubleIsAskedSeldomAndDelaysNobody) {
  Watched w(ConfigOf(
      kRules, StrCat(kReceivers, "- {name: dead, kind: webhook, url: 'http://receiver/dead'}\n")));
  w.receiver.answer = [](const http::Request& request) {
    return http::Response{.status = request.path == "/dead" ? 503 : 200};
  };
  w.hot = {NodeId{1}};
  EXPECT_EQ(w.Hear(seconds(75)), Hot("firing", NodeId{1}));
  EXPECT_EQ(w.Hear(minutes(10)), Lines());
  ASSERT_NEAR(w.receiver.refused.size(), 15, 1);
  EXPECT_EQ(http::Find(w.receiver.refused.front().headers, "webhook-id"),
            http::Find(w.receiver.refused.back().headers, "webhook-id"));
  w.Ask(NodeId{2}, "POST", "/alerts/test/dead", "", 502);
  w.receiver.answer = [](const http::Request&) {
    return http::Response{.status = 429, .headers = {{"retry-after", "300"}}};
  };
  EXPECT_EQ(w.Hear(seconds(61)), Lines());
  w.receiver.answer = nullptr;
  EXPECT_EQ(w.Hear(minutes(3)), Lines());
  EXPECT_EQ(w.Hear(minutes(3)), Hot("firing", NodeId{1}));
}

TEST(AlertsTest, AnAlertThatIsRefusedHoldsUpNoOther) {
  for (const NodeId refused : kNodes) {
    Watched w;
    w.receiver.answer = [&](const http::Request& request) {
      return http::Response{
          .status = request.body.find(InstanceOf(refused)) == std::string::npos ? 200 : 400};
    };
    w.hot.insert(std::begin(kNodes), std::end(kNodes));
    EXPECT_EQ(w.Hear(seconds(80)).size(), 2u);
  }
}

TEST(AlertsTest, AlertmanagerGetsSilencedAlertsThatItKnowsAndResolvedOnesAgain) {
  Watched w(
      ConfigOf(kRules, "receivers: [{name: am, kind: alertmanager, url: 'http://receiver'}]"));
  // Returns the end of each alert that is posted in that time.
  const auto ends = [&w](Duration time) {
    w.cluster.world().RunFor(time);
    Lines posted;
    for (const http::Request& request : std::exchange(w.receiver.taken, {})) {
      for (const json& alert : json::parse(request.body)) {
        EXPECT_EQ(alert["labels"]["instance"], "node-1");
        posted.push_back(alert["endsAt"]);
      }
    }
    return posted;
  };
  w.hot = {NodeId{1}};
  ASSERT_EQ(ends(seconds(80)).size(), 1u);
  w.Ask(NodeId{1}, "POST", "/alerts/silences", R"({"match": "{alertname='Hot'}", "for": "2h"})");
  w.hot.insert(NodeId{2});  // Alertmanager does not know this one, and must not hear of it.
  std::string last;
  for (int i = 0; i < 5; ++i) {
    const Lines renewed = ends(minutes(2));
    ASSERT_FALSE(renewed.empty());
    EXPECT_GT(renewed.back(), std::exchange(last, renewed.back()));
  }
  w.hot = {};
  ends(seconds(25));
  const Lines resent = ends(minutes(5));
  ASSERT_GE(resent.size(), 4u);
  EXPECT_EQ(resent.front(), resent.back());
  EXPECT_EQ(ends(minutes(5)), Lines());
}

TEST(AlertsTest, ResolvedAlertIsNotResentOnceItFiresAgain) {
  Watched w(
      ConfigOf(kRules, "receivers: [{name: am, kind: alertmanager, url: 'http://receiver'}]"));
  for (const bool hot : {true, false, true}) {
    w.hot = hot ? std::set{NodeId{1}} : std::set<NodeId>();
    w.cluster.world().RunFor(seconds(80));
  }
  const json again = json::parse(std::exchange(w.receiver.taken, {}).back().body).back();
  w.cluster.world().RunFor(minutes(5));
  ASSERT_FALSE(w.receiver.taken.empty());
  for (const http::Request& request : w.receiver.taken)
    EXPECT_EQ(json::parse(request.body)[0]["startsAt"], again["startsAt"]);
}

TEST(AlertsTest, FinalRefusalIsRetriedSeldomAndStillCountsAsFailing) {
  for (const int status : {400, 401}) {
    Watched w;
    w.receiver.answer = [status](const http::Request&) { return http::Response{.status = status}; };
    w.hot = {NodeId{1}, NodeId{2}};
    w.Hear(minutes(15));
    const size_t attempts = status == 400 ? 2 : 1;  // One for each alert, or one for the receiver.
    EXPECT_EQ(w.receiver.refused.size(), attempts);
    EXPECT_GE(w.Ask(w.leader(), "GET", "/alerts")["receivers"][0]["failed"], 10);
    w.Hear(minutes(2));
    EXPECT_EQ(w.receiver.refused.size(), 2 * attempts);
    w.receiver.answer = nullptr;
    w.cluster.node(w.leader())
        ->FollowAlerts(ConfigOf(kRules, StrCat(kReceivers, "# Corrected.\n")));
    EXPECT_EQ(w.Hear(seconds(20)).size(), 2u);
  }
}

TEST(AlertsTest, TheStandardRulesAreQuietUntilSomethingIsWrong) {
  Watched w(ConfigOf(StandardRules("")), 1,
            [](NodeId, node::NodeOptions* options) { options->shards = 3; });
  ASSERT_EQ(w.cluster.Update(NodeId{1}, "INSERT DATA { <a:a> <a:b> 1 . <a:c> <a:b> 2 }")->status,
            200);
  w.Ask(NodeId{2}, "POST", "/backup/done");
  EXPECT_EQ(w.Hear(minutes(20)), Lines());
  const json list = w.Ask(NodeId{1}, "GET", "/alerts");
  EXPECT_EQ(list["alerts"], json::array());
  std::set<std::string> without_samples;
  for (const json& rule : list["rules"]) {
    for (const json& metric : rule.value("without_samples", json::array()))
      without_samples.insert(metric.get<std::string>());
  }
  // Only an elastic cluster has these.
  std::erase_if(without_samples,
                [](const std::string& name) { return name.starts_with("quadraft_cluster_"); });
  EXPECT_EQ(without_samples, std::set<std::string>{"quadraft_certificate_ends_timestamp_seconds"});
  w.cluster.node(w.cluster.follower())->FollowAlerts(ConfigOf(StandardRules("elsewhere")));
  EXPECT_EQ(w.Hear(minutes(31)), Lines{"firing QuadraftSettingsDiffer all"});
  const NodeId dead = w.leader();
  w.cluster.process(dead).Crash();
  EXPECT_EQ(w.Hear(minutes(4)), Lines{StrCat("firing QuadraftNodeDown node-", dead)});
}

TEST(AlertsTest, RulesReadRangesAndTheRowsOfGroups) {
  // Each node has six samples, and the elastic variant has four nodes.
  Watched w(ConfigOf(StrCat(
      R"(groups: [{name: g, rules: [{alert: Six, expr: 'sum(count_over_time(quadraft_group_term{group="1"}[50s] offset 1m)) == )",
      node::TestIsElastic() ? 24 : 18, "'}]}]")));
  EXPECT_EQ(w.Hear(seconds(95)), Lines());
  EXPECT_EQ(w.Hear(minutes(3)), Lines{"firing Six all"});
}

TEST(AlertsTest, AReplicaWithAnotherDigestIsNamed) {
  Watched w;
  EXPECT_EQ(w.Hear(seconds(30)), Lines());
  const NodeId odd = w.cluster.follower_with_shards();
  const store::GraphState& state = w.cluster.node(odd)->shards()[0].state();
  const_cast<store::DigestMarks&>(state.digest_marks()).Add(state.applied_index(), {1, 1});
  ASSERT_TRUE(
      w.cluster.world().RunUntilTrue([&] { return !w.receiver.taken.empty(); }, seconds(30)));
  EXPECT_PRED_FORMAT2(testing::IsSubstring, StrCat("Node ", odd, " holds other quads"),
                      w.Ask(odd, "GET", "/alerts").dump());
  // The next entry of that shard has a true mark again.
  std::string quads;
  for (int i = 0; i < 20; ++i) StrAppend(&quads, "<a:", i, "> <a:b> 1 . ");
  ASSERT_EQ(w.cluster.Update(NodeId{1}, StrCat("INSERT DATA { ", quads, "}"))->status, 200);
  EXPECT_EQ(w.Hear(minutes(1)), (Lines{"firing Digests all", "resolved Digests all"}));
}

TEST(AlertsTest, DigestsAreComparedAtTheNewestCommonIndex) {
  DigestComparison comparison;
  const auto differ = [&](const std::map<uint64_t, uint64_t>& own,
                          const std::map<uint64_t, uint64_t>& other) {
    Answers answers;
    for (const NodeId node : {NodeId{1}, NodeId{2}}) {
      auto* const marks = answers[node].add_shards();
      for (const auto& [index, digest] : node == NodeId{1} ? own : other) {
        marks->add_indexes(index);
        marks->add_digests(digest);
      }
    }
    comparison.Compare(NodeId{1}, answers);
    return !comparison.differing().empty();
  };
  EXPECT_FALSE(differ({{5, 50}, {7, 70}}, {{5, 50}, {6, 60}}));
  EXPECT_TRUE(differ({{5, 50}, {8, 80}, {9, 90}}, {{5, 50}, {8, 81}}));
  EXPECT_TRUE(differ({{20, 1}}, {{19, 1}}));
  EXPECT_FALSE(differ({{30, 3}}, {{30, 3}}));
}

TEST(AlertsTest, DigestsAreComparedAmongTheHoldersOfAShard) {
  DigestComparison comparison;
  // Each node has one digest of the only shard, and zero means that it has no replica.
  const auto differing = [&](const std::vector<uint64_t>& digests) {
    Answers answers;
    for (size_t i = 0; i < digests.size(); ++i) {
      auto* const marks = answers[NodeId{i + 1}].add_shards();
      if (digests[i] == 0) continue;
      marks->add_indexes(5);
      marks->add_digests(digests[i]);
    }
    comparison.Compare(NodeId{1}, answers);
    return comparison.differing();
  };
  EXPECT_TRUE(differing({0, 7, 7, 7}).empty());
  EXPECT_EQ(differing({0, 7, 7, 8}), (std::set<std::pair<NodeId, int>>{{NodeId{4}, 0}}));
  EXPECT_EQ(comparison.ReferenceOf(0), NodeId{2});
  EXPECT_TRUE(differing({7, 7, 7, 0}).empty()) << "the odd replica has left";
  // The majority is the reference, even if the first holder or the comparing node is the odd one.
  EXPECT_EQ(differing({0, 8, 7, 7}), (std::set<std::pair<NodeId, int>>{{NodeId{2}, 0}}));
  EXPECT_EQ(differing({8, 7, 7, 0}), (std::set<std::pair<NodeId, int>>{{NodeId{1}, 0}}));
}

TEST(AlertsTest, DigestsAreComparedByGroupWhileNodesDisagreeOnTheShards) {
  Answers answers;
  const auto add = [&answers](uint64_t node, uint64_t group, uint64_t digest) {
    auto* const marks = answers[NodeId{node}].add_shards();
    marks->set_group(group);
    marks->add_indexes(5);
    marks->add_digests(digest);
  };
  // Node 2 has split group 3, so group 4 has another position there.
  add(1, 3, 30), add(1, 4, 40);
  add(2, 5, 50), add(2, 6, 60), add(2, 4, 40);
  DigestComparison comparison;
  comparison.Compare(NodeId{1}, answers);
  EXPECT_TRUE(comparison.differing().empty());
  add(3, 4, 41);
  comparison.Compare(NodeId{1}, answers);
  const int key = DigestComparison::KeyOf(GroupId{4});
  EXPECT_EQ(comparison.differing(), (std::set<std::pair<NodeId, int>>{{NodeId{3}, key}}));
}

// One fault of up to a minute.
void Strike(Watched& w, Random& random) {
  const NodeId a =
      random.OneIn(2) ? w.cluster.leader().value_or(kNodes[0]) : kNodes[random.Below(3)];
  const NodeId b = kNodes[a.value() % 3];
  const uint64_t kind = random.Below(5);
  const auto set = [&](bool broken) {
    if (kind <= 1) broken ? w.cluster.process(a).Crash() : w.cluster.process(a).Start();
    if (kind == 1) broken ? w.cluster.process(b).Crash() : w.cluster.process(b).Start();
    if (kind == 2) w.Isolate(a, broken);
    if (kind == 3) w.Link(a, b, !broken);
    if (kind == 4) w.Link(a, node::WebReceiver::kId, !broken);
  };
  set(true);
  w.cluster.world().RunFor(milliseconds(random.Between(100, 60'000)));
  set(false);
}

// Whatever happens, an alert that stays is told once, digests never seem to differ, and in the end
// the receiver believes what is true.
TEST(AlertsTest, UnderRandomFaults) {
  const char* const asked = getenv("QUADRAFT_ALERT_SEEDS");
  // The nodes of an elastic cluster report every second, which makes its idle minutes expensive.
  const uint64_t usual = node::TestIsElastic() ? 4 : 30;
  for (uint64_t seed = 1; seed <= (asked != nullptr ? std::stoul(asked) : usual); ++seed) {
    SCOPED_TRACE(StrCat("seed ", seed));
    Watched w(ConfigOf(kRules), seed, [seed](NodeId, node::NodeOptions* options) {
      options->shards = seed % 4 == 0 ? 2 : 1;
    });
    Random random(seed);
    w.hot = {NodeId{1}};
    ASSERT_EQ(w.Hear(seconds(80)), Hot("firing", NodeId{1}));
    for (int i = 0; i < 12; ++i) {
      if (const NodeId node = kNodes[1 + random.Below(2)]; w.hot.erase(node) == 0)
        w.hot.insert(node);
      w.cluster.Send(kNodes[i % 3],
                     node::SimCluster::UpdateRequest(StrCat("INSERT DATA { <a:", i, "> <a:b> 1 }")),
                     [](const auto&) {});
      Strike(w, random);
      // A stand-in that dies before the next leader has polled it takes its alerts along.
      w.cluster.world().RunFor(milliseconds(random.Between(25'000, 35'000)));
    }
    std::set<std::string> believed = {"Hot node-1"}, expected;
    for (const std::string& line : w.Hear(minutes(3))) {
      const std::string alert = line.substr(line.find(' ') + 1);
      ASSERT_TRUE(alert != "Hot node-1" && alert != "Digests all") << line;
      believed.erase(alert);
      if (line.starts_with("firing")) believed.insert(alert);
    }
    for (const NodeId node : w.hot) expected.insert(StrCat("Hot node-", node));
    EXPECT_EQ(believed, expected);
  }
}

}  // namespace
}  // namespace quadraft::alerts
