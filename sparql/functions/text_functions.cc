// The functions that belong to text search (docs/text-search.md).
#include <optional>
#include <string>

#include "core/text/analyzer.h"
#include "core/text/collation.h"
#include "sparql/functions/families.h"

namespace quadraft::sparql::functions {
namespace {

// Opening a collator costs about as much as going over so many bytes.
constexpr size_t kCollatorWork = 2048;

// The digits of the key sort as its bytes do, so ORDER BY needs no special kind of value.
Value CollationKeyOf(EvaluationEnvironment& env, FunctionArguments args) {
  if (args[0].kind != ValueKind::kString || !args[1].is_literal()) return Value::Error();
  const std::string lexical = LexicalForm(args[1]);
  if (!env.MayHold(2 * lexical.size()) || !env.CountWork(kCollatorWork + lexical.size()))
    return Value::Error();
  const std::optional<std::string> key = text::CollationKey(args[0].text, lexical);
  if (!key || !env.MayHold(2 * key->size())) return Value::Error();
  return Value::String(HexEncode(*key));
}

Value WordCountOf(EvaluationEnvironment& env, FunctionArguments args) {
  if (!args[0].is_string() || !env.CountWork(args[0].text.size())) return Value::Error();
  return Value::Integer(static_cast<int64_t>(text::CountWords(args[0].text)));
}

}  // namespace

std::span<const FunctionRow> TextFunctions() {
  static constexpr FunctionRow kRows[] = {
      {"http://jena.apache.org/ARQ/function#collation", 2, 2, true, "17.6", CollationKeyOf},
      {"http://jena.hpl.hp.com/ARQ/function#collation", 2, 2, true, "17.6", CollationKeyOf},
      {"urn:quadraft:wordCount", 1, 1, true, "17.6", WordCountOf},
  };
  return kRows;
}

}  // namespace quadraft::sparql::functions
