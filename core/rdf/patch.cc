#include "core/rdf/patch.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "core/rdf/chars.h"
#include "core/rdf/checked_term.h"
#include "core/rdf/escape.h"
#include "core/rdf/line_reader.h"
#include "core/rdf/portable_labels.h"
#include "core/rdf/scan.h"
#include "core/rdf/syntax.h"
#include "core/rdf/text.h"

namespace quadraft::rdf {
namespace {

using RowKind = PatchRow::Kind;

struct RowCode {
  std::string_view code;
  RowKind kind;
};
// The writer uses the first code of each kind.
constexpr RowCode kRowCodes[] = {
    {"A", RowKind::kAdd},        {"D", RowKind::kDelete},        {"H", RowKind::kHeader},
    {"TX", RowKind::kBegin},     {"TC", RowKind::kCommit},       {"TA", RowKind::kAbort},
    {"PA", RowKind::kAddPrefix}, {"PD", RowKind::kDeletePrefix}, {"TB", RowKind::kBegin},
};

// Appends a space and the term. It appends nothing for the default graph.
void AppendPatchTerm(std::string* out, const Term& term) {
  if (term.is_default_graph()) return;
  out->push_back(' ');
  if (!MayNeedPortableLabels(term)) return AppendNTerm(out, term);
  Term portable = term;
  MakeLabelsPortable(&portable);
  AppendNTerm(out, portable);
}

void RestoreStoredLabels(Term* term) {
  if (!MayNeedPortableLabels(*term)) return;
  RenameBlanks(term, [](std::string_view label) { return StoredLabel(label); });
}

const char* SkipPatchDigits(const char* p) {
  while (IsAsciiDigit(*p)) ++p;
  return p;
}

// Returns the end of Turtle's INTEGER, DECIMAL or DOUBLE at `start`, or `start` if there is none.
const char* SkipBareNumber(const char* start, std::string_view* datatype) {
  const char* const digits = start + (*start == '+' || *start == '-' ? 1 : 0);
  const char* p = SkipPatchDigits(digits);
  *datatype = kXsdInteger;
  if (*p == '.' && IsAsciiDigit(p[1])) {
    p = SkipPatchDigits(p + 1);
    *datatype = kXsdDecimal;
  }
  if (p == digits) return start;
  const char* exponent = p + (*p == '.' && *datatype == kXsdInteger ? 1 : 0);
  if (*exponent != 'e' && *exponent != 'E') return p;
  ++exponent;
  if (*exponent == '+' || *exponent == '-') ++exponent;
  if (!IsAsciiDigit(*exponent)) return p;
  *datatype = kXsdDouble;
  return SkipPatchDigits(exponent);
}

class PatchLines final : public LineReader {
 public:
  explicit PatchLines(PatchReader::RowHandler handler)
      : LineReader(/*quads=*/true, {}), on_row_(std::move(handler)) {
    OnQuad([this](Quad&& quad) {
      row_.quad = std::move(quad);
      return EmitRow();
    });
  }

 private:
  StatusOr<size_t> Consume(std::string_view text, bool final) override {
    QR_ASSIGN_OR_RETURN(const size_t used, LineReader::Consume(text, final));
    if (!final || !in_transaction_) return used;
    return ErrorAt(text, text.data() + text.size(), "end of input",
                   "TC or TA, which end the transaction; the patch may have been cut off");
  }

  const char* ReadStatement(const char* p) override {
    p = SkipSpace(p);
    if (IsEndOfLine(*p)) return p;
    if (*p == '#') return SkipComment(p);
    const char* const start = p;
    while (IsAsciiLetter(*p)) ++p;
    const std::string_view code(start, static_cast<size_t>(p - start));
    if (code == "Z") return SkipRowEnd(p);
    const RowCode* const known = std::ranges::find(kRowCodes, code, &RowCode::code);
    if (known == std::end(kRowCodes)) {
      constexpr std::string_view kExpected = "a row that begins with A, D, TX, TC, TA, PA, PD or H";
      return code.empty() ? Fail(start, kExpected) : Fail(start, DescribeText(code), kExpected);
    }
    row_ = {};
    row_.kind = known->kind;
    p = SkipSpace(p);
    switch (row_.kind) {
      case RowKind::kAdd:
      case RowKind::kDelete:
        return ReadQuad(p);
      case RowKind::kHeader:
        return FinishRow(ReadHeader(p));
      case RowKind::kAddPrefix:
      case RowKind::kDeletePrefix:
        return FinishRow(ReadPrefix(p));
      case RowKind::kBegin:
        if (in_transaction_) return Fail(start, "TX inside a transaction", "TC or TA before it");
        in_transaction_ = true;
        return FinishRow(p);
      case RowKind::kCommit:
      case RowKind::kAbort:
        if (!in_transaction_) {
          return Fail(start, StrCat(code, " outside a transaction"), "TX before it");
        }
        in_transaction_ = false;
        return FinishRow(p);
    }
    return nullptr;
  }

  const char* ReadHeader(const char* p) {
    const char* const name = p;
    if (!IsAsciiLetter(*p)) return Fail(p, "the name of a header, such as id");
    while (IsAsciiLetter(*p) || IsAsciiDigit(*p) || *p == '-' || *p == '_') ++p;
    row_.name.assign(name, p);
    if (*p != ' ' && *p != '\t') return Fail(p, "a space and the value of the header");
    return ReadObject(SkipSpace(p), &row_.value, 0);
  }

  // Reads the prefix, with or without quotes, then the namespace of a PA row, and then a graph.
  const char* ReadPrefix(const char* p) {
    if (*p == '"') {
      Term quoted;
      if (p = ReadText(p, &quoted); p == nullptr) return p;
      row_.name = std::move(quoted.value);
    } else {
      const char* const name = p;
      p = TrimDots(p, SkipNameAndDots(p, lines_.data() + lines_.size()));
      row_.name.assign(name, p);
      if (*p == ':') ++p;
      // rdflib writes nothing at all for the empty prefix.
      if (p == name && (*p != '<' || row_.kind != RowKind::kAddPrefix)) return Fail(p, "a prefix");
    }
    p = SkipSpace(p);
    if (row_.kind == RowKind::kAddPrefix) {
      if (p = ReadNamespace(p); p == nullptr) return p;
      p = SkipSpace(p);
    }
    return *p == '<' || *p == '_' ? ReadResource(p, &row_.quad.graph, "a graph") : p;
  }

  const char* ReadNamespace(const char* p) {
    const char* const start = p;
    if (*p != '<' && *p != '"') return Fail(p, "the namespace of the prefix");
    p = *p == '<' ? ReadIri(p, &row_.value.value) : ReadText(p, &row_.value);
    if (p == nullptr) return p;
    row_.value.kind = TermKind::kIri;
    if (IsCheckedTerm(row_.value)) return p;
    return Fail(start, DescribeText(row_.value.value), "an absolute IRI as the namespace");
  }

  // Reads the optional dot, up to the end of the line.
  const char* SkipRowEnd(const char* p) {
    p = SkipSpace(p);
    const bool dot = *p == '.';
    if (dot) p = SkipSpace(p + 1);
    if (*p == '#') p = SkipComment(p);
    if (p == nullptr) return p;
    return IsEndOfLine(*p) ? p : Fail(p, dot ? "the end of the line" : "'.'");
  }

  // Reads the end of the row, and hands the row out.
  const char* FinishRow(const char* p) {
    if (p != nullptr) p = SkipRowEnd(p);
    if (p == nullptr) return p;
    error_ = EmitRow();
    return error_.ok() ? p : nullptr;
  }

  Status EmitRow() {
    for (Term* term : {&row_.value, &row_.quad.subject, &row_.quad.object, &row_.quad.graph}) {
      RestoreStoredLabels(term);
    }
    return on_row_(std::move(row_));
  }

  const char* ReadOtherObject(const char* p, Term* term) override {
    std::string_view datatype;
    const char* stop = SkipBareNumber(p, &datatype);
    if (stop == p) {
      while (IsAsciiLetter(*stop)) ++stop;
      const std::string_view word(p, static_cast<size_t>(stop - p));
      if (word != "true" && word != "false") return LineReader::ReadOtherObject(p, term);
      datatype = kXsdBoolean;
    }
    *term = Term::Literal({p, static_cast<size_t>(stop - p)}, datatype);
    return stop;
  }

  const char* ReadBracketedBlank(const char* p, Term* term) override {
    if (p[2] != ':') return Fail(p + 2, "':' after '<_'");
    const char* const start = p + 3;
    uint8_t high = 0;
    const char* const stop = SkipIriBytes(start, lines_.data() + lines_.size(), &high);
    const std::string_view label(start, static_cast<size_t>(stop - start));
    if (const size_t bad = FindInvalidUtf8(label); bad != std::string_view::npos) {
      return Fail(start + bad, "a blank node label");
    }
    if (label.empty()) return Fail(start, "a blank node label");
    if (*stop != '>') return Fail(stop, "'>' at the end of the blank node");
    // This form allows labels that no other syntax can write, which CheckedBlank encodes.
    const bool plain =
        StartsLabel(start, stop) == 1 && TrimDots(start, SkipNameAndDots(start, stop)) == stop;
    *term = plain ? Term::Blank(label) : CheckedBlank(label);
    return stop + 1;
  }

  PatchReader::RowHandler on_row_;
  PatchRow row_;
  bool in_transaction_ = false;
};

}  // namespace

void AppendPatchHeader(std::string* out, std::string_view name, const Term& value) {
  out->append("H ").append(name);
  AppendPatchTerm(out, value);
  out->append(" .\n");
}

void AppendPatchChange(std::string* out, bool added, const Quad& quad) {
  out->push_back(added ? 'A' : 'D');
  for (const Term* term : {&quad.subject, &quad.predicate, &quad.object, &quad.graph}) {
    AppendPatchTerm(out, *term);
  }
  out->append(" .\n");
}

void AppendPatchRow(std::string* out, const PatchRow& row) {
  if (row.kind == RowKind::kHeader) return AppendPatchHeader(out, row.name, row.value);
  if (row.kind == RowKind::kAdd || row.kind == RowKind::kDelete) {
    return AppendPatchChange(out, row.kind == RowKind::kAdd, row.quad);
  }
  out->append(std::ranges::find(kRowCodes, row.kind, &RowCode::kind)->code);
  if (row.kind == RowKind::kAddPrefix || row.kind == RowKind::kDeletePrefix) {
    out->append(" \"");
    AppendEscaped(out, row.name);
    out->push_back('"');
    if (row.kind == RowKind::kAddPrefix) AppendPatchTerm(out, row.value);
    AppendPatchTerm(out, row.quad.graph);
  }
  out->append(" .\n");
}

// The writer puts a space before and after each term, and only literals hold spaces themselves.
std::string WithBracketedBlanks(std::string_view rows) {
  std::string out;
  out.reserve(rows.size());
  bool in_literal = false;
  for (size_t at = 0; at < rows.size();) {
    size_t length = 1;
    if (!in_literal && rows.substr(at).starts_with(" _:")) {
      length = std::min(rows.find(' ', at + 1), rows.size()) - at;
      StrAppend(&out, " <", rows.substr(at + 1, length - 1), ">");
    } else {
      if (rows[at] == '\\') length = 2;
      if (rows[at] == '"') in_literal = !in_literal;
      out.append(rows.substr(at, length));
    }
    at += length;
  }
  return out;
}

PatchReader::PatchReader(RowHandler handler)
    : lines_(std::make_unique<PatchLines>(std::move(handler))) {}

PatchReader::~PatchReader() = default;

Status PatchReader::Feed(std::string_view bytes) { return lines_->Feed(bytes); }

Status PatchReader::Finish() { return lines_->Finish(); }

StatusOr<std::vector<PatchRow>> ParsePatch(std::string_view text) {
  std::vector<PatchRow> rows;
  PatchReader reader([&rows](PatchRow&& row) {
    rows.push_back(std::move(row));
    return OkStatus();
  });
  QR_RETURN_IF_ERROR(reader.Feed(text));
  QR_RETURN_IF_ERROR(reader.Finish());
  return rows;
}

}  // namespace quadraft::rdf
