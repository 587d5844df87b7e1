#include "core/auth/grants.h"

#include <gtest/gtest.h>

namespace quadraft::auth {
namespace {

GraphRights Rights(const std::vector<std::string>& texts) {
  std::vector<Grant> grants;
  grants.reserve(texts.size());
  for (const std::string& text : texts) grants.push_back(Grant::Parse(text).value());
  return GraphRights(std::move(grants));
}

TEST(GrantsTest, TextsGoBothWays) {
  for (const std::string_view text :
       {"allow read dataset", "deny read,delete prefix http://a/ b", "allow manage graph urn:g",
        "allow read,insert,delete,manage default"}) {
    const auto grant = Grant::Parse(text);
    ASSERT_TRUE(grant.ok()) << grant.status();
    EXPECT_EQ(grant->Text(), text);
  }
}

TEST(GrantsTest, WrongTextsSayWhatIsExpected) {
  const auto error = [](std::string_view text) {
    return std::string(Grant::Parse(text).status().message());
  };
  EXPECT_NE(error("read dataset").find("allow or deny"), std::string::npos);
  EXPECT_NE(error("allow look dataset").find("'look'"), std::string::npos);
  EXPECT_NE(error("allow  dataset").find("at least one"), std::string::npos);
  EXPECT_NE(error("allow read graph").find("IRI is missing"), std::string::npos);
  EXPECT_NE(error("allow read dataset urn:g").find("nothing may follow"), std::string::npos);
  EXPECT_NE(error("allow read everything").find("'everything'"), std::string::npos);
}

TEST(GrantsTest, DenyWins) {
  const GraphRights rights = Rights(
      {"allow read dataset", "deny read prefix http://s/", "allow read graph http://s/open"});
  EXPECT_TRUE(rights.Judge(kRead, "http://a").allowed);
  EXPECT_TRUE(rights.Judge(kRead, GraphRights::kDefaultGraph).allowed);
  const auto secret = rights.Judge(kRead, "http://s/open");
  EXPECT_FALSE(secret.allowed);
  EXPECT_EQ(secret.because->Text(), "deny read prefix http://s/");
  EXPECT_FALSE(rights.Judge(kInsert, "http://a").allowed);
  EXPECT_EQ(rights.Judge(kInsert, "http://a").because, nullptr);
  EXPECT_FALSE(rights.Everywhere(kRead));
  EXPECT_TRUE(rights.Anywhere(kRead));
  EXPECT_FALSE(rights.Anywhere(kInsert));
}

TEST(GrantsTest, APrefixIsNotTheDefaultGraph) {
  const GraphRights rights = Rights({"allow manage prefix h", "allow read default"});
  EXPECT_FALSE(rights.Judge(kInsert, GraphRights::kDefaultGraph).allowed);
  EXPECT_TRUE(rights.Judge(kRead, GraphRights::kDefaultGraph).allowed);
  EXPECT_TRUE(rights.Judge(kDelete, "http://a").allowed) << "who manages may do the rest";
}

TEST(GrantsTest, ADenialOfManagingLeavesTheRest) {
  const GraphRights rights = Rights({"allow manage dataset", "deny manage graph urn:g"});
  EXPECT_TRUE(rights.Judge(kRead, "urn:g").allowed);
  EXPECT_FALSE(rights.Judge(kManage, "urn:g").allowed);
  EXPECT_TRUE(rights.Everywhere(kRead));
  EXPECT_FALSE(Rights({"allow read dataset", "deny read dataset"}).Anywhere(kRead));
}

TEST(GrantsTest, FindsGraphsThatMayBeWrittenButNotRead) {
  EXPECT_TRUE(Rights({"allow read dataset", "deny read graph urn:a"}).ReadsWhereverItWrites());
  EXPECT_TRUE(Rights({"allow manage prefix urn:a"}).ReadsWhereverItWrites());
  EXPECT_TRUE(
      Rights({"allow insert prefix urn:ab", "allow read prefix urn:a"}).ReadsWhereverItWrites());
  EXPECT_TRUE(Rights({"allow manage dataset", "deny read,insert,delete prefix urn:a"})
                  .ReadsWhereverItWrites());
  EXPECT_FALSE(Rights({"allow insert default"}).ReadsWhereverItWrites());
  EXPECT_FALSE(Rights({"allow delete dataset", "allow read default"}).ReadsWhereverItWrites());
  EXPECT_FALSE(
      Rights({"allow insert prefix urn:a", "allow read graph urn:a"}).ReadsWhereverItWrites());
  EXPECT_FALSE(
      Rights({"allow manage dataset", "deny read,insert graph urn:a"}).ReadsWhereverItWrites());
}

TEST(GrantsTest, LimitsStandBeforeTheScope) {
  const std::string text = "allow read for billing until 2027-01-05T10:00:00Z graph urn:g";
  const StatusOr<Grant> grant = Grant::Parse(text);
  ASSERT_TRUE(grant.ok()) << grant.status();
  EXPECT_EQ(grant->purpose, "billing");
  EXPECT_EQ(grant->until, 1'799'143'200u);
  EXPECT_EQ(grant->Text(), text);
  EXPECT_EQ(Grant::Parse("deny read until 2028-02-29 default")->Text(),
            "deny read until 2028-02-29T00:00:00Z default");
  EXPECT_EQ(ParseUtc("2027-01-05T10:00Z"), grant->until);
  for (const std::string_view limits :
       {"for", "for a,b", "until", "until 2027-02-29", "until 2027-01-05T24:00:00Z",
        "until 1970-01-01", "until 2027-01-05T10:00:00", "until 2027-01-05 for billing"})
    EXPECT_FALSE(Grant::Parse(StrCat("allow read ", limits, " dataset")).ok()) << limits;
  EXPECT_FALSE(Grant::Parse("deny read for billing dataset").ok());
}

}  // namespace
}  // namespace quadraft::auth
