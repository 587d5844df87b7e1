#include "node/feed/consumer.h"

#include <utility>

#include "core/auth/account.h"
#include "core/auth/limits.h"
#include "net/http/event_stream.h"
#include "node/base/json_text.h"
#include "node/cluster/draining.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {

Hash128 AccountsDigest(const txn::RecordTable& records) {
  Hash128 digest;
  for (const std::string_view folder :
       {auth::kUserRecords, auth::kGroupRecords, auth::kTokenRecords, auth::kRoleRecords,
        auth::kLoginRecords, kSettingRecords}) {
    digest.Add(records.SummaryOf(folder).digest);
  }
  return digest;
}

Consumer::Consumer(Context context, PrincipalPtr by, http::ResponseWriter writer)
    : context_(context),
      parts_(context.parts),
      by_(std::move(by)),
      writer_(std::move(writer)),
      wakeup_(std::make_shared<Wakeup>(parts_.env)),
      began_on_draining_node_(parts_.draining.on()),
      began_at_(parts_.Now()),
      login_checked_at_(began_at_),
      accounts_checked_(AccountsDigest(parts_.records())) {
  writer_.OnClientGone([wakeup = wakeup_] { wakeup->Wake(); });
}

Task<void> Consumer::Serve() {
  const Status status = co_await Run();
  if (broken_) co_return;
  // A client that has stopped reading would keep the node from stopping, and it can resume
  // elsewhere.
  if (!status.ok() && !interrupted_.ok() && writer_.unsent_bytes() > 0) {
    writer_.notes().reason = Message(status);
    co_return writer_.Abort(Message(status));
  }
  if (!status.ok()) co_return End(status);
  writer_.Finish().IgnoreError();
}

void Consumer::Interrupt(const Status& why) {
  interrupted_.Update(why);
  wakeup_->Wake();
}

void Consumer::ForgetErased(Timestamp through) {
  if (broken_ || writer_.unsent_bytes() == 0 || unsent_from_ >= through) return;
  const Status why = Unavailable("the client had not taken data that has been erased");
  broken_ = true;
  writer_.notes().reason = Message(why);
  writer_.Abort(Message(why));
  Interrupt(why);
}

Status Consumer::CheckInterrupted() const {
  QR_RETURN_IF_ERROR(interrupted_);
  return writer_.client_gone() ? Cancelled("the client has gone") : OkStatus();
}

void Consumer::Subscribe(std::vector<txn::ReadPattern> patterns) {
  patterns = PresentScope().Stored(std::move(patterns));
  subscription_ =
      std::make_unique<Rounds::Subscription>(context_.rounds, std::move(patterns), wakeup_);
}

Task<Status> Consumer::AwaitClient() {
  if (writer_.unsent_bytes() > kStreamBufferBytes) {
    const auto writable = std::make_shared<bool>(false);
    writer_.WhenWritable([writable, wakeup = wakeup_](const Status&) {
      *writable = true;
      wakeup->Wake();
    });
    while (!*writable && CheckInterrupted().ok()) co_await wakeup_->Until(MonotonicTime::max());
  }
  co_return CheckInterrupted();
}

Task<StatusOr<RoundPtr>> Consumer::NextRound(MonotonicTime deadline) {
  QR_CO_RETURN_IF_ERROR(co_await AwaitClient());
  while (true) {
    QR_CO_RETURN_IF_ERROR(CheckInterrupted());
    // A client that has come back to a draining node has no other choice, and may stay.
    if (parts_.draining.on() && !began_on_draining_node_)
      co_return Unavailable("this node is being drained; reconnect to another node");
    if (RoundPtr round = subscription_->TakeRound()) {
      QR_CO_RETURN_IF_ERROR(round->status);
      co_return round;
    }
    if (parts_.Now() >= deadline) co_return RoundPtr();
    co_await wakeup_->Until(deadline);
  }
}

Task<Status> Consumer::CheckLogin() {
  QR_CO_RETURN_IF_ERROR(RequestScope::Of(parts_.access, by_).status());
  if (by_ == nullptr || by_->proof == auth::kOpenAccessProof) {
    if (!parts_.access.required()) co_return OkStatus();
    co_return absl::UnauthenticatedError("this request needs a login");
  }
  const http::Request* const request = writer_.event_stream_request();
  if (request == nullptr) co_return OkStatus();
  const MonotonicTime now = parts_.Now();
  if (by_->proof == "kerberos") {
    if (now - began_at_ < kTicketStreamLife) co_return OkStatus();
    co_return Unavailable("this stream needs a new Kerberos ticket; reconnect");
  }
  const Hash128 accounts = AccountsDigest(parts_.records());
  if (accounts == accounts_checked_ && now - login_checked_at_ < kLoginCheckInterval)
    co_return OkStatus();
  accounts_checked_ = accounts;
  login_checked_at_ = now;
  http::Request again = *request;
  // The request may have named its dataset by its path.
  std::erase_if(again.headers, [](const auto& one) { return one.first == auth::kDatasetHeader; });
  if (!by_->dataset.empty()) again.headers.emplace_back(auth::kDatasetHeader, by_->dataset);
  co_return co_await context_.check_login(std::move(again));
}

Access::RightsPtr Consumer::PresentRights() const {
  return by_ == nullptr ? nullptr : parts_.access.RightsOf(*by_);
}

void Consumer::Begin(http::Headers headers) {
  begun_ = true;
  writer_.StartStream(200, std::move(headers)).IgnoreError();
}

void Consumer::BeginEventStream() {
  // The second header keeps nginx from collecting events in its buffer.
  Begin({{"content-type", std::string(http::kEventStreamType)}, {"x-accel-buffering", "no"}});
  // node-eventsource keeps the lines of an unfinished event when it reconnects, and delivers them
  // at the next empty line. The type keeps it from taking them for a change. Other clients see no
  // event.
  Send(StrCat("retry: ", kReconnectDelay / milliseconds(1), "\nevent: discarded\n\n"), Timestamp());
}

void Consumer::Send(std::string bytes, Timestamp oldest) {
  if (broken_ || bytes.empty()) return;
  if (writer_.unsent_bytes() == 0) unsent_from_ = oldest;
  writer_.Write(std::move(bytes)).IgnoreError();
}

void Consumer::EndWithEvent(std::string_view type, const Status& why, std::string_view more) {
  if (!begun_) BeginEventStream();
  const Json data = {{"status", sparql::HttpStatusFor(why)}, {"reason", Message(why)}};
  std::string text;
  http::AppendEvent(&text, type, JsonText(data));
  text += more;
  writer_.notes().reason = Message(why);
  writer_.Write(std::move(text)).IgnoreError();
  writer_.Finish().IgnoreError();
}

}  // namespace quadraft::node
