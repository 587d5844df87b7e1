// Serves and describes /sagas and /triggers.
#include <utility>

#include "node/api/call.h"
#include "node/auth/access.h"
#include "node/saga/owners.h"
#include "node/saga/pages.h"
#include "node/saga/sagas.h"
#include "node/saga/transitions.h"
#include "node/shard/shards.h"

namespace quadraft::node {
namespace {

constexpr uint64_t kSagaWaitSecondsMax = 300;
// An earlier program would take the records of a further dataset for those of `ds`.
constexpr uint32_t kFormatsWithSagasInDatasets = 17;

HttpAnswer WithFreshSagas(const Call& call, OperationFunction function) {
  Sagas& sagas = call.Get<Sagas>();
  QR_CO_RETURN_IF_ERROR(co_await sagas.catalog().Freshen());
  // This node may have admitted the request before it had heard that logins are required.
  if (!saga::HasLogin(call.by()) && call.node.access.required())
    co_return Unavailable("nothing was done: the cluster now requires a login; send one");
  if (call.notes().changes && !call.dataset().empty()) {
    QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(call.node.system.formats(),
                                                  "sagas in other datasets than ds",
                                                  kFormatsWithSagasInDatasets));
  }
  const Status searched = co_await sagas.PauseUnrecordedSagas();
  // A request that only reads is still answered while a shard is lost.
  if (call.notes().changes) QR_CO_RETURN_IF_ERROR(searched);
  co_return co_await function(call);
}

HttpAnswer GetSagas(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, call.DatasetId());
  saga::ListRequest list{.name = call.Text("name"),
                         .after = call.Text("after"),
                         .limit = call.Number("limit", saga::kPageDefault)};
  if (!list.name.empty()) QR_CO_RETURN_IF_ERROR(saga::CheckName("saga", list.name));
  const std::string state = call.Text("state");
  if (state == "unfinished") {
    list.phases = {saga::Phase::kRunning, saga::Phase::kUndoing, saga::Phase::kStuck};
  } else if (const std::optional<saga::Phase> phase = saga::PhaseNamed(state)) {
    list.phases = {*phase};
  } else if (!state.empty()) {
    co_return InvalidArgument(
        "state is one of running, undoing, stuck, done, undone and unfinished");
  }
  Sagas& sagas = call.Get<Sagas>();
  QR_CO_ASSIGN_OR_RETURN(const saga::Page page, co_await sagas.commands().List(list, call.by()));
  saga::Catalog& catalog = sagas.catalog();
  co_return JsonTextResponse(saga::PageJson(page, catalog.Definitions(dataset), catalog.paused()));
}

HttpAnswer GetSagaDefinition(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, call.DatasetId());
  QR_CO_ASSIGN_OR_RETURN(const auto defined,
                         call.Get<Sagas>().catalog().Find(dataset, call.segment()));
  co_return JsonTextResponse(saga::DefinitionJson(defined));
}

HttpAnswer PutSagaDefinition(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, call.DatasetId());
  saga::Catalog& catalog = call.Get<Sagas>().catalog();
  bool created = false;
  QR_CO_ASSIGN_OR_RETURN(const auto defined, co_await catalog.Define(dataset, call.segment(),
                                                                     call.request.body, &created));
  co_return JsonTextResponse(saga::DefinitionJson(defined), created ? 201 : 200);
}

HttpAnswer DeleteSagaDefinition(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, call.DatasetId());
  co_return NoContent(co_await call.Get<Sagas>().catalog().Remove(dataset, call.segment()));
}

// Answers with the saga that `command` returns, after the request's `wait`.
HttpAnswer AnswerWithSaga(const Call& call, Task<StatusOr<saga::SagaState>> command) {
  Sagas& sagas = call.Get<Sagas>();
  const MonotonicTime until = call.Now() + seconds(call.Number("wait"));
  QR_CO_ASSIGN_OR_RETURN(saga::SagaState state, co_await std::move(command));
  const std::function<bool()> gives_up = [&] { return call.gone()() || sagas.stopping(); };
  state = co_await sagas.commands().Await(std::move(state), until, gives_up);
  // A token of the owner with a lower role must not see more than that role. The parameters of a
  // trigger's saga come from the dataset, so they need the very rights of the owner.
  const bool own = saga::IsOwner(call.by(), sagas.catalog().OwnerOf(state)) &&
                   (!saga::HasLogin(call.by()) || call.by()->limit == state.owner.limit ||
                    (state.match.empty() && call.Check(auth::kReadOrWrite).ok()));
  co_return JsonTextResponse(
      saga::SagaJson(state, own || call.MayReadAll(), sagas.catalog().paused()));
}

HttpAnswer GetSaga(const Call& call) {
  saga::Commands& commands = call.Get<Sagas>().commands();
  return AnswerWithSaga(call, commands.Show(call.segment(), call.segment(1), call.by()));
}

HttpAnswer PutSaga(const Call& call) {
  bool created = false;
  auto start = call.Get<Sagas>().commands().Start(call.segment(), call.segment(1),
                                                  call.request.body, call.by(), &created);
  QR_CO_ASSIGN_OR_RETURN(http::Response response, co_await AnswerWithSaga(call, std::move(start)));
  if (created) response.status = 201;
  co_return response;
}

HttpAnswer EditSaga(const Call& call, const saga::Commands::Edit& edit) {
  saga::Commands& commands = call.Get<Sagas>().commands();
  return AnswerWithSaga(call, commands.Change(call.segment(), call.segment(1), call.by(), edit));
}

HttpAnswer PostSagaCancel(const Call& call) {
  const std::string reason =
      !saga::HasLogin(call.by()) ? "it was cancelled" : StrCat(call.by()->name, " cancelled it");
  return EditSaga(call, std::bind_front(saga::CancelSaga, reason));
}

HttpAnswer PostSagaRetry(const Call& call) { return EditSaga(call, saga::RetryUndos); }

HttpAnswer PostSagaSkip(const Call& call) {
  const std::string step = call.Text("step");
  // An empty name would skip every stuck step.
  if (!call.request.query.empty()) QR_CO_RETURN_IF_ERROR(saga::CheckName("step", step));
  const saga::Commands::Edit skip = std::bind_front(saga::SkipUndos, step);
  co_return co_await EditSaga(call, skip);
}

HttpAnswer GetTriggers(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, call.DatasetId());
  Sagas& sagas = call.Get<Sagas>();
  co_return JsonTextResponse(
      saga::TriggersJson(sagas.context(), sagas.catalog(), call.by(), dataset));
}

HttpAnswer PostSagasResume(const Call& call) {
  QR_CO_RETURN_IF_ERROR(co_await call.Get<Sagas>().Resume(call.Flag("scan")));
  co_return co_await GetTriggers(call);
}

HttpAnswer PutTrigger(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, call.DatasetId());
  Sagas& sagas = call.Get<Sagas>();
  const std::string& name = call.segment();
  QR_CO_ASSIGN_OR_RETURN(const bool created,
                         co_await sagas.triggers().Create(name, call.request.body, call.by()));
  QR_CO_ASSIGN_OR_RETURN(const auto trigger, sagas.catalog().FindTrigger(dataset, name));
  co_return JsonTextResponse(saga::TriggerJson(trigger, sagas.context(), sagas.catalog()),
                             created ? 201 : 200);
}

HttpAnswer DeleteTrigger(const Call& call) {
  co_return NoContent(co_await call.Get<Sagas>().triggers().Drop(call.segment(), call.by()));
}

constexpr ParameterRules kSagaRules = {.unknown = "found the parameter {quoted}, expected {known}",
                                       .repeated = "the parameter {name} is given twice",
                                       .flag = "{name} is true or false",
                                       .choice = {},
                                       .number = "{name} is a number from {least} to {most}",
                                       .too_large = "{name} is a number from {least} to {most}",
                                       .strict = true};

// The operations check the rights that depend on who owns a saga or a trigger.
// clang-format off
constexpr Path kSagaPaths[] = {
    Spec("/sagas", auth::kSee,
         "Lists the definitions, and a page of the caller's sagas. An operator sees all sagas.",
         {OnGet(GetSagas).With("name.saga state.saga after.saga limit.saga")
              .Returns("SagaList 400 412")}),
    Spec("/sagas/resume", auth::kOperate,
         "Lets sagas and triggers go on after a restore or a recovery.",
         {OnPost(PostSagasResume).With("scan.saga").Returns("Triggers 400 @commit")
              .Audited(kAuditAsChange)}).In(DatasetScope::kCluster),
    Spec("/sagas/NAME", auth::kWriteData, auth::kAdmin, "Keeps the definition of a saga.",
         {OnGet(GetSagaDefinition, "Returns the present version of a definition.")
              .Returns("SagaDefinition 400 404 412"),
          OnPut(PutSagaDefinition, "Defines a saga, or stores the next version of its definition.")
              .Takes("SagaSteps").Returns("SagaDefinition SagaDefined 400 @commit")
              .Audited(kAuditAsChange),
          OnDelete(DeleteSagaDefinition,
                   "Deletes a definition. Sagas that have started keep theirs.")
              .Returns("Done 400 404 @commit").Audited(kAuditAsChange)}),
    Spec("/sagas/NAME/ID", auth::kSee, auth::kWriteData, "Starts and shows one saga.",
         {OnGet(GetSaga, "Shows each step of a saga to its owner or an operator.")
              .With("wait.saga").Returns("Saga 400 404 412"),
          OnPut(PutSaga, "Starts a saga once, however often the request is repeated.")
              .With("wait.saga").Takes("SagaParameters")
              .Returns("Saga SagaStarted 400 404 @commit").Audited(kAuditAsChange)}),
    Spec("/sagas/NAME/ID/cancel", auth::kSee,
         "Stops a saga and undoes its steps. Its owner or an operator may ask.",
         {OnPost(PostSagaCancel).Returns("Saga 400 404 @commit").Audited(kAuditAsChange)}),
    Spec("/sagas/NAME/ID/retry", auth::kSee,
         "Repeats the undos of a stuck saga now. Its owner or an operator may ask.",
         {OnPost(PostSagaRetry).Returns("Saga 400 404 @commit").Audited(kAuditAsChange)}),
    Spec("/sagas/NAME/ID/skip", auth::kOperate, "Gives up the undos on which a saga is stuck.",
         {OnPost(PostSagaSkip).With("step.saga").Returns("Saga 400 404 @commit")
              .Audited(kAuditAsChange)}),
    Spec("/triggers", auth::kSee, "Lists the caller's triggers. An operator sees all triggers.",
         {OnGet(GetTriggers).Returns("Triggers 400 412")}),
    Spec("/triggers/NAME", auth::kWriteData, "Creates and drops a trigger.",
         {OnPut(PutTrigger,
                "Creates a trigger, which starts a saga for each matching insert. The caller must "
                "be able to read and to write.").Takes("NewTrigger")
              .Returns("Trigger TriggerCreated 400 404 @commit").Audited(kAuditAsChange),
          OnDelete(DeleteTrigger, "Drops a trigger. Its owner or an operator may ask.")
              .Returns("Done 400 404 @commit").Audited(kAuditAsChange)}),
};
// clang-format on

constexpr openapi::Parameter kSagaParameters[] = {
    {"name.saga", "query", "string", "Lists only the sagas of this definition."},
    {"state.saga", "query", "'running'|'undoing'|'stuck'|'done'|'undone'|'unfinished'",
     "Lists only the sagas in this state. `unfinished` stands for the first three."},
    {"after.saga", "query", "string", "The member `next` of the previous page."},
    {"limit.saga", "query", "integer", "The most sagas to list, up to 1000. The default is 100.",
     false, 1, saga::kPageMax},
    {"wait.saga", "query", "integer",
     "How many seconds to wait for the saga to end or to get stuck, up to 300.", false, 0,
     kSagaWaitSecondsMax},
    {"step.saga", "query", "string", "The step to skip. The default is every stuck step."},
    {"scan.saga", "query", "boolean",
     "Lets each trigger that has missed inserts start a saga for every present match that has "
     "none."},
};

constexpr openapi::RequestBody kSagaBodies[] = {
    {"SagaSteps", "The body is the definition.", "application/json=SagaSteps"},
    {"SagaParameters",
     "The body has the parameters. A string that begins with `<`, `\"` or `_:` is a term as in "
     "N-Triples, and any other string is a plain literal.",
     "application/json=any{}"},
    {"NewTrigger", "The body names a saga and a pattern.", "application/json=NewTrigger"},
};

constexpr openapi::Response kSagaResponses[] = {
    {"SagaList", 200, "The body is one page of the list.", "application/json=SagaList"},
    {"SagaDefinition", 200, "The body is the present version.", "application/json=SagaDefinition"},
    {"SagaDefined", 201, "The name had no definition before.", "application/json=SagaDefinition"},
    {"Saga", 200, "The body is the state of the saga.", "application/json=Saga"},
    {"SagaStarted", 201, "This request has started the saga.", "application/json=Saga"},
    {"Triggers", 200, "The body lists the triggers.", "application/json=Triggers"},
    {"Trigger", 200, "The same trigger exists already.", "application/json=Trigger"},
    {"TriggerCreated", 201, "The trigger has been created.", "application/json=Trigger"},
};

constexpr openapi::Schema kSagaSchemas[] = {
    {"SagaSteps", "The definition of a saga.", "steps:SagaStep[]"},
    {"SagaStep",
     "A step. It begins when the steps in `after` are done, and fails if the ASK query `require` "
     "is false. `timeout` is in seconds.",
     "name:string after?:string[] require?:string do:SagaAction undo?:SagaAction timeout?:integer"},
    {"SagaAction", "Either a SPARQL update, or the URL to which the parameters are posted.",
     "update?:string post?:string"},
    {"SagaDefinition", "One version of a definition. A list leaves out `definition`.",
     "name:string version:integer definition?:SagaSteps"},
    {"Saga",
     "The state of a saga. A list leaves out `parameters` and `steps`. An operator who may not "
     "read every graph sees neither the parameters nor the errors of another user's saga.",
     "name:string id:string version:integer state:'running'|'undoing'|'stuck'|'done'|'undone' "
     "reason?:string user?:string started:string changed:string erased?:boolean paused?:boolean "
     "parameters?:any{} steps?:SagaStepState[]"},
    {"SagaStepState", "The state of a step. `key` is the Idempotency-Key of its call.",
     "name:string state:'waiting'|'calling'|'done'|'failed'|'unknown'|'stuck'|'undone'|'skipped' "
     "key?:string undo_failures?:integer error?:string"},
    {"SagaList",
     "The definitions and a page of sagas. The last page has no `next`. During a pause, an "
     "operator also sees which other datasets have unfinished sagas or triggers.",
     "paused:boolean definitions:SagaDefinition[] sagas:Saga[] next?:string "
     "other_datasets?:string[]"},
    {"NewTrigger",
     "A trigger. The parts of its pattern are terms as in N-Triples, and `graph` may be `default`.",
     "saga:string subject?:string predicate?:string object?:string graph?:string"},
    {"Trigger", "A trigger. `gap` says that it has missed inserts, and has not scanned since.",
     "name:string saga:string subject?:string predicate?:string object?:string graph?:string "
     "user?:string state:'active'|'scanning'|'waiting'|'lost' problem?:string gap:boolean "
     "held_from:integer"},
    {"SagaStatus", "The sagas that this node drives, and the cluster's triggers that start none.",
     "paused:boolean unfinished:integer stuck:integer stopped_triggers:integer"},
    {"Triggers", "The triggers that the caller may see.", "paused:boolean triggers:Trigger[]"},
};

constexpr openapi::Placeholder kSagaPlaceholders[] = {
    {"sagas", "The name of the saga's definition."},
    {"{name}", "The id of the saga, which the client that starts it chooses."},
    {"triggers", "The name of the trigger."},
};

}  // namespace

ApiPart SagaApi() {
  return {.paths = kSagaPaths,
          .parameters = kSagaParameters,
          .bodies = kSagaBodies,
          .responses = kSagaResponses,
          .schemas = kSagaSchemas,
          .placeholders = kSagaPlaceholders,
          .scope = DatasetScope::kOne,
          .manual = "sagas.md",
          .rules = &kSagaRules,
          .audit = kAuditShowsNoQuads,
          .around = WithFreshSagas};
}

constinit const Feature kSagaFeature = {
    .install = [](const FeatureContext& context) { context.services.Add<Sagas>(context); },
    .erase_from_restored = saga::EraseFromRestoredSagas,
    .api = SagaApi};

}  // namespace quadraft::node
