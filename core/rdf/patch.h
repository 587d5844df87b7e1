// RDF Patch (https://jena.apache.org/documentation/rdf-patch/): changes to a dataset, one row on
// each line, with terms as in N-Quads.
//
//   std::string text;
//   AppendPatchHeader(&text, "id", Term::Iri("urn:x:7"));   // H id <urn:x:7> .
//   text += kPatchBegin;                                    // TX .
//   AppendPatchChange(&text, /*added=*/true, quad);         // A <urn:s> <urn:p> "o" <urn:g> .
//   text += kPatchCommit;                                   // TC .
//
//   QR_ASSIGN_OR_RETURN(const std::vector<PatchRow> rows, ParsePatch(text));
//
// A blank node label names the store's own node, so neither side renames it. The writer shows a
// stored label as answers do (portable_labels.h), and the reader returns the stored label again.
//
// The reader also accepts what Jena and rdflib write: `<_:label>`, Turtle's bare numbers and
// booleans, TB for TX, and rows other than A and D without their final dot. It skips Z, which only
// separates segments. It requires that TX, TC and TA are properly paired, so a patch that was cut
// off inside a transaction is an error.
#ifndef QUADRAFT_CORE_RDF_PATCH_H_
#define QUADRAFT_CORE_RDF_PATCH_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/status.h"
#include "core/rdf/term.h"

namespace quadraft::rdf {

class Reader;

inline constexpr std::string_view kPatchMediaType = "application/rdf-patch";

// The rows that begin, commit and abort a transaction.
inline constexpr std::string_view kPatchBegin = "TX .\n";
inline constexpr std::string_view kPatchCommit = "TC .\n";
inline constexpr std::string_view kPatchAbort = "TA .\n";

struct PatchRow {
  enum class Kind : uint8_t {
    kHeader,        // H
    kBegin,         // TX
    kCommit,        // TC
    kAbort,         // TA
    kAddPrefix,     // PA
    kDeletePrefix,  // PD
    kAdd,           // A
    kDelete,        // D
  };
  Kind kind = Kind::kAdd;
  // The name of a header, or a prefix without its colon.
  std::string name;
  // The value of a header, or the namespace of an added prefix as an IRI.
  Term value;
  // The quad of an A or D row. A row about a prefix may set the graph alone.
  Quad quad;

  friend bool operator==(const PatchRow&, const PatchRow&) = default;
};

// Each of these appends one row with its newline. The name of a header consists of ASCII letters,
// digits, '-' and '_', and begins with a letter.
void AppendPatchHeader(std::string* out, std::string_view name, const Term& value);
void AppendPatchChange(std::string* out, bool added, const Quad& quad);
void AppendPatchRow(std::string* out, const PatchRow& row);

// Rewrites every `_:label` in whole rows from the functions above as `<_:label>`. Jena needs that
// form, because its reader drops the first character of a label without brackets.
std::string WithBracketedBlanks(std::string_view rows);

// Reads a patch that arrives in pieces. Errors and limits are those of the N-Quads reader
// (syntax.h): InvalidArgument "line L, column C: found F, expected E", after which every call
// returns the same error.
class PatchReader {
 public:
  // The handler gets every row in order, also the rows of a transaction that is aborted later. An
  // error that it returns ends the reading, and Feed or Finish returns it unchanged.
  using RowHandler = absl::AnyInvocable<Status(PatchRow&&)>;

  explicit PatchReader(RowHandler handler);
  ~PatchReader();

  // The input may be cut anywhere, even inside a character.
  Status Feed(std::string_view bytes);
  Status Finish();

 private:
  std::unique_ptr<Reader> lines_;
};

// Returns the rows of a whole patch.
StatusOr<std::vector<PatchRow>> ParsePatch(std::string_view text);

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_PATCH_H_
