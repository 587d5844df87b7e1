#include "node/alerts/config.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/alerts/yaml.h"
#include "core/promql/parser.h"
#include "net/http/post.h"
#include "re2/re2.h"

namespace quadraft::alerts {
namespace {

// In the order of Receiver::Kind.
constexpr std::string_view kKinds[] = {"alertmanager", "webhook",   "mail",
                                       "slack",        "pagerduty", "sms"};

constexpr int64_t kRepeatMs = int64_t{4} * 3'600'000;
// Alertmanager lets an alert lapse unless it hears of it again and again.
constexpr int64_t kAlertmanagerRepeatMs = 60'000;
constexpr std::string_view kAlertmanagerPath = "/api/v2/alerts";
constexpr char kPagerDutyUrl[] = "https://events.pagerduty.com/v2/enqueue";
constexpr std::string_view kEncodedSecret = "whsec_";  // Standard Webhooks: base64 follows.

std::vector<std::string_view> KeysOf(Receiver::Kind kind) {
  std::vector<std::string_view> keys = {"name", "kind", "match", "user", "password"};
  const auto add = [&keys](bool wanted, std::initializer_list<std::string_view> more) {
    if (wanted) keys.insert(keys.end(), more);
  };
  add(kind != Receiver::kAlertmanager, {"repeat", "send_resolved"});
  add(kind != Receiver::kMail, {"url", "headers"});
  add(kind == Receiver::kMail, {"server", "tls", "from", "to"});
  add(kind == Receiver::kWebhook, {"secret"});
  add(kind == Receiver::kPagerDuty, {"routing_key"});
  add(kind == Receiver::kSms, {"body"});
  add(kind == Receiver::kSlack, {"channel", "username"});
  add(kind == Receiver::kSlack || kind == Receiver::kPagerDuty || kind == Receiver::kWebhook,
      {"link"});
  return keys;
}

// The place of the value among `choices`; the first when it is absent.
StatusOr<size_t> ChoiceOf(const Yaml& value, std::span<const std::string_view> choices) {
  if (value.absent()) return 0;
  std::string names;
  for (size_t i = 0; i < choices.size(); ++i) {
    if (choices[i] == value.text) return i;
    StrAppend(&names, i == 0 ? "" : ", ", choices[i]);
  }
  return value.Error(StrCat("expected one of ", names));
}

StatusOr<std::string> AddressOf(const Yaml& value) {
  static const LazyRE2 kAddress = {R"([\w.!#$%&'*+/=?^`{|}~-]{1,64}@[\w.-]{1,255})"};
  if (!RE2::FullMatch(value.text, *kAddress))
    return value.Error("expected a bare address such as ops@example.org; several go into a list");
  return value.text;
}

Status ReadLogin(const Yaml& entry, std::string* user, std::string* password) {
  if (entry["user"].absent() && entry["password"].absent()) return OkStatus();
  QR_ASSIGN_OR_RETURN(*user, entry.Required("user"));
  QR_ASSIGN_OR_RETURN(*password, entry.Required("password"));
  return OkStatus();
}

Status ReadMail(const Yaml& entry, MailRoute* mail) {
  static const LazyRE2 kServer = {R"(([\w.-]+|\[[\w:.]+\]):\d{1,5})"};
  constexpr std::string_view kTls[] = {"starttls", "implicit", "none"};
  QR_ASSIGN_OR_RETURN(mail->server, entry.Required("server"));
  if (!RE2::FullMatch(mail->server, *kServer))
    return entry["server"].Error("expected HOST:PORT, such as smtp.example.org:587");
  QR_ASSIGN_OR_RETURN(const size_t tls, ChoiceOf(entry["tls"], kTls));
  mail->tls = static_cast<MailRoute::Tls>(tls);
  if (entry["tls"].absent() && mail->server.ends_with(":465")) mail->tls = MailRoute::kImplicit;
  QR_RETURN_IF_ERROR(ReadLogin(entry, &mail->user, &mail->password));
  if (!mail->user.empty() && mail->tls == MailRoute::kNone)
    return entry["tls"].Error("a password is sent only through TLS");
  QR_RETURN_IF_ERROR(entry.Required("from").status());
  QR_ASSIGN_OR_RETURN(mail->from, AddressOf(entry["from"]));
  const Yaml& to = entry["to"];
  for (const Yaml& one :
       to.kind == Yaml::Kind::kText ? std::span(&to, 1) : std::span(to.children)) {
    QR_ASSIGN_OR_RETURN(mail->to.emplace_back(), AddressOf(one));
  }
  return mail->to.empty() ? entry.Error("'to' is missing") : OkStatus();
}

Status ReadHttp(const Yaml& entry, Receiver* receiver) {
  static const LazyRE2 kUrl = {"https?://[!-~]+"};
  const bool standard = receiver->kind == Receiver::kPagerDuty && entry["url"].absent();
  QR_ASSIGN_OR_RETURN(const std::string url,
                      standard ? StatusOr<std::string>(kPagerDutyUrl) : entry.Required("url"));
  const StatusOr<http::Url> parsed = http::ParseUrl(url);
  if (!parsed.ok() || !RE2::FullMatch(url, *kUrl))
    return entry["url"].Error(
        "expected http:// or https://, a host and a path, without spaces; a login goes into 'user' "
        "and 'password'");
  receiver->url = *parsed;
  std::string user, password;
  QR_RETURN_IF_ERROR(ReadLogin(entry, &user, &password));
  if (!user.empty())
    receiver->headers.emplace_back("authorization",
                                   "Basic " + absl::Base64Escape(StrCat(user, ":", password)));
  QR_ASSIGN_OR_RETURN(const auto headers, entry["headers"].Map());
  for (const Yaml& header : headers) {
    QR_ASSIGN_OR_RETURN(const std::string value, header.Text());
    if (const Status added = http::AddHeader(header.key, value, &receiver->headers); !added.ok())
      return header.Error(Message(added));
  }
  return OkStatus();
}

Status ReadOfKind(const Yaml& entry, Receiver* receiver) {
  if (receiver->kind == Receiver::kMail) return ReadMail(entry, &receiver->mail);
  QR_RETURN_IF_ERROR(ReadHttp(entry, receiver));
  QR_ASSIGN_OR_RETURN(receiver->link, entry["link"].Text());
  if (!receiver->link.empty() && !receiver->link.starts_with("http://") &&
      !receiver->link.starts_with("https://")) {
    return entry["link"].Error("expected a URL that begins with http:// or https://");
  }
  if (receiver->kind == Receiver::kSlack) {
    QR_ASSIGN_OR_RETURN(receiver->channel, entry["channel"].Text());
    QR_ASSIGN_OR_RETURN(const std::string username, entry["username"].Text());
    if (!username.empty()) receiver->username = username;
  } else if (receiver->kind == Receiver::kAlertmanager) {
    receiver->repeat_ms = kAlertmanagerRepeatMs;
    std::string& path = receiver->url.path;
    if (path.ends_with('/')) path.pop_back();
    if (!path.ends_with(kAlertmanagerPath)) path += kAlertmanagerPath;
  } else if (receiver->kind == Receiver::kWebhook) {
    QR_ASSIGN_OR_RETURN(const std::string secret, entry["secret"].Text());
    receiver->secret = secret;
    if (secret.starts_with(kEncodedSecret) &&
        !absl::Base64Unescape(secret.substr(kEncodedSecret.size()), &receiver->secret))
      return entry["secret"].Error("expected base64 behind whsec_");
  } else if (receiver->kind == Receiver::kPagerDuty) {
    QR_ASSIGN_OR_RETURN(receiver->secret, entry.Required("routing_key"));
  } else if (receiver->kind == Receiver::kSms) {
    QR_ASSIGN_OR_RETURN(const std::string body, entry.Required("body"));
    QR_ASSIGN_OR_RETURN(receiver->body, entry["body"].Placed(Template::Parse(body)));
  }
  return OkStatus();
}

StatusOr<Receiver> ReadReceiver(const Yaml& entry) {
  static const LazyRE2 kName = {R"([\w-]{1,64})"};
  constexpr std::string_view kSwitch[] = {"true", "false"};
  Receiver receiver;
  QR_ASSIGN_OR_RETURN(receiver.name, entry.Required("name"));
  if (!RE2::FullMatch(receiver.name, *kName))
    return entry["name"].Error("expected up to 64 letters, digits, '-' and '_'");
  QR_RETURN_IF_ERROR(entry.Required("kind").status());
  QR_ASSIGN_OR_RETURN(const size_t kind, ChoiceOf(entry["kind"], kKinds));
  receiver.kind = static_cast<Receiver::Kind>(kind);
  QR_RETURN_IF_ERROR(entry.CheckKeys(KeysOf(receiver.kind)));
  QR_ASSIGN_OR_RETURN(const std::string match, entry["match"].Text());
  QR_ASSIGN_OR_RETURN(receiver.match,
                      entry["match"].Placed(promql::ParseMatchers(match.empty() ? "{}" : match)));
  QR_ASSIGN_OR_RETURN(receiver.repeat_ms, entry["repeat"].DurationMs(kRepeatMs));
  if (receiver.repeat_ms != 0 && receiver.repeat_ms < 60'000)
    return entry["repeat"].Error("expected 1m or more, or 0 for no reminders");
  QR_ASSIGN_OR_RETURN(const size_t send_resolved, ChoiceOf(entry["send_resolved"], kSwitch));
  receiver.send_resolved = send_resolved == 0;
  QR_RETURN_IF_ERROR(ReadOfKind(entry, &receiver));
  return receiver;
}

}  // namespace

std::string_view Receiver::kind_name() const { return kKinds[kind]; }

bool Config::Reads(std::string_view metric) const {
  return needs.contains(metric) || std::ranges::any_of(checks, [metric](const HealthCheck& check) {
           return check.rule && check.rule->needs.contains(metric);
         });
}

Status Config::AddRules(std::string_view text) {
  QR_ASSIGN_OR_RETURN(std::vector<Rule> more, ParseRules(text));
  if (rules.size() + more.size() > kRulesMax)
    return InvalidArgument("a node evaluates at most ", kRulesMax, " rules");
  for (Rule& rule : more) {
    promql::AddNeeds(rule.expr, &needs);
    rules.push_back(std::move(rule));
  }
  rules_summary += Fingerprint(text).ToHex();
  return OkStatus();
}

Status Config::SetReceivers(std::string_view text) {
  QR_ASSIGN_OR_RETURN(const Yaml file, Yaml::Parse(text));
  QR_RETURN_IF_ERROR(file.CheckKeys({"receivers"}));
  if (file["receivers"].absent())
    return file.Error("'receivers' is missing; 'receivers: []' turns notifications off");
  QR_ASSIGN_OR_RETURN(const auto entries, file["receivers"].List());
  receivers.clear();
  receivers_summary.clear();
  receivers_file = Fingerprint(text);
  for (const Yaml& entry : entries) {
    QR_ASSIGN_OR_RETURN(Receiver receiver, ReadReceiver(entry));
    if (FindReceiver(receiver.name) != nullptr)
      return entry["name"].Error("another receiver has this name");
    if (receivers.size() == kReceiversMax)
      return entry.Error(StrCat("a node has at most ", kReceiversMax, " receivers"));
    StrAppend(&receivers_summary, receiver.name, " ", receiver.kind_name(), " ",
              entry["match"].text, "\n");
    receivers.push_back(std::move(receiver));
  }
  return OkStatus();
}

const Receiver* Config::FindReceiver(std::string_view name) const {
  const auto found = std::find_if(receivers.begin(), receivers.end(),
                                  [&](const Receiver& one) { return one.name == name; });
  return found == receivers.end() ? nullptr : &*found;
}

}  // namespace quadraft::alerts
