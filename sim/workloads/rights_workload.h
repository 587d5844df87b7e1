// Who may read and write what, while an admin gives rights and takes them back: users show their
// tokens to whatever node they ask, and write, copy, delete and read numbered quads in a few
// graphs.
//
// - Somebody whose right on a graph was taken back before a read began is shown nothing of it; a
//   read that is under way meanwhile shows nothing that was written after the right was gone.
// - Somebody who has the right all the time is not refused, and is shown what a linearizable read
//   must show.
// - What was written without the right, or was refused, never shows.
// - With limits, a grant for a purpose counts only for requests that state it. A grant whose end
//   the admin has seen, and a browser login that the admin has ended, never count again.
//
// Element N of graph G is GRAPH <urn:rights:gG> { <urn:rights:e:N> <urn:in> <urn:rights> . }. Each
// is written once, and deleted once at most. An account whose change has an unknown outcome is
// changed no more: its server may yet be at it.
#ifndef QUADRAFT_SIM_WORKLOADS_RIGHTS_WORKLOAD_H_
#define QUADRAFT_SIM_WORKLOADS_RIGHTS_WORKLOAD_H_

#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/workloads/client_workload.h"
#include "sim/workloads/rights_model.h"
#include "sim/workloads/use_tally.h"

namespace quadraft::sim {

// Servers have to be started with it.
inline constexpr std::string_view kFirstAdminToken = "qr_first-admin_0123456789";

// Returns the `Authorization` of the admin that the workload creates with that token.
std::string AdminAuthorization();
// Returns the body of that admin's POST /login.
std::string AdminLoginJson();

struct RightsOptions {
  ClientOptions clients{.operations_full_speed = 600};
  int graphs = 3;
  int accounts = 3;  // In use at one time.
  // Then an entry of the log also has to be allowed by the accounts as they are at its place.
  bool one_log = true;
  // Whether there are purposes, ends and browser logins. By default the world's seed decides.
  std::optional<bool> limits = std::nullopt;
};

class RightsWorkload : public ClientWorkload {
 public:
  RightsWorkload(WorkloadContext context, const RightsOptions& options);

  Status CheckHistory() const override;
  std::string_view history_model() const override {
    return "";
  }  // `quadraft check` has no such model.

  struct LimitsSeen {
    // The ends of grants that the admin has seen, and the logins that it has ended.
    int ends = 0, logouts = 0;
  };
  const LimitsSeen& limits_seen() const { return limits_seen_; }
  // What an audit report must say about the graphs.
  const UseTally& uses() const { return uses_; }
  std::string Graph(size_t graph) const { return StrCat("urn:rights:g", graph); }

 private:
  enum class Fate : uint8_t { kUnknown, kDone, kNot };
  struct Account {
    std::string name, login;  // Of the user, and of his token.
    std::string authorization;
    RightsOverTime rights;
    bool changeable = true;
    // What its requests send besides `authorization`, and the purpose among that.
    http::Headers headers = {};
    std::string purpose = {};
    // The same user and token with a purpose. It follows all changes of this account.
    Account* twin = nullptr;
    // It has a grant whose end the admin has yet to see.
    bool ending = false;
    // The id of its browser login, if it is one, and whether the admin has yet to end that.
    std::string session = {};
    bool logged_in = false;

    // These call the methods of RightsOverTime for the account and its twin.
    void Begin(HeldRights after, Duration now);
    void End(bool done, Duration now);
    void KeepLast(size_t count, Duration now);
  };
  // Writing or deleting an element.
  struct Change {
    size_t by = 0;  // The account.
    Duration begin = Duration::max(), end = Duration::max();
    Fate fate = Fate::kUnknown;
    Duration not_before{0};  // A read that began then did not show it.
    bool Begun() const { return begin != Duration::max(); }
    bool DoneBefore(Duration time) const { return fate == Fate::kDone && end < time; }
    bool MayHaveHappened(Duration until) const { return fate != Fate::kNot && begin <= until; }
  };
  struct Element {
    size_t graph = 0;
    std::optional<size_t> copied_from;  // A graph that had to be read for it.
    Change write, erase;
  };
  // One read of an account's.
  struct Reading {
    const Account& by;
    Duration begin, end;
  };

  Task<void> Prepare(Client& client) override;
  Task<void> Operate(Client& client) override;
  Task<void> FinalReads(Client& client) override;

  // ---- rights_admin.cc: the first client's.
  Task<void> ChangeSomething(Client& client);
  Task<void> MakeAccount(Client& client);
  Task<void> ChangeAccount(Client& client, Account& account);
  auth::Grant DrawGrant(Random& random) const;

  // ---- rights_limits.cc: the first client's, too.
  Task<void> ChangeLimits(Client& client);
  Task<void> GiveEndingGrant(Client& client, Account& account);
  Task<void> LookForEnds(Client& client);
  Task<void> LogInBrowser(Client& client);
  Task<void> LogOut(Client& client, Account& account);

  Task<void> Insert(Client& client, size_t by);
  Task<void> Copy(Client& client, size_t by);
  Task<void> Erase(Client& client, size_t by);
  // False: there was no answer.
  Task<bool> Read(Client& client, size_t by);
  Task<bool> ReadStore(Client& client, size_t by);
  Task<bool> Count(Client& client, size_t by);

  void Acknowledged(Client& client) {
    client.Acknowledged();
    in_vain_[static_cast<size_t>(client.index())] = 0;
  }
  void LogIn(Client& client, size_t by) const {
    client.LogIn(accounts_[by].authorization, accounts_[by].headers);
  }
  // These two add an answered request to `uses_`.
  void NoteRead(const Account& by, size_t graph, Duration begin, const Answer& answer);
  void NoteChange(const Account& by, size_t graph, const Answer& answer);
  size_t DrawAccount(Random& random) const;
  std::string Quad(size_t graph, std::string_view element) const;
  size_t AddElement(size_t graph, size_t by);
  // After an answer. `needed`: the right whose lack is the only excuse for a refusal.
  bool EndedWithoutCounts(Change& change, const Answer& answer);
  void Finish(Change& change, const Answer& answer, bool happened, auth::Action needed,
              size_t graph);
  // Whether `change` may have happened at a moment up to `until` when that right was there.
  bool WasAllowed(const Change& change, auth::Action right, size_t graph, Duration until) const;

  void CheckRefusal(const Reading& reading, const Answer& answer);
  void CheckGraph(const Reading& reading, size_t graph, const std::set<size_t>& seen);
  void CheckSeen(const Reading& reading, size_t number);
  void CheckMissing(const Reading& reading, size_t number);
  void CheckCount(const Reading& reading, size_t graph, size_t count);
  Status CheckOrder() const;

  const RightsOptions options_;
  const bool limits_;
  const History* const log_;
  std::vector<size_t> in_vain_;   // By client: operations since it last wrote something.
  std::deque<Account> accounts_;  // The first is the admin's. They stay where they are.
  std::deque<Element> elements_;  // By number.
  uint64_t next_name_ = 1;
  LimitsSeen limits_seen_;
  UseTally uses_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_WORKLOADS_RIGHTS_WORKLOAD_H_
