#include "sparql/shacl/validation.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sparql/algebra/clone.h"
#include "sparql/algebra/procedure_call.h"
#include "sparql/exec/procedure.h"
#include "sparql/shacl/pattern_bytes.h"
#include "sparql/shacl/report.h"
#include "sparql/shacl/screening.h"
#include "sparql/shacl/validator.h"
#include "sparql/shacl/vocabulary.h"

namespace quadraft::sparql::shacl {
namespace {

// A shape with at most so many focus nodes is not screened, because checking them costs less than
// a query for each constraint. With FastPaths::eager, every shape is screened.
constexpr uint64_t kUnscreenedFocusNodesMax = 128;
constexpr size_t kAllConstraints = SIZE_MAX;

// A validation takes three steps:
//   1. It asks for the first focus nodes of each shape.
//   2. It asks for the suspects of each constraint, where a shape has more focus nodes.
//   3. It validates the nodes that it has got, and writes the report.
class ValidationTask : public ProcedureTask {
 public:
  ValidationTask(const Shapes& shapes, const ValidationOptions& options, ProcedureHost* host)
      : shapes_(shapes),
        options_(options),
        host_(host),
        context_(&host->context()),
        charge_(context_) {}

  StatusOr<std::vector<Query>> Step(const std::vector<RowsPtr>& answers) override {
    QR_RETURN_IF_ERROR(charge_.Set(shapes_.bytes));
    QR_ASSIGN_OR_RETURN(const auto data,
                        DataGraph::Open(host_->view(), host_->dataset(), context_));
    // The step works on a copy, so that it can be repeated.
    State next = state_;
    for (size_t i = 0; i < answers.size(); ++i)
      next.sources[next.sources.size() - answers.size() + i].rows = answers[i];
    std::vector<Query> queries;
    if (next.step == 1) QR_RETURN_IF_ERROR(AskForFocusNodes(data.get(), &next, &queries));
    if (next.step == 2 && queries.empty())
      QR_RETURN_IF_ERROR(AskForSuspects(data.get(), &next, &queries));
    if (queries.empty()) QR_RETURN_IF_ERROR(Validate(data.get(), next));
    if (!host_->missed()) state_ = std::move(next);
    return queries;
  }

 private:
  // Nodes that have to be checked against one constraint of a shape, or against all.
  struct Source {
    ShapeId shape = 0;
    size_t constraint = kAllConstraints;
    // These are only the first focus nodes, unless they are fewer than the limit.
    bool is_sample = false;
    RowsPtr rows = nullptr;
  };
  struct State {
    int step = 1;
    // The last ones wait for the answers of the queries.
    std::vector<Source> sources;
  };

  uint64_t SampleRows() const {
    return context_->limits().fast_paths.eager && !options_.focus ? 1
                                                                  : kUnscreenedFocusNodesMax + 1;
  }

  Status Ask(Query query, std::vector<Query>* queries) {
    const size_t bytes = BytesOfPattern(*query.pattern);
    queries->push_back(std::move(query));
    QR_RETURN_IF_ERROR(charge_.Add(bytes));
    return context_->CountWork(bytes);
  }

  Status AskForFocusNodes(DataGraph* data, State* state, std::vector<Query>* queries) {
    if (options_.requires_data) {
      QR_ASSIGN_OR_RETURN(const bool is_empty, data->IsEmpty());
      if (is_empty) {
        return NotFound("there is no graph ", Spell(options_.dataset.default_graphs.front()),
                        " to validate");
      }
    }
    Screening screening(shapes_, host_->dataset(), data, context_);
    const rdf::Term* const only = options_.focus ? &*options_.focus : nullptr;
    for (ShapeId id = 0; id < shapes_.all.size(); ++id) {
      const Shape& shape = shapes_.all[id];
      if (shape.constraints.empty()) continue;
      QR_ASSIGN_OR_RETURN(std::optional<Query> query, screening.FocusNodesOf(shape, only));
      if (query) {
        query->pattern = NewPattern(PatternKind::kSlice, std::move(query->pattern));
        query->pattern->limit = SampleRows();
        QR_RETURN_IF_ERROR(Ask(*std::move(query), queries));
        state->sources.push_back({.shape = id, .is_sample = true});
      }
      for (const Query& target : shape.targets.queries) {
        QR_RETURN_IF_ERROR(Ask(CloneQuery(target), queries));
        queries->back().dataset = host_->dataset();
        state->sources.push_back({.shape = id});
      }
    }
    state->step = 2;
    return OkStatus();
  }

  Status AskForSuspects(DataGraph* data, State* state, std::vector<Query>* queries) {
    Screening screening(shapes_, host_->dataset(), data, context_);
    std::vector<Source> awaited;
    for (Source& sample : state->sources) {
      if (!sample.is_sample || sample.rows->size() < SampleRows()) continue;
      sample.rows = nullptr;
      const Shape& shape = shapes_.all[sample.shape];
      for (size_t i = 0; i < shape.constraints.size(); ++i) {
        QR_ASSIGN_OR_RETURN(std::optional<Query> query,
                            screening.SuspectsOf(shape, shape.constraints[i]));
        if (!query) {
          QR_ASSIGN_OR_RETURN(query, screening.FocusNodesOf(shape, nullptr));
        }
        QR_RETURN_IF_ERROR(Ask(*std::move(query), queries));
        awaited.push_back({.shape = sample.shape, .constraint = i});
      }
    }
    state->sources.insert(state->sources.end(), awaited.begin(), awaited.end());
    state->step = 3;
    return OkStatus();
  }

  StatusOr<IdSet> NodesToCheck(const std::vector<const Source*>& sources, const Shape& shape,
                               size_t constraint, DataGraph* data) const {
    IdSet nodes;
    for (const rdf::Term& node : shape.targets.nodes) {
      QR_ASSIGN_OR_RETURN(nodes.emplace_back(), data->IdOf(node));
    }
    for (const Source* const source : sources) {
      if (source->constraint == constraint || source->constraint == kAllConstraints)
        nodes.insert(nodes.end(), source->rows->column(0).begin(), source->rows->column(0).end());
    }
    TermId only;
    if (options_.focus) {
      QR_ASSIGN_OR_RETURN(only, data->IdOf(*options_.focus));
    }
    std::erase_if(nodes, [only](TermId node) {
      return node == kNoTerm || (only != kNoTerm && node != only);
    });
    SortAndDeduplicate(&nodes);
    return nodes;
  }

  Status Validate(DataGraph* data, const State& state) const {
    std::vector<std::vector<const Source*>> sources(shapes_.all.size());
    for (const Source& source : state.sources) {
      if (source.rows != nullptr) sources[source.shape].push_back(&source);
    }
    Validator validator(shapes_, data);
    // A shape is screened only if it has focus nodes.
    bool has_focus = std::ranges::any_of(
        state.sources, [](const Source& source) { return source.constraint != kAllConstraints; });
    for (ShapeId id = 0; id < shapes_.all.size(); ++id) {
      const Shape& shape = shapes_.all[id];
      for (size_t i = 0; !shape.targets.empty() && i < shape.constraints.size(); ++i) {
        QR_ASSIGN_OR_RETURN(const IdSet nodes, NodesToCheck(sources[id], shape, i, data));
        has_focus = has_focus || !nodes.empty();
        QR_RETURN_IF_ERROR(validator.Validate(id, shape.constraints[i], nodes));
      }
    }
    if (host_->missed()) return OkStatus();
    if (options_.requires_targets && !has_focus) {
      return FailedPrecondition(
          "nothing was checked, because no shape with a constraint targets a node of the graph; "
          "check the name of the graph and the targets of the shapes");
    }
    return WriteReport(
        validator.TakeResults(), context_,
        [this](const std::array<TermId, 3>& triple) { return host_->Emit(0, triple); });
  }

  const Shapes& shapes_;
  const ValidationOptions& options_;
  ProcedureHost* const host_;
  ExecContext* const context_;
  // This counts the shapes, and the queries of the last step.
  MemoryCharge charge_;
  State state_;
};

class Validation : public Procedure {
 public:
  Validation(std::shared_ptr<const Shapes> shapes, ValidationOptions options)
      : shapes_(std::move(shapes)), options_(std::move(options)) {}

  std::unique_ptr<ProcedureTask> Start(ProcedureHost* host) const override {
    return std::make_unique<ValidationTask>(*shapes_, options_, host);
  }

 private:
  const std::shared_ptr<const Shapes> shapes_;
  const ValidationOptions options_;
};

}  // namespace

Query ValidationQuery(std::shared_ptr<const Shapes> shapes, ValidationOptions options) {
  const Var subject{0}, predicate{1}, object{2};
  Query query{.form = QueryForm::kConstruct,
              .variables = {"subject", "predicate", "object"},
              .pattern = NewPattern(PatternKind::kProcedure, NewPattern(PatternKind::kBasic)),
              .construct = {{subject, predicate, object, rdf::Term::DefaultGraph(), {}}},
              .dataset = options.dataset};
  query.pattern->call = std::make_shared<const ProcedureCall>(ProcedureCall{
      .name = rdf::Term::Iri("urn:quadraft:validate"),
      .procedure = std::make_shared<Validation>(std::move(shapes), std::move(options)),
      .positions = {subject, predicate, object}});
  return query;
}

}  // namespace quadraft::sparql::shacl
