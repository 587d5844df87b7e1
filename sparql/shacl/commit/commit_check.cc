#include "sparql/shacl/commit/commit_check.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <span>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/shacl/commit/affected_nodes.h"
#include "sparql/shacl/commit/graph_views.h"
#include "sparql/shacl/commit/read_log.h"
#include "sparql/shacl/commit/target_nodes.h"
#include "sparql/update/overlay_view.h"

namespace quadraft::sparql::shacl {
namespace {

// So many focus nodes are validated before their results are collected.
constexpr size_t kFocusNodesPerReport = 1024;
// A written quad takes about this much memory in the overlay, besides its terms.
constexpr size_t kBytesPerOverlaidQuad = 512;

size_t BytesOfQuad(const rdf::Quad& quad) {
  return sizeof(quad) + quad.subject.value.size() + quad.predicate.value.size() +
         quad.object.value.size() + quad.graph.value.size();
}

std::shared_ptr<const store::ReadView> AfterClear(std::shared_ptr<const store::ReadView> view,
                                                  const std::optional<txn::GraphClear>& clear) {
  if (!clear) return view;
  return WithoutGraphs(std::move(view),
                       [clear = *clear](const rdf::Term& graph) { return clear.Empties(graph); });
}

class CommitChecker {
 public:
  CommitChecker(const Schema& schema, std::shared_ptr<const store::ReadView> view,
                const CommitToCheck& commit, const QueryLimits& limits)
      : old_(schema),
        commit_(commit),
        changes_schema_(schema.IsChangedBy(commit.writes, commit.clear)),
        before_(view),
        terms_(AfterClear(std::move(view), commit.clear)),
        context_(after_, limits),
        charge_(&context_),
        log_(&context_, commit.work_max),
        report_(&context_, commit.reported) {}

  StatusOr<CommitVerdict> Run() {
    if (commit_.by_subject && changes_schema_) return CommitVerdict{.gave_up = true};
    const Status checked = Check();
    if (log_.gave_up() || (commit_.by_subject && report_.has_violation()))
      return CommitVerdict{.gave_up = true};
    QR_RETURN_IF_ERROR(checked);
    CommitVerdict verdict;
    if (changes_schema_) verdict.digest = schema().Digest();
    verdict.added = std::move(added_);
    verdict.warnings.assign(warnings_.begin(), warnings_.end());
    if (report_.has_violation()) {
      QR_ASSIGN_OR_RETURN(verdict.violations, report_.Write());
    }
    QR_ASSIGN_OR_RETURN(verdict.reads, log_.Patterns());
    verdict.reads_only_written_subjects = log_.has_only_written_subjects() && other_reads_.empty();
    std::ranges::move(other_reads_, std::back_inserter(verdict.reads));
    if (QR_MUTANT("validation-reads-not-locked")) verdict.reads.clear();
    return verdict;
  }

 private:
  const Schema& schema() const { return new_ != nullptr ? *new_ : old_; }

  Status Check() {
    QR_RETURN_IF_ERROR(Overlay());
    if (changes_schema_) QR_RETURN_IF_ERROR(ReadNewSchema());
    if (!schema().fault.ok()) {
      return Annotate(schema().fault, changes_schema_
                                          ? "nothing was done"
                                          : "nothing was done until the stored shapes are mended");
    }
    QR_RETURN_IF_ERROR(ListEmptiedQuads());
    for (const Scope& scope : schema().scopes) QR_RETURN_IF_ERROR(CheckScope(scope));
    return OkStatus();
  }

  // The quads that no shape looks at stay out of the overlay.
  Status Overlay() {
    IdSet subjects;
    for (const bool inserted : {false, true}) {
      for (const rdf::Quad& quad : inserted ? commit_.writes.inserts : commit_.writes.deletes) {
        if (!changes_schema_ && !old_.IsConcernedBy(quad.predicate, quad.graph)) continue;
        QR_RETURN_IF_ERROR(charge_.Add(kBytesPerOverlaidQuad));
        QR_RETURN_IF_ERROR(context_.CountWork(BytesOfQuad(quad)));
        QR_RETURN_IF_ERROR(after_->Apply({quad, inserted}, &terms_));
        if (written_.empty() || written_.back().quad->subject != quad.subject) {
          QR_ASSIGN_OR_RETURN(subjects.emplace_back(), terms_.Intern(quad.subject));
        }
        written_.push_back({&quad, inserted});
      }
    }
    SortAndDeduplicate(&subjects);
    log_.SetWrittenSubjects(std::move(subjects));
    return OkStatus();
  }

  Status ReadNewSchema() {
    QR_ASSIGN_OR_RETURN(new_, ReadSchema(*after_, context_.limits()));
    if (!commit_.strict) QR_RETURN_IF_ERROR(AddOwlClassAxioms());
    other_reads_ = PatternsOfSchema(*new_);
    for (const auto& [one, other] : {std::pair(&old_, new_.get()), std::pair(new_.get(), &old_)}) {
      for (const Scope& scope : one->scopes) {
        if (one->SameScopeIn(*other, scope) == nullptr) QR_RETURN_IF_ERROR(Authorize(scope));
      }
    }
    for (const Scope& scope : new_->scopes) {
      // An update that only deletes may be the first of several that mend the shapes.
      if (!Stores(scope, commit_.writes.inserts) || !Authorize(scope).ok()) continue;
      const Shapes& shapes = *scope.compiled->shapes;
      if (!commit_.strict) QR_RETURN_IF_ERROR(Annotate(shapes.unenforced, "nothing was done"));
      warnings_.insert(shapes.warnings.begin(), shapes.warnings.end());
    }
    return OkStatus();
  }

  Status Authorize(const Scope& scope) const {
    return commit_.authorize == nullptr ? OkStatus() : commit_.authorize(scope);
  }

  // Returns true if the quads belong to the shapes of a scope of the new schema, or link it anew.
  bool Stores(const Scope& scope, const std::vector<rdf::Quad>& quads) const {
    const bool is_new = new_->SameScopeIn(old_, scope) == nullptr;
    return std::ranges::any_of(quads, [&](const rdf::Quad& quad) {
      return quad.graph == scope.source || (is_new && IsShapesRoot(quad.graph));
    });
  }

  // The axiom is an ordinary quad of the shapes. Backups, exports and older programs therefore keep
  // their meaning, and shapes that were stored without it keep theirs.
  Status AddOwlClassAxioms() {
    for (const Scope& scope : new_->scopes) {
      if (!scope.compiled->shapes->needs_owl_class_axiom) continue;
      if (!Stores(scope, commit_.writes.inserts) && !Stores(scope, commit_.writes.deletes))
        continue;
      rdf::Quad axiom = OwlClassAxiom(scope.source);
      if (std::ranges::count(added_, axiom) > 0) continue;
      QR_RETURN_IF_ERROR(after_->Apply({axiom, true}, &terms_));
      added_.push_back(std::move(axiom));
    }
    if (added_.empty()) return OkStatus();
    warnings_.insert(
        "The triple owl:Class rdfs:subClassOf rdfs:Class was added to the shapes, so that each "
        "shape that is an owl:Class targets its instances.");
    QR_ASSIGN_OR_RETURN(new_, ReadSchema(*after_, context_.limits()));
    return OkStatus();
  }

  // Returns the scope as it was before the update, or null if all of its data must be validated.
  const Scope* FormerScope(const Scope& scope) const {
    if (new_ == nullptr) return &scope;
    return old_.fault.ok() ? new_->SameScopeIn(old_, scope) : nullptr;
  }

  Status ListEmptiedQuads() {
    const auto stays = [this](const Scope& scope) { return FormerScope(scope) != nullptr; };
    const std::optional<txn::GraphClear>& clear = commit_.clear;
    if (!clear || !std::ranges::any_of(schema().scopes, stays) || QR_MUTANT("drop-not-validated"))
      return OkStatus();
    txn::ReadPattern emptied;
    if (clear->target == txn::GraphClear::Target::kGraph) emptied.graph = clear->graph;
    const auto constrains = [&](const Scope& scope) {
      return !emptied.graph || schema().Constrains(scope, *emptied.graph);
    };
    if (!std::ranges::any_of(schema().scopes, constrains)) return OkStatus();
    other_reads_.push_back(emptied);
    return ForEachQuad(*before_, emptied, [&](rdf::Quad quad) {
      QR_RETURN_IF_ERROR(context_.CountWork(BytesOfQuad(quad)));
      if (!clear->Empties(quad.graph) || !schema().IsConcernedBy(quad.predicate, quad.graph))
        return OkStatus();
      written_.push_back({&emptied_.emplace_back(std::move(quad)), false});
      return charge_.Add(BytesOfQuad(emptied_.back()));
    });
  }

  Status CheckScope(const Scope& scope) {
    QR_RETURN_IF_ERROR(context_.CountWork(written_.size() * sizeof(WrittenQuad)));
    const Scope* const former = FormerScope(scope);
    std::vector<WrittenQuad> written;
    std::ranges::copy_if(written_, std::back_inserter(written), [&](const WrittenQuad& one) {
      return schema().Constrains(scope, one.quad->graph);
    });
    if (former == &scope && written.empty()) return OkStatus();
    Dataset dataset{.union_default_graph = true};
    std::shared_ptr<const store::ReadView> view = after_;
    if (scope.graph) {
      dataset = {.default_graphs = {*scope.graph}, .set = true};
    } else {
      view = WithoutGraphs(view, [this](const rdf::Term& name) { return !schema().IsData(name); });
    }
    QR_ASSIGN_OR_RETURN(const auto data, DataGraph::Open(std::move(view), dataset, &context_));
    data->UseHierarchy(&scope.hierarchy);
    data->ReportTo(&log_);
    QR_RETURN_IF_ERROR(log_.BeginScope(scope));
    Validator validator(*scope.compiled->shapes, data.get());
    const auto check = [&](const ClassHierarchy& before, std::span<const WrittenQuad> quads) {
      AffectedNodes affected(scope, before, quads, data.get(), &validator);
      return CheckShapes(scope, &affected, data.get(), &validator);
    };
    if (former == nullptr && QR_MUTANT("new-shapes-skip-old-data"))
      return check(scope.hierarchy, written);
    if (former == nullptr) return CheckShapes(scope, nullptr, data.get(), &validator);
    if (!commit_.by_subject || QR_MUTANT("batch-validated-together"))
      return check(former->hierarchy, written);

    const auto subject_of = [](const WrittenQuad& one) -> const rdf::Term& {
      return one.quad->subject;
    };
    std::ranges::stable_sort(written, {}, subject_of);
    for (auto first = written.begin(); first != written.end();) {
      const auto end = std::find_if(first, written.end(), [&](const WrittenQuad& one) {
        return subject_of(one) != subject_of(*first);
      });
      QR_ASSIGN_OR_RETURN(const TermId subject, data->IdOf(subject_of(*first)));
      log_.KeepTo(subject);
      validator.Reset();
      QR_RETURN_IF_ERROR(check(scope.hierarchy, {std::exchange(first, end), end}));
    }
    return OkStatus();
  }

  // Without `affected`, this validates all targets.
  Status CheckShapes(const Scope& scope, AffectedNodes* affected, DataGraph* data,
                     Validator* validator) {
    const std::vector<Shape>& shapes = scope.compiled->shapes->all;
    for (ShapeId id = 0; id < shapes.size(); ++id) {
      const Shape& shape = shapes[id];
      if (shape.targets.empty() || shape.constraints.empty()) continue;
      TargetNodes targets(scope, shape, data);
      NodeSet new_targets{.all = true};
      if (affected != nullptr) {
        QR_ASSIGN_OR_RETURN(new_targets, affected->NewTargetsOf(shape));
      }
      for (const Constraint& constraint : shape.constraints) {
        NodeSet nodes;
        if (!new_targets.all) {
          QR_ASSIGN_OR_RETURN(nodes, affected->SuspectsOf(shape, constraint));
          std::erase_if(nodes.ids, [&](TermId node) {
            return nodes.all || std::ranges::binary_search(new_targets.ids, node);
          });
          QR_ASSIGN_OR_RETURN(nodes.ids, targets.Among(nodes.ids));
        }
        nodes.Add(new_targets);
        const IdSet* focus = &nodes.ids;
        if (nodes.all) {
          QR_ASSIGN_OR_RETURN(focus, targets.All());
        }
        QR_RETURN_IF_ERROR(Validate(id, constraint, *focus, validator));
      }
    }
    return OkStatus();
  }

  // A run over remote shards goes on after many results, because it may only lack their quads.
  Status Validate(ShapeId shape, const Constraint& constraint, std::span<const TermId> focus,
                  Validator* validator) {
    while (!focus.empty() && (!report_.is_full() || before_->is_gathered())) {
      const std::span some = focus.first(std::min(focus.size(), kFocusNodesPerReport));
      focus = focus.subspan(some.size());
      QR_RETURN_IF_ERROR(validator->Validate(shape, constraint, some));
      std::vector<Result> results = validator->TakeResults();
      if (!results.empty()) validator->Reset();
      QR_RETURN_IF_ERROR(report_.Add(std::move(results)));
    }
    return OkStatus();
  }

  const Schema& old_;
  const CommitToCheck& commit_;
  const bool changes_schema_;
  const std::shared_ptr<const store::ReadView> before_;
  OverlayTerms terms_;
  const std::shared_ptr<OverlayView> after_ = std::make_shared<OverlayView>(&terms_);
  ExecContext context_;
  MemoryCharge charge_;
  ReadLog log_;
  // This is null unless the update changes the schema.
  std::shared_ptr<const Schema> new_;
  RefusalReport report_;
  std::deque<rdf::Quad> emptied_;
  std::vector<WrittenQuad> written_;
  std::vector<txn::ReadPattern> other_reads_;
  std::vector<rdf::Quad> added_;
  std::set<std::string> warnings_;
};

}  // namespace

StatusOr<CommitVerdict> CheckCommit(const Schema& schema,
                                    std::shared_ptr<const store::ReadView> view,
                                    const CommitToCheck& commit, const QueryLimits& limits) {
  if (QR_MUTANT("validated-per-operation")) {
    const txn::WriteSet deletes{.deletes = commit.writes.deletes};
    StatusOr<CommitVerdict> early = CommitChecker(schema, view, {.writes = deletes}, limits).Run();
    if (early.ok() && early->violations) return early;
  }
  return CommitChecker(schema, std::move(view), commit, limits).Run();
}

}  // namespace quadraft::sparql::shacl
