#include "core/auth/rights.h"

#include <gtest/gtest.h>

#include <map>

namespace quadraft::auth {
namespace {

class RightsTest : public testing::Test {
 protected:
  void Set(const std::string& record, std::string_view json) {
    accounts_[record] = Account::Decode(json).value();
  }
  Rights Of(const Principal& principal) const {
    return RightsOf(principal, [this](std::string_view record) -> const Account* {
      const auto found = accounts_.find(std::string(record));
      return found == accounts_.end() ? nullptr : &found->second;
    });
  }

 private:
  std::map<std::string, Account> accounts_;
};

TEST_F(RightsTest, NobodyMayNothingAndAnyLoginMaySee) {
  EXPECT_TRUE(Of({}).May(kOpen));
  EXPECT_FALSE(Of({}).May(kSee));
  const Rights stranger = Of({.name = "stranger", .proof = "jwt"});
  EXPECT_TRUE(stranger.May(kSee));
  for (const Right right : {kReadData, kWriteData, kOperate, kAdmin})
    EXPECT_FALSE(stranger.May(right)) << NameOf(right);
}

TEST_F(RightsTest, EachRoleHasItsOwn) {
  const std::map<std::string, int> expected = {{"none", kSee},
                                               {"reader", kSee | kReadData},
                                               {"writer", kSee | kReadData | kWriteData},
                                               {"operator", kSee | kOperate},
                                               {"admin", 31}};
  ASSERT_EQ(expected.size(), Roles().size());
  for (const auto& [role, rights] : expected) {
    Set("user/a", StrCat(R"({"role":")", role, R"("})"));
    for (const Right right : {kSee, kReadData, kWriteData, kOperate, kAdmin})
      EXPECT_EQ(Of({.name = "a"}).May(right), (rights & right) != 0) << role << NameOf(right);
  }
}

TEST_F(RightsTest, RolesAndGrantsCountOnlyInTheirDatasets) {
  Set("user/a", R"({"role": "writer", "grants": ["allow read in books graph urn:g",
      "allow insert in * default"]})");
  const Rights in_books = Of({.name = "a", .dataset = "books"});
  EXPECT_TRUE(in_books.graphs.Judge(kRead, "urn:g").allowed);
  EXPECT_FALSE(in_books.graphs.Judge(kRead, "urn:h").allowed);
  EXPECT_FALSE(Of({.name = "a", .dataset = "films"}).May(kReadData));
  EXPECT_TRUE(Of({.name = "a", .dataset = "films"}).graphs.Judge(kInsert, "").allowed);
  EXPECT_TRUE(Of({.name = "a"}).graphs.Everywhere(kRead));
  EXPECT_FALSE(Of({.name = "a"}).reads_all_datasets);

  Set("user/b", R"({"role": "admin"})");
  EXPECT_TRUE(Of({.name = "b", .dataset = "films"}).graphs.Everywhere(kManage));
  EXPECT_TRUE(Of({.name = "b"}).reads_all_datasets);
  Set("user/b", R"({"role": "admin", "grants": ["deny read in films default"]})");
  EXPECT_TRUE(Of({.name = "b"}).graphs.Everywhere(kRead));
  EXPECT_FALSE(Of({.name = "b"}).reads_all_datasets);

  EXPECT_EQ(Grant::Parse("allow read in ds dataset").value().Text(), "allow read dataset");
  EXPECT_FALSE(Grant::Parse("allow read in a/b dataset").ok());
}

TEST_F(RightsTest, GroupsAddAndTheirDenialsCount) {
  Set("user/a", R"({"role":"writer","groups":["staff"]})");
  Set("group/staff", R"({"role":"none","grants":["deny read,insert graph urn:pay"]})");
  Set("group/ops", R"({"role":"operator"})");
  const Rights rights = Of({.name = "a", .groups = {"ops"}});
  EXPECT_TRUE(rights.May(kOperate));
  EXPECT_TRUE(rights.graphs.Judge(kDelete, "urn:pay").allowed);
  const auto denied = rights.graphs.Judge(kRead, "urn:pay");
  EXPECT_FALSE(denied.allowed);
  EXPECT_EQ(denied.because->origin, "group staff");
}

TEST_F(RightsTest, ATokenIsItselfOrSpeaksForItsUserWithinItsRole) {
  Set("token/ci", R"({"role":"writer"})");
  Set("user/ci", R"({"role":"admin"})");
  EXPECT_FALSE(Of({.name = "ci", .proof = "token"}).May(kAdmin)) << "the user is somebody else";
  EXPECT_TRUE(Of({.name = "ci", .proof = "token"}).May(kWriteData));
  const Rights limited = Of({.name = "ci", .proof = "token", .limit = "reader"});
  EXPECT_TRUE(limited.May(kReadData));
  for (const Right right : {kWriteData, kOperate, kAdmin}) EXPECT_FALSE(limited.May(right));
  EXPECT_FALSE(Of({.name = "ci", .proof = "token", .limit = "gone"}).May(kReadData));
}

TEST(AccountTest, GoesThereAndBackWithWhatLaterProgramsAdd) {
  const std::string text =
      R"({"ends":7,"grants":["allow read graph urn:a b"],"groups":["x"],"hash":"ab","later":{"a":1},"password":"p","role":"none","user":"u"})";
  const auto account = Account::Decode(text);
  ASSERT_TRUE(account.ok());
  EXPECT_EQ(account->Encode(), text);
  EXPECT_EQ(account->others, R"({"later":{"a":1}})");
  EXPECT_TRUE(absl::IsDataLoss(Account::Decode("[1]").status()));
  EXPECT_FALSE(Account::Decode(R"({"grants":["nonsense"]})").ok())
      << "a denial that cannot be read must not be passed over";
}

TEST(AccountTest, Names) {
  EXPECT_TRUE(CheckName("alice@example.org").ok());
  EXPECT_TRUE(CheckName("Zoë").ok());
  for (const std::string_view bad : {"", "a b", "a:b", "a/b", "a\nb", "a,b"})
    EXPECT_FALSE(CheckName(bad).ok()) << bad;
  EXPECT_FALSE(CheckName(std::string(kNameBytesMax + 1, 'a')).ok());
}

TEST(AccountTest, GroupNamesMayBeThoseOfProvidersAndDirectories) {
  for (const std::string_view good : {"/staff/berlin", "Data Readers", "org:team", "cn=a,ou=b"})
    EXPECT_TRUE(CheckGroupName(good).ok()) << good;
  for (const std::string_view bad : {"", " a", "a ", "a\nb", "a\x7f"})
    EXPECT_FALSE(CheckGroupName(bad).ok()) << bad;
  EXPECT_FALSE(CheckGroupName(std::string(kNameBytesMax + 1, 'a')).ok());
}

TEST_F(RightsTest, ExternalIdentityGetsNothingOfAnAccountWithAPassword) {
  Set("user/root", R"({"role":"admin","password":"p"})");
  Set("user/alice", R"({"role":"admin"})");
  Set("group/staff", R"({"role":"reader"})");
  for (const std::string proof : {"jwt", "ldap", "kerberos", "certificate", "a later one"}) {
    Principal by{.name = "root", .groups = {"staff"}, .proof = proof};
    if (proof == "certificate") by.login = kExternalCertificate;
    for (const Right right : {kSee, kReadData, kAdmin}) EXPECT_FALSE(Of(by).May(right)) << proof;
    by.name = "alice";
    EXPECT_TRUE(Of(by).May(kAdmin)) << proof;
  }
  for (const std::string proof : {"password", "token", "certificate"})
    EXPECT_TRUE(Of({.name = "root", .proof = proof, .limit = "admin"}).May(kAdmin)) << proof;
}

Account AccountWithLimitedGrants() {
  Account account;
  for (const char* const text : {"allow read graph urn:a", "allow read for billing graph urn:b",
                                 "allow read until 1970-01-01T00:01:00Z graph urn:c",
                                 "deny insert until 1970-01-01T00:00:30Z dataset"})
    account.grants.push_back(*Grant::Parse(text));
  return account;
}

TEST(LimitedRightsTest, AnOlderProgramSeesNoLimitedGrantButEveryDenial) {
  const Account account = AccountWithLimitedGrants();
  std::string text = account.Encode();
  EXPECT_EQ(*Account::Decode(text), account);
  // An older program treats the member like any other that it does not know.
  text.replace(text.find(kLimitedGrants), 1, "_");
  const std::vector<Grant> seen = {*Grant::Parse("allow read graph urn:a"),
                                   *Grant::Parse("deny insert dataset")};
  EXPECT_EQ(Account::Decode(text)->grants, seen);
}

TEST(LimitedRightsTest, TheClockEndsWhatAllowsAndNeverADenial) {
  Account account = AccountWithLimitedGrants();
  account.grants.push_back(*Grant::Parse("allow insert dataset"));
  const auto at = [&account](std::string purpose, uint64_t now_s) {
    return RightsOf(
        {.name = "alice", .proof = "password", .purpose = std::move(purpose)},
        [&account](std::string_view) { return &account; }, nullptr, now_s);
  };
  EXPECT_FALSE(at("", 59).graphs.Judge(kRead, "urn:b").allowed);
  EXPECT_TRUE(at("billing", 59).graphs.Judge(kRead, "urn:b").allowed);
  EXPECT_TRUE(at("billing", 59).graphs.Judge(kRead, "urn:c").allowed);
  EXPECT_EQ(at("", 59).until, 60u);
  EXPECT_FALSE(at("", 60).graphs.Judge(kRead, "urn:c").allowed);
  EXPECT_FALSE(at("", 60).May(kWriteData));
}

}  // namespace
}  // namespace quadraft::auth
