// Fills the variables of Wikibase's label service. For each variable, one query fetches the texts
// of many subjects in the wanted languages, and the task chooses among them.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/rdf/portable_labels.h"
#include "sparql/algebra/pre_binding.h"
#include "sparql/exec/extension_tasks.h"
#include "store/read/term_id.h"

namespace quadraft::sparql {
namespace {

// One step serves so many calls, which bounds what its queries hold. Each step may scan all texts
// of a predicate, so ids come in larger steps than terms.
constexpr size_t kCallsWithTermsMax = 32'768, kCallsWithIdsMax = 1u << 20;
// A subject takes so many bytes in a rule's map and in its list.
constexpr size_t kBytesPerSubject = 48;
constexpr std::string_view kLabelPredicate = "http://www.w3.org/2000/01/rdf-schema#label";

class LabelTask : public ProcedureTask {
 public:
  LabelTask(const ProcedureCall& call, ProcedureHost* host)
      : call_(call), host_(host), context_(host->context()), charge_(&context_) {
    for (size_t first = 0; first + 1 < call.positions.size(); first += label_position::kCount) {
      Rule& rule = rules_.emplace_back();
      rule.first = first;
      rule.has_fallback = ConstantAt(first + label_position::kPredicate) == kLabelPredicate;
      rule.languages = absl::StrSplit(ConstantAt(first + label_position::kLanguages), ',');
    }
  }

  StatusOr<std::vector<Query>> Step(const std::vector<RowsPtr>& answers) override {
    for (size_t i = 0; i < answers.size(); ++i) QR_RETURN_IF_ERROR(Choose(*answers[i], &rules_[i]));
    QR_RETURN_IF_ERROR(Emit());
    QR_RETURN_IF_ERROR(charge_.Set(0));
    begin_ = end_;
    end_ =
        std::min(host_->call_count(),
                 begin_ + (host_->view()->is_gathered() ? kCallsWithTermsMax : kCallsWithIdsMax));
    std::vector<Query> queries;
    for (size_t i = 0; begin_ < end_ && i < rules_.size(); ++i) {
      QR_ASSIGN_OR_RETURN(Query& query = queries.emplace_back(), host_->PlainPatternOf(i));
      QR_ASSIGN_OR_RETURN(const Pattern subjects, Subjects(query.projection[0], &rules_[i]));
      PreBind(subjects, query.pattern->children.data());
    }
    return queries;
  }

 private:
  struct Rule {
    // This is the first of the rule's positions.
    size_t first = 0;
    bool has_fallback = false;
    std::vector<std::string> languages;
    // This has the text of each subject of the present calls, or kNoTerm. It is never iterated.
    absl::flat_hash_map<TermId, TermId> texts;
  };

  const std::string& ConstantAt(size_t position) const {
    return std::get<rdf::Term>(*call_.positions[position]).value;
  }

  // Returns kNoTerm if the call needs nothing from the rule.
  TermId SubjectOf(size_t call, const Rule& rule) const {
    if (host_->Argument(call, rule.first + label_position::kTarget) != kNoTerm) return kNoTerm;
    return host_->Argument(call, rule.first + label_position::kSubject);
  }

  // Returns VALUES with the distinct subjects of the present calls that can have a text.
  StatusOr<Pattern> Subjects(Var variable, Rule* rule) {
    QR_RETURN_IF_ERROR(charge_.Add((end_ - begin_) * kBytesPerSubject));
    rule->texts.clear();
    rule->texts.reserve(end_ - begin_);
    std::vector<TermId> subjects;
    for (size_t call = begin_; call < end_; ++call) {
      const TermId subject = SubjectOf(call, *rule);
      if (subject != kNoTerm && rule->texts.try_emplace(subject).second &&
          store::TagOf(subject) != store::IdTag::kLocal)
        subjects.push_back(subject);
    }
    std::ranges::sort(subjects);
    Pattern values{.kind = PatternKind::kValues, .value_variables = {variable}};
    if (!host_->view()->is_gathered()) {
      const auto rows = std::make_shared<ChargedRows>(
          std::shared_ptr<ExecContext>(std::shared_ptr<void>(), &context_), 1);
      QR_RETURN_IF_ERROR(rows->Append(Batch{.columns = {subjects}, .rows = subjects.size()}));
      values.table = TableOfRows(rows, call_.name.value);
      return values;
    }
    // Remote shards need the terms.
    for (const TermId subject : subjects) {
      QR_ASSIGN_OR_RETURN(rdf::Term term, context_.Lookup(subject));
      QR_RETURN_IF_ERROR(charge_.Add(BytesInValues(term)));
      if (term.is_iri() || term.is_blank()) values.value_rows.emplace_back(1)[0] = std::move(term);
    }
    return values;
  }

  // `rows` has subjects with their texts.
  Status Choose(const ChargedRows& rows, Rule* rule) {
    std::vector<std::pair<TermId, TermId>> pairs(rows.size());
    QR_RETURN_IF_ERROR(charge_.Add(rows.size() * sizeof(pairs[0])));
    for (size_t i = 0; i < rows.size(); ++i) pairs[i] = {rows.column(0)[i], rows.column(1)[i]};
    if (!std::ranges::is_sorted(pairs)) std::ranges::sort(pairs);
    for (size_t begin = 0, end = 0; begin < pairs.size(); begin = end) {
      while (end < pairs.size() && pairs[end].first == pairs[begin].first) ++end;
      QR_ASSIGN_OR_RETURN(rule->texts[pairs[begin].first],
                          BestOf(std::span(pairs).subspan(begin, end - begin), *rule));
    }
    return OkStatus();
  }

  // Returns the text in the first language that has one. Several are joined in alphabetical order.
  StatusOr<TermId> BestOf(std::span<const std::pair<TermId, TermId>> candidates, const Rule& rule) {
    if (candidates.size() == 1) return candidates[0].second;
    auto best = rule.languages.end();
    std::vector<std::string> texts;
    TermId last;
    MemoryCharge charge(&context_);
    for (const auto& [subject, id] : candidates) {
      QR_ASSIGN_OR_RETURN(rdf::Term text, context_.Lookup(id));
      QR_RETURN_IF_ERROR(context_.CountWork(BytesInValues(text)));
      // A base direction follows the tag.
      text.language.resize(std::min(text.language.size(), text.language.find("--")));
      const auto language = std::ranges::find(rule.languages, text.language);
      if (language > best) continue;
      if (language < best) texts.clear();
      QR_RETURN_IF_ERROR(charge.Add(BytesInValues(text) + text.value.size()));
      best = language;
      last = id;
      texts.push_back(std::move(text.value));
    }
    if (texts.size() == 1) return last;
    std::ranges::sort(texts);
    return context_.IdOf(rdf::Term::Literal(absl::StrJoin(texts, ", "), {}, *best));
  }

  // Returns what stands for a missing label: the subject's own text, such as "Q42".
  StatusOr<TermId> FallbackOf(TermId subject) {
    QR_ASSIGN_OR_RETURN(rdf::Term term, context_.Lookup(subject));
    if (term.is_triple()) return kNoTerm;
    rdf::MakeLabelsPortable(&term);
    const std::string& entities = ConstantAt(call_.positions.size() - 1);
    if (term.value.starts_with(entities)) term.value.erase(0, entities.size());
    return context_.IdOf(rdf::Term::Literal(term.value));
  }

  Status Emit() {
    std::vector<TermId> result(call_.positions.size(), kNoTerm);
    for (size_t call = begin_; call < end_; ++call) {
      for (Rule& rule : rules_) {
        const TermId subject = SubjectOf(call, rule);
        TermId& text = rule.texts[subject];
        if (subject != kNoTerm && text == kNoTerm && rule.has_fallback) {
          QR_ASSIGN_OR_RETURN(text, FallbackOf(subject));
        }
        result[rule.first + label_position::kTarget] = text;
      }
      QR_RETURN_IF_ERROR(host_->Emit(call, result));
    }
    return OkStatus();
  }

  const ProcedureCall& call_;
  ProcedureHost* const host_;
  ExecContext& context_;
  MemoryCharge charge_;
  std::vector<Rule> rules_;
  // The last queries serve the calls from `begin_` up to `end_`.
  size_t begin_ = 0, end_ = 0;
};

}  // namespace

std::unique_ptr<ProcedureTask> StartLabels(const ProcedureCall& call, ProcedureHost* host) {
  return std::make_unique<LabelTask>(call, host);
}

}  // namespace quadraft::sparql
