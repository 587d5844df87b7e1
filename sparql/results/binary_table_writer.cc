// The binary format of RDF4J and Sesame for solutions, application/x-binary-rdf-results-table.
//
//   "BRTR" | version | number of columns | their names | one record for each cell ... | end
//
// A number has four bytes, with the most significant first. A string is the number of its bytes and
// then its UTF-8. A record is one byte of BinaryRecord and its fields.
//
// Some clients limit the size of an answer and expect it to be as compact as Blazegraph's. So IRIs
// share their namespaces, and a cell that repeats the one above it takes one byte.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/strings.h"
#include "sparql/results/writers.h"

namespace quadraft::sparql {
namespace {

// Sesame 2.8 and RDF4J both have this version, although only the latter knows kTriple.
constexpr uint32_t kBinaryTableVersion = 4;
// An IRI is written in full if its namespace does not fit into the table within these bounds.
constexpr size_t kSharedNamespacesMax = 1024, kSharedNamespaceBytesMax = 256;

enum class BinaryRecord : char {
  kUnbound = 0,
  kRepeat = 1,
  kNamespace = 2,  // The fields are an id and the namespace. This record fills no cell.
  kShortIri = 3,   // The fields are the id of a namespace and the rest of the IRI.
  kIri = 4,
  kBlank = 5,
  kPlainLiteral = 6,
  kLanguageLiteral = 7,
  kTypedLiteral = 8,  // The fields are the lexical form and the record of an IRI.
  kEmptyRow = 9,      // This stands for a row of a table without columns.
  kTriple = 10,       // The fields are three records.
  kEnd = 127,
};

void PutRecord(std::string* out, BinaryRecord record) { out->push_back(static_cast<char>(record)); }

void PutBinaryNumber(std::string* out, size_t number) {
  PutFixed<uint32_t>(out, __builtin_bswap32(static_cast<uint32_t>(number)));
}

void PutBinaryString(std::string* out, std::string_view text) {
  PutBinaryNumber(out, text.size());
  out->append(text);
}

class BinaryTableWriter : public TableWriter {
 public:
  explicit BinaryTableWriter(std::string* out) : out_(out) {}

  void Begin(const std::vector<std::string>& variables) override {
    *out_ += "BRTR";
    PutBinaryNumber(out_, kBinaryTableVersion);
    PutBinaryNumber(out_, variables.size());
    for (const std::string& name : variables) PutBinaryString(out_, name);
    above_.resize(variables.size());
  }

  void RowOfViews(std::span<const rdf::TermView* const> terms) override {
    QR_CHECK(terms.size() == above_.size()) << "a row has another width than its table";
    if (terms.empty()) PutRecord(out_, BinaryRecord::kEmptyRow);
    for (size_t i = 0; i < terms.size(); ++i) {
      cell_.clear();
      if (terms[i] == nullptr) {
        PutRecord(&cell_, BinaryRecord::kUnbound);
      } else {
        AddTerm(*terms[i]);
      }
      if (terms[i] != nullptr && cell_ == above_[i]) {
        PutRecord(out_, BinaryRecord::kRepeat);
        continue;
      }
      *out_ += cell_;
      above_[i].swap(cell_);
    }
  }

  void End() override { PutRecord(out_, BinaryRecord::kEnd); }
  void Ask(bool) override { QR_CHECK(false) << "the binary format has no answer for ASK"; }

 private:
  void AddTerm(const rdf::TermView& term) {
    if (term.is_iri()) return AddIri(term.value);
    if (term.is_triple()) {
      PutRecord(&cell_, BinaryRecord::kTriple);
      const rdf::TripleParts parts = term.ToTerm().Parts();
      for (const rdf::Term* part : {&parts.subject, &parts.predicate, &parts.object})
        AddTerm(rdf::TermView::Of(*part));
    } else if (term.is_blank()) {
      AddText(BinaryRecord::kBlank, term.value);
    } else if (!term.language.empty()) {
      AddText(BinaryRecord::kLanguageLiteral, term.value);
      // The format has no field for a base direction, so that stays in the tag, as in "ar--rtl".
      PutBinaryString(&cell_, term.language);
    } else if (!term.datatype.empty()) {
      AddText(BinaryRecord::kTypedLiteral, term.value);
      AddIri(term.datatype);
    } else {
      AddText(BinaryRecord::kPlainLiteral, term.value);
    }
  }

  void AddText(BinaryRecord record, std::string_view text) {
    PutRecord(&cell_, record);
    PutBinaryString(&cell_, text);
  }

  // A new namespace goes straight to the output, because it must precede the whole cell.
  void AddIri(std::string_view iri) {
    const std::string_view space = iri.substr(0, iri.find_last_of("#/:") + 1);
    auto known = namespaces_.find(Absl(space));
    if (known == namespaces_.end()) {
      const size_t id = namespaces_.size();
      if (id == kSharedNamespacesMax || space.size() > kSharedNamespaceBytesMax)
        return AddText(BinaryRecord::kIri, iri);
      known = namespaces_.emplace(std::string(space), id).first;
      PutRecord(out_, BinaryRecord::kNamespace);
      PutBinaryNumber(out_, id);
      PutBinaryString(out_, space);
    }
    PutRecord(&cell_, BinaryRecord::kShortIri);
    PutBinaryNumber(&cell_, known->second);
    PutBinaryString(&cell_, iri.substr(space.size()));
  }

  std::string* const out_;
  absl::flat_hash_map<std::string, size_t> namespaces_;
  // These hold the record that is being made, and those of the previous row.
  std::string cell_;
  std::vector<std::string> above_;
};

}  // namespace

std::unique_ptr<ResultWriter> NewBinaryTableWriter(std::string* out) {
  return std::make_unique<BinaryTableWriter>(out);
}

}  // namespace quadraft::sparql
