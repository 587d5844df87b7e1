#include "sparql/federation/remote_logins.h"

#include <gtest/gtest.h>

namespace quadraft::sparql {
namespace {

TEST(RemoteLoginsTest, EachServerIsShownItsOwn) {
  const auto logins = RemoteLogins::Parse(
      "# ours\n\n"
      "https://a.example/sparql basic alice:two words\n"
      "https://b.example/data/\tbearer  abc.def\r\n"
      "https://b.example/data/more/ bearer other\n");
  ASSERT_TRUE(logins.ok()) << logins.status();
  EXPECT_EQ(logins->HeaderFor("https://a.example/sparql"), "Basic YWxpY2U6dHdvIHdvcmRz");
  EXPECT_EQ(logins->HeaderFor("https://a.example/sparql2"), "");
  EXPECT_EQ(logins->HeaderFor("https://b.example/data/x.ttl"), "Bearer abc.def");
  EXPECT_EQ(logins->HeaderFor("https://b.example/data/more/x.ttl"), "Bearer other");
  // Another scheme is another server.
  EXPECT_EQ(logins->HeaderFor("http://b.example/data/x.ttl"), "");
}

TEST(RemoteLoginsTest, ErrorsNameTheLineAndNoSecret) {
  for (const std::string line : {"https://a.example/ alice:secret", "a.example basic a:b",
                                 "https://a.example/ basic secret", "https://a.example/ bearer"}) {
    const auto logins = RemoteLogins::Parse("# first\n" + line);
    EXPECT_EQ(logins.status().message(),
              "line 2: expected URL basic NAME:PASSWORD, or URL bearer TOKEN")
        << line;
  }
}

}  // namespace
}  // namespace quadraft::sparql
