#include "node/alerts/smtp.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "node/base/signal.h"
#include "re2/re2.h"

namespace quadraft::alerts {
namespace {

constexpr size_t kReplyBytesMax = 64u << 10;
constexpr size_t kShownBytesMax = 300;

using Connected = StatusOr<std::unique_ptr<Stream>>;

// The length of the first whole reply in `bytes`; zero while it is incomplete.
size_t ReplyLength(std::string_view bytes) {
  for (size_t line = 0, end = 0; (end = bytes.find('\n', line)) != std::string_view::npos;
       line = end + 1) {
    if (end - line < 4 || bytes[line + 3] != '-') return end + 1;
  }
  return 0;
}

std::string OneLine(const std::string& reply) {
  std::string line = reply.substr(0, kShownBytesMax);
  std::replace_if(line.begin(), line.end(), [](char c) { return !absl::ascii_isprint(c); }, ' ');
  absl::RemoveExtraAsciiWhitespace(&line);
  return reply.size() > kShownBytesMax ? line + " ..." : line;
}

class SmtpSession {
 public:
  SmtpSession(Env& env, const MailRoute& route, Duration timeout)
      : env_(env), route_(route), deadline_(env.clock().Now() + timeout), changed_(env) {}

  Task<Status> Send(const std::string& message) {
    const std::string address =
        StrCat(route_.tls == MailRoute::kImplicit ? kTlsScheme : "", route_.server);
    Callback<Connected> connected(
        [&](auto done) { env_.network().Connect(address, std::move(done)); });
    QR_CO_RETURN_IF_ERROR(Use(co_await connected));
    QR_CO_RETURN_IF_ERROR(co_await Hear('2', "the connection"));
    QR_CO_RETURN_IF_ERROR(co_await Greet());
    if (route_.tls == MailRoute::kStartTls) QR_CO_RETURN_IF_ERROR(co_await StartTls());
    if (!route_.user.empty()) QR_CO_RETURN_IF_ERROR(co_await LogIn());
    QR_CO_RETURN_IF_ERROR(co_await Say(StrCat("MAIL FROM:<", route_.from, ">"), '2', "the sender"));
    final_refusal_ = absl::StatusCode::kInvalidArgument;
    QR_CO_RETURN_IF_ERROR(co_await NameRecipients());
    QR_CO_RETURN_IF_ERROR(co_await Say("DATA", '3', "DATA"));
    const std::string stuffed = absl::StrReplaceAll(message, {{"\n.", "\n.."}}) + ".";
    QR_CO_RETURN_IF_ERROR(co_await Say(stuffed, '2', "the mail"));
    stream_->Write("QUIT\r\n");
    stream_->CloseWhenSent();
    co_return OkStatus();
  }

  const std::vector<std::string>& deferred() const { return deferred_; }

 private:
  Status Use(Connected stream) {
    QR_ASSIGN_OR_RETURN(stream_, std::move(stream));
    received_.clear();  // Nothing that came before TLS may count as having come through it.
    stream_->SetHandlers({.on_data =
                              [this](std::string_view bytes) {
                                received_ += bytes;
                                if (received_.size() > kReplyBytesMax) stream_->PauseReading(true);
                                changed_.Notify();
                              },
                          .on_close =
                              [this](const Status&) {
                                closed_ = true;
                                changed_.Notify();
                              },
                          .on_drain = [] {}});
    return OkStatus();
  }

  // `expected` is the first digit of a good reply; `what` names the step in errors.
  Task<Status> Hear(char expected, std::string_view what) {
    reply_.clear();
    while (ReplyLength(received_) == 0) {
      if (closed_) co_return Unavailable(route_.server, " hung up instead of answering ", what);
      if (received_.size() > kReplyBytesMax)
        co_return Unavailable(route_.server, " does not speak SMTP");
      if (env_.clock().Now() >= deadline_)
        co_return Unavailable(route_.server, " did not answer ", what, " in time");
      co_await changed_.After(changed_.count(), deadline_);
    }
    reply_ = received_.substr(0, ReplyLength(received_));
    received_.erase(0, reply_.size());
    if (reply_[0] == expected) co_return OkStatus();
    co_return Status(reply_[0] == '5' ? final_refusal_ : absl::StatusCode::kUnavailable,
                     StrCat(route_.server, " refused ", what, ": ", OneLine(reply_)));
  }

  Task<Status> Say(std::string_view line, char expected, std::string_view what) {
    stream_->Write(StrCat(line, "\r\n"));
    return Hear(expected, what);
  }

  Task<Status> Greet() { return Say("EHLO " + route_.domain(), '2', "EHLO"); }
  // Right after Greet.
  bool Offers(std::string_view pattern) const {
    return RE2::PartialMatch(reply_, StrCat("(?im)^250[ -]", pattern, "\\s"));
  }

  Task<Status> StartTls() {
    if (!Offers("STARTTLS"))
      co_return Unavailable(route_.server,
                            " does not offer STARTTLS; 'tls: none' sends in the clear");
    QR_CO_RETURN_IF_ERROR(co_await Say("STARTTLS", '2', "STARTTLS"));
    Callback<Connected> secured([this](auto done) {
      const auto answer = std::make_shared<Network::ConnectHandler>(std::move(done));
      if (!env_.network().StartTls(std::move(stream_),
                                   [answer](Connected stream) { (*answer)(std::move(stream)); }))
        (*answer)(Unavailable("this network has no TLS"));
    });
    QR_CO_RETURN_IF_ERROR(Use(co_await secured));
    co_return co_await Greet();
  }

  Task<Status> LogIn() {
    constexpr std::string_view kWhat = "the login";
    if (Offers("AUTH.*[ =]PLAIN")) {
      const std::string plain =
          absl::Base64Escape(StrCat('\0', route_.user, '\0', route_.password));
      co_return co_await Say("AUTH PLAIN " + plain, '2', kWhat);
    }
    if (!Offers("AUTH.*[ =]LOGIN"))
      co_return Unavailable(route_.server,
                            " offers no login by PLAIN or LOGIN; XOAUTH2 needs a relay");
    QR_CO_RETURN_IF_ERROR(co_await Say("AUTH LOGIN", '3', kWhat));
    QR_CO_RETURN_IF_ERROR(co_await Say(absl::Base64Escape(route_.user), '3', kWhat));
    co_return co_await Say(absl::Base64Escape(route_.password), '2', kWhat);
  }

  // One address that has gone must not keep the others from hearing.
  Task<Status> NameRecipients() {
    std::vector<Status> refusals;
    for (const std::string& to : route_.to) {
      Status named = co_await Say(StrCat("RCPT TO:<", to, ">"), '2', to);
      if (reply_.empty()) co_return named;
      if (absl::IsUnavailable(named)) deferred_.push_back(to);
      if (!named.ok()) refusals.push_back(std::move(named));
    }
    if (refusals.size() == route_.to.size()) {
      const auto temporary = std::find_if(refusals.begin(), refusals.end(), absl::IsUnavailable);
      co_return temporary == refusals.end() ? refusals.front() : *temporary;
    }
    for (const Status& refusal : refusals)
      env_.Log(LogLevel::kWarning,
               StrCat("a mail goes to its other recipients ",
                      absl::IsUnavailable(refusal) ? "first: " : "only: ", refusal.message()));
    co_return OkStatus();
  }

  Env& env_;
  const MailRoute& route_;
  const MonotonicTime deadline_;
  node::Signal changed_;
  std::string received_;
  std::string reply_;  // The last one, with all its lines.
  bool closed_ = false;
  absl::StatusCode final_refusal_ = absl::StatusCode::kPermissionDenied;  // What 5xx means now.
  std::vector<std::string> deferred_;
  std::unique_ptr<Stream> stream_;
};

}  // namespace

Task<Status> SendMail(Env& env, const MailRoute& route, std::string message, Duration timeout,
                      std::vector<std::string>* deferred) {
  SmtpSession session(env, route, timeout);
  QR_CO_RETURN_IF_ERROR(co_await session.Send(message));
  if (deferred != nullptr) *deferred = session.deferred();
  co_return OkStatus();
}

}  // namespace quadraft::alerts
