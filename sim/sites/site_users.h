// The clients and operators of all sites. This class sends their updates and commands, remembers
// what they were told, and has the convergence checker judge it all.
//
//   SiteUsers users(&sites, {"urn:quadraft:merge:a"});
//   QR_RETURN_IF_ERROR(users.Create(0));
//   QR_RETURN_IF_ERROR(users.Join({.site = 1, .peer = 0}));
//   QR_RETURN_IF_ERROR(users.Write(1, {{Edit::Kind::kInsert, graph, fact}}));
//   QR_RETURN_IF_ERROR(users.Sync({1, 0}));
//   QR_RETURN_IF_ERROR(users.CheckConverged({0, 1}));
#ifndef QUADRAFT_SIM_SITES_SITE_USERS_H_
#define QUADRAFT_SIM_SITES_SITE_USERS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "sim/sites/site_world.h"

namespace quadraft::sim::sites {

// The site joins the peer.
struct Link {
  Site site = 0, peer = 0;
  // Zero means that rounds run only by hand.
  int64_t every_ms = 0;
  bool pull_only = false;
};

class SiteUsers {
 public:
  // A client in a session sends an update at most this often.
  static constexpr int kCopiesMax = 20;

  // Commands concern all of `graphs`. `sites` must outlive this object, and must not run
  // afterwards.
  SiteUsers(SiteWorld* sites, std::vector<std::string> graphs);

  const std::vector<std::string>& graphs() const { return graphs_; }
  const std::vector<Update>& updates() const { return updates_; }

  // These two return at once, and call `done` at the end, which may be a failure. In a session, the
  // client repeats the update until it knows the outcome.
  using Done = std::function<void(bool succeeded)>;
  void BeginUpdate(Site site, Update update, bool in_session, Done done);
  void BeginSync(const Link& link, Done done);

  // Lets time pass for one sync, and returns true if all its rounds have completed.
  StatusOr<bool> TrySync(const Link& link);
  // These let time pass, and repeat their requests until they succeed.
  Status Create(Site site);
  Status Join(const Link& link);
  Status Write(Site site, const std::vector<Edit>& edits);
  Status Sync(const Link& link);
  Status Rejoin(Site site, Site peer);
  Status Leave(Site site);
  Status Erase(Site site);
  // Returns how many of the graphs are in that state at the site.
  StatusOr<size_t> CountIn(Site site, std::string_view state);

  // Checks every transaction so far (convergence.h).
  Status Check(bool whole_rounds = false);
  // Does the same. The digests of `met` must also be equal, and be those of the checker's
  // prediction.
  Status CheckConverged(const std::vector<Site>& met, bool whole_rounds = false);
  // This is the result of the last check.
  size_t properties_in_doubt() const { return properties_in_doubt_; }

 private:
  struct CompletedRound {
    std::string graph;
    LifeMoment sender, receiver;
  };
  struct Attempt;

  void SendCopy(Attempt attempt);
  void OnAnswer(Attempt attempt, const http::Response& response);
  StatusOr<bool> Try(std::string_view what, const std::function<void(Done)>& begin);
  Status Repeat(std::string_view what, const std::function<void(Done)>& begin);
  Status Command(Site site, std::string_view name, const std::string& members);
  Status CheckGraph(const std::string& graph, const std::vector<Site>& met, bool whole_rounds);
  // Returns the last moment of the site that a client has been told of.
  LifeMoment Acknowledged(Site site);

  SiteWorld& sites_;
  const std::vector<std::string> graphs_;
  std::vector<Update> updates_;
  std::map<std::string, uint64_t> acknowledged_by_life_;
  std::vector<CompletedRound> rounds_;
  size_t properties_in_doubt_ = 0;
  // This explains a lack of progress.
  std::string last_refusal_;
};

}  // namespace quadraft::sim::sites

#endif  // QUADRAFT_SIM_SITES_SITE_USERS_H_
