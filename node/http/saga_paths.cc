// The paths of sagas and triggers, and their description.
#include "node/http/api_parts.h"
#include "node/http/saga_handler.h"

namespace quadraft::node {
namespace {

// The handler checks the rights that depend on who owns a saga or a trigger.
// clang-format off
constexpr Path kSagaPaths[] = {
    Path("/sagas", auth::kSee,
         "Lists the definitions, and a page of the caller's sagas. An operator sees all sagas.",
         {OnGet().With("name.saga state.saga after.saga limit.saga").Returns("SagaList 400 412")})
        .StreamedBy<&SagaHandler::ListPage>(),
    Path("/sagas/resume", auth::kOperate,
         "Lets sagas and triggers go on after a restore or a recovery.",
         {OnPost().With("scan.saga").Returns("Triggers 400 @commit")})
        .StreamedBy<&SagaHandler::ResumePage>(),
    Path("/sagas/NAME", auth::kWriteData, auth::kAdmin, "Keeps the definition of a saga.",
         {OnGet("Returns the present version of a definition.")
              .Returns("SagaDefinition 400 404 412"),
          OnPut("Defines a saga, or stores the next version of its definition.").Takes("SagaSteps")
              .Returns("SagaDefinition SagaDefined 400 @commit"),
          OnDelete("Deletes a definition. Sagas that have started keep theirs.")
              .Returns("Done 400 404 @commit")}).StreamedBy<&SagaHandler::DefinitionPage>(),
    Path("/sagas/NAME/ID", auth::kSee, auth::kWriteData, "Starts and shows one saga.",
         {OnGet("Shows each step of a saga to its owner or an operator.").With("wait.saga")
              .Returns("Saga 400 404 412"),
          OnPut("Starts a saga once, however often the request is repeated.").With("wait.saga")
              .Takes("SagaParameters").Returns("Saga SagaStarted 400 404 @commit")})
        .StreamedBy<&SagaHandler::SagaPage>(),
    Path("/sagas/NAME/ID/cancel", auth::kSee,
         "Stops a saga and undoes its steps. Its owner or an operator may ask.",
         {OnPost().Returns("Saga 400 404 @commit")}).StreamedBy<&SagaHandler::CommandPage>(),
    Path("/sagas/NAME/ID/retry", auth::kSee,
         "Repeats the undos of a stuck saga now. Its owner or an operator may ask.",
         {OnPost().Returns("Saga 400 404 @commit")}).StreamedBy<&SagaHandler::CommandPage>(),
    Path("/sagas/NAME/ID/skip", auth::kOperate, "Gives up the undos on which a saga is stuck.",
         {OnPost().With("step.saga").Returns("Saga 400 404 @commit")})
        .StreamedBy<&SagaHandler::CommandPage>(),
    Path("/triggers", auth::kSee, "Lists the caller's triggers. An operator sees all triggers.",
         {OnGet().Returns("Triggers 400 412")}).StreamedBy<&SagaHandler::TriggersPage>(),
    Path("/triggers/NAME", auth::kWriteData, "Creates and drops a trigger.",
         {OnPut("Creates a trigger, which starts a saga for each matching insert. The caller must "
                "be able to read and to write.").Takes("NewTrigger")
              .Returns("Trigger TriggerCreated 400 404 @commit"),
          OnDelete("Drops a trigger. Its owner or an operator may ask.")
              .Returns("Done 400 404 @commit")}).StreamedBy<&SagaHandler::TriggerPage>(),
};
// clang-format on

constexpr openapi::Parameter kSagaParameters[] = {
    {"name.saga", "query", "string", "Lists only the sagas of this definition."},
    {"state.saga", "query", "'running'|'undoing'|'stuck'|'done'|'undone'|'unfinished'",
     "Lists only the sagas in this state. `unfinished` stands for the first three."},
    {"after.saga", "query", "string", "The member `next` of the previous page."},
    {"limit.saga", "query", "integer", "The most sagas to list, up to 1000. The default is 100."},
    {"wait.saga", "query", "integer",
     "How many seconds to wait for the saga to end or to get stuck, up to 300."},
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
    {"SagaList", "The definitions and a page of sagas. The last page has no `next`.",
     "paused:boolean definitions:SagaDefinition[] sagas:Saga[] next?:string"},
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
          .headers = {},
          .schemas = kSagaSchemas,
          .groups = {},
          .placeholders = kSagaPlaceholders,
          .scope = DatasetScope::kFirst,
          .manual = "sagas.md",
          .audit = kAuditShowsNoQuads};
}

}  // namespace quadraft::node
