// What operators write down about alerts: the rules, and the receivers (docs/alerts.md).
//
//   Config config;
//   QR_RETURN_IF_ERROR(config.AddRules(StandardRules(kInstalledDocs)));
//   QR_RETURN_IF_ERROR(config.SetReceivers(text));
//
// Errors are InvalidArgument. They name the line, and never quote a secret.
#ifndef QUADRAFT_NODE_ALERTS_CONFIG_H_
#define QUADRAFT_NODE_ALERTS_CONFIG_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/alerts/rule.h"
#include "core/base/hash.h"
#include "core/http/message.h"
#include "net/http/percent.h"
#include "node/alerts/smtp.h"

namespace quadraft::alerts {

inline constexpr size_t kRulesMax = 1000;
inline constexpr size_t kReceiversMax = 64;

struct Receiver {
  enum Kind : uint8_t { kAlertmanager, kWebhook, kMail, kSlack, kPagerDuty, kSms };

  std::string name;
  Kind kind = kWebhook;
  std::vector<promql::Matcher> match;  // None: every alert.
  int64_t repeat_ms = 0;               // As IsNews takes it.
  bool send_resolved = true;

  MailRoute mail;
  // The rest is for the kinds that are reached by HTTP.
  http::Url url;
  http::Headers headers;
  std::string secret;  // The key of a webhook's signature, or PagerDuty's routing key.
  Template body;       // What an SMS gateway is sent.

  std::string_view kind_name() const;
};

struct Config {
  std::vector<Rule> rules;
  promql::Needs needs;  // Of all rules.
  std::vector<Receiver> receivers;
  // Nodes compare these two. The second has no secrets, which may differ between nodes.
  std::string rules_summary, receivers_summary;
  Hash128 receivers_file;  // Its fingerprint, by which a reload sees a change.

  Status AddRules(std::string_view text);
  Status SetReceivers(std::string_view text);
  const Receiver* FindReceiver(std::string_view name) const;  // Null: there is none.
};

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_CONFIG_H_
