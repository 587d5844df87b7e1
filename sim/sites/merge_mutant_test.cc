// Directed tests for the planted bugs of mergeable graphs. Each runs one schedule on a few lone
// nodes, without its bug and with it. The convergence checker judges the schedules that return OK.
#include <gtest/gtest.h>

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "sim/explore/run.h"
#include "sim/sites/site_backups.h"
#include "sim/sites/site_users.h"

namespace quadraft::sim::sites {
namespace {

constexpr Site kA = 0, kB = 1, kC = 2;
constexpr char kStock[] = "urn:quadraft:merge:stock";

Edit EditOf(Edit::Kind kind, std::string subject, int64_t value, Predicate predicate) {
  return {kind, kStock, {{std::move(subject), predicate}, value}};
}
Edit Insert(std::string subject, int64_t value = 1, Predicate predicate = Predicate::kAll) {
  return EditOf(Edit::Kind::kInsert, std::move(subject), value, predicate);
}
Edit Delete(std::string subject) {
  return EditOf(Edit::Kind::kDelete, std::move(subject), 1, Predicate::kAll);
}

// Three lone nodes, of which the first has created the graph.
struct ThreeSites {
  Status Found() {
    for (const Site site : {kA, kB, kC}) QR_RETURN_IF_ERROR(sites.Found(site));
    return users.Create(kA);
  }
  Status Pull(Site site, Site peer) {
    QR_RETURN_IF_ERROR(users.Join({site, peer, 0, /*pull_only=*/true}));
    return users.Sync({site, peer});
  }
  Status Sync(Site site, Site peer) {
    QR_RETURN_IF_ERROR(users.Join({site, peer}));
    return users.Sync({site, peer});
  }
  // Begins a pull, holds its requests up from `pause_at` on, and lets it end after `meanwhile`.
  Status PullAround(const Link& link, Duration pause_at, const std::function<Status()>& meanwhile) {
    QR_RETURN_IF_ERROR(users.Join({link.site, link.peer, 0, /*pull_only=*/true}));
    users.BeginSync(link, [](bool) {});
    QR_RETURN_IF_ERROR(sites.RunFor(pause_at));
    sites.ChangeLinks(link.site, link.peer, &SimNetwork::Clog);
    QR_RETURN_IF_ERROR(meanwhile());
    sites.ChangeLinks(link.site, link.peer, &SimNetwork::Unclog);
    return sites.RunFor(seconds(1));
  }

  SiteWorld sites{/*seed=*/1, std::vector<SiteShape>(3)};
  SiteUsers users{&sites, {kStock}};
};

using Schedule = std::function<Status(ThreeSites&)>;

Status Judge(const Schedule& schedule) {
  ThreeSites bed;
  Status status = bed.Found();
  if (status.ok()) status = schedule(bed);
  // A wrong transaction explains more than what it has caused.
  const Status checked = bed.users.Check();
  return checked.ok() ? status : checked;
}

void ExpectKilled(const std::string& bug, const std::function<Status()>& run,
                  std::string_view violation) {
  EXPECT_EQ(run(), OkStatus());
  SetActiveMutants({bug});
  const std::string found = Message(run());
  SetActiveMutants({});
  EXPECT_EQ(FailureKey(found), violation) << found;
}

void ExpectMergeBug(const std::string& bug, const Schedule& schedule, std::string_view violation) {
  ExpectKilled(bug, [&schedule] { return Judge(schedule); }, violation);
}

// Runs the schedule for each moment of a round's first steps.
void ExpectRace(const std::string& bug, const std::function<Status(ThreeSites&, Duration)>& race,
                std::string_view violation) {
  const auto sweep = [&race] {
    for (Duration at{0}; at < milliseconds(8); at += microseconds(400))
      QR_RETURN_IF_ERROR(Judge([&](ThreeSites& bed) { return race(bed, at); }));
    return OkStatus();
  };
  ExpectKilled(bug, sweep, violation);
}

TEST(MergeMutantTest, ASiteWithOtherPolicies) {
  const auto schedule = [](ThreeSites& bed) {
    http::Request request{.method = "POST",
                          .path = "/merges/create",
                          .headers = {{"content-type", "application/json"}},
                          .body = nlohmann::json{{"graph", kStock}}.dump()};
    QR_RETURN_IF_ERROR(bed.sites.Insist(kB, request).status());
    request.path = "/merges/join";
    request.body = nlohmann::json{{"graph", kStock}, {"peer", bed.sites.UrlOf(kA, kB)}}.dump();
    QR_ASSIGN_OR_RETURN(const http::Response joined, bed.sites.Call(kB, request));
    return joined.status == 409 ? OkStatus() : Internal("joined: ", joined.status);
  };
  ExpectMergeBug("policies-not-compared", schedule, "joined");
}

TEST(MergeMutantTest, AnUpdateOfBothKindsOfGraph) {
  const auto schedule = [](ThreeSites& bed) {
    bed.users.BeginUpdate(kA, {Update::Kind::kMixed, {Insert("urn:x")}}, false, [](bool) {});
    return bed.sites.RunFor(seconds(1));
  };
  ExpectMergeBug("mixed-update-accepted", schedule,
                 "mergeable updates: one also writes an ordinary graph");
}

TEST(MergeMutantTest, ASiteLeaves) {
  const auto schedule = [](ThreeSites& bed) {
    QR_RETURN_IF_ERROR(bed.users.Write(kA, {Insert("urn:x")}));
    QR_RETURN_IF_ERROR(bed.Sync(kB, kA));
    return bed.users.Leave(kB);
  };
  ExpectMergeBug("leave-spreads", schedule, "convergence: a site has removed its copy and goes on");
}

// The first site requires logins once the second has joined it.
TEST(MergeMutantTest, APeerThatMayOnlyRead) {
  const auto run = [] {
    const auto log_in = [](node::NodeOptions* options) {
      options->remote.logins =
          *sparql::RemoteLogins::Parse("http://10.0.0.1:8001/ basic ship:its secret word");
    };
    SiteWorld sites(/*seed=*/1, {{}, {.configure = log_in}});
    SiteUsers users(&sites, {kStock});
    for (const Site site : {kA, kB}) QR_RETURN_IF_ERROR(sites.Found(site));
    QR_RETURN_IF_ERROR(users.Create(kA));
    const std::pair<std::string, std::string> puts[] = {
        {"/users/root", R"({"role": "admin", "password": "correct horse"})"},
        {"/users/ship", R"({"role": "reader", "password": "its secret word"})"},
        {"/settings/auth", "required"}};
    for (const auto& [path, body] : puts)
      QR_RETURN_IF_ERROR(sites.Insist(kA, {.method = "PUT", .path = path, .body = body}).status());
    QR_RETURN_IF_ERROR(users.Join({kB, kA, 0, /*pull_only=*/true}));
    QR_RETURN_IF_ERROR(users.Sync({kB, kA}));
    QR_RETURN_IF_ERROR(users.Write(kB, {Insert("urn:x")}));
    QR_RETURN_IF_ERROR(users.Join({kB, kA}));
    QR_ASSIGN_OR_RETURN(const bool pushed, users.TrySync({kB, kA}));
    return pushed ? Internal("a reader has pushed") : users.Check();
  };
  ExpectKilled("push-without-right", run, "a reader has pushed");
}

TEST(MergeMutantTest, AnInsertOfAQuadThatIsThere) {
  const auto schedule = [](ThreeSites& bed) {
    QR_RETURN_IF_ERROR(bed.users.Write(kA, {Insert("urn:x")}));
    QR_RETURN_IF_ERROR(bed.Sync(kB, kA));
    QR_RETURN_IF_ERROR(bed.users.Write(kA, {Insert("urn:x")}));
    QR_RETURN_IF_ERROR(bed.users.Write(kB, {Delete("urn:x")}));
    return bed.Sync(kB, kA);
  };
  ExpectMergeBug("reinsert-keeps-dot", schedule, "convergence: a dot is missing");
}

Status WriteAfterARound(ThreeSites& bed) {
  QR_RETURN_IF_ERROR(bed.Pull(kB, kA));
  QR_RETURN_IF_ERROR(bed.users.Write(kA, {Insert("urn:x")}));
  return bed.Pull(kB, kA);
}

TEST(MergeMutantTest, AWriteAfterARound) {
  ExpectMergeBug("dot-is-the-grant", WriteAfterARound, "convergence: a dot is missing");
  ExpectMergeBug("export-without-closing", WriteAfterARound, "convergence: a quad is missing");
}

// The receiver's disk is slow, so one of its client's updates is under way during the round.
TEST(MergeMutantTest, AWriteDuringTheTransactionOfARound) {
  const auto schedule = [](ThreeSites& bed) {
    QR_RETURN_IF_ERROR(bed.users.Join({kB, kA, 0, /*pull_only=*/true}));
    QR_RETURN_IF_ERROR(bed.users.Write(kA, {Insert("urn:x", 100, Predicate::kSum)}));
    bed.sites.world().process(bed.sites.NodesOf(kB).front()).disk().set_slowness(5);
    const auto ended = std::make_shared<bool>(false);
    bed.users.BeginSync({kB, kA}, [ended](bool) { *ended = true; });
    while (!*ended)
      QR_RETURN_IF_ERROR(
          bed.users.Write(kB, {EditOf(Edit::Kind::kAdd, "urn:x", 1, Predicate::kSum)}));
    return OkStatus();
  };
  ExpectMergeBug("merge-does-not-read", schedule, "convergence: a quad is missing");
}

Status MergeInTwoTransactions(ThreeSites& bed) {
  QR_RETURN_IF_ERROR(bed.users.Write(kA, {Insert("urn:x"), Insert("urn:y")}));
  ResetSimPoints([](std::string_view point, int) { return point == "small-merge-batch"; });
  Status pulled = bed.Pull(kB, kA);
  ResetSimPoints(nullptr);
  return pulled;
}

TEST(MergeMutantTest, ARoundOfTwoTransactions) {
  ExpectMergeBug("vector-before-dots", MergeInTwoTransactions, "convergence: a quad is missing");
  ExpectMergeBug("vector-after-dots", MergeInTwoTransactions, "convergence: a wrong quad shows");
}

// The quad comes and goes at the sender between two rounds, so neither site has a net change.
TEST(MergeMutantTest, ASubjectThatStillDifferedAfterTheLastRound) {
  const auto schedule = [](ThreeSites& bed) {
    QR_RETURN_IF_ERROR(bed.users.Join({kB, kA}));
    QR_RETURN_IF_ERROR(bed.users.Write(kB, {Insert("urn:x")}));
    QR_RETURN_IF_ERROR(bed.Pull(kB, kA));
    QR_RETURN_IF_ERROR(bed.Pull(kA, kB));
    QR_RETURN_IF_ERROR(bed.users.Write(kA, {Delete("urn:x")}));
    return bed.Pull(kB, kA);
  };
  ExpectMergeBug("history-as-delta", schedule,
                 "convergence: a completed round leaves something out");
}

// The receiver inserts a quad, which reaches the sender by way of a third site and is deleted
// there.
TEST(MergeMutantTest, AQuadThatComesAndGoesWhileARoundBegins) {
  const auto race = [](ThreeSites& bed, Duration pause_at) {
    return bed.PullAround({kB, kA}, pause_at, [&bed] {
      QR_RETURN_IF_ERROR(bed.users.Write(kB, {Insert("urn:x")}));
      QR_RETURN_IF_ERROR(bed.Pull(kC, kB));
      QR_RETURN_IF_ERROR(bed.Pull(kA, kC));
      return bed.users.Write(kA, {Delete("urn:x"), Insert("urn:y")});
    });
  };
  ExpectRace("receiver-read-first", race, "convergence: a wrong quad shows");
}

// The first site has deleted a quad that the third still has, and the second pulls from both.
TEST(MergeMutantTest, TwoRoundsWithOneReceiver) {
  const auto race = [](ThreeSites& bed, Duration pause_at) {
    QR_RETURN_IF_ERROR(bed.users.Write(kA, {Insert("urn:x")}));
    QR_RETURN_IF_ERROR(bed.Pull(kC, kA));
    QR_RETURN_IF_ERROR(bed.users.Write(kA, {Delete("urn:x"), Insert("urn:y")}));
    QR_RETURN_IF_ERROR(bed.users.Join({kB, kC, 0, /*pull_only=*/true}));
    return bed.PullAround({kB, kA}, pause_at, [&bed] {
      bed.users.BeginSync({kB, kC}, [](bool) {});
      return bed.sites.RunFor(milliseconds(200));
    });
  };
  ExpectRace("two-rounds-at-once", race, "convergence: a wrong quad shows");
}

TEST(MergeMutantTest, ASenderThatHasNotHeardOfASite) {
  const auto schedule = [](ThreeSites& bed) {
    QR_RETURN_IF_ERROR(bed.users.Create(kC));
    QR_RETURN_IF_ERROR(bed.Pull(kB, kA));
    return bed.Pull(kB, kC);
  };
  ExpectMergeBug("vector-entry-dropped", schedule, "convergence: a vector goes back");
}

TEST(MergeMutantTest, ARestoredSiteGetsItsLaterWritesBack) {
  const auto schedule = [](ThreeSites& bed) {
    QR_ASSIGN_OR_RETURN(const SiteBackup backup, BackUp(bed.sites, kA));
    QR_RETURN_IF_ERROR(bed.users.Write(kA, {Insert("urn:x")}));
    QR_RETURN_IF_ERROR(bed.Sync(kB, kA));
    QR_RETURN_IF_ERROR(Restore(bed.sites, kA, backup));
    QR_RETURN_IF_ERROR(bed.users.Write(kA, {Insert("urn:y")}));
    QR_RETURN_IF_ERROR(bed.users.TrySync({kB, kA}).status());
    return bed.users.CheckConverged({kA, kB});
  };
  ExpectMergeBug("restored-site-keeps-name", schedule, "site names: a name is used twice");
}

// The first site loses a write that the second has, and then meets it again.
Schedule LoseAWrite(Status (*lose)(SiteWorld&, Site, const SiteFolder&)) {
  return [lose](ThreeSites& bed) {
    QR_RETURN_IF_ERROR(bed.Sync(kB, kA));
    QR_ASSIGN_OR_RETURN(const SiteFolder folder, bed.sites.CopyFolder(kA));
    QR_RETURN_IF_ERROR(bed.users.Write(kB, {Insert("urn:x")}));
    // Only a write of the site itself leaves a tag by which a peer can show it the loss.
    if (lose != Recover) QR_RETURN_IF_ERROR(bed.users.Write(kA, {Insert("urn:y")}));
    QR_RETURN_IF_ERROR(bed.Sync(kB, kA));
    QR_RETURN_IF_ERROR(lose(bed.sites, kA, folder));
    return bed.users.TrySync({kB, kA}).status();
  };
}

TEST(MergeMutantTest, ASiteThatWasSetBack) {
  const auto set_back = [](SiteWorld& sites, Site site, const SiteFolder& folder) {
    return sites.StartFrom(site, folder, Descent::kStopped);
  };
  ExpectMergeBug("clone-not-noticed", LoseAWrite(set_back),
                 "stopped sites: a site that must stop has merged");
}

// The first site has sent a vector that covers a quad of the third. While the receiver waits for
// its turn, the first site is set back to a folder without that quad.
TEST(MergeMutantTest, ASenderThatIsSetBackDuringARound) {
  const auto race = [](ThreeSites& bed, Duration pause_at) {
    QR_RETURN_IF_ERROR(bed.Pull(kC, kA));
    QR_RETURN_IF_ERROR(bed.Pull(kB, kA));
    QR_ASSIGN_OR_RETURN(const SiteFolder folder, bed.sites.CopyFolder(kA));
    QR_RETURN_IF_ERROR(bed.users.Write(kC, {Insert("urn:x")}));
    QR_RETURN_IF_ERROR(bed.Pull(kA, kC));
    QR_RETURN_IF_ERROR(bed.Pull(kB, kC));
    return bed.PullAround({kB, kC}, pause_at, [&] {
      bed.users.BeginSync({kB, kA}, [](bool) {});
      QR_RETURN_IF_ERROR(bed.sites.RunFor(milliseconds(200)));
      QR_RETURN_IF_ERROR(bed.sites.StartFrom(kA, folder, Descent::kTwin));
      // The site's timestamps pass that of the round again.
      for (int i = 0; i < 10; ++i)
        bed.users.BeginUpdate(kA, {Update::Kind::kOrdinary}, /*in_session=*/true, [](bool) {});
      return bed.sites.RunFor(milliseconds(500));
    });
  };
  ExpectRace("round-spans-two-copies", race, "convergence: a quad is missing");
}

TEST(MergeMutantTest, ASiteThatWasRecovered) {
  ExpectMergeBug("sync-after-recovery", LoseAWrite(Recover),
                 "stopped sites: a site that must stop has merged");
}

TEST(MergeMutantTest, TwoConcurrentValuesOfWhichTheLastShows) {
  const auto schedule = [](ThreeSites& bed) {
    QR_RETURN_IF_ERROR(bed.users.Join({kB, kA}));
    QR_RETURN_IF_ERROR(bed.users.Write(kA, {Insert("urn:x", 1, Predicate::kLast)}));
    QR_RETURN_IF_ERROR(bed.users.Write(kB, {Insert("urn:x", 2, Predicate::kLast)}));
    return bed.Pull(kB, kA);
  };
  ExpectMergeBug("last-by-arrival", schedule, "convergence: a quad is missing");
}

TEST(MergeMutantTest, ASumWithTheShareOfAnotherSite) {
  const auto schedule = [](ThreeSites& bed) {
    QR_RETURN_IF_ERROR(bed.users.Write(kA, {Insert("urn:x", 7, Predicate::kSum)}));
    QR_RETURN_IF_ERROR(bed.Pull(kB, kA));
    return bed.users.Write(kB, {Insert("urn:x", 9, Predicate::kSum)});
  };
  ExpectMergeBug("sum-drops-other-sites", schedule, "convergence: a dot is missing");
}

// The first site is set back without having written, so no tag tells. Its history then does not
// show that it has lost a quad of the second. A round with the third gives it a root again.
TEST(MergeMutantTest, AHistoryThatDoesNotExplainTheDifference) {
  const auto schedule = [](ThreeSites& bed) {
    QR_RETURN_IF_ERROR(bed.Sync(kB, kA));
    QR_ASSIGN_OR_RETURN(const SiteFolder folder, bed.sites.CopyFolder(kA));
    QR_RETURN_IF_ERROR(bed.users.Write(kB, {Insert("urn:x")}));
    QR_RETURN_IF_ERROR(bed.Sync(kB, kA));
    QR_RETURN_IF_ERROR(bed.Sync(kB, kA));
    QR_RETURN_IF_ERROR(bed.sites.StartFrom(kA, folder, Descent::kTwin));
    // The site's timestamps pass those of the last round again.
    for (int i = 0; i < 10; ++i)
      bed.users.BeginUpdate(kA, {Update::Kind::kOrdinary}, /*in_session=*/true, [](bool) {});
    QR_RETURN_IF_ERROR(bed.Pull(kC, kA));
    QR_RETURN_IF_ERROR(bed.Sync(kB, kA));
    return bed.users.CheckConverged({kA, kB});
  };
  ExpectMergeBug("root-not-compared", schedule, "convergence: a quad is missing");
}

}  // namespace
}  // namespace quadraft::sim::sites
