// An honest store passes the checks, and each kind of lie is found. The store is a map behind a
// scripted server, which understands the workload's own statements and no others.
#include "jepsen/real/session_workload.h"

#include <map>
#include <regex>
#include <set>
#include <sstream>

#include "gtest/gtest.h"
#include "jepsen/real/testing/scripted_server.h"

namespace quadraft::jepsen {
namespace {

enum class SessionLie : uint8_t {
  kNone,
  kRepeatUpdates,
  kLoseTransfers,
  kLoseAppends,
  kStaleLists,
  kForgetSessions,
};

class SessionStore {
 public:
  explicit SessionStore(SessionLie lie) : lie_(lie) {}

  std::string Serve(const std::string& request) {
    const std::string text = request.substr(request.find("\r\n\r\n") + 4);
    if (text.empty()) return Reply(200, StrCat(R"({"session": "s)", ++sessions_, "\"}"));
    if (text.starts_with("SELECT")) return Reply(200, "key,value\r\n" + Select(text));
    const bool lies = ++updates_ % 5 == 0;
    if (lies && lie_ == SessionLie::kForgetSessions) return Reply(410, "no such session");
    static const std::regex kNumbers("quadraft-session: \\w+\r\nquadraft-sequence: \\d+");
    std::smatch numbers;
    EXPECT_TRUE(std::regex_search(request, numbers, kNumbers)) << request;
    if (done_.insert(numbers.str()).second || lie_ == SessionLie::kRepeatUpdates) Apply(text, lies);
    // The update is done, and the client must send it again to learn that.
    return updates_ % 3 == 0 ? Reply(504, "the outcome is unknown") : Reply(200, "{}");
  }

 private:
  static std::string Reply(int status, const std::string& body) {
    return StrCat("HTTP/1.1 ", status, " X\r\ncontent-length: ", body.size(), "\r\n\r\n", body);
  }

  void Apply(const std::string& text, bool lies) {
    static const std::regex kTransfer(R"(account:(\d+)>[^:]*:[^:]*:account:(\d+)>.*\?a - (\d+))");
    static const std::regex kStep(
        R"(list:(\d+)> <urn:elements> \?old \} BIND[^']*''\), '( \d+)|)"
        R"(<(urn:transaction:\d+)> <(urn:saw:\d+)> \?list \} WHERE \{ <urn:list:(\d+)>)");
    std::smatch transfer;
    if (std::regex_search(text, transfer, kTransfer)) {
      if (lies && lie_ == SessionLie::kLoseTransfers) return;
      gains_[std::stoll(transfer[1])] -= std::stoll(transfer[3]);
      gains_[std::stoll(transfer[2])] += std::stoll(transfer[3]);
      return;
    }
    for (std::sregex_iterator it(text.begin(), text.end(), kStep), end; it != end; ++it) {
      const std::smatch& step = *it;
      if (step[1].matched) {
        if (!lies || lie_ != SessionLie::kLoseAppends) lists_[step[1]] += step[2];
      } else if (lists_.contains(step[5])) {
        seen_[step[3]][step[4]] = lists_[step[5]];
      }
    }
  }

  std::string Select(const std::string& text) {
    std::string rows;
    if (text.find("urn:balance") != std::string::npos) {
      for (int64_t i = 0; i < SessionWorkload::kAccounts; ++i)
        StrAppend(&rows, "urn:account:", i, ",", SessionWorkload::kOpeningBalance + gains_[i],
                  "\r\n");
    }
    for (const auto& [subject, steps] : seen_) {
      if (text.find(subject + ">") == std::string::npos) continue;
      for (const auto& [step, list] : steps) StrAppend(&rows, step, ",", list, "\r\n");
    }
    for (const auto& [number, list] : lists_) {
      if (text.find(StrCat("list:", number, ">")) == std::string::npos) continue;
      // Only the final reads name more lists than fit into this many bytes.
      const bool stale = lie_ == SessionLie::kStaleLists && text.size() < 130;
      const std::string shown = stale ? list.substr(0, list.rfind(' ')) : list;
      if (!shown.empty()) StrAppend(&rows, "urn:list:", number, ",", shown, "\r\n");
    }
    return rows;
  }

  const SessionLie lie_;
  int sessions_ = 0, updates_ = 0;
  std::set<std::string> done_;
  std::map<int64_t, int64_t> gains_;
  std::map<std::string, std::string> lists_;
  std::map<std::string, std::map<std::string, std::string>> seen_;
};

struct SessionVerdicts {
  Status clients, final_state, histories;
  int64_t errors = 0;
};

SessionVerdicts RunSessionsAgainst(SessionLie lie) {
  constexpr size_t kAnswers = 150;
  SessionStore store(lie);
  const ScriptedServer server(
      [&store](const std::string& request) { return store.Serve(request); });
  ClientPool pool;
  pool.SetPorts({server.port()});
  SessionWorkload workload(pool, 1);
  EXPECT_TRUE(workload.Start().ok());
  while (pool.answers() < kAnswers && workload.error().ok())
    std::this_thread::sleep_for(SessionWorkload::kPause);
  SessionVerdicts verdicts;
  verdicts.clients = workload.Stop();
  verdicts.errors = pool.TakeStatistics().errors;
  SessionClient reader(pool, Random(1, "reader"));
  verdicts.final_state = workload.CheckFinalState(reader);
  std::ostringstream out;
  verdicts.histories = workload.JudgeHistories(testing::TempDir(), out);
  return verdicts;
}

TEST(SessionWorkloadTest, HonestStorePassesThoughAnswersAreLost) {
  const SessionVerdicts verdicts = RunSessionsAgainst(SessionLie::kNone);
  EXPECT_EQ(verdicts.clients, OkStatus());
  EXPECT_EQ(verdicts.final_state, OkStatus());
  EXPECT_EQ(verdicts.histories, OkStatus());
  EXPECT_GT(verdicts.errors, 0);
}

TEST(SessionWorkloadTest, FindsLostAndRepeatedUpdates) {
  for (const SessionLie lie :
       {SessionLie::kRepeatUpdates, SessionLie::kLoseTransfers, SessionLie::kLoseAppends}) {
    const Status found = RunSessionsAgainst(lie).final_state;
    EXPECT_TRUE(absl::IsDataLoss(found)) << static_cast<int>(lie) << ": " << found;
  }
}

TEST(SessionWorkloadTest, FindsStaleReads) {
  const SessionVerdicts verdicts = RunSessionsAgainst(SessionLie::kStaleLists);
  EXPECT_EQ(verdicts.final_state, OkStatus());
  EXPECT_TRUE(absl::IsDataLoss(verdicts.histories)) << verdicts.histories;
}

TEST(SessionWorkloadTest, FindsForgottenSessions) {
  EXPECT_TRUE(absl::IsDataLoss(RunSessionsAgainst(SessionLie::kForgetSessions).clients));
}

TEST(ClientStatisticsTest, SummaryHasPercentiles) {
  ClientStatistics statistics;
  EXPECT_EQ(statistics.Summary(), "0 requests, 0 errors");
  for (int ms = 200; ms > 0; --ms) statistics.latencies.emplace_back(std::chrono::milliseconds(ms));
  EXPECT_EQ(statistics.Summary(),
            "200 requests, 0 errors, p50 100.0 ms, p99 198.0 ms, max 200.0 ms");
}

}  // namespace
}  // namespace quadraft::jepsen
