// Logins by auth-command, with a function in place of the program.
#include "node/auth/external_command.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "core/auth/encoding.h"
#include "core/auth/totp.h"
#include "node/testing/sim_cluster.h"
#include "node/testing/variants.h"
#include "store/testing/memory_env.h"

namespace quadraft::node {
namespace {

using Answer = LoginOptions::CommandAnswer;
using nlohmann::json;

// Offloaded work waits until the test lets it run, as a slow program's would.
class HeldWorkEnv : public store::MemoryEnv {
 public:
  quadraft::Executor& executor() override { return holder_; }
  size_t held() const { return holder_.held.size(); }
  void Release() {
    for (auto& [work, done] : std::exchange(holder_.held, {})) {
      work();
      done();
    }
    // A later timer would move the clock, so this one marks the end of what is due now.
    bool settled = false;
    holder_.RunAfter(milliseconds(1), [&settled] { settled = true; });
    while (!settled) RunOne();
  }

 private:
  struct Holder : quadraft::Executor {
    explicit Holder(quadraft::Executor& inner) : inner(inner) {}
    void Post(Closure fn) override { inner.Post(std::move(fn)); }
    TimerId RunAfter(Duration delay, Closure fn) override {
      return inner.RunAfter(delay, std::move(fn));
    }
    bool Cancel(TimerId timer) override { return inner.Cancel(timer); }
    void Offload(Closure work, Closure done) override {
      held.emplace_back(std::move(work), std::move(done));
    }
    quadraft::Executor& inner;
    std::vector<std::pair<Closure, Closure>> held;
  };
  Holder holder_{store::MemoryEnv::executor()};
};

class CommandRunsTest : public testing::Test {
 protected:
  void Ask(std::string token) { tasks_.Spawn(Collect(command_->ByToken(std::move(token)))); }
  Task<void> Collect(Task<StatusOr<auth::Principal>> login) {
    StatusOr<auth::Principal> by = co_await std::move(login);
    results_.push_back(std::move(by));
  }
  StatusOr<auth::Principal> ResultOf(StatusOr<Answer> answer, std::string token = "t0ken") {
    answer_ = std::move(answer);
    Ask(std::move(token));
    env_.Release();
    return results_.back();
  }

  HeldWorkEnv env_;
  StatusOr<Answer> answer_ = Answer{.output = R"({"user":"alice"})"};
  std::vector<std::string> inputs_;
  std::shared_ptr<CommandLogins> command_ =
      std::make_shared<CommandLogins>(env_, [this](const std::string& input) {
        inputs_.push_back(input);
        return answer_;
      });
  std::vector<StatusOr<auth::Principal>> results_;
  TaskScope tasks_;
};

TEST_F(CommandRunsTest, OnlyAWellFormedAnswerAdmits) {
  const auth::Principal bob = {.name = "bob", .groups = {"a", "b c"}, .proof = "command-token"};
  EXPECT_EQ(ResultOf(Answer{.output = R"({"user":"bob","groups":["a","b c"]})"}).value(), bob);
  EXPECT_EQ(inputs_.back(), "{\"kind\":\"token\",\"token\":\"t0ken\"}\n");
  EXPECT_TRUE(absl::IsUnauthenticated(ResultOf(Answer{1, R"({"user":"bob"})"}).status()));
  EXPECT_TRUE(env_.lines().empty());
  EXPECT_TRUE(absl::IsUnavailable(ResultOf(Answer{2, R"({"user":"bob"})"}).status()));
  EXPECT_TRUE(absl::IsUnavailable(ResultOf(DeadlineExceeded("it hangs")).status()));
  for (const char* output :
       {"", "bob", "[]", R"({"user":""})", R"({"user":7})", R"({"user":"a\nb"})",
        R"({"user":"bob","group":["a"]})", R"({"user":"bob","groups":"a"})",
        R"({"user":"bob","groups":["a",1]})", R"({"user":"bob"}{"user":"eve"})"})
    EXPECT_TRUE(absl::IsUnavailable(ResultOf(Answer{.output = output}).status())) << output;
}

TEST_F(CommandRunsTest, LogHasTheProgramsErrorsWithoutTheCredential) {
  const Answer failed = {3, "se\"cret", "bad se\"cret in {\"token\":\"se\\\"cret\"}\n\x1b[2J"};
  const Status status = ResultOf(failed, "se\"cret").status();
  EXPECT_EQ(Message(status), "the login cannot be verified now: the node's log says why");
  EXPECT_THAT(env_.lines().back(), testing::HasSubstr("ended with code 3; it said: bad *** in"));
  EXPECT_THAT(env_.lines().back(), testing::Not(testing::ContainsRegex("cret|\x1b")));
  const std::string long_token(9000, 'k');
  ResultOf(Answer{3, "", "bad " + long_token.substr(0, 4000)}, long_token).IgnoreError();
  EXPECT_THAT(env_.lines().back(), testing::EndsWith("it said: bad ***"));
}

TEST_F(CommandRunsTest, CredentialsThatCannotBePassedStartNoProgram) {
  for (const std::string& token :
       {std::string(), std::string("a\0b", 3), std::string("\xff"), std::string(40'000, 'a')})
    EXPECT_TRUE(absl::IsUnauthenticated(ResultOf(answer_, token).status()));
  tasks_.Spawn(Collect(command_->ByPassword("alice\nroot", "password")));
  EXPECT_TRUE(absl::IsUnauthenticated(results_.back().status()));
  EXPECT_TRUE(inputs_.empty());
}

TEST_F(CommandRunsTest, FewProgramsRunAtOnceAndEqualCredentialsShareOne) {
  for (int i = 0; i < 30; ++i) Ask(StrCat("token", i % 6));
  EXPECT_EQ(env_.held(), CommandLogins::kRunningMax);
  env_.Release();
  EXPECT_EQ(results_.size(), 20u);
  env_.Release();
  EXPECT_EQ(results_.size(), 30u);
  EXPECT_EQ(inputs_.size(), 6u);
  for (const auto& result : results_) EXPECT_TRUE(result.ok());
}

TEST_F(CommandRunsTest, WaitingIsBoundedInNumberAndTime) {
  for (size_t i = 0; i <= CommandLogins::kWaitingMax; ++i) Ask(StrCat("token", i));
  ASSERT_EQ(results_.size(), 1u);
  EXPECT_TRUE(absl::IsResourceExhausted(results_.front().status()));
  env_.RunUntilIdle();
  EXPECT_EQ(results_.size(), CommandLogins::kWaitingMax + 1);
  EXPECT_TRUE(absl::IsUnavailable(results_.back().status()));
  env_.Release();
  EXPECT_TRUE(ResultOf(answer_).ok());
}

TEST_F(CommandRunsTest, CancelledRequestsFreeTheirPlaces) {
  for (size_t i = 0; i < CommandLogins::kWaitingMax; ++i) Ask(StrCat("token", i));
  tasks_.DestroyAll();
  env_.Release();
  EXPECT_TRUE(ResultOf(answer_).ok());
}

class CommandLoginTest : public testing::Test {
 protected:
  static constexpr std::string_view kFirstToken = "qr_first-admin_0123";

  explicit CommandLoginTest(const SimCluster::Configure& more = [](NodeId, NodeOptions*) {})
      : cluster_(1, 3, {}, 0, [this, more](NodeId id, NodeOptions* options) {
          options->auth_required = true;
          options->logins.first_admin_token = kFirstToken;
          options->logins.command = [this](const std::string& input) { return Judge(input); };
          more(id, options);
        }) {
    EXPECT_TRUE(cluster_.WaitForLeader());
    cluster_.world().RunFor(seconds(2));
    const std::string root = R"({"role":"admin","password":"root's own"})";
    EXPECT_EQ(Call("PUT", "/users/root", StrCat("Bearer ", kFirstToken), root).status, 201);
    EXPECT_EQ(Call("PUT", "/groups/staff", Root(), R"({"role":"writer"})").status, 201);
  }

  // The program goes by the password or the token alone.
  StatusOr<Answer> Judge(const std::string& input) {
    ++runs_;
    const json question = json::parse(input);
    const auto known = known_.find(question.at(question.at("kind").get<std::string>()));
    if (known == known_.end()) return Answer{.exit_code = 1};
    return Answer{.output = known->second};
  }
  static std::string Basic(std::string_view name, std::string_view password) {
    return StrCat("Basic ", absl::Base64Escape(StrCat(name, ":", password)));
  }
  static std::string Root() { return Basic("root", "root's own"); }
  http::Response Call(std::string method, std::string path, std::string authorization,
                      std::string body = {}, NodeId node = NodeId{1}) {
    http::Request request{.method = std::move(method),
                          .path = std::move(path),
                          .headers = {{"authorization", std::move(authorization)}},
                          .body = std::move(body)};
    return cluster_.Call(node, std::move(request)).value_or(http::Response{.status = -1});
  }
  http::Response Who(std::string authorization) {
    return Call("GET", "/whoami", std::move(authorization));
  }
  int Insert(NodeId node, std::string_view graph, const std::string& authorization) {
    http::Request request = SimCluster::UpdateRequest(
        StrCat("INSERT DATA { GRAPH <", graph, "> { <urn:s> <urn:p> ", node, " } }"));
    request.headers.emplace_back("authorization", authorization);
    return cluster_.Call(node, std::move(request)).value_or(http::Response{.status = -1}).status;
  }

  std::map<std::string, std::string, std::less<>> known_ = {
      {"alice's", R"({"user":"alice","groups":["staff"]})"},
      {"bob's", R"({"user":"bob"})"},
      {"claims root", R"({"user":"root"})"}};
  int runs_ = 0;
  SimCluster cluster_;
};

TEST_F(CommandLoginTest, GroupsAndDenialsHoldForUpdatesThroughEveryNode) {
  ASSERT_EQ(Call("POST", "/groups/staff/grants", Root(), "deny insert graph urn:pay").status, 200);
  for (const NodeId node : cluster_.all_nodes()) {
    for (const std::string& alice : {Basic("ALICE", "alice's"), std::string("Bearer alice's")}) {
      EXPECT_EQ(Insert(node, "urn:open", alice), 200) << node;
      EXPECT_EQ(Insert(node, "urn:pay", alice), 403) << node;
    }
    EXPECT_EQ(Insert(node, "urn:open", "Bearer bob's"), 403) << node;
  }
  const json me = json::parse(Who(Basic("ALICE", "alice's")).body);
  EXPECT_EQ(me["name"], "alice");
  EXPECT_EQ(me["proof"], "command");
}

TEST_F(CommandLoginTest, CommandNeitherSeesNorReplacesTheClustersCredentials) {
  EXPECT_EQ(Who(Basic("root", "claims root")).status, 401);
  EXPECT_EQ(Who("Bearer qr_unknown_00").status, 401);
  EXPECT_EQ(runs_, 0);
  EXPECT_EQ(Who(Basic("ROOT", "claims root")).status, 401);
  EXPECT_EQ(Who("Bearer claims root").status, 401);
  // A cached login ends when its name gets a password here.
  EXPECT_EQ(Who("Bearer bob's").status, 200);
  ASSERT_EQ(Call("PUT", "/users/bob", Root(), R"({"password":"bob's own"})").status, 201);
  EXPECT_EQ(Who("Bearer bob's").status, 401);
}

TEST_F(CommandLoginTest, AnswersAreCachedForAMinuteAndGuessesAreThrottled) {
  const std::string logins[] = {Basic("alice", "alice's"), "Bearer alice's"};
  for (const std::string& login : logins) EXPECT_EQ(Who(login).status, 200);
  known_.clear();
  for (const std::string& login : logins) EXPECT_EQ(Who(login).status, 200);
  EXPECT_EQ(runs_, 2);
  cluster_.world().RunFor(Logins::kDirectoryAge);
  for (const std::string& login : logins) {
    runs_ = 0;
    EXPECT_EQ(Who(login).status, 401);
    for (int i = 0; i < 10; ++i) EXPECT_GE(Who(login).status, 401);
    EXPECT_EQ(runs_, Logins::kFreeFailures + 1);
  }
}

TEST_F(CommandLoginTest, FaultyProgramLeavesTheClustersUsersAlone) {
  known_["bob's"] = "Segmentation fault";
  EXPECT_EQ(Who("Bearer bob's").status, 503);
  EXPECT_EQ(Who(Basic("bob", "bob's")).status, 503);
  EXPECT_EQ(Who(Root()).status, 200);
}

TEST_F(CommandLoginTest, OneTimeCodesApplyToThePasswordsOfACommand) {
  ASSERT_EQ(Call("PUT", "/users/bob", Root(), R"({"role":"reader"})").status, 201);
  const std::string bob = Basic("bob", "bob's");
  const json secret = json::parse(Call("POST", "/whoami/code", bob).body).at("secret");
  const std::string code =
      auth::TotpCode(auth::DecodeBase32(secret.get<std::string>()).value(),
                     auth::TotpStepAt(cluster_.process(NodeId{1}).env()->clock().WallNow()));
  const json shown = {{"secret", secret}, {"code", code}};
  ASSERT_EQ(Call("POST", "/whoami/code", bob, shown.dump()).status, 204);
  EXPECT_THAT(Who(bob).body, testing::HasSubstr("one-time codes"));
}

class CommandBesideOthersTest : public CommandLoginTest {
 protected:
  CommandBesideOthersTest()
      : CommandLoginTest([](NodeId, NodeOptions* options) {
          options->logins.issuer = {.issuer = "http://absent", .audiences = {"quadraft"}};
          options->logins.directory = [](const std::string& user,
                                         const std::string&) -> StatusOr<auth::Principal> {
            if (user == "dora") return auth::Principal{.name = user, .proof = "ldap"};
            if (user == "down") return Unavailable("the directory is down");
            return absl::UnauthenticatedError("unknown");
          };
        }) {}
};

TEST_F(CommandBesideOthersTest, DirectoryAndProviderComeFirst) {
  EXPECT_EQ(json::parse(Who(Basic("dora", "bob's")).body)["proof"], "ldap");
  EXPECT_EQ(Who(Basic("down", "bob's")).status, 503);
  EXPECT_GE(Who("Bearer eyJhbGciOiJSUzI1NiJ9.e30.c2ln").status, 401);
  EXPECT_EQ(runs_, 0);
  EXPECT_EQ(json::parse(Who(Basic("bob", "bob's")).body)["proof"], "command");
  EXPECT_EQ(json::parse(Who("Bearer bob's").body)["proof"], "command-token");
}

class CommandAtWitnessTest : public CommandLoginTest {
 protected:
  CommandAtWitnessTest()
      : CommandLoginTest([](NodeId id, NodeOptions* options) {
          options->replica.founding_witness = NodeId{3};
          options->witness = id == NodeId{3};
        }) {}
};

TEST_F_IN(kClassicVariants, CommandAtWitnessTest, LeaderRunsTheCommandForAWitness) {
  EXPECT_EQ(Call("GET", "/metrics", "Bearer bob's", "", NodeId{3}).status, 200);
  EXPECT_EQ(Call("GET", "/queries", "Bearer bob's", "", NodeId{3}).status, 403);
  EXPECT_EQ(Call("GET", "/metrics", "Bearer guessed", "", NodeId{3}).status, 401);
}

TEST_F_IN(kClassicVariants, CommandAtWitnessTest, WitnessBacksOffWhileTheCommandFails) {
  known_["carol's"] = "not JSON";
  runs_ = 0;
  EXPECT_EQ(Call("GET", "/metrics", "Bearer carol's", "", NodeId{3}).status, 503);
  EXPECT_GT(runs_, 1);
  EXPECT_LE(runs_, 10);
}

}  // namespace
}  // namespace quadraft::node
