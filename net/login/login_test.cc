// What can be tested without a directory or a KDC; ldap_test.sh and kerberos_test.sh have real
// ones.
#include <netinet/in.h>
#include <sys/socket.h>

#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "net/env/address.h"
#include "net/login/kerberos.h"
#include "net/login/ldap.h"
#include "net/login/spnego.h"

namespace quadraft::net {
namespace {

// With the zero bytes that are in it.
template <size_t kSize>
std::string Raw(const char (&bytes)[kSize]) {
  return {bytes, kSize - 1};
}

TEST(LdapNames, WhatMeansSomethingInThemIsEscaped) {
  EXPECT_EQ(FillDn("uid={user},dc=e", "alice"), "uid=alice,dc=e");
  EXPECT_EQ(FillDn("uid={user},dc=e", "a,b+c\"d\\e<f>g;h=i"),
            "uid=a\\2cb\\2bc\\22d\\5ce\\3cf\\3eg\\3bh\\3di,dc=e");
  EXPECT_EQ(FillDn("{user}", " a b "), "\\20a b\\20");
  EXPECT_EQ(FillDn("{user}", "#a#"), "\\23a#");
  EXPECT_EQ(FillDn("{user}", Raw("a\0b")), "a\\00b");
  EXPECT_EQ(FillDn("{user}", "Jürgen"), "Jürgen");
  EXPECT_EQ(FillDn("cn={user},uid={user}", "{user}"), "cn={user},uid={user}");

  EXPECT_EQ(FillFilter("(uid={user})", Raw("*)(uid=\\\0")), "(uid=\\2a\\29\\28uid=\\5c\\00)");
  EXPECT_EQ(FillFilter("(|(member={dn})(uid={user}))", "{dn}", "uid=a\\2cb,dc=e"),
            "(|(member=uid=a\\5c2cb,dc=e)(uid={dn}))");
}

TEST(LdapOptions, MistakesAreNamedBeforeAnybodyLogsIn) {
  const LdapOptions good = {.servers = {"ldaps://ldap.example.org"}, .user_dn = "uid={user},dc=e"};
  ASSERT_TRUE(LdapLogin::Make(good).ok()) << ToString(LdapLogin::Make(good).status());
  const auto says = [&](std::string_view what, const auto& change) {
    LdapOptions options = good;
    change(&options);
    const Status status = LdapLogin::Make(options).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << what;
    EXPECT_NE(Message(status).find(what), std::string::npos) << Message(status);
  };
  says("ldap-servers", [](LdapOptions* options) { options->servers.clear(); });
  for (const std::string server :
       {"", "ldap.example.org", "https://e", "ldap://", "ldapi://%2Frun", "ldap://a ldap://b"}) {
    says("is not a directory server", [&](LdapOptions* options) { options->servers = {server}; });
  }
  says("ldap-user-base", [](LdapOptions* options) { options->user_dn = ""; });
  says("ldap-user-base", [](LdapOptions* options) { options->user_base = "dc=e"; });
  says("ldap-user-dn", [](LdapOptions* options) { options->user_dn = "{user}@example.org"; });
  says("lacks {user}", [](LdapOptions* options) { options->user_dn = "uid=alice,dc=e"; });
  says("ldap-user-filter", [](LdapOptions* options) { options->user_filter = "(uid={user}"; });
  says("ldap-group-filter", [](LdapOptions* options) { options->group_filter = "member={dn})"; });
  says("lacks {dn}", [](LdapOptions* options) { options->group_filter = "(cn=staff)"; });
  says("ldap-service-dn", [](LdapOptions* options) { options->service_dn = "cn=reader"; });
  says("ldap-ca", [](LdapOptions* options) { options->authorities = "/nowhere"; });
}

TEST(LdapLogin, WhatServersWouldTakeForNobodyIsRefusedBeforeTheyAreAsked) {
  const auto login =
      LdapLogin::Make({.servers = {"ldaps://ldap.example.org"}, .user_dn = "uid={user},dc=e"});
  ASSERT_TRUE(login.ok());
  EXPECT_TRUE(absl::IsUnauthenticated((*login)->Check("alice", "").status()));
  EXPECT_TRUE(absl::IsUnauthenticated((*login)->Check("alice", Raw("\0secret")).status()));
  EXPECT_TRUE(absl::IsUnauthenticated((*login)->Check("", "secret").status()));
  EXPECT_TRUE(absl::IsUnavailable((*login)->Check("alice", "secret").status()));
}

TEST(Kerberos, UsersOfKnownRealmsHaveShortNames) {
  const std::vector<std::string> realms = {"E.ORG", "D.E.ORG"};
  EXPECT_EQ(NameOfPrincipal("alice@E.ORG", realms), "alice");
  EXPECT_EQ(NameOfPrincipal("alice/admin@D.E.ORG", realms), "alice/admin");
  EXPECT_EQ(NameOfPrincipal("alice@e.org", realms), "alice@e.org");
  EXPECT_EQ(NameOfPrincipal("alice@OTHER", realms), "alice@OTHER");
  EXPECT_EQ(NameOfPrincipal("alice\\@E.ORG@OTHER", realms), "alice\\@E.ORG@OTHER");
  EXPECT_EQ(NameOfPrincipal("alice@OTHER\\@E.ORG", realms), "alice@OTHER\\@E.ORG");
  EXPECT_EQ(NameOfPrincipal("alice\\", realms), "alice\\");
  EXPECT_EQ(NameOfPrincipal("WELLKNOWN/ANONYMOUS@E.ORG", realms), "");
}

// As far as SPNEGO looks.
const std::string kTicket = Raw("\x60\x0d\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01\x00");

TEST(Spnego, KerberosIsTakenOutOfIt) {
  const auto bare = ReadOffer(kTicket);
  ASSERT_TRUE(bare.ok());
  EXPECT_EQ(bare->token, kTicket);
  EXPECT_EQ(WriteAnswer(*bare, "reply"), "reply");

  // Windows names Kerberos wrongly, then rightly.
  const std::string windows = Raw("\x60\x39\x06\x06\x2b\x06\x01\x05\x05\x02\xa0\x2f\x30\x2d\xa0\x18"
                                  "\x30\x16\x06\x09\x2a\x86\x48"
                                  "\x82\xf7\x12\x01\x02\x02"
                                  "\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\xa2\x11\x04\x0f") +
                              kTicket;
  const auto offer = ReadOffer(windows);
  ASSERT_TRUE(offer.ok()) << ToString(offer.status());
  EXPECT_EQ(offer->token, kTicket);
  EXPECT_EQ(WriteAnswer(*offer, "reply"),
            Raw("\xa1\x1d\x30\x1b\xa0\x03\x0a\x01\x00\xa1\x0b\x06\x09\x2a\x86\x48\x82\xf7\x12\x01"
                "\x02\x02\xa2\x07\x04\x05reply"));
  EXPECT_EQ(WriteAnswer(*offer, ""), Raw("\xa1\x14\x30\x12\xa0\x03\x0a\x01\x00\xa1\x0b\x06\x09\x2a"
                                         "\x86\x48\x82\xf7\x12\x01\x02\x02"));

  for (size_t size = 0; size < windows.size(); ++size) {
    EXPECT_TRUE(absl::IsUnauthenticated(ReadOffer(windows.substr(0, size)).status())) << size;
  }
}

}  // namespace
}  // namespace quadraft::net
