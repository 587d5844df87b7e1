#include "sparql/functions/expression.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "sparql/functions/arithmetic.h"
#include "sparql/functions/column_program.h"
#include "sparql/functions/expression_node.h"

namespace quadraft::sparql {

namespace {

SpecialFunction SpecialByName(std::string_view name) {
  if (name == "BOUND") return SpecialFunction::kBound;
  if (name == "IF") return SpecialFunction::kIf;
  if (name == "COALESCE") return SpecialFunction::kCoalesce;
  if (name == "SAMETERM") return SpecialFunction::kSameTerm;
  if (name == "ISIRI" || name == "ISURI") return SpecialFunction::kIsIri;
  if (name == "ISBLANK") return SpecialFunction::kIsBlank;
  if (name == "ISLITERAL") return SpecialFunction::kIsLiteral;
  return SpecialFunction::kNone;
}

// The one that is true of the id's term; nullopt: the id does not say.
std::optional<SpecialFunction> KindOf(TermId id) {
  switch (store::TagOf(id)) {
    case store::IdTag::kSpecial:
    case store::IdTag::kLocal: return std::nullopt;
    case store::IdTag::kIri: return SpecialFunction::kIsIri;
    case store::IdTag::kBlank: return SpecialFunction::kIsBlank;
    case store::IdTag::kTriple: return SpecialFunction::kNone;
    default: return SpecialFunction::kIsLiteral;
  }
}

Value FromTest(std::optional<bool> truth) { return truth ? Value::Boolean(*truth) : Value::Error(); }

bool OrderHolds(ExpressionKind kind, std::partial_ordering order) {
  switch (kind) {
    case ExpressionKind::kLess: return order < 0;
    case ExpressionKind::kLessEqual: return order <= 0;
    case ExpressionKind::kGreater: return order > 0;
    default: return order >= 0;
  }
}

bool IsInlineInteger(TermId id) { return store::TagOf(id) == store::IdTag::kInteger; }
// Ids whose terms are equal, as values, exactly when the ids are.
bool IsName(TermId id) {
  return store::TagOf(id) == store::IdTag::kIri || store::TagOf(id) == store::IdTag::kBlank;
}

// A hit saves about so many times the work that a miss wastes on keeping its value.
constexpr size_t kCreditPerHit = 4;

}  // namespace

// Each miss costs one credit. When none is left, the terms repeat too seldom and the cache is given up.
struct BoundExpression::RememberedValues {
  explicit RememberedValues(CacheBudget* budget) : cache(budget, kRememberedSlots) {}

  CountedCache<Value> cache;
  size_t credit = kRememberedSlots;
};

BoundExpression::BoundExpression(EvaluationEnvironment* env, std::unique_ptr<Node> root)
    : env_(env),
      root_(std::move(root)),
      tests_(env->context().caches(), kRememberedSlots),
      ids_(env->context().caches(), kRememberedSlots) {
  Inputs inputs;
  AddInputs(*root_, &inputs);
  if (inputs.calls && inputs.repeats) remembered_column_ = inputs.column;
  asks_ = inputs.asks;
}

void BoundExpression::AddInputs(const Node& node, Inputs* inputs) {
  inputs->asks = inputs->asks || node.exists != nullptr;
  if (node.exists != nullptr || (node.function != nullptr && !node.function->deterministic)) inputs->repeats = false;
  if (node.function != nullptr && node.special == SpecialFunction::kNone) inputs->calls = true;
  if (node.column >= 0) {
    if (inputs->column >= 0 && inputs->column != node.column) inputs->repeats = false;
    inputs->column = node.column;
  }
  for (const auto& arg : node.args) AddInputs(*arg, inputs);
}

BoundExpression::~BoundExpression() = default;

ColumnProgram* BoundExpression::ProgramFor(size_t rows, bool reads_iris) const {
  const FastPaths& fast = env_->context().limits().fast_paths;
  if (!compiled_ && (rows >= kColumnRowsMin || fast.eager)) {
    compiled_ = true;
    if (fast.column_expressions) program_ = ColumnProgram::Compile(*this, reads_iris);
  }
  return program_ != nullptr && program_->Pays() ? program_.get() : nullptr;
}

StatusOr<std::unique_ptr<BoundExpression>> BoundExpression::Bind(const Expression& expression,
                                                                 const ExpressionScope& scope) {
  QR_ASSIGN_OR_RETURN(auto root, BindNode(expression, scope));
  return std::unique_ptr<BoundExpression>(new BoundExpression(scope.env, std::move(root)));
}

StatusOr<std::unique_ptr<BoundExpression::Node>> BoundExpression::BindLeaf(const Expression& expression,
                                                                           const ExpressionScope& scope) {
  auto node = std::make_unique<Node>();
  node->kind = expression.kind;
  if (expression.kind == ExpressionKind::kTerm) {
    node->constant = ValueFromTerm(expression.term);
    node->constant.id = scope.env->IdOf(node->constant);
    QR_RETURN_IF_ERROR(scope.env->status());
    return node;
  }
  const auto found = std::find(scope.columns.begin(), scope.columns.end(), expression.variable);
  if (found != scope.columns.end()) {
    node->column = static_cast<int>(found - scope.columns.begin());
  } else if (scope.substitution != nullptr) {
    const auto value = scope.substitution->find(expression.variable.index);
    if (value != scope.substitution->end() && value->second != kNoTerm) {
      node->kind = ExpressionKind::kTerm;
      node->constant = scope.env->ValueOf(value->second);
      QR_RETURN_IF_ERROR(scope.env->status());
    }
  }
  return node;
}

Status BoundExpression::BindFunction(const Expression& expression, Node* node) {
  QR_ASSIGN_OR_RETURN(node->function, ResolveFunction(expression.function, expression.args.size()));
  node->special = SpecialByName(node->function->name);
  if (node->special == SpecialFunction::kBound && expression.args[0]->kind != ExpressionKind::kVariable) {
    return InvalidArgument("BOUND needs a variable");
  }
  return OkStatus();
}

StatusOr<std::unique_ptr<BoundExpression::Node>> BoundExpression::BindNode(const Expression& expression,
                                                                           const ExpressionScope& scope) {
  switch (expression.kind) {
    case ExpressionKind::kTerm:
    case ExpressionKind::kVariable: return BindLeaf(expression, scope);
    case ExpressionKind::kAggregate: return Internal("an aggregate outside of a group");
    default: break;
  }
  auto node = std::make_unique<Node>();
  node->kind = expression.kind;
  if (expression.kind == ExpressionKind::kExists || expression.kind == ExpressionKind::kNotExists) {
    if (!scope.make_exists) return Unimplemented("EXISTS in this place");
    QR_ASSIGN_OR_RETURN(node->exists, scope.make_exists(*expression.pattern, scope.columns));
    return node;
  }
  if (expression.kind == ExpressionKind::kFunction) QR_RETURN_IF_ERROR(BindFunction(expression, node.get()));
  for (const auto& arg : expression.args) {
    QR_ASSIGN_OR_RETURN(auto bound, BindNode(*arg, scope));
    node->args.push_back(std::move(bound));
  }
  QR_RETURN_IF_ERROR(CheckPattern(expression, *node, scope.env));
  Shape(expression, scope, node.get());
  return node;
}

// A pattern that the query's author wrote and that no text can match would be an empty answer without a word.
Status BoundExpression::CheckPattern(const Expression& expression, const Node& node, EvaluationEnvironment* env) {
  const bool replaces = node.function != nullptr && node.function->evaluate == functions::Replace;
  if (!replaces && (node.function == nullptr || node.function->evaluate != functions::Regex)) return OkStatus();
  const size_t flags_at = replaces ? 3 : 2;
  const auto is_text = [&](size_t i) {
    return expression.args[i]->kind == ExpressionKind::kTerm && node.args[i]->constant.kind == ValueKind::kString;
  };
  const bool has_flags = node.args.size() > flags_at;
  if (!is_text(1) || (has_flags && !is_text(flags_at))) return OkStatus();
  const std::string& pattern = node.args[1]->constant.text;
  const std::string flags = has_flags ? node.args[flags_at]->constant.text : "";
  QR_RETURN_IF_ERROR(Annotate(env->CheckRegex(pattern, flags), StrCat(expression.function, " with the pattern \"", pattern, "\"")));
  if (!replaces || !functions::MatchesNothing(*env->Regex(pattern, flags))) return OkStatus();
  return InvalidArgument("REPLACE with the pattern \"", pattern, "\": it also matches the empty text, which XPath does not allow "
                         "(err:FORX0003); a + where there is a * may be what is meant");
}

void BoundExpression::Shape(const Expression& expression, const ExpressionScope& scope, Node* node) {
  if (scope.substitution != nullptr || (node->function != nullptr && !node->function->deterministic)) return;
  std::string shape = StrCat(static_cast<int>(node->kind), " ", node->function == nullptr ? "" : node->function->name);
  for (size_t i = 0; i < node->args.size(); ++i) {
    const Node& arg = *node->args[i];
    if (arg.kind == ExpressionKind::kTerm) {
      StrAppend(&shape, " =", arg.constant.id);
    } else if (arg.kind == ExpressionKind::kVariable) {
      StrAppend(&shape, arg.column < 0 ? " unbound" : StrCat(" ?", expression.args[i]->variable.index));
      if (arg.column >= 0) node->columns.push_back(arg.column);
    } else if (arg.shape.empty()) {
      return;
    } else {
      StrAppend(&shape, " ", arg.shape);
      node->columns.insert(node->columns.end(), arg.columns.begin(), arg.columns.end());
    }
  }
  node->shape = Fingerprint(shape).ToHex();
  if (node->function == nullptr || node->special != SpecialFunction::kNone) return;
  node->call = scope.env->CallOf(node->shape);
  if (node->call != nullptr) ++node->call->places;
}

std::optional<TermId> BoundExpression::LeafId(const Node& node, const Batch& batch, size_t row) const {
  if (node.kind == ExpressionKind::kTerm) return node.constant.id;
  if (node.kind != ExpressionKind::kVariable) return std::nullopt;
  return node.column < 0 ? kNoTerm : batch.columns[static_cast<size_t>(node.column)][row];
}

std::optional<size_t> BoundExpression::column() const {
  if (root_->kind != ExpressionKind::kVariable || root_->column < 0) return std::nullopt;
  return static_cast<size_t>(root_->column);
}

Value BoundExpression::Evaluate(const Batch& batch, size_t row) const {
  const TermId of = RememberedBy(batch, row);
  if (of == kNoTerm) return Evaluate(*root_, batch, row);
  if (values_ == nullptr && batch.rows >= kColumnRowsMin && env_->context().limits().fast_paths.column_expressions) {
    values_ = std::make_unique<RememberedValues>(env_->context().caches());
  }
  if (values_ == nullptr || values_->credit == 0) return Evaluate(*root_, batch, row);
  if (const Value* const known = values_->cache.Find(of)) {
    values_->credit = std::min(kRememberedSlots, values_->credit + kCreditPerHit);
    return *known;
  }
  Value value = Evaluate(*root_, batch, row);
  if (--values_->credit == 0) {
    values_->cache.Clear();
  } else if (!EvaluationEnvironment::IsLong(value)) {
    values_->cache.Put(of, value);
  }
  return value;
}
std::optional<bool> BoundExpression::Test(const Batch& batch, size_t row) const {
  const TermId of = RememberedBy(batch, row);
  if (of == kNoTerm) return Test(*root_, batch, row);
  if (const std::optional<bool>* const known = tests_.Find(of)) return *known;
  const std::optional<bool> result = Test(*root_, batch, row);
  return tests_.Put(of, result);
}
TermId BoundExpression::EvaluateId(const Batch& batch, size_t row) const {
  if (const auto id = LeafId(*root_, batch, row)) return *id;
  const TermId of = RememberedBy(batch, row);
  if (of == kNoTerm) return env_->IdOf(Evaluate(*root_, batch, row));
  if (const TermId* const known = ids_.Find(of)) return *known;
  const TermId id = env_->IdOf(Evaluate(*root_, batch, row));
  return ids_.Put(of, id);
}

Value BoundExpression::Evaluate(const Node& node, const Batch& batch, size_t row) const {
  switch (node.kind) {
    case ExpressionKind::kTerm: return node.constant;
    case ExpressionKind::kVariable: return env_->ValueOf(*LeafId(node, batch, row));
    case ExpressionKind::kFunction: {
      if (!node.IsRepeated() || asks_) return Call(node, batch, row);
      Value own;
      const Value& value = Repeated(node, batch, row, &own);
      return &value == &own ? std::move(own) : value;
    }
    case ExpressionKind::kAdd:
    case ExpressionKind::kSubtract:
    case ExpressionKind::kMultiply:
    case ExpressionKind::kDivide: {
      const Value left = Evaluate(*node.args[0], batch, row);
      const Value right = Evaluate(*node.args[1], batch, row);
      const bool wide = left.is_wide() || right.is_wide();
      if (wide && !env_->CountWork(kCallWork + left.text.size() + right.text.size())) return Value::Error();
      return Arithmetic(node.kind, left, right);
    }
    case ExpressionKind::kNegate: {
      const Value value = Evaluate(*node.args[0], batch, row);
      if (value.is_wide() && !env_->CountWork(value.text.size())) return Value::Error();
      return NegateValue(value);
    }
    case ExpressionKind::kUnaryPlus: {
      Value value = Evaluate(*node.args[0], batch, row);
      return value.is_numeric() ? value : Value::Error();
    }
    default: return FromTest(Test(node, batch, row));
  }
}

std::optional<bool> BoundExpression::Test(const Node& node, const Batch& batch, size_t row) const {
  switch (node.kind) {
    case ExpressionKind::kOr:
    case ExpressionKind::kAnd: {
      // Three-valued: true decides an OR and false an AND even beside an error.
      const bool deciding = node.kind == ExpressionKind::kOr;
      bool error = false;
      for (const auto& arg : node.args) {
        const auto truth = Test(*arg, batch, row);
        if (truth == deciding) return deciding;
        error = error || !truth.has_value();
      }
      if (error) return std::nullopt;
      return !deciding;
    }
    case ExpressionKind::kNot: {
      const auto truth = Test(*node.args[0], batch, row);
      if (!truth) return std::nullopt;
      return !*truth;
    }
    case ExpressionKind::kEqual: return Equal(*node.args[0], *node.args[1], batch, row);
    case ExpressionKind::kNotEqual: {
      const auto equal = Equal(*node.args[0], *node.args[1], batch, row);
      if (!equal) return std::nullopt;
      return !*equal;
    }
    case ExpressionKind::kLess:
    case ExpressionKind::kGreater:
    case ExpressionKind::kLessEqual:
    case ExpressionKind::kGreaterEqual: return Compare(node, batch, row);
    case ExpressionKind::kIn:
    case ExpressionKind::kNotIn: return In(node, batch, row);
    case ExpressionKind::kExists:
    case ExpressionKind::kNotExists: {
      const auto found = node.exists->Check(batch, row);
      if (!found.ok()) {
        env_->Fail(found.status());
        return std::nullopt;
      }
      return *found == (node.kind == ExpressionKind::kExists);
    }
    default: return EffectiveBoolean(Evaluate(node, batch, row));
  }
}

std::optional<bool> BoundExpression::Equal(const Node& a, const Node& b, const Batch& batch, size_t row) const {
  const auto left = LeafId(a, batch, row), right = LeafId(b, batch, row);
  if (left && right) {
    if (*left == kNoTerm || *right == kNoTerm) return std::nullopt;
    if ((IsName(*left) && IsName(*right)) || (IsInlineInteger(*left) && IsInlineInteger(*right))) {
      return *left == *right;
    }
    const Value& value = a.Hold(*left, env_);
    if (*left == *right && !value.is_error() && !value.is_numeric()) return true;  // Of numbers NaN is not equal to itself.
    const Value& other = b.kind == ExpressionKind::kTerm ? b.constant : env_->ValueOf(*right);
    return CountComparison(value, other) ? ValuesEqual(value, other) : std::nullopt;
  }
  Both both;
  Read(a, b, batch, row, &both);
  return CountComparison(*both.left, *both.right) ? ValuesEqual(*both.left, *both.right) : std::nullopt;
}

std::optional<bool> BoundExpression::Compare(const Node& node, const Batch& batch, size_t row) const {
  const Node& a = *node.args[0];
  const Node& b = *node.args[1];
  const auto left = LeafId(a, batch, row), right = LeafId(b, batch, row);
  if (left && right) {
    if (*left == kNoTerm || *right == kNoTerm) return std::nullopt;
    // Inline integers ascend with their value.
    if (IsInlineInteger(*left) && IsInlineInteger(*right)) {
      return OrderHolds(node.kind, left->value() <=> right->value());
    }
    const Value& value = a.Hold(*left, env_);
    const Value& other = env_->ValueOf(*right);
    const auto order = CountComparison(value, other) ? ValuesCompare(value, other) : std::nullopt;
    if (!order) return std::nullopt;
    return OrderHolds(node.kind, *order);
  }
  Both both;
  Read(a, b, batch, row, &both);
  const auto order = CountComparison(*both.left, *both.right) ? ValuesCompare(*both.left, *both.right) : std::nullopt;
  if (!order) return std::nullopt;
  return OrderHolds(node.kind, *order);
}

// An OR of equalities, section 17.4.1.9.
std::optional<bool> BoundExpression::In(const Node& node, const Batch& batch, size_t row) const {
  const bool positive = node.kind == ExpressionKind::kIn;
  if (!env_->CountWork(node.args.size())) return std::nullopt;
  bool error = node.args.size() == 1 && Evaluate(*node.args[0], batch, row).is_error();  // With no equality that would find it out.
  for (size_t i = 1; i < node.args.size(); ++i) {
    const auto equal = Equal(*node.args[0], *node.args[i], batch, row);
    if (equal == true) return positive;
    error = error || !equal.has_value();
  }
  if (error) return std::nullopt;
  return !positive;
}

Value BoundExpression::SpecialForm(const Node& node, const Batch& batch, size_t row) const {
  switch (node.special) {
    case SpecialFunction::kBound: return Value::Boolean(*LeafId(*node.args[0], batch, row) != kNoTerm);
    case SpecialFunction::kIf: {
      const auto truth = Test(*node.args[0], batch, row);
      return truth ? Evaluate(*node.args[*truth ? 1 : 2], batch, row) : Value::Error();
    }
    case SpecialFunction::kCoalesce:
      for (const auto& arg : node.args) {
        Value value = Evaluate(*arg, batch, row);
        if (!value.is_error()) return value;
      }
      return Value::Error();
    default: {
      const Value left = Evaluate(*node.args[0], batch, row);
      const Value right = Evaluate(*node.args[1], batch, row);
      if (left.is_error() || right.is_error()) return Value::Error();
      return Value::Boolean(TermFromValue(left) == TermFromValue(right));
    }
  }
}

Value BoundExpression::Call(const Node& node, const Batch& batch, size_t row) const {
  if (node.special >= SpecialFunction::kIsIri) {
    const auto id = LeafId(*node.args[0], batch, row);
    const auto kind = id ? KindOf(*id) : std::nullopt;
    if (kind) return Value::Boolean(*kind == node.special);
  } else if (node.special != SpecialFunction::kNone) {
    return SpecialForm(node, batch, row);
  }
  if (!env_->status().ok()) return Value::Error();
  const size_t count = node.args.size();
  std::array<Value, kLongValuesKept> few;
  std::array<const Value*, kLongValuesKept> few_values{};
  std::vector<Value> many(count > few.size() ? count : 0);
  std::vector<const Value*> many_values(many.size());
  const std::span<Value> own(many.empty() ? few.data() : many.data(), count);
  const std::span<const Value*> values(many.empty() ? few_values.data() : many_values.data(), count);
  size_t bytes = 0;
  const auto take = [&](size_t i, const Value& value) {
    values[i] = &value;
    bytes += value.text.size();
    return !value.is_error() && env_->MayHold(bytes, kArgumentBytesMax);
  };
  for (size_t i = 0; i < count; ++i) {
    if (node.args[i]->kind != ExpressionKind::kVariable && !take(i, Refer(*node.args[i], batch, row, &own[i]))) return Value::Error();
  }
  for (size_t i = 0; i < count; ++i) {
    if (values[i] != nullptr) continue;
    const TermId id = *LeafId(*node.args[i], batch, row);
    // So many long ones stay where they are, not more.
    if (!take(i, many.empty() ? Leaf(id, &own[i]) : own[i] = env_->ValueOf(id))) return Value::Error();
  }
  MemoryCharge charge(&env_->context());
  if (bytes > kCachedValueBytesMax) {  // The texts, and what is made of them.
    if (Status charged = charge.Set(2 * bytes); !charged.ok()) return env_->Fail(std::move(charged));
  }
  if (!env_->CountWork(kCallWork + bytes)) return Value::Error();
  Value value = node.function->evaluate(*env_, FunctionArguments(values));
  if (!env_->MayHold(value.text.size())) return Value::Error();
  return value;  // Not as a part of `?:`, which would copy it.
}

bool BoundExpression::CountComparison(const Value& a, const Value& b) const {
  return env_->CountWork(kCallWork / 2 + std::min(a.text.size(), b.text.size()));
}

const Value& BoundExpression::Refer(const Node& node, const Batch& batch, size_t row, Value* own) const {
  if (node.kind == ExpressionKind::kTerm) return node.constant;
  if (node.IsRepeated() && !asks_) return Repeated(node, batch, row, own);
  return *own = Evaluate(node, batch, row);
}

const Value& BoundExpression::Leaf(TermId id, Value* own) const {
  const Value& value = env_->ValueOf(id);
  return EvaluationEnvironment::IsLong(value) ? value : *own = value;
}

void BoundExpression::Read(const Node& a, const Node& b, const Batch& batch, size_t row, Both* both) const {
  const auto is_variable = [](const Node& node) { return node.kind == ExpressionKind::kVariable; };
  if (!is_variable(a)) both->left = &Refer(a, batch, row, &both->left_own);
  if (!is_variable(b)) both->right = &Refer(b, batch, row, &both->right_own);
  if (is_variable(a)) both->left = &Leaf(*LeafId(a, batch, row), &both->left_own);
  if (is_variable(b)) both->right = &Leaf(*LeafId(b, batch, row), &both->right_own);
}

const Value& BoundExpression::Repeated(const Node& node, const Batch& batch, size_t row, Value* own) const {
  RepeatedCall& call = *node.call;
  const auto id_of = [&](int column) { return batch.columns[static_cast<size_t>(column)][row]; };
  const auto is_same = [&](int column, TermId id) { return id_of(column) == id; };
  if (call.known && std::equal(node.columns.begin(), node.columns.end(), call.terms.begin(), call.terms.end(), is_same)) {
    return call.value;
  }
  call.known = false;
  Value value = Call(node, batch, row);
  const size_t bytes = EvaluationEnvironment::IsLong(value) ? HeapBytes(value) : 0;
  const bool keeps = (bytes <= call.charge.bytes() || env_->context().HasRoomFor(bytes)) && call.charge.Set(bytes).ok();
  if (!keeps) return *own = std::move(value);
  call.terms.clear();
  for (const int column : node.columns) call.terms.push_back(id_of(column));
  call.known = env_->status().ok();
  FreeValue(&call.value);
  return call.value = std::move(value);
}

}  // namespace quadraft::sparql
