#include "tools/cli/common/cluster_client.h"

#include "gtest/gtest.h"
#include "tools/cli/common/json_request.h"

namespace quadraft::cli {
namespace {

TEST(ClusterClientTest, AProxysErrorPageMeansThatTheOutcomeIsUnknown) {
  for (const int status : {502, 504}) {
    const Status error = ErrorOf(
        {.status = status, .headers = {{"content-type", "text/html"}}, .body = "<html></html>"});
    EXPECT_TRUE(absl::IsDeadlineExceeded(error)) << error;
    EXPECT_TRUE(Message(error).starts_with("a proxy got no answer")) << error;
  }
}

TEST(ClusterClientTest, ANodesOwnBadGatewayKeepsItsText) {
  const Status error = ErrorOf({.status = 502, .body = "502 Bad Gateway\nthe service fails\n"});
  EXPECT_TRUE(absl::IsInternal(error));
  EXPECT_EQ(Message(error), "the service fails");
}

TEST(ClusterClientTest, OnlySomeCommandsAcceptAnArrayOrAnEmptyAnswer) {
  EXPECT_TRUE(JsonOf({.status = 200, .body = "[]"}).ok());
  EXPECT_FALSE(JsonOf({.status = 204}).ok());
  EXPECT_FALSE(JsonObjectOf({.status = 200, .body = "[]"}, /*may_be_empty=*/true).ok());
  EXPECT_TRUE(JsonObjectOf({.status = 200}, /*may_be_empty=*/true).ok());
  EXPECT_FALSE(JsonObjectOf({.status = 200}).ok());
}

}  // namespace
}  // namespace quadraft::cli
