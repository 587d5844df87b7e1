#include "node/alerts/notifications.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "core/auth/secrets.h"
#include "core/base/hash.h"

namespace quadraft::alerts {
namespace {

using nlohmann::ordered_json;
using promql::ValueOf;

constexpr size_t kAlertmanagerAlertsMax = 64, kSlackAlertsMax = 20;
constexpr int kRepeatsUntilLapse = 4;     // As Prometheus tells Alertmanager.
constexpr size_t kTitleBytesMax = 900;    // PagerDuty takes 1,024, and a line of a mail 998.
constexpr size_t kSubjectWordBytes = 39;  // Encoded, a word fits a line of 76 (RFC 2047).
constexpr size_t kBodyLineBytes = 57;     // Encoded, 76 characters (RFC 2045).

std::string Dump(const ordered_json& json) {
  return json.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
}

std::string TimeOf(int64_t unix_ms, const char* format = "%Y-%m-%dT%H:%M:%SZ") {
  return absl::FormatTime(format, absl::FromUnixMillis(unix_ms), absl::UTCTimeZone());
}

// At most so many bytes, which end between two characters of UTF-8.
std::string_view Front(std::string_view text, size_t bytes) {
  for (int i = 0; i < 3 && bytes < text.size() && (text[bytes] & 0xc0) == 0x80; ++i) --bytes;
  return text.substr(0, bytes);
}

// The same for every attempt at one message, on whichever node, and different for a reminder.
std::string MessageId(const Receiver& receiver, const Alert& alert) {
  const auto told = alert.told.find(receiver.name);
  const std::string first =
      StrCat(IdOf(alert.labels), "-", alert.fired_ms / 1000, "-", receiver.name);
  if (alert.resolved()) return first + "-resolved";
  return told == alert.told.end() ? first : StrCat(first, "-", told->second / 1000);
}

std::string DetailsOf(const Alert& alert) {
  std::string text;
  for (const char* const name : {"summary", "description"}) {
    if (alert.annotations.contains(name)) StrAppend(&text, alert.annotations.at(name), "\n\n");
  }
  StrAppend(&text, "fired: ", TimeOf(alert.fired_ms), "\n");
  if (alert.resolved()) StrAppend(&text, "resolved: ", TimeOf(alert.resolved_ms), "\n");
  for (const auto& [name, value] : alert.labels) StrAppend(&text, name, ": ", value, "\n");
  for (const auto& [name, value] : alert.annotations) {
    if (name != "summary" && name != "description") StrAppend(&text, name, ": ", value, "\n");
  }
  return text;
}

// Empty unless a browser elsewhere can open it.
std::string_view RunbookOf(const Alert& alert) {
  const std::string_view url = ValueOf(alert.annotations, "runbook_url");
  return url.starts_with("http") ? url : std::string_view();
}

ordered_json AlertJson(const Alert& alert, const std::string& open_end) {
  return {{"labels", alert.labels},
          {"annotations", alert.annotations},
          {"startsAt", TimeOf(alert.fired_ms)},
          {"endsAt", alert.resolved() ? TimeOf(alert.resolved_ms) : open_end}};
}

std::string ForAlertmanager(const Receiver& receiver, std::span<const Alert> alerts,
                            int64_t now_ms) {
  ordered_json all = ordered_json::array();
  for (const Alert& alert : alerts)
    all.push_back(AlertJson(alert, TimeOf(now_ms + kRepeatsUntilLapse * receiver.repeat_ms)));
  return Dump(all);
}

// Version 4 of Alertmanager's webhook, with each alert as a group of its own.
std::string ForWebhook(const Receiver& receiver, const Alert& alert) {
  ordered_json one = AlertJson(alert, "0001-01-01T00:00:00Z");
  one["status"] = alert.state();
  one["generatorURL"] = "";
  one["fingerprint"] = IdOf(alert.labels);
  return Dump({{"version", "4"},
               {"groupKey", "{}:" + promql::LabelsText(alert.labels)},
               {"truncatedAlerts", 0},
               {"status", alert.state()},
               {"receiver", receiver.name},
               {"groupLabels", alert.labels},
               {"commonLabels", alert.labels},
               {"commonAnnotations", alert.annotations},
               {"externalURL", receiver.link},
               {"alerts", ordered_json::array({one})}});
}

// The headers of the Standard Webhooks specification.
void Sign(const Receiver& receiver, const Alert& alert, int64_t now_ms,
          Notification* notification) {
  const std::string id = MessageId(receiver, alert), timestamp = StrCat(now_ms / 1000);
  notification->headers.emplace_back("webhook-id", id);
  notification->headers.emplace_back("webhook-timestamp", timestamp);
  if (receiver.secret.empty()) return;
  const std::string signature =
      auth::HmacSha256(receiver.secret, StrCat(id, ".", timestamp, ".", notification->body));
  notification->headers.emplace_back("webhook-signature", "v1," + absl::Base64Escape(signature));
}

// No field is read as Markdown, because labels and annotations may hold any text.
std::string ForSlack(const Receiver& receiver, std::span<const Alert> alerts) {
  const auto escaped = [](std::string_view text) {
    return absl::StrReplaceAll(Absl(text), {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}});
  };
  ordered_json attachments = ordered_json::array();
  for (const Alert& alert : alerts) {
    const char* const firing =
        ValueOf(alert.labels, "severity") == "critical" ? "danger" : "warning";
    attachments.push_back(
        {{"color", alert.resolved() ? "good" : firing},
         {"fallback", escaped(TitleOf(alert))},
         {"title", escaped(TitleOf(alert))},
         {"text", alert.resolved() ? "" : escaped(ValueOf(alert.annotations, "description"))},
         {"footer", escaped(promql::LabelsText(alert.labels))},
         {"callback_id", IdOf(alert.labels)},
         {"mrkdwn_in", ordered_json::array()}});
    const std::string_view link = RunbookOf(alert).empty() ? receiver.link : RunbookOf(alert);
    if (!link.empty()) attachments.back()["title_link"] = link;
  }
  ordered_json message = {{"username", receiver.username}, {"attachments", attachments}};
  if (!receiver.channel.empty()) message["channel"] = receiver.channel;
  return Dump(message);
}

// Version 2 of the Events API.
std::string ForPagerDuty(const Receiver& receiver, const Alert& alert) {
  ordered_json event = {{"routing_key", receiver.secret},
                        {"event_action", alert.resolved() ? "resolve" : "trigger"},
                        {"dedup_key", "quadraft-" + IdOf(alert.labels)}};
  const std::string_view severity = ValueOf(alert.labels, "severity");
  const bool known = severity == "critical" || severity == "warning" || severity == "info";
  event["client"] = "QuadRaft";
  if (!receiver.link.empty()) event["client_url"] = receiver.link;
  // PagerDuty's rules for events from Alertmanager read these four.
  const ordered_json details = {{"firing", alert.resolved() ? "" : DetailsOf(alert)},
                                {"resolved", alert.resolved() ? DetailsOf(alert) : ""},
                                {"num_firing", alert.resolved() ? "0" : "1"},
                                {"num_resolved", alert.resolved() ? "1" : "0"},
                                {"labels", alert.labels},
                                {"annotations", alert.annotations}};
  event["payload"] = {
      {"summary", TitleOf(alert)},
      {"source", ValueOf(alert.labels, alert.labels.contains("instance") ? "instance" : "cluster")},
      {"severity", known ? severity : "error"},
      {"timestamp", TimeOf(alert.fired_ms)},
      {"class", alert.name()},
      {"custom_details", details}};
  if (!RunbookOf(alert).empty())
    event["links"].push_back({{"href", RunbookOf(alert)}, {"text", "Runbook"}});
  return Dump(event);
}

std::string EncodedSubject(std::string_view subject) {
  if (std::all_of(subject.begin(), subject.end(), absl::ascii_isprint)) return std::string(subject);
  std::string words;
  while (!subject.empty()) {
    const std::string_view word = Front(subject, kSubjectWordBytes);
    StrAppend(&words, words.empty() ? "" : "\r\n ", "=?utf-8?b?", absl::Base64Escape(Absl(word)),
              "?=");
    subject.remove_prefix(word.size());
  }
  return words;
}

// Reminders and the resolution answer the first mail, so each alert is one thread.
std::string ForMail(const Receiver& receiver, const Alert& alert, int64_t now_ms) {
  const MailRoute& route = receiver.mail;
  Alert first = alert;
  first.told.clear();
  first.resolved_ms = kNever;
  const auto id_of = [&](const Alert& one) {
    return StrCat("<", MessageId(receiver, one), "@", route.domain(), ">");
  };
  std::string mail;
  const auto header = [&mail](std::string_view name, std::string_view value) {
    StrAppend(&mail, name, ": ", value, "\r\n");
  };
  std::string to;
  for (const std::string& one : route.to) StrAppend(&to, to.empty() ? "" : ",\r\n ", one);
  header("From", StrCat("QuadRaft <", route.from, ">"));
  header("To", to);
  header("Subject", EncodedSubject(TitleOf(alert)));
  header("Date", TimeOf(now_ms, "%a, %d %b %Y %H:%M:%S +0000"));
  header("Message-ID", id_of(alert));
  if (id_of(first) != id_of(alert)) {
    header("In-Reply-To", id_of(first));
    header("References", id_of(first));
  }
  header("Auto-Submitted", "auto-generated");
  header("MIME-Version", "1.0");
  header("Content-Type", "text/plain; charset=utf-8");
  header("Content-Transfer-Encoding", "base64");
  mail += "\r\n";
  const std::string body = absl::StrReplaceAll(DetailsOf(alert), {{"\n", "\r\n"}});
  for (size_t at = 0; at < body.size(); at += kBodyLineBytes)
    StrAppend(&mail, absl::Base64Escape(body.substr(at, kBodyLineBytes)), "\r\n");
  return mail;
}

}  // namespace

std::string TitleOf(const Alert& alert) {
  const std::string_view summary = ValueOf(alert.annotations, "summary");
  const std::string_view about = summary.empty() ? ValueOf(alert.labels, "instance") : summary;
  std::string title =
      StrCat(alert.resolved() ? "[RESOLVED] " : "[FIRING] ", alert.name(), " (",
             ValueOf(alert.labels, "cluster"), ")", about.empty() ? "" : ": ", about);
  std::replace_if(title.begin(), title.end(), absl::ascii_iscntrl, ' ');
  return title.size() <= kTitleBytesMax ? title : StrCat(Front(title, kTitleBytesMax), " ...");
}

size_t AlertsPerNotification(const Receiver& receiver) {
  if (receiver.kind == Receiver::kAlertmanager) return kAlertmanagerAlertsMax;
  return receiver.kind == Receiver::kSlack ? kSlackAlertsMax : 1;
}

Notification NotificationOf(const Receiver& receiver, std::span<const Alert> alerts,
                            int64_t now_ms) {
  const Alert& alert = alerts.front();
  Notification notification{.headers = receiver.headers};
  switch (receiver.kind) {
    case Receiver::kAlertmanager:
      notification.body = ForAlertmanager(receiver, alerts, now_ms);
      break;
    case Receiver::kWebhook:
      notification.body = ForWebhook(receiver, alert);
      Sign(receiver, alert, now_ms, &notification);
      break;
    case Receiver::kMail:
      notification.body = ForMail(receiver, alert, now_ms);
      break;
    case Receiver::kSlack:
      notification.body = ForSlack(receiver, alerts);
      break;
    case Receiver::kPagerDuty:
      notification.body = ForPagerDuty(receiver, alert);
      break;
    case Receiver::kSms:
      notification.body = receiver.body.Expand({.labels = alert.labels,
                                                .value = alert.value,
                                                .external = alert.labels,
                                                .annotations = alert.annotations,
                                                .status = alert.state()});
      break;
  }
  return notification;
}

}  // namespace quadraft::alerts
