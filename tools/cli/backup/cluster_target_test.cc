// What a restore or a load says when its target refuses one of the requests that prepare it.
#include "tools/cli/backup/cluster_target.h"

#include <string>
#include <utility>
#include <vector>

#include "core/replica/codec.h"
#include "gtest/gtest.h"
#include "net/http/server.h"
#include "tools/cli/common/world.h"
#include "tools/cli/data/shard_spread.h"

namespace quadraft::cli {
namespace {

using StubFlow = Task<std::string> (*)(Env&, std::vector<std::string>);

Task<int> ServeStubTo(Env& env, int status, StubFlow flow, std::string* said) {
  http::HttpServer server(env, {});
  const auto answer = [status](const http::Request& request, http::ResponseWriter writer) {
    http::Response response{.status = status, .body = "Refused\nthe stub refuses\n"};
    if (request.path == "/upgrade") response = {.status = 200, .body = R"({"formats": 16})"};
    writer.Respond(std::move(response)).IgnoreError();
  };
  if (!server.Start("127.0.0.1:0", answer).ok()) co_return 1;
  std::vector<std::string> endpoints = {server.address()};
  *said = co_await flow(env, std::move(endpoints));
  co_return 0;
}

// Returns what `flow` says of a node that has formats 16, and refuses all else with `status`.
std::string SaidOfStub(int status, StubFlow flow) {
  std::string said;
  const ClientCommon common;
  EXPECT_EQ(RunFlow(common, [&](Env& env) { return ServeStubTo(env, status, flow, &said); }), 0);
  return said;
}

Task<std::string> CheckStubsFormats(Env& env, std::vector<std::string> endpoints) {
  ClusterTarget target(env, endpoints, seconds(10), /*shows_progress=*/false);
  const Status checked = co_await target.CheckFormats(replica::kWireVersionDatasetErasures, "x");
  co_return std::string(Message(checked));
}

TEST(ClusterTargetTest, ARestoreWithoutTheRightBlamesNoUpgrade) {
  EXPECT_TRUE(SaidOfStub(403, CheckStubsFormats).contains("the stub refuses"));
  EXPECT_TRUE(SaidOfStub(404, CheckStubsFormats).contains("upgrade"));
}

Task<std::string> SpreadStubsShards(Env& env, std::vector<std::string> endpoints) {
  return SpreadShards(env, std::move(endpoints), kSpreadLoadQuadsMin);
}

TEST(ClusterTargetTest, ALoadSaysWhyItCannotAskTheBalancer) {
  for (const int status : {403, 429, 500})
    EXPECT_TRUE(SaidOfStub(status, SpreadStubsShards).contains("the stub refuses")) << status;
  for (const int status : {404, 412}) EXPECT_EQ(SaidOfStub(status, SpreadStubsShards), "");
}

}  // namespace
}  // namespace quadraft::cli
