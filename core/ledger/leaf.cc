#include "core/ledger/leaf.h"

#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "core/ledger/words.h"
#include "core/rdf/patch.h"
#include "core/rdf/portable_labels.h"
#include "core/rdf/syntax.h"

namespace quadraft::ledger {

std::string CanonicalLine(const rdf::Quad& quad) {
  std::string line;
  if (!rdf::MayNeedPortableLabels(quad.subject) && !rdf::MayNeedPortableLabels(quad.object) &&
      !rdf::MayNeedPortableLabels(quad.graph)) {
    rdf::AppendNQuad(&line, quad);
    return line;
  }
  rdf::Quad shown = quad;
  for (rdf::Term* term : {&shown.subject, &shown.object, &shown.graph})
    rdf::MakeLabelsPortable(term);
  rdf::AppendNQuad(&line, shown);
  return line;
}

// The reader of patches keeps the labels of blank nodes.
StatusOr<rdf::Quad> ParseQuadLine(std::string_view text) {
  text = Std(absl::StripAsciiWhitespace(Absl(text)));
  StatusOr<std::vector<rdf::PatchRow>> rows =
      rdf::ParsePatch(StrCat("A ", text, text.ends_with('.') ? "" : " .", "\n"));
  if (rows.ok() && rows->size() == 1) return std::move(rows->front().quad);
  return InvalidArgument(
      "expected one quad in N-Quads, such as <urn:s> <urn:p> \"text\" <urn:graph>",
      rows.ok() ? ""
                : StrCat("; with \"A \" before it, the reader says: ", Message(rows.status())));
}

Digest CommitmentOf(std::string_view salt, bool added, std::string_view line) {
  return Sha256({salt, added ? "A" : "D", line});
}

// A word that cannot be read becomes some value, which the comparison at the end then refuses.
StatusOr<Leaf> Leaf::Parse(std::string_view line) {
  std::string_view rest = line;
  const auto word = [&rest](char end = ' ') { return TakeUntil(end, &rest).value_or(""); };
  const auto number = [&word](char end = ' ') { return NumberOfText(word(end)).value_or(0); };
  Leaf leaf;
  bool has_words = true;
  const std::string_view kind = word();
  if (kind == "gap") {
    leaf.kind = Kind::kGap;
    leaf.since = Timestamp(number());
    leaf.at = Timestamp(number('\n'));
  } else if (kind == "continues") {
    leaf.kind = Kind::kContinues;
    leaf.origin = word();
    has_words = IsWord(leaf.origin);
  } else {
    leaf.kind = kind == "state" ? Kind::kState : Kind::kChange;
    leaf.at = Timestamp(number());
    leaf.time = word();
    has_words = IsWord(leaf.time);
  }
  if (leaf.kind != Kind::kGap) {
    leaf.tree.size = number();
    leaf.tree.root = DigestOfText(word('\n')).value_or(Digest());
  }
  if (has_words && leaf.tree.size <= kTreeSizeMax && leaf.Text() == line) return leaf;
  return InvalidArgument("expected a leaf of the kind change, state, gap or continues");
}

std::string Leaf::Text() const {
  if (kind == Kind::kGap) return StrCat("gap ", since, " ", at, "\n");
  const std::string end = StrCat(" ", tree.size, " ", TextOf(tree.root), "\n");
  if (kind == Kind::kContinues) return StrCat("continues ", origin, end);
  return StrCat(kind == Kind::kState ? "state " : "change ", at, " ", time, end);
}

}  // namespace quadraft::ledger
