#include "node/http/saga_handler.h"

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <map>
#include <utility>
#include <vector>

#include "core/rdf/text.h"
#include "net/http/percent.h"
#include "node/api/responses.h"
#include "node/auth/access.h"
#include "node/base/errors.h"
#include "node/saga/owners.h"
#include "node/saga/pages.h"
#include "node/saga/sagas.h"
#include "node/saga/transitions.h"
#include "sparql/protocol/form.h"

namespace quadraft::node {
namespace {

constexpr uint64_t kSagaWaitSecondsMax = 300;

// The segments of a request's path, without the first, and the parameters of its query.
class SagaUrl {
 public:
  static StatusOr<SagaUrl> Parse(const http::Request& request,
                                 std::initializer_list<std::string_view> known) {
    SagaUrl url;
    for (size_t at = request.path.find('/', 1); at != std::string::npos;) {
      const size_t end = request.path.find('/', at + 1);
      QR_ASSIGN_OR_RETURN(url.segments_.emplace_back(),
                          http::PercentDecode(request.path.substr(at + 1, end - at - 1)));
      at = end;
    }
    QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(request.query));
    std::string expected;
    for (const std::string_view name : known)
      StrAppend(&expected, expected.empty() ? "" : ", ", name);
    for (const auto& [name, value] : fields) {
      if (std::ranges::count(known, name) == 0) {
        return InvalidArgument("found the parameter ", rdf::DescribeText(name), ", expected ",
                               expected.empty() ? "none" : expected);
      }
      if (!url.fields_.emplace(name, value).second)
        return InvalidArgument("the parameter ", name, " is given twice");
    }
    return url;
  }

  const std::string& operator[](size_t segment) const { return segments_[segment]; }
  std::string Text(const std::string& name) const {
    const auto found = fields_.find(name);
    return found == fields_.end() ? std::string() : found->second;
  }
  StatusOr<uint64_t> Number(const std::string& name, uint64_t least, uint64_t most,
                            uint64_t otherwise) const {
    if (!fields_.contains(name)) return otherwise;
    const std::string text = Text(name);
    uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || end != text.data() + text.size() || number < least || number > most)
      return InvalidArgument(name, " is a number from ", least, " to ", most);
    return number;
  }

 private:
  std::vector<std::string> segments_;
  std::map<std::string, std::string> fields_;
};

http::Response SagaResponse(std::string json, bool created = false) {
  json += '\n';
  return TextResponse(created ? 201 : 200, std::move(json), "application/json");
}

http::Response EmptySagaResponse() { return {.status = 204, .headers = {}, .body = {}}; }

std::string SagaJsonFor(Sagas& sagas, const saga::SagaState& state, const saga::User& by) {
  // A token of the owner with a lower role must not see more than that role. The parameters of a
  // trigger's saga come from the dataset, so they need the very rights of the owner.
  Access& access = sagas.context().access;
  const bool own = saga::IsOwner(by, sagas.catalog().OwnerOf(state)) &&
                   (by == nullptr || by->limit == state.owner.limit ||
                    (state.match.empty() && access.Check(by, auth::kReadOrWrite).ok()));
  return saga::SagaJson(state, own || access.CheckReadsAll(by).ok(), sagas.catalog().paused());
}

StatusOr<saga::ListRequest> SagaListRequest(const http::Request& request) {
  QR_ASSIGN_OR_RETURN(const SagaUrl url,
                      SagaUrl::Parse(request, {"name", "state", "after", "limit"}));
  saga::ListRequest list;
  list.name = url.Text("name");
  if (!list.name.empty()) QR_RETURN_IF_ERROR(saga::CheckName("saga", list.name));
  list.after = url.Text("after");
  QR_ASSIGN_OR_RETURN(list.limit, url.Number("limit", 1, saga::kPageMax, saga::kPageDefault));
  const std::string state = url.Text("state");
  if (state == "unfinished") {
    list.phases = {saga::Phase::kRunning, saga::Phase::kUndoing, saga::Phase::kStuck};
  } else if (const std::optional<saga::Phase> phase = saga::PhaseNamed(state)) {
    list.phases = {*phase};
  } else if (!state.empty()) {
    return InvalidArgument("state is one of running, undoing, stuck, done, undone and unfinished");
  }
  return list;
}

StatusOr<SagaUrl> SagaUrlWith(const http::Request& request, std::string_view parameter) {
  return parameter.empty() ? SagaUrl::Parse(request, {}) : SagaUrl::Parse(request, {parameter});
}

}  // namespace

void SagaHandler::ListPage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(&SagaHandler::List, std::move(request), std::move(writer)));
}
void SagaHandler::ResumePage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(&SagaHandler::Resume, std::move(request), std::move(writer)));
}
void SagaHandler::DefinitionPage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(&SagaHandler::Definition, std::move(request), std::move(writer)));
}
void SagaHandler::SagaPage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(&SagaHandler::Saga, std::move(request), std::move(writer)));
}
void SagaHandler::CommandPage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(&SagaHandler::Command, std::move(request), std::move(writer)));
}
void SagaHandler::TriggersPage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(&SagaHandler::Triggers, std::move(request), std::move(writer)));
}
void SagaHandler::TriggerPage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(&SagaHandler::Trigger, std::move(request), std::move(writer)));
}

Task<void> SagaHandler::Serve(Page page, http::Request request, http::ResponseWriter writer) {
  writer.notes().changes = request.method != "GET" && request.method != "HEAD";
  Status fresh = co_await parts_.sagas.catalog().Freshen();
  // This node may have admitted the request before it had heard that logins are required.
  if (fresh.ok() && request.by == nullptr && parts_.sagas.context().access.required())
    fresh = Unavailable("nothing was done: the cluster now requires a login; send one");
  if (fresh.ok()) {
    const Status searched = co_await parts_.sagas.PauseUnrecordedSagas();
    // A request that only reads is still answered while a shard is lost.
    if (writer.notes().changes) fresh = searched;
  }
  if (!fresh.ok()) co_return RespondError(writer, fresh, AcceptOf(request));
  StatusOr<http::Response> response = co_await (this->*page)(request, writer);
  if (!response.ok()) co_return RespondError(writer, response.status(), AcceptOf(request));
  SendResponse(writer, *std::move(response));
}

SagaHandler::Answer SagaHandler::List(const http::Request& request, http::ResponseWriter&) {
  QR_CO_ASSIGN_OR_RETURN(saga::ListRequest list, SagaListRequest(request));
  QR_CO_ASSIGN_OR_RETURN(const saga::Page page,
                         co_await parts_.sagas.commands().List(std::move(list), request.by));
  saga::Catalog& catalog = parts_.sagas.catalog();
  co_return SagaResponse(saga::PageJson(page, catalog.Definitions(), catalog.paused()));
}

SagaHandler::Answer SagaHandler::Resume(const http::Request& request, http::ResponseWriter&) {
  QR_CO_ASSIGN_OR_RETURN(const SagaUrl url, SagaUrlWith(request, "scan"));
  const std::string scan = url.Text("scan");
  if (!request.query.empty() && scan != "true" && scan != "false")
    co_return InvalidArgument("scan is true or false");
  Sagas& sagas = parts_.sagas;
  QR_CO_RETURN_IF_ERROR(co_await sagas.Resume(scan == "true"));
  co_return SagaResponse(saga::TriggersJson(sagas.context(), sagas.catalog(), request.by));
}

SagaHandler::Answer SagaHandler::Definition(const http::Request& request, http::ResponseWriter&) {
  QR_CO_ASSIGN_OR_RETURN(const SagaUrl url, SagaUrlWith(request, ""));
  saga::Catalog& catalog = parts_.sagas.catalog();
  if (request.method == "DELETE") {
    QR_CO_RETURN_IF_ERROR(co_await catalog.Remove(url[0]));
    co_return EmptySagaResponse();
  }
  if (request.method == "PUT") {
    bool created = false;
    QR_CO_ASSIGN_OR_RETURN(const saga::DefinitionVersion defined,
                           co_await catalog.Define(url[0], request.body, &created));
    co_return SagaResponse(saga::DefinitionJson(defined), created);
  }
  QR_CO_ASSIGN_OR_RETURN(const saga::DefinitionVersion defined, catalog.Find(url[0]));
  co_return SagaResponse(saga::DefinitionJson(defined));
}

SagaHandler::Answer SagaHandler::Saga(const http::Request& request, http::ResponseWriter& writer) {
  QR_CO_ASSIGN_OR_RETURN(const SagaUrl url, SagaUrlWith(request, "wait"));
  QR_CO_ASSIGN_OR_RETURN(const uint64_t wait, url.Number("wait", 0, kSagaWaitSecondsMax, 0));
  Sagas& sagas = parts_.sagas;
  const MonotonicTime until = sagas.context().Now() + seconds(wait);
  bool created = false;
  StatusOr<saga::SagaState> state;
  if (request.method == "PUT") {
    state = co_await sagas.commands().Start(url[0], url[1], request.body, request.by, &created);
  } else {
    state = co_await sagas.commands().Show(url[0], url[1], request.by);
  }
  QR_CO_RETURN_IF_ERROR(state.status());
  std::function<bool()> gives_up = [&] { return writer.client_gone() || sagas.stopping(); };
  const saga::SagaState last =
      co_await sagas.commands().Await(*std::move(state), until, std::move(gives_up));
  co_return SagaResponse(SagaJsonFor(sagas, last, request.by), created);
}

SagaHandler::Answer SagaHandler::Command(const http::Request& request, http::ResponseWriter&) {
  const bool skips = request.path.ends_with("/skip");
  QR_CO_ASSIGN_OR_RETURN(const SagaUrl url, SagaUrlWith(request, skips ? "step" : ""));
  // An empty name would skip every stuck step.
  if (!request.query.empty()) QR_CO_RETURN_IF_ERROR(saga::CheckName("step", url.Text("step")));
  saga::Commands::Edit edit = [&](saga::SagaState* state) {
    if (skips) return saga::SkipUndos(url.Text("step"), state);
    if (url[2] == "retry") return saga::RetryUndos(state);
    return saga::CancelSaga(
        request.by == nullptr ? "it was cancelled" : StrCat(request.by->name, " cancelled it"),
        state);
  };
  QR_CO_ASSIGN_OR_RETURN(
      const saga::SagaState state,
      co_await parts_.sagas.commands().Change(url[0], url[1], request.by, std::move(edit)));
  co_return SagaResponse(SagaJsonFor(parts_.sagas, state, request.by));
}

SagaHandler::Answer SagaHandler::Triggers(const http::Request& request, http::ResponseWriter&) {
  QR_CO_RETURN_IF_ERROR(SagaUrlWith(request, "").status());
  Sagas& sagas = parts_.sagas;
  co_return SagaResponse(saga::TriggersJson(sagas.context(), sagas.catalog(), request.by));
}

SagaHandler::Answer SagaHandler::Trigger(const http::Request& request, http::ResponseWriter&) {
  QR_CO_ASSIGN_OR_RETURN(const SagaUrl url, SagaUrlWith(request, ""));
  Sagas& sagas = parts_.sagas;
  if (request.method == "DELETE") {
    QR_CO_RETURN_IF_ERROR(co_await sagas.triggers().Drop(url[0], request.by));
    co_return EmptySagaResponse();
  }
  QR_CO_ASSIGN_OR_RETURN(const bool created,
                         co_await sagas.triggers().Create(url[0], request.body, request.by));
  QR_CO_ASSIGN_OR_RETURN(const saga::TriggerRecord trigger, sagas.catalog().FindTrigger(url[0]));
  co_return SagaResponse(saga::TriggerJson(trigger, sagas.context(), sagas.catalog()), created);
}

}  // namespace quadraft::node
