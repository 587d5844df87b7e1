#include "sparql/parser/plain_data.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/rdf/iri.h"
#include "core/rdf/scan.h"
#include "core/rdf/term.h"
#include "core/rdf/text.h"
#include "core/txn/write_set_builder.h"
#include "sparql/parser/tokenizer.h"

namespace quadraft::sparql {
namespace {

// The quads may expand to this many bytes, and kExpansionMax more for each byte of the text.
constexpr size_t kExpandedBytesMax = 8u << 20, kExpansionMax = 8;
// The general path takes about as many with the default of query-memory-mb.
constexpr size_t kPlainQuadsMax = 2'000'000;

// Each method returns false to decline the whole text.
class PlainDataReader {
 public:
  PlainDataReader(std::string_view text, const rdf::InterruptCheck::Function& check)
      : text_(text), tokens_(text, /*version12=*/true), interrupt_(check) {
    Advance();
  }

  std::optional<std::string> Read() {
    do {
      while (AcceptWord("PREFIX")) {
        if (!ReadPrefix()) return std::nullopt;
      }
      if (token_.kind == TokenKind::kEnd) break;
      if (!ReadOperation()) return std::nullopt;
    } while (Accept(';'));
    if (token_.kind != TokenKind::kEnd || quads_.empty() || NamesAQuadTwice()) return std::nullopt;
    return Encode();
  }

 private:
  using Numbers = txn::WriteSetBuilder::Numbers;
  struct Written {
    Numbers quad;
    bool inserted;
  };
  // A term gets its number when its first quad is complete, as EncodeWriteSet numbers them.
  struct Place {
    rdf::Term term;
    std::optional<uint32_t> number;
  };

  void Advance() { token_ = tokens_.Next(); }
  bool At(char mark) const {
    return token_.kind == TokenKind::kPunctuation && token_.text.size() == 1 &&
           token_.text[0] == mark;
  }
  bool Accept(char mark) {
    if (!At(mark)) return false;
    Advance();
    return true;
  }
  bool AcceptWord(std::string_view upper) {
    if (token_.kind != TokenKind::kWord || token_.text != upper) return false;
    Advance();
    return true;
  }
  bool AtIri() const {
    return token_.kind == TokenKind::kIri || token_.kind == TokenKind::kPrefixed;
  }
  bool AtA() const {
    return token_.kind == TokenKind::kWord && token_.text.size() == 1 && text_[token_.begin] == 'a';
  }
  bool Spend(size_t bytes) {
    expanded_bytes_ += bytes;
    return expanded_bytes_ <= kExpandedBytesMax + kExpansionMax * text_.size() &&
           interrupt_.Step(bytes);
  }

  bool ReadPrefix() {
    if (token_.kind != TokenKind::kPrefixed || !token_.local.empty()) return false;
    std::string& iri = prefixes_[token_.text];
    Advance();
    return token_.kind == TokenKind::kIri && ReadIri(&iri);
  }

  bool ReadIri(std::string* iri) {
    if (token_.kind == TokenKind::kIri) {
      iri->swap(token_.text);
    } else {
      const auto prefix = prefixes_.find(token_.text);
      if (token_.kind != TokenKind::kPrefixed || prefix == prefixes_.end()) return false;
      iri->assign(prefix->second).append(token_.local);
    }
    Advance();
    return rdf::IsAbsoluteIri(*iri) && Spend(iri->size());
  }

  bool ReadIri(Place* place) {
    place->number.reset();
    place->term.kind = rdf::TermKind::kIri;
    return ReadIri(&place->term.value);
  }

  bool ReadOperation() {
    if (!Spend(0)) return false;
    inserts_ = AcceptWord("INSERT");
    if (!(inserts_ || AcceptWord("DELETE")) || !AcceptWord("DATA") || !Accept('{')) return false;
    while (true) {
      graph_.term.kind = rdf::TermKind::kDefaultGraph;
      graph_.term.value.clear();
      graph_.number.reset();
      if (!ReadTriples()) return false;
      if (!AcceptWord("GRAPH")) return Accept('}');
      if (!ReadIri(&graph_) || !Accept('{') || !ReadTriples() || !Accept('}')) return false;
      Accept('.');
    }
  }

  bool ReadTriples() {
    while (AtIri()) {
      if (!ReadIri(&subject_) || !ReadProperties()) return false;
      if (!Accept('.')) break;
    }
    return true;
  }

  bool ReadProperties() {
    do {
      if (AtA()) {
        predicate_ = {rdf::Term::Iri(rdf::kRdfType), std::nullopt};
        Advance();
      } else if (!ReadIri(&predicate_)) {
        return false;
      }
      do {
        if (!ReadObject() || !AddQuad()) return false;
      } while (Accept(','));
    } while (Accept(';') && (AtIri() || AtA()));
    return true;
  }

  bool ReadObject() {
    rdf::Term& object = object_.term;
    object_.number.reset();
    object.datatype.clear();
    object.language.clear();
    if (AtIri()) return ReadIri(&object_);
    object.kind = rdf::TermKind::kLiteral;
    object.value.swap(token_.text);
    const TokenKind kind = token_.kind;
    if (kind == TokenKind::kInteger) {
      object.datatype = rdf::kXsdInteger;
    } else if (kind == TokenKind::kDecimal) {
      object.datatype = rdf::kXsdDecimal;
    } else if (kind == TokenKind::kDouble) {
      object.datatype = rdf::kXsdDouble;
    } else if (kind == TokenKind::kWord && (object.value == "TRUE" || object.value == "FALSE")) {
      object = rdf::Term::Literal(object.value == "TRUE" ? "true" : "false", rdf::kXsdBoolean);
    } else if (kind != TokenKind::kString) {
      return false;
    }
    Advance();
    return kind != TokenKind::kString || ReadTagOrDatatype();
  }

  bool ReadTagOrDatatype() {
    rdf::Term& object = object_.term;
    if (token_.kind == TokenKind::kLanguage) {
      object = rdf::Term::Literal(object.value, {}, token_.text);
      Advance();
      return true;
    }
    if (token_.kind != TokenKind::kPunctuation || token_.text != "^^") return true;
    Advance();
    std::string datatype;
    if (!ReadIri(&datatype) || rdf::IsLanguageDatatype(datatype)) return false;
    object = rdf::Term::Literal(object.value, datatype);
    return true;
  }

  bool AddQuad() {
    Written& written = quads_.emplace_back(Written{{}, inserts_});
    size_t position = 0, bytes = 0;
    for (Place* const place : {&subject_, &predicate_, &object_, &graph_}) {
      if (!place->number) {
        encoded_.clear();
        rdf::AppendTerm(&encoded_, place->term);
        place->number = terms_.AddEncodedTerm(encoded_);
      }
      written.quad[position++] = *place->number;
      bytes += terms_.term(*place->number).size();
    }
    return quads_.size() <= kPlainQuadsMax && Spend(bytes);
  }

  bool NamesAQuadTwice() const {
    if (quads_.size() == 1) return false;
    std::vector<Written> sorted = quads_;
    std::ranges::sort(sorted, {}, &Written::quad);
    return std::ranges::adjacent_find(sorted, {}, &Written::quad) != sorted.end();
  }

  std::string Encode() {
    const auto is_delete = [](const Written& written) { return !written.inserted; };
    // The terms of deletes come first in the encoding.
    if (!std::ranges::is_partitioned(quads_, is_delete)) {
      std::ranges::stable_partition(quads_, is_delete);
      txn::WriteSetBuilder renumbered;
      for (Written& written : quads_) {
        for (uint32_t& number : written.quad) number = renumbered.AddTermOf(terms_, number);
      }
      terms_ = std::move(renumbered);
    }
    for (const Written& written : quads_) {
      if (written.inserted) {
        terms_.Insert(written.quad);
      } else {
        terms_.Delete(written.quad);
      }
    }
    return terms_.Encode();
  }

  const std::string_view text_;
  Tokenizer tokens_;
  rdf::InterruptCheck interrupt_;
  Token token_;
  absl::flat_hash_map<std::string, std::string> prefixes_;
  bool inserts_ = false;
  Place subject_, predicate_, object_, graph_;
  std::string encoded_;
  txn::WriteSetBuilder terms_;
  std::vector<Written> quads_;
  size_t expanded_bytes_ = 0;
};

}  // namespace

std::optional<std::string> WriteSetOfPlainData(
    std::string_view text, const rdf::InterruptCheck::Function& check_interrupted) {
  std::optional<std::string> write_set = PlainDataReader(text, check_interrupted).Read();
  if (write_set && !rdf::CheckUtf8(text).ok()) return std::nullopt;
  return write_set;
}

}  // namespace quadraft::sparql
