#include "sparql/functions/environment.h"

#include <re2/re2.h>

#include <algorithm>
#include <utility>

#include "sparql/functions/cell.h"
#include "sparql/functions/regex_translate.h"
#include "sparql/own_limit.h"

namespace quadraft::sparql {

namespace {

constexpr size_t kRegexBytesCounted = 16u << 10;  // Of one with few states, besides its program.
constexpr size_t kInstructionBytes = 16;

}  // namespace

EvaluationEnvironment::EvaluationEnvironment(ExecContext* context)
    : context_(context), cache_(context->caches(), kValueCacheSlots), long_charge_(context), regex_charge_(context) {}
EvaluationEnvironment::~EvaluationEnvironment() = default;

Value EvaluationEnvironment::Fail(Status status) {
  if (status_.ok()) status_ = std::move(status);
  return Value::Error();
}

bool EvaluationEnvironment::MayHold(size_t bytes, size_t bytes_max) {
  if (bytes <= bytes_max) return true;
  Fail(OverOwnLimit("an expression makes strings of more than ", bytes_max, " bytes"));
  return false;
}

const Value& EvaluationEnvironment::ValueOf(TermId id) {
  static const Value kUnbound;
  if (id == kNoTerm) return kUnbound;
  if (const Value* known = cache_.Find(id)) return *known;
  for (LongValue& known : long_values_) {
    if (known.id != id) continue;
    known.last_use = ++long_uses_;
    return known.value;
  }
  if (!status_.ok()) return kUnbound;
  Value value;
  if (store::TagOf(id) == store::IdTag::kInteger) {
    value = Value::Integer(static_cast<int64_t>(store::IdValueOf(id)) - (int64_t{1} << 59));
  } else if (const Cell cell = CellOfInline(id); cell.kind == CellKind::kDecimal && InlineIdOfCell(cell) == id) {
    value = ValueOfCell(cell);  // It is spelled canonically, unlike "1.0".
  } else {
    auto term = context_->Lookup(id);
    if (!term.ok()) {
      Fail(term.status());
      return kUnbound;
    }
    if (!CountWork(kCallWork + term->value.size())) return kUnbound;
    value = ValueFromTerm(*std::move(term));
  }
  value.id = id;
  return IsLong(value) ? KeepLong(id, std::move(value)) : cache_.Put(id, std::move(value));
}

// In the place of the one that was not asked for longest.
const Value& EvaluationEnvironment::KeepLong(TermId id, Value value) {
  const auto older = [](const LongValue& a, const LongValue& b) { return a.last_use < b.last_use; };
  LongValue& kept = *std::min_element(long_values_.begin(), long_values_.end(), older);
  const size_t others = long_charge_.bytes() - HeapBytes(kept.value);
  FreeValue(&kept.value);
  kept.id = id;
  kept.last_use = ++long_uses_;
  Status charged = long_charge_.Set(others + HeapBytes(value));
  if (charged.ok()) {
    kept.value = std::move(value);
  } else {
    kept.id = kNoTerm;
    long_charge_.Set(others).IgnoreError();  // Giving back cannot fail.
    Fail(std::move(charged));
  }
  return kept.value;
}

void EvaluationEnvironment::DropCaches() {
  cache_.Clear();
  figure_cache_.reset();
  for (LongValue& kept : long_values_) {
    kept.id = kNoTerm;
    FreeValue(&kept.value);
  }
  long_charge_.Set(0).IgnoreError();  // Giving back cannot fail.
}

RepeatedCall* EvaluationEnvironment::CallOf(const std::string& shape) {
  const auto found = calls_.find(Absl(shape));
  if (found != calls_.end()) return found->second.get();
  if (calls_.size() >= kRepeatedCallsMax) return nullptr;
  return calls_.emplace(shape, std::make_unique<RepeatedCall>(context_)).first->second.get();
}

TermId EvaluationEnvironment::IdOf(const Value& value) {
  if (value.is_error() || value.id != kNoTerm) return value.id;
  if (value.is_exact() || value.kind == ValueKind::kBoolean) {
    if (const TermId id = InlineIdOfCell(CellOfValue(value)); id != kNoTerm) return id;
  }
  if (!status_.ok()) return kNoTerm;
  const rdf::Term term = TermFromValue(value);
  if (!CountWork(term.value.size())) return kNoTerm;
  auto id = context_->IdOf(term);
  if (id.ok()) return *id;
  Fail(id.status());
  return kNoTerm;
}

std::string EvaluationEnvironment::BlankLabelFor(const std::string& name) {
  auto [place, added] = blank_labels_.try_emplace(name);
  if (added) place->second = context_->NewBlankLabel();
  return place->second;
}

const re2::RE2* EvaluationEnvironment::Regex(const std::string& pattern, const std::string& flags) {
  std::string key = StrCat(flags, "/", pattern);
  const auto found = regexes_.find(Absl(key));
  if (found != regexes_.end()) return found->second.get();
  if (regexes_.size() >= kRegexCacheMax) {
    regexes_.clear();
    regex_charge_.Set(0).IgnoreError();  // Giving back cannot fail.
  }
  StatusOr<std::unique_ptr<re2::RE2>> compiled = Compile(pattern, flags);
  if (!compiled.ok()) {
    if (!absl::IsInvalidArgument(compiled.status())) Fail(compiled.status());
    compiled = nullptr;
  }
  return regexes_.emplace(std::move(key), *std::move(compiled)).first->second.get();
}

StatusOr<std::unique_ptr<re2::RE2>> EvaluationEnvironment::Compile(const std::string& pattern, const std::string& flags) {
  QR_ASSIGN_OR_RETURN(const TranslatedRegex translated, TranslateXpathRegex(pattern, flags));
  QR_RETURN_IF_ERROR(context_->CheckInterrupted());  // Every row may bring a pattern of its own.
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kRegexBytesMax);
  options.set_case_sensitive(!translated.ignore_case);
  options.set_dot_nl(translated.dot_matches_newline);
  options.set_literal(translated.literal);
  std::string text = translated.pattern;
  if (translated.multi_line) text.insert(0, "(?m)");
  auto compiled = std::make_unique<re2::RE2>(text, options);
  if (compiled->error_code() == re2::RE2::ErrorPatternTooLarge) {
    return OverOwnLimit("the regular expression needs more than ", kRegexBytesMax, " bytes");
  }
  if (compiled->error_code() == re2::RE2::ErrorRepeatSize) {  // RE2 has no word for each; the first is far more common.
    return OverOwnLimit("the regular expression repeats a part more than 1000 times, or from more to fewer");
  }
  if (!compiled->ok()) return InvalidArgument("regular expression: ", compiled->error());
  const int instructions = compiled->ProgramSize() + compiled->ReverseProgramSize();
  QR_RETURN_IF_ERROR(regex_charge_.Add(kRegexBytesCounted + static_cast<size_t>(std::max(0, instructions)) * kInstructionBytes));
  return compiled;
}

Status EvaluationEnvironment::CheckRegex(const std::string& pattern, const std::string& flags) {
  if (Regex(pattern, flags) != nullptr) return OkStatus();
  if (!status_.ok()) return status_;
  return AsOwnLimit(Compile(pattern, flags).status());  // Once more, for the reason.
}

}  // namespace quadraft::sparql
