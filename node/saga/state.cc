#include "node/saga/state.h"

#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"
#include "core/base/hash.h"
#include "core/rdf/dataset_state.h"
#include "core/rdf/text.h"
#include "node/base/fields.h"
#include "node/saga/definition.h"

namespace quadraft::node::saga {
namespace {

constexpr std::array<std::string_view, 5> kPhaseNames = {"running", "undoing", "stuck", "done",
                                                         "undone"};
constexpr std::array<std::string_view, 3> kShelfNames = {"open", "stuck", "ended"};

void WriteTime(WallTime time, FieldWriter* out) {
  out->Number(static_cast<uint64_t>(time.unix_us));
}
WallTime ReadTime(FieldReader* in) { return {static_cast<int64_t>(in->Number())}; }

}  // namespace

Phase SagaState::phase() const {
  const auto is_done = [](const StepState& step) { return step.phase == StepPhase::kDone; };
  if (reason.empty()) return std::ranges::all_of(steps, is_done) ? Phase::kDone : Phase::kRunning;
  if (std::ranges::any_of(steps, &StepState::is_stuck)) return Phase::kStuck;
  const auto is_open = [](const StepState& step) {
    return step.has_effect() || step.phase == StepPhase::kCalling;
  };
  return std::ranges::any_of(steps, is_open) ? Phase::kUndoing : Phase::kUndone;
}

std::string_view NameOf(Phase phase) { return kPhaseNames[static_cast<size_t>(phase)]; }

std::optional<Phase> PhaseNamed(std::string_view name) {
  const auto found = std::ranges::find(kPhaseNames, name);
  if (found == kPhaseNames.end()) return std::nullopt;
  return static_cast<Phase>(found - kPhaseNames.begin());
}

std::string EncodeState(const SagaState& state) {
  FieldWriter out;
  for (const std::string* text : {&state.name, &state.id, &state.definition_digest, &state.nonce,
                                  &state.start_digest, &state.match, &state.reason})
    out.Text(*text);
  out.Number(state.revision);
  out.Number(state.version);
  out.User(state.owner);
  WriteTime(state.started, &out);
  WriteTime(state.changed, &out);
  out.Number(state.erased ? 1 : 0);
  out.Number(state.parameters.size());
  for (const Parameter& parameter : state.parameters) {
    out.Text(parameter.name);
    out.Text(parameter.value);
  }
  out.Number(state.steps.size());
  for (const StepState& step : state.steps) {
    out.Text(step.name);
    out.Number(static_cast<uint64_t>(step.phase));
    WriteTime(step.called, &out);
    out.Number(step.parameter_count);
    out.Number(step.undo_failures);
    out.Text(step.error);
  }
  if (state.owner_generation != 0) out.Number(state.owner_generation);
  return out.encoded();
}

StatusOr<SagaState> DecodeState(std::string_view encoded) {
  FieldReader in(encoded);
  SagaState state;
  for (std::string* text : {&state.name, &state.id, &state.definition_digest, &state.nonce,
                            &state.start_digest, &state.match, &state.reason})
    *text = in.Text();
  state.revision = in.Number();
  state.version = in.Number();
  state.owner = in.User();
  state.started = ReadTime(&in);
  state.changed = ReadTime(&in);
  state.erased = in.Flag();
  state.parameters.resize(in.Number(kParametersMax));
  for (Parameter& parameter : state.parameters) {
    parameter.name = in.Text();
    parameter.value = in.Text();
  }
  state.steps.resize(in.Number(kStepsMax));
  for (StepState& step : state.steps) {
    step.name = in.Text();
    step.phase = static_cast<StepPhase>(in.Number(static_cast<uint64_t>(StepPhase::kSkipped)));
    step.called = ReadTime(&in);
    step.parameter_count = in.Number(state.parameters.size());
    step.undo_failures = static_cast<uint32_t>(in.Number(kFailuresUntilStuck));
    step.error = in.Text();
  }
  QR_RETURN_IF_ERROR(in.Finish("state of a saga"));
  // This field is optional, and reads as 0 if it is missing.
  state.owner_generation = in.Number();
  return state;
}

StatusOr<SagaState> StateIn(const rdf::Quad& quad) {
  QR_ASSIGN_OR_RETURN(SagaState state, DecodeState(quad.object.value));
  state.dataset = rdf::SplitInternalGraph(quad.graph).dataset;
  return state;
}

SagaRef SagaRef::Of(const rdf::Quad& quad) {
  return {std::string(rdf::SplitInternalGraph(quad.graph).dataset), quad.subject.value};
}

Status CheckId(std::string_view id, bool to_start) {
  const auto fits = [to_start](char c) {
    return absl::ascii_isalnum(c) || std::string_view("-_.:@").find(c) != std::string_view::npos ||
           (c == '~' && !to_start);
  };
  if (!id.empty() && id.size() <= kIdBytesMax && !id.starts_with('.') &&
      std::ranges::all_of(id, fits))
    return OkStatus();
  return InvalidArgument("the id of a saga has 1 to ", kIdBytesMax,
                         " letters, digits and characters of -_.:@, and does not begin with a dot; "
                         "found ",
                         id.empty() ? "none" : rdf::DescribeText(id));
}

std::string ErasedId(std::string_view id) {
  return id.starts_with('~') ? std::string(id) : StrCat("~", Fingerprint(id).ToHex());
}

Shelf ShelfOf(Phase phase) {
  if (phase == Phase::kStuck) return Shelf::kStuck;
  return phase == Phase::kDone || phase == Phase::kUndone ? Shelf::kEnded : Shelf::kOpen;
}

rdf::Term InternalIri(std::string_view name) {
  return rdf::Term::Iri(StrCat(rdf::kInternalPrefix, name));
}

rdf::Term SagaGraph(std::string_view dataset) { return rdf::InternalGraphIn(dataset, "sagas"); }

// The digest comes first, so that a partitioner that goes by a subject's beginning can spread
// sagas.
rdf::Term SubjectOf(std::string_view name, std::string_view id) {
  return InternalIri(StrCat("saga:", ErasedId(id).substr(1), ":", name));
}

rdf::Term PredicateOf(Shelf shelf) { return InternalIri(kShelfNames[static_cast<size_t>(shelf)]); }

rdf::Quad StateQuad(const SagaState& state) {
  return {SubjectOf(state.name, state.id), PredicateOf(ShelfOf(state.phase())),
          rdf::Term::Literal(EncodeState(state)), SagaGraph(state.dataset)};
}

rdf::Quad DefinitionQuad(const rdf::Term& subject, std::string_view text,
                         std::string_view dataset) {
  return {subject, InternalIri("definition"), rdf::Term::Literal(text), SagaGraph(dataset)};
}

bool IsDefinitionQuad(const rdf::Quad& quad) { return quad.predicate == InternalIri("definition"); }

txn::ReadPattern PatternOfSubject(const rdf::Term& subject, std::string_view dataset) {
  return {.subject = subject, .graph = SagaGraph(dataset)};
}

txn::ReadPattern PatternOf(Shelf shelf, std::string_view dataset) {
  return {.predicate = PredicateOf(shelf), .graph = SagaGraph(dataset)};
}

}  // namespace quadraft::node::saga
