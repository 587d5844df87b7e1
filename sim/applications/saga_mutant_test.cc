// Directed tests for the planted bugs of sagas and triggers. Each runs one schedule without its bug
// and with it, and a schedule returns what a user would see.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "node/testing/saga_bed.h"
#include "node/txn/oracle.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kAfterFirstStep = R"("after": ["a"])";

using SagaSchedule = std::string (*)(SimCluster& cluster, SagaBed& bed);

std::string RunSagaSchedule(SagaSchedule schedule) {
  SimCluster cluster(1, 3, {}, 0, SagaBed::AllowShop);
  SagaBed bed(&cluster);
  return cluster.WaitForLeader() ? schedule(cluster, bed) : "no leader";
}

void ExpectSagaBug(const std::string& bug, SagaSchedule schedule, std::string_view right,
                   std::string_view wrong) {
  EXPECT_EQ(RunSagaSchedule(schedule), right);
  SetActiveMutants({bug});
  EXPECT_EQ(RunSagaSchedule(schedule), wrong);
  SetActiveMutants({});
}

constexpr int kCrashPoints = 4;

// Sends each request of `request_for` in turn, and crashes the leader one entry later each time.
// The followers then have that entry, and the leader has not applied it.
void CrashAfterEachEntry(SimCluster& cluster, SagaBed& bed,
                         const std::function<http::Request(int)>& request_for) {
  const auto last = [&](NodeId id) {
    return cluster.node(id)->replicas().last_index(kSystemGroup);
  };
  for (int entries = 1; entries <= kCrashPoints; ++entries) {
    cluster.world().RunFor(seconds(3));
    const NodeId leader = *cluster.leader();
    const LogIndex wanted(last(leader).value() + static_cast<uint64_t>(entries));
    cluster.Send(leader, request_for(entries), [](const StatusOr<http::Response>&) {});
    const auto has_it = [&](NodeId id) { return last(id) >= wanted; };
    cluster.world().RunUntilTrue([&] { return std::ranges::all_of(cluster.all_nodes(), has_it); },
                                 milliseconds(500));
    cluster.process(leader).Crash();
    cluster.process(leader).StartAfter(seconds(1));
  }
  cluster.world().RunFor(seconds(3));
  bed.node = *cluster.leader();
}

TEST(SagaMutantTest, ACancelDuringACall) {
  const auto schedule = [](SimCluster& cluster, SagaBed& bed) {
    bed.Define("order", {SagaBed::CallStep("a")});
    bed.answers["/a"] = SagaBed::kHold;
    bed.Start("order/1");
    bed.AwaitCalls(1);
    bed.Command("order/1", "cancel");
    bed.Release(200);
    cluster.world().RunFor(seconds(1));
    return bed.Paths();
  };
  ExpectSagaBug("call-before-record", schedule, "/a /undo-a", "/a");
}

// The answer to the call comes a little later each time, so that it meets the cancel in some saga.
TEST(SagaMutantTest, TwoTransitionsFromOneState) {
  const auto schedule = [](SimCluster& cluster, SagaBed& bed) -> std::string {
    bed.Define("order", {SagaBed::CallStep("a"), SagaBed::CallStep("b", kAfterFirstStep)});
    bed.answers = {{"/a", SagaBed::kHold}, {"/b", 503}};
    for (int i = 0; i < 12; ++i) {
      const std::string saga = StrCat("order/", i);
      bed.calls.clear();
      bed.Start(saga);
      bed.AwaitCalls(1);
      cluster.Send(bed.node, bed.RequestFor("POST", StrCat("/sagas/", saga, "/cancel"), ""),
                   [](const StatusOr<http::Response>&) {});
      cluster.world().RunFor(microseconds(500 * i));
      bed.Release(200);
      cluster.world().RunFor(milliseconds(300));
      if (!bed.Await(saga, 1).starts_with("undone")) return "a saga is not undone";
    }
    return "all are undone";
  };
  ExpectSagaBug("transition-without-read", schedule, "all are undone", "a saga is not undone");
}

TEST(SagaMutantTest, ACrashAtEachEntryOfAnUpdate) {
  const auto schedule = [](SimCluster& cluster, SagaBed& bed) -> std::string {
    bed.Define("order", {SagaBed::MarkStep("a")});
    CrashAfterEachEntry(cluster, bed, [&bed](int i) {
      return bed.RequestFor("PUT", StrCat("/sagas/order/", i), R"({"x": "<urn:x>"})");
    });
    return bed.Marks("did-a") == kCrashPoints ? "once" : "not once";
  };
  ExpectSagaBug("step-apart-from-state", schedule, "once", "not once");
}

TEST(SagaMutantTest, ACrashAtEachEntryOfATrigger) {
  const auto schedule = [](SimCluster& cluster, SagaBed& bed) -> std::string {
    bed.Define("order", {R"({"name": "a", "do": {"update": "INSERT DATA { [] <urn:did> 1 }"}})"});
    bed.Ask("PUT", "/triggers/t", R"({"saga": "order", "predicate": "<urn:ordered>"})");
    CrashAfterEachEntry(cluster, bed, [](int i) {
      return SimCluster::UpdateRequest(StrCat("INSERT DATA { <urn:a> <urn:ordered> ", i, " }"));
    });
    return bed.Marks("did") == kCrashPoints ? "once" : "not once";
  };
  ExpectSagaBug("cursor-apart-from-start", schedule, "once", "not once");
}

TEST(SagaMutantTest, ARepeatedCall) {
  const auto schedule = [](SimCluster&, SagaBed& bed) {
    bed.Define("order", {SagaBed::CallStep("a")});
    bed.answers["/a"] = 503;
    bed.Start("order/1");
    bed.AwaitCalls(2);
    return StrCat(bed.calls.at(0).key == bed.calls.at(1).key);
  };
  ExpectSagaBug("key-changes-on-retry", schedule, "true", "false");
}

TEST(SagaMutantTest, ACallWithoutAnAnswer) {
  const auto schedule = [](SimCluster&, SagaBed& bed) {
    bed.Define("order", {SagaBed::CallStep("a", R"("timeout": 1)")});
    bed.answers["/a"] = SagaBed::kHold;
    bed.Start("order/1");
    bed.Await("order/1");
    return bed.Paths();
  };
  ExpectSagaBug("unknown-call-not-undone", schedule, "/a /undo-a", "/a");
}

TEST(SagaMutantTest, ASlowUndoOfALaterStep) {
  const auto schedule = [](SimCluster&, SagaBed& bed) {
    bed.Define("order", {SagaBed::MarkStep("a"), SagaBed::CallStep("b", kAfterFirstStep),
                         SagaBed::CallStep("c", R"("after": ["b"])")});
    bed.answers = {{"/c", 400}, {"/undo-b", SagaBed::kHold}};
    bed.Start("order/1");
    return bed.Await("order/1", 1);
  };
  ExpectSagaBug("undo-out-of-order", schedule, "undoing: a=done b=done c=failed",
                "undoing: a=undone b=done c=failed");
}

TEST(SagaMutantTest, AnUndoThatKeepsFailing) {
  const auto schedule = [](SimCluster&, SagaBed& bed) {
    bed.Define("order", {SagaBed::CallStep("a"), SagaBed::CallStep("b", kAfterFirstStep)});
    bed.answers = {{"/b", 400}, {"/undo-a", 500}};
    bed.Start("order/1");
    return bed.Await("order/1", 100);
  };
  ExpectSagaBug("stuck-counts-as-undone", schedule, "stuck: a=stuck b=failed",
                "undone: a=undone b=failed");
}

// The record that a recovery leaves is written directly, while a saga repeats its call.
TEST(SagaMutantTest, ARecoveryDuringACall) {
  const auto schedule = [](SimCluster& cluster, SagaBed& bed) {
    bed.Define("order", {SagaBed::CallStep("a")});
    bed.answers["/a"] = 503;
    bed.Start("order/1");
    bed.AwaitCalls(1);
    const NodeId leader = *cluster.leader();
    sim::World& world = cluster.world();
    world.Schedule(Duration(0), sim::EventKind::kPost, world.index_of(leader), 0, [&] {
      cluster.node(leader)->shards().system().Propose(
          txn::EncodeRecordChanges({{std::string(kRecoveryRecord), "1"}}), [](const auto&) {});
    });
    world.RunFor(seconds(1));
    bed.answers.clear();
    const std::string paused = bed.Await("order/1", 6);
    bed.Ask("POST", "/sagas/resume");
    return StrCat(paused, ", ", bed.Await("order/1", 6));
  };
  ExpectSagaBug("restored-saga-calls-out", schedule, "running: a=calling, done: a=done",
                "done: a=done, done: a=done");
}

}  // namespace
}  // namespace quadraft::node
