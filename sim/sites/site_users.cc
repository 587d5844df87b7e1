#include "sim/sites/site_users.h"

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <utility>

#include "core/auth/secrets.h"
#include "sim/sites/convergence.h"

namespace quadraft::sim::sites {
namespace {

nlohmann::json JsonIn(const http::Response& response) {
  return nlohmann::json::parse(response.body, nullptr, /*allow_exceptions=*/false);
}

http::Request MergeCommand(std::string_view name, const std::string& members) {
  return {.method = "POST",
          .path = StrCat("/merges/", name),
          .headers = {{"content-type", "application/json"}},
          .body = StrCat("{", members, "}")};
}

std::string Member(std::string_view name, std::string_view text) {
  return StrCat("\"", name, "\": \"", text, "\"");
}

// This restates the digest of GET /merges.
std::string DigestOfFacts(const std::set<Fact>& facts) {
  constexpr size_t kHalfDigits = 16;
  Hash128 digest;
  for (const Fact& fact : facts) {
    const std::string hex = auth::Sha256Hex(LineOf(fact));
    digest.Add({std::stoull(hex.substr(0, kHalfDigits), nullptr, 16),
                std::stoull(hex.substr(kHalfDigits, kHalfDigits), nullptr, 16)});
  }
  return digest.ToHex();
}

}  // namespace

struct SiteUsers::Attempt {
  Site site = 0;
  const SiteLife* life = nullptr;
  size_t number = 0;
  Done done;
  std::string session = {};
  int copies = 0;
  bool maybe_done = false;
};

SiteUsers::SiteUsers(SiteWorld* sites, std::vector<std::string> graphs)
    : sites_(*sites), graphs_(std::move(graphs)) {}

void SiteUsers::BeginUpdate(Site site, Update update, bool in_session, Done done) {
  update.sent = sites_.world().now();
  Attempt attempt{site, sites_.life(site), updates_.size(), std::move(done)};
  updates_.push_back(std::move(update));
  if (!in_session) return SendCopy(std::move(attempt));
  sites_.Send(site, {.method = "POST", .path = "/sessions"},
              [this, attempt](const http::Response& response) mutable {
                if (response.status / 100 == 2) attempt.session = JsonIn(response).at("session");
                SendCopy(std::move(attempt));
              });
}

void SiteUsers::SendCopy(Attempt attempt) {
  // A new life has forgotten what the session has done since the backup.
  if (attempt.life == nullptr || attempt.life != sites_.life(attempt.site))
    return attempt.done(false);
  http::Request request{.method = "POST",
                        .path = "/sparql",
                        .headers = {{"content-type", "application/sparql-update"}},
                        .body = SparqlOf(updates_[attempt.number], attempt.number)};
  if (!attempt.session.empty()) {
    request.headers.emplace_back("quadraft-session", attempt.session);
    request.headers.emplace_back("quadraft-sequence", "1");
  }
  ++attempt.copies;
  sites_.Send(attempt.site, std::move(request),
              [this, attempt](const http::Response& response) { OnAnswer(attempt, response); });
}

void SiteUsers::OnAnswer(Attempt attempt, const http::Response& response) {
  Update& update = updates_[attempt.number];
  if (response.status == 200) {
    update.outcome = Update::Outcome::kDone;
    uint64_t& newest = acknowledged_by_life_[attempt.life->label];
    newest = std::max(newest, JsonIn(response).at("log_index").get<uint64_t>());
    return attempt.done(true);
  }
  last_refusal_ = response.body;
  if (response.status == 500 || (response.status == 400 && update.kind != Update::Kind::kMixed)) {
    sites_.Fail(Internal("mergeable updates: a valid one is refused: ", response.status, " ",
                         response.body, SparqlOf(update, attempt.number)));
  }
  const std::string_view outcome = http::Find(response.headers, "quadraft-outcome");
  attempt.maybe_done |= outcome.empty() || outcome == "unknown";
  const bool is_final = outcome == "done" || outcome == "repeated";
  if (is_final || attempt.session.empty() || attempt.copies == kCopiesMax) {
    if (is_final || !attempt.maybe_done) update.outcome = Update::Outcome::kRefused;
    return attempt.done(false);
  }
  sites_.world().After(SiteWorld::kRetryPause, [this, attempt] { SendCopy(attempt); });
}

LifeMoment SiteUsers::Acknowledged(Site site) {
  const SiteLife* const life = sites_.life(site);
  return {life, life == nullptr ? 0 : acknowledged_by_life_[life->label], sites_.world().now()};
}

void SiteUsers::BeginSync(const Link& link, Done done) {
  auto answered = [this, link, done = std::move(done), own = Acknowledged(link.site),
                   peer = Acknowledged(link.peer)](const http::Response& response) {
    last_refusal_ = response.body;
    if (response.status != 200) return done(false);
    const nlohmann::json page = JsonIn(response);
    const bool same = own.life == sites_.life(link.site) && peer.life == sites_.life(link.peer);
    for (const nlohmann::json& round : page.at("rounds")) {
      const bool pulls = round.at("direction") == "pull";
      const LifeMoment& receiver = pulls ? own : peer;
      if (round.contains("error") || !same) continue;
      rounds_.push_back({round.at("graph"), pulls ? peer : own,
                         LifeMoment{.life = receiver.life, .time = sites_.world().now()}});
    }
    done(page.at("ok").get<bool>());
  };
  sites_.Send(link.site, MergeCommand("sync", Member("peer", sites_.UrlOf(link.peer, link.site))),
              std::move(answered));
}

StatusOr<bool> SiteUsers::Try(std::string_view what, const std::function<void(Done)>& begin) {
  const auto result = std::make_shared<std::optional<bool>>();
  begin([result](bool succeeded) { *result = succeeded; });
  QR_RETURN_IF_ERROR(sites_.Await(what, [&result] { return result->has_value(); }));
  return *result == true;
}

StatusOr<bool> SiteUsers::TrySync(const Link& link) {
  return Try("a sync has no end", [&](Done done) { BeginSync(link, std::move(done)); });
}

Status SiteUsers::Repeat(std::string_view what, const std::function<void(Done)>& begin) {
  const Duration end = sites_.world().now() + SiteWorld::kInsistBound;
  while (sites_.world().now() < end) {
    QR_ASSIGN_OR_RETURN(const bool succeeded, Try(what, begin));
    if (succeeded) return OkStatus();
    QR_RETURN_IF_ERROR(sites_.RunFor(SiteWorld::kRetryPause));
  }
  return Internal("progress: ", what, ": ", last_refusal_);
}

Status SiteUsers::Write(Site site, const std::vector<Edit>& edits) {
  return Repeat(StrCat("no update succeeds: site ", site), [&](Done done) {
    BeginUpdate(site, {.edits = edits}, /*in_session=*/false, std::move(done));
  });
}

Status SiteUsers::Sync(const Link& link) {
  return Repeat(StrCat("no sync succeeds: site ", link.site, " with site ", link.peer),
                [&](Done done) { BeginSync(link, std::move(done)); });
}

Status SiteUsers::Command(Site site, std::string_view name, const std::string& members) {
  for (const std::string& graph : graphs_) {
    const http::Request request = MergeCommand(name, StrCat(Member("graph", graph), members));
    QR_RETURN_IF_ERROR(sites_.Insist(site, request).status());
  }
  return OkStatus();
}

Status SiteUsers::Create(Site site) {
  QR_RETURN_IF_ERROR(
      sites_.Insist(site, MergeCommand("create", Member("graph", kNumbersGraph))).status());
  return Command(site, "create", R"(, "last": ["urn:last"], "sum": ["urn:sum"])");
}

Status SiteUsers::Join(const Link& link) {
  QR_RETURN_IF_ERROR(
      sites_.Insist(link.site, MergeCommand("create", Member("graph", kNumbersGraph))).status());
  return Command(
      link.site, "join",
      StrCat(", ", Member("peer", sites_.UrlOf(link.peer, link.site)), R"(, "every_seconds": )",
             static_cast<double>(link.every_ms) / 1000, R"(, "pull_only": )", link.pull_only));
}

Status SiteUsers::Rejoin(Site site, Site peer) {
  return Command(site, "rejoin", StrCat(", ", Member("peer", sites_.UrlOf(peer, site))));
}

Status SiteUsers::Leave(Site site) {
  for (const std::string& graph : graphs_) {
    const Duration end = sites_.world().now() + SiteWorld::kInsistBound;
    while (true) {
      QR_ASSIGN_OR_RETURN(const http::Response response,
                          sites_.Call(site, MergeCommand("leave", Member("graph", graph))));
      // The graph is unknown if the answer to an earlier request was lost.
      if (response.status == 200 || response.status == 404) break;
      if (sites_.world().now() >= end) return Internal("progress: no leave: ", response.body);
      QR_RETURN_IF_ERROR(sites_.RunFor(SiteWorld::kRetryPause));
    }
  }
  return OkStatus();
}

Status SiteUsers::Erase(Site site) {
  const http::Request request{.method = "POST",
                              .path = "/erasures",
                              .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                              .body = StrCat("subject=", kErasedSubject)};
  return sites_.Insist(site, request).status();
}

StatusOr<size_t> SiteUsers::CountIn(Site site, std::string_view state) {
  QR_ASSIGN_OR_RETURN(const http::Response response,
                      sites_.Insist(site, {.method = "GET", .path = "/merges"}));
  return static_cast<size_t>(std::ranges::count_if(JsonIn(response), [&](const auto& graph) {
    return graph.at("graph") != kNumbersGraph && graph.at("state") == state;
  }));
}

Status SiteUsers::Check(bool whole_rounds) { return CheckConverged({}, whole_rounds); }

Status SiteUsers::CheckConverged(const std::vector<Site>& met, bool whole_rounds) {
  QR_RETURN_IF_ERROR(CheckUpdates(sites_.lives(), updates_));
  properties_in_doubt_ = 0;
  for (const std::string& graph : graphs_) QR_RETURN_IF_ERROR(CheckGraph(graph, met, whole_rounds));
  return OkStatus();
}

Status SiteUsers::CheckGraph(const std::string& graph, const std::vector<Site>& met,
                             bool whole_rounds) {
  QR_ASSIGN_OR_RETURN(const GraphCopies copies, GraphCopies::Read(sites_.lives(), updates_, graph));
  ConvergenceChecker checker(&copies.all(), whole_rounds);
  QR_RETURN_IF_ERROR(checker.CheckStates());
  properties_in_doubt_ += checker.properties_in_doubt();
  const auto copy_at = [&copies](const SiteLife* life, Duration time) {
    return copies.At({.life = life, .time = time}).value_or(CopyPosition{SIZE_MAX}).copy;
  };
  for (const CompletedRound& round : rounds_) {
    const std::optional<CopyPosition> from = copies.At(round.sender),
                                      to = copies.At(round.receiver);
    // If either site has rejoined in the meantime, the round may have been that of another copy.
    if (round.graph != graph || !from || !to ||
        from->copy != copy_at(round.sender.life, round.receiver.time) ||
        to->copy != copy_at(round.receiver.life, round.sender.time))
      continue;
    QR_RETURN_IF_ERROR(checker.CheckDelivery({*from, *to}));
  }
  std::set<std::pair<std::string, std::set<std::string>>> digests;
  for (const Site site : met) {
    const std::optional<CopyPosition> last = copies.At({sites_.life(site)});
    if (!last) return Internal("convergence: a site has removed its copy: site ", site);
    const http::Request request{"GET", "/merges", StrCat("digest=true&graph=", graph)};
    QR_ASSIGN_OR_RETURN(const http::Response response, sites_.Insist(site, request));
    const nlohmann::json page = JsonIn(response).at(0);
    if (page.at("digest") != DigestOfFacts(checker.Prediction(last->copy)))
      return Internal("convergence: a digest is not the predicted one: site ", site, ": ",
                      page.dump());
    digests.emplace(page.at("digest").dump() + page.at("root").dump(),
                    copies.all()[last->copy].states.back().erasures);
    if (digests.size() > 1)
      return Internal("convergence: sites that have met differ: site ", site, ": ", page.dump());
  }
  return OkStatus();
}

}  // namespace quadraft::sim::sites
