// What is wrong with a receiver is said with its line, and without its secrets.
#include "node/alerts/config.h"

#include <gtest/gtest.h>

namespace quadraft::alerts {
namespace {

TEST(ReceiversTest, WrongOnes) {
  const std::string mail = "kind: mail, server: 'm:25', from: a@b, ";
  const std::pair<std::string, const char*> cases[] = {
      {"kind: teams", "line 3: kind: expected one of alertmanager, webhook"},
      {"kind: slack", "line 3: 'url' is missing"},
      {"kind: slack, url: 'h/SECRET'", "expected http://"},
      {"kind: slack, url: 'https://me:SECRET@h/'", "'user' and 'password'"},
      {"kind: slack, url: 'https://h/a SECRET'", "without spaces"},
      {"kind: slack, url: 'https://h', secret: SECRET", "secret: there is no such key"},
      {"kind: slack, url: 'https://h', match: severity=critical",
       "match: at character 1: expected '{'"},
      {"kind: slack, url: 'https://h', repeat: 1s", "1m or more"},
      {R"(kind: slack, url: 'https://h', headers: {a: "SECRET\nb: c"})", "one line"},
      {"kind: webhook, url: 'https://h', secret: 'whsec_!SECRET'", "base64"},
      {"kind: pagerduty", "'routing_key' is missing"},
      {"kind: sms, url: 'https://h', body: 'key=SECRET&text={{ nothing }}'", "have no 'nothing'"},
      {"kind: mail, server: m", "HOST:PORT"},
      {mail + "to: []", "'to' is missing"},
      {mail + "to: 'a@b, c@d'", "several go into a list"},
      {mail + "to: a@b, tls: none, user: u, password: SECRET", "only through TLS"},
      {mail + "to: a@b, password: SECRET", "'user' is missing"},
      {mail + "to: a@b", "another receiver has this name"},
  };
  for (const auto& [entry, part] : cases) {
    const std::string error = Message(Config().SetReceivers(StrCat(
        "receivers:\n- {name: a, kind: slack, url: 'https://h'}\n- {name: a, ", entry, "}\n")));
    EXPECT_PRED_FORMAT2(testing::IsSubstring, part, error);
    EXPECT_PRED_FORMAT2(testing::IsNotSubstring, "SECRET", error);
  }
}

TEST(ReceiversTest, WhatMayBeLeftOut) {
  Config config;
  ASSERT_EQ(config.SetReceivers(R"(receivers:
- {name: a, kind: alertmanager, url: 'http://h:9093/behind/'}
- {name: p, kind: pagerduty, routing_key: k}
- {name: m, kind: mail, server: 'h:465', from: a@b, to: c@d})"),
            OkStatus());
  EXPECT_EQ(config.receivers[0].url.path, "/behind/api/v2/alerts");
  EXPECT_EQ(config.receivers[1].url.address, "tls://events.pagerduty.com:443");
  EXPECT_EQ(config.receivers[2].mail.tls, MailRoute::kImplicit);
}

}  // namespace
}  // namespace quadraft::alerts
