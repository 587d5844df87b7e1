#include "core/alerts/template.h"

#include <cmath>
#include <nlohmann/json.hpp>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "core/alerts/number_text.h"
#include "core/promql/scanner.h"
#include "re2/re2.h"

namespace quadraft::alerts {
namespace {

using Value = std::variant<std::string, double, bool>;
using Arguments = std::vector<Value>;

std::string TextOf(const Value& value) {
  if (const double* const number = std::get_if<double>(&value)) return NumberText(*number);
  return std::visit([](const auto& other) { return StrCat(other); }, value);
}

StatusOr<double> NumberOf(const Value& value) {
  if (double number = 0; absl::SimpleAtod(TextOf(value), &number)) return number;
  return InvalidArgument(promql::Quoted(TextOf(value)), " is not a number");
}

bool IsTrue(const Value& value) {
  return value != Value(std::string()) && value != Value(0.0) && value != Value(false);
}

template <std::string (*kFormat)(double)>
StatusOr<Value> OfNumber(const Arguments& arguments) {
  QR_ASSIGN_OR_RETURN(const double number, NumberOf(arguments[0]));
  return Value(kFormat(number));
}

template <std::string (*kChange)(const std::string&)>
StatusOr<Value> OfText(const Arguments& arguments) {
  return Value(kChange(TextOf(arguments[0])));
}

template <typename Compare>
StatusOr<Value> Compared(const Arguments& arguments) {
  if (arguments[0].index() != arguments[1].index())
    return InvalidArgument("values of different types are compared");
  return Value(Compare()(arguments[0], arguments[1]));
}

std::string Upper(const std::string& text) { return absl::AsciiStrToUpper(text); }
std::string Lower(const std::string& text) { return absl::AsciiStrToLower(text); }
std::string ForQuery(const std::string& text) {
  std::string out;
  for (const char c : text) {
    if (absl::ascii_isalnum(c) || std::string_view("-_.~ ").find(c) != std::string_view::npos) {
      out += c == ' ' ? '+' : c;
    } else {
      absl::StrAppendFormat(&out, "%%%02X", static_cast<unsigned char>(c));
    }
  }
  return out;
}

// `verb`: "%.2f", "%s" or the like.
StatusOr<std::string> Formatted(std::string verb, const Value& value) {
  std::string out;
  const bool as_text = verb.back() == 's' || verb.back() == 'v' || verb == "%g";
  std::string text = TextOf(value);
  QR_ASSIGN_OR_RETURN(const double number, as_text ? StatusOr<double>(0) : NumberOf(value));
  if (!std::isfinite(number)) return text;
  if (as_text) verb.back() = 's';
  if (!absl::FormatUntyped(&out, absl::UntypedFormatSpec(verb),
                           {as_text ? absl::FormatArg(text) : absl::FormatArg(number)}))
    return InvalidArgument("printf takes %f, %e, %g, %s and %v, not ", verb);
  return out;
}

StatusOr<Value> Printf(const Arguments& arguments) {
  static const LazyRE2 kVerb = {R"(([^%]*)(%[-+0 ]?\d{0,2}(?:\.\d{0,2})?.))"};
  const std::string format = TextOf(arguments[0]);
  re2::StringPiece rest = format;
  std::string out, before, verb;
  size_t next = 1;
  while (RE2::Consume(&rest, *kVerb, &before, &verb)) {
    out += before;
    if (verb == "%%") {
      out += '%';
      continue;
    }
    if (next == arguments.size()) return InvalidArgument("printf has no argument for ", verb);
    QR_ASSIGN_OR_RETURN(const std::string formatted, Formatted(verb, arguments[next++]));
    out += formatted;
  }
  return Value(out.append(rest.begin(), rest.end()));
}

struct TemplateFunction {
  std::string_view name;
  size_t arguments;  // printf takes more, too.
  StatusOr<Value> (*apply)(const Arguments&);
};
constexpr TemplateFunction kFunctions[] = {
    {"humanize", 1, OfNumber<Humanize>},
    {"humanize1024", 1, OfNumber<Humanize1024>},
    {"humanizeDuration", 1, OfNumber<HumanizeDuration>},
    {"humanizePercentage", 1, OfNumber<HumanizePercentage>},
    {"printf", 1, Printf},
    {"toUpper", 1, OfText<Upper>},
    {"toLower", 1, OfText<Lower>},
    {"toJson", 1, OfText<JsonString>},
    {"urlquery", 1, OfText<ForQuery>},
    {"eq", 2, Compared<std::equal_to<>>},
    {"ne", 2, Compared<std::not_equal_to<>>},
    {"lt", 2, Compared<std::less<>>},
    {"le", 2, Compared<std::less_equal<>>},
    {"gt", 2, Compared<std::greater<>>},
    {"ge", 2, Compared<std::greater_equal<>>},
};

constexpr std::pair<std::string_view, Labels TemplateInput::*> kMaps[] = {
    {"$labels", &TemplateInput::labels},           {".Labels", &TemplateInput::labels},
    {"$externalLabels", &TemplateInput::external}, {".ExternalLabels", &TemplateInput::external},
    {".Annotations", &TemplateInput::annotations},
};

}  // namespace

struct Template::Part {
  enum Kind : uint8_t { kSequence, kConstant, kNumber, kStatus, kLabel, kCall, kIf };
  Kind kind = kSequence;
  Value constant;  // Also the name of a label; empty for all of them.
  Labels TemplateInput::* map = nullptr;
  const TemplateFunction* function = nullptr;
  std::vector<Part> parts;  // Those of kIf are the condition and both branches.
};

namespace {

using Part = Template::Part;

class TemplateParser {
 public:
  explicit TemplateParser(std::string_view text) : in_(text) {}

  StatusOr<Part> Whole() {
    QR_ASSIGN_OR_RETURN(Part all, Sequence(0));
    if (!in_.AtEnd()) return in_.Error("no {{ if }} is open here");
    return all;
  }

 private:
  // Ends with the text, or before the word "else" or "end".
  StatusOr<Part> Sequence(int depth) {
    Part sequence;
    while (true) {
      std::string text(in_.TakeUntil("{{"));
      if (std::exchange(trims_, false)) absl::StripLeadingAsciiWhitespace(&text);
      const bool trimmed = in_.Take("{{- ");
      if (trimmed) absl::StripTrailingAsciiWhitespace(&text);
      sequence.parts.push_back({.kind = Part::kConstant, .constant = std::move(text)});
      if (!trimmed && !in_.Take("{{")) return sequence;
      if (promql::Scanner ahead = in_; ahead.Take("else") || ahead.Take("end")) return sequence;
      QR_ASSIGN_OR_RETURN(sequence.parts.emplace_back(),
                          in_.Take("if") ? If(depth + 1) : Pipeline(depth));
      QR_RETURN_IF_ERROR(Close());
    }
  }

  Status Close() {
    trims_ = in_.Take("-}}");
    return trims_ ? OkStatus() : in_.Expect("}}");
  }

  // Ends behind the word "end".
  StatusOr<Part> If(int depth) {
    Part choice{.kind = Part::kIf, .parts = std::vector<Part>(3)};
    QR_ASSIGN_OR_RETURN(choice.parts[0], Pipeline(depth));
    QR_RETURN_IF_ERROR(Close());
    QR_ASSIGN_OR_RETURN(choice.parts[1], Sequence(depth));
    if (in_.Take("else")) {
      if (in_.Take("if")) {
        QR_ASSIGN_OR_RETURN(choice.parts[2], If(depth + 1));
        return choice;
      }
      QR_RETURN_IF_ERROR(Close());
      QR_ASSIGN_OR_RETURN(choice.parts[2], Sequence(depth));
    }
    if (!in_.Take("end")) return in_.Expected("{{ end }}");
    return choice;
  }

  StatusOr<Part> Pipeline(int depth) {
    QR_ASSIGN_OR_RETURN(
        Part part, absl::ascii_isalpha(in_.Peek()) ? FunctionCall(depth, nullptr) : Operand(depth));
    while (in_.Take("|")) {
      QR_ASSIGN_OR_RETURN(part, FunctionCall(++depth, &part));
    }
    return part;
  }

  Status CheckDepth(int depth) const {
    if (depth <= Template::kDepthMax) return OkStatus();
    return in_.Error(StrCat("a template is nested at most ", Template::kDepthMax, " deep"));
  }

  bool AtEndOfCall() const {
    promql::Scanner ahead = in_;
    return ahead.AtEnd() || ahead.Take("|") || ahead.Take(")") || ahead.Take("}") ||
           ahead.Take("-}");
  }

  // `piped` becomes the last argument, unless it is null.
  StatusOr<Part> FunctionCall(int depth, Part* piped) {
    QR_RETURN_IF_ERROR(CheckDepth(depth));
    Part call{.kind = Part::kCall};
    const std::string_view name = in_.TakeWord();
    std::string names;
    for (const TemplateFunction& function : kFunctions) {
      if (function.name == name) call.function = &function;
      StrAppend(&names, ", ", function.name);
    }
    if (call.function == nullptr)
      return in_.Error(StrCat("the templates of nodes have no '", name, "', only if", names));
    while (!AtEndOfCall()) {
      QR_ASSIGN_OR_RETURN(call.parts.emplace_back(), Operand(depth));
    }
    if (piped != nullptr) call.parts.push_back(std::move(*piped));
    const size_t wanted = call.function->arguments;
    if (call.parts.size() < wanted || (call.parts.size() > wanted && name != "printf"))
      return in_.Error(StrCat(name, " has ", call.parts.size(), " arguments instead of ", wanted));
    return call;
  }

  StatusOr<Part> Operand(int depth) {
    QR_RETURN_IF_ERROR(CheckDepth(depth));
    if (in_.Take("(")) {
      QR_ASSIGN_OR_RETURN(Part inner, Pipeline(depth + 1));
      QR_RETURN_IF_ERROR(in_.Expect(")"));
      return inner;
    }
    if (const auto number = in_.TakeNumber())
      return Part{.kind = Part::kConstant, .constant = *number};
    if (in_.AtString()) {
      QR_ASSIGN_OR_RETURN(std::string text, in_.TakeString());
      return Part{.kind = Part::kConstant, .constant = std::move(text)};
    }
    promql::Scanner before = in_;
    const std::string_view word = in_.TakeWord("$.");
    if (word == "$value" || word == ".Value") return Part{.kind = Part::kNumber};
    if (word == ".Status") return Part{.kind = Part::kStatus};
    for (const auto& [name, map] : kMaps) {
      if (word == name) return Part{.kind = Part::kLabel, .map = map};
      if (word.starts_with(StrCat(name, ".")) && promql::IsLabelName(word.substr(name.size() + 1)))
        return Part{.kind = Part::kLabel,
                    .constant = std::string(word.substr(name.size() + 1)),
                    .map = map};
    }
    return before.Expected(
        "$value, $labels.NAME, .Annotations.NAME, .Status, a number or a string");
  }

  promql::Scanner in_;
  bool trims_ = false;  // The last action ended with "-}}".
};

std::string LabelText(const Labels& labels, const std::string& name) {
  if (!name.empty()) return std::string(promql::ValueOf(labels, name));
  std::string all;
  for (const auto& [key, value] : labels) StrAppend(&all, all.empty() ? "" : " ", key, ":", value);
  return StrCat("map[", all, "]");
}

Value Compute(const Part& part, const TemplateInput& input) {
  if (part.kind == Part::kConstant) return part.constant;
  if (part.kind == Part::kNumber) return input.value;
  if (part.kind == Part::kStatus) return std::string(input.status);
  if (part.kind == Part::kLabel) return LabelText(input.*part.map, TextOf(part.constant));
  if (part.kind == Part::kIf)
    return Compute(part.parts[IsTrue(Compute(part.parts[0], input)) ? 1 : 2], input);
  if (part.kind == Part::kSequence) {
    std::string text;
    for (const Part& inner : part.parts) text += TextOf(Compute(inner, input));
    return text;
  }
  Arguments arguments;
  for (const Part& inner : part.parts) arguments.push_back(Compute(inner, input));
  StatusOr<Value> result = part.function->apply(arguments);
  if ((result.ok() ? TextOf(*result) : Message(result.status())).size() > Template::kBytesMax)
    result = ResourceExhausted("more than ", Template::kBytesMax, " bytes");
  if (!result.ok()) return StrCat("<", part.function->name, ": ", result.status().message(), ">");
  return *std::move(result);
}

}  // namespace

std::string JsonString(const std::string& text) {
  return nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

StatusOr<Template> Template::Parse(std::string_view text) {
  if (text.size() > kBytesMax)
    return InvalidArgument("a template has at most ", kBytesMax, " bytes");
  QR_ASSIGN_OR_RETURN(Part root, TemplateParser(text).Whole());
  Template parsed;
  parsed.root_ = std::make_shared<const Part>(std::move(root));
  return parsed;
}

std::string Template::Expand(const TemplateInput& input) const {
  return root_ == nullptr ? std::string() : TextOf(Compute(*root_, input));
}

}  // namespace quadraft::alerts
