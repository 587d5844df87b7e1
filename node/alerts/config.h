// The configuration of alerts that operators write: the alerting rules and the receivers
// (docs/alerts.md).
//
//   Config config;
//   QR_RETURN_IF_ERROR(config.AddRules(StandardRules(kInstalledDocs)));
//   QR_RETURN_IF_ERROR(config.SetReceivers(text));
//
// Errors are InvalidArgument. They name the line, and never quote a secret.
#ifndef QUADRAFT_NODE_ALERTS_CONFIG_H_
#define QUADRAFT_NODE_ALERTS_CONFIG_H_

#include <cstdint>
#include <optional>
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
  // A receiver without matchers gets every alert.
  std::vector<promql::Matcher> match;
  // The repeat interval, as IsNews takes it.
  int64_t repeat_ms = 0;
  bool send_resolved = true;

  MailRoute mail;
  // The remaining fields are for the kinds that are reached over HTTP.
  http::Url url;
  http::Headers headers;
  // The key of a webhook's signature, or PagerDuty's routing key.
  std::string secret;
  // The template of the body that is sent to an SMS gateway.
  Template body;
  // The page that a message links to. It may be empty.
  std::string link;
  // These two are for Slack, and the channel may be empty.
  std::string channel, username = "QuadRaft";

  std::string_view kind_name() const;
};

// A condition for a node to be ready (node/operations/health_checks.h).
struct HealthCheck {
  std::string name;
  // The check has either an ASK query that must be true, or a rule that must find nothing.
  std::string ask;
  std::optional<Rule> rule;
  int64_t every_ms = 0, timeout_ms = 0;
  // A check that has passed counts as failed once it has not passed for this long.
  int64_t for_ms = 0;
};

struct Config {
  std::vector<Rule> rules;
  // The samples that all rules together read.
  promql::Needs needs;
  std::vector<Receiver> receivers;
  // Nodes compare these two summaries. The second omits secrets, which may differ between nodes.
  std::string rules_summary, receivers_summary;
  // The fingerprint of the receivers file, by which a reload detects a change.
  Hash128 receivers_file;
  std::vector<HealthCheck> checks;
  // The fingerprint of the file of health checks.
  Hash128 checks_file;

  // Returns true if a rule or a health check reads the metric.
  bool Reads(std::string_view metric) const;
  Status AddRules(std::string_view text);
  Status SetReceivers(std::string_view text);
  // Returns null if there is no such receiver.
  const Receiver* FindReceiver(std::string_view name) const;
};

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_CONFIG_H_
