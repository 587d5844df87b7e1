#include "core/rdf/binary_reader.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/rdf/blank_labels.h"
#include "core/rdf/chars.h"
#include "core/rdf/checked_term.h"
#include "core/rdf/text.h"

namespace quadraft::rdf {
namespace {

enum class BinaryRecord : uint8_t {
  kNamespace = 0,
  kStatement = 1,
  kComment = 2,
  kDeclaration = 3,
  kEnd = 127,
};

enum class BinaryValue : uint8_t {
  kNone = 0,
  kIri = 1,
  kBlank = 2,
  kPlainLiteral = 3,
  kLanguageLiteral = 4,
  kTypedLiteral = 5,
  kReference = 6,
  kTriple = 7,
};

size_t TextBytesOf(const Term& term) {
  return term.value.size() + term.datatype.size() + term.language.size();
}

StatusOr<std::string> Utf8FromUtf16(std::string_view bytes) {
  const auto unit = [bytes](size_t at) -> char32_t {
    return static_cast<uint8_t>(bytes[at]) << 8 | static_cast<uint8_t>(bytes[at + 1]);
  };
  std::string text;
  for (size_t at = 0; at < bytes.size(); at += 2) {
    char32_t c = unit(at);
    if (c >> 10 == 0xD800 >> 10 && at + 2 < bytes.size() && unit(at + 2) >> 10 == 0xDC00 >> 10) {
      at += 2;
      c = 0x10000 + ((c & 0x3FF) << 10 | (unit(at) & 0x3FF));
    }
    if (!IsScalarValue(c)) return InvalidArgument("found half of a surrogate pair in a string");
    AppendUtf8(&text, c);
  }
  return text;
}

// Reads the numbers and strings of one record. OutOfRange means that the record is not complete.
class BinaryCursor {
 public:
  BinaryCursor(std::string_view bytes, uint32_t version) : bytes_(bytes), version_(version) {}

  size_t used() const { return used_; }

  StatusOr<std::string_view> Take(size_t count) {
    if (used_ + count > kStatementBytesMax) {
      return ResourceExhausted("found a record of more than ", kStatementBytesMax >> 20, " MiB");
    }
    if (used_ + count > bytes_.size()) return Status(absl::StatusCode::kOutOfRange, "");
    used_ += count;
    return bytes_.substr(used_ - count, count);
  }

  StatusOr<uint8_t> Byte() {
    QR_ASSIGN_OR_RETURN(const std::string_view byte, Take(1));
    return static_cast<uint8_t>(byte[0]);
  }

  StatusOr<uint32_t> Fixed() {
    QR_ASSIGN_OR_RETURN(const std::string_view bytes, Take(4));
    uint32_t number = 0;
    for (const char byte : bytes) number = number << 8 | static_cast<uint8_t>(byte);
    return number;
  }

  StatusOr<uint32_t> Varint() {
    uint64_t number = 0;
    for (int shift = 0; shift < 32; shift += 7) {
      QR_ASSIGN_OR_RETURN(const uint8_t byte, Byte());
      number |= uint64_t{byte & 0x7Fu} << shift;
      if (byte < 0x80 && number <= UINT32_MAX) return static_cast<uint32_t>(number);
    }
    return InvalidArgument("found a number of more than 32 bits");
  }

  StatusOr<uint32_t> Number() { return version_ == 1 ? Fixed() : Varint(); }

  StatusOr<std::string> Text() {
    QR_ASSIGN_OR_RETURN(const size_t count, Number());
    QR_ASSIGN_OR_RETURN(const std::string_view bytes, Take(version_ == 1 ? 2 * count : count));
    if (version_ == 1) return Utf8FromUtf16(bytes);
    if (FindInvalidUtf8(bytes) != std::string_view::npos) {
      return InvalidArgument("found a string that is not UTF-8");
    }
    return std::string(bytes);
  }

 private:
  const std::string_view bytes_;
  const uint32_t version_;
  size_t used_ = 0;
};

class BinaryReader : public Reader {
 public:
  explicit BinaryReader(const ReaderOptions& options)
      : default_graph_(options.graph), blanks_(options.blank_prefix) {}

  void OnQuad(QuadHandler handler) override { handler_ = std::move(handler); }

  Status Feed(std::string_view bytes) override {
    if (!status_.ok()) return status_;
    if (finished_) return FailedPrecondition("rdf reader: fed after Finish");
    if (pending_.empty()) {
      status_ = ReadRecords(bytes);
    } else {
      pending_.append(bytes);
      if (pending_.size() >= retry_at_) status_ = ReadRecords(std::exchange(pending_, {}));
    }
    return status_;
  }

  Status Finish() override {
    if (!status_.ok()) return status_;
    if (std::exchange(finished_, true)) return FailedPrecondition("rdf reader: finished twice");
    status_ = ReadRecords(std::exchange(pending_, {}));
    if (status_.ok() && !ended_) {
      status_ = AtRecord(InvalidArgument("found the end of the input, expected ",
                                         pending_.empty() ? "a record" : "the rest of the record"));
    }
    return status_;
  }

 private:
  static constexpr size_t kBytesPerDeclaration = sizeof(Term) + 48;  // With its node in the map.

  Status AtRecord(const Status& status) const { return Annotate(status, StrCat("byte ", offset_)); }

  // Reads all complete records and keeps the rest. The rest is tried again once it has doubled, so
  // a long record that arrives in small pieces costs linear time.
  Status ReadRecords(std::string_view bytes) {
    while (!bytes.empty()) {
      BinaryCursor cursor(bytes, version_);
      const uint64_t expanded = expanded_bytes_;
      Quad quad;
      const Status read = version_ == 0 ? ReadHeader(&cursor) : ReadRecord(&cursor, &quad);
      if (absl::IsOutOfRange(read)) {
        expanded_bytes_ = expanded;
        pending_ = bytes;
        retry_at_ = 2 * bytes.size();
        return OkStatus();
      }
      if (!read.ok()) return AtRecord(read);
      bytes.remove_prefix(cursor.used());
      offset_ += cursor.used();
      if (quad.predicate.is_iri() && handler_) QR_RETURN_IF_ERROR(handler_(std::move(quad)));
    }
    return OkStatus();
  }

  Status ReadHeader(BinaryCursor* cursor) {
    QR_ASSIGN_OR_RETURN(const std::string_view magic, cursor->Take(4));
    if (magic != "BRDF") return InvalidArgument("expected \"BRDF\", with which binary RDF begins");
    QR_ASSIGN_OR_RETURN(const uint32_t version, cursor->Fixed());
    if (version != 1 && version != 2) {
      return InvalidArgument("found version ", version, " of binary RDF, expected 1 or 2");
    }
    if (version == 2) {
      QR_ASSIGN_OR_RETURN(const std::string charset, cursor->Text());
      if (charset != "UTF-8") {
        return InvalidArgument("found the charset ", DescribeText(charset), ", expected UTF-8");
      }
    }
    version_ = version;
    return OkStatus();
  }

  // Fills `quad` when the record is a statement.
  Status ReadRecord(BinaryCursor* cursor, Quad* quad) {
    if (ended_) return InvalidArgument("found more bytes, expected none after the end record");
    QR_ASSIGN_OR_RETURN(const uint8_t type, cursor->Byte());
    switch (static_cast<BinaryRecord>(type)) {
      case BinaryRecord::kNamespace:
        QR_RETURN_IF_ERROR(cursor->Text().status());
        return cursor->Text().status();
      case BinaryRecord::kStatement:
        return ReadStatement(cursor, quad);
      case BinaryRecord::kComment:
        return cursor->Text().status();
      case BinaryRecord::kDeclaration:
        return ReadDeclaration(cursor);
      case BinaryRecord::kEnd:
        ended_ = true;
        return OkStatus();
    }
    return InvalidArgument("found the record type ", int{type}, ", expected 0 to 3 or 127");
  }

  Status ReadStatement(BinaryCursor* cursor, Quad* quad) {
    for (Term* term : {&quad->subject, &quad->predicate, &quad->object, &quad->graph}) {
      QR_ASSIGN_OR_RETURN(*term, ReadValue(cursor, 0));
    }
    if (quad->subject.is_triple()) {
      return InvalidArgument(
          "found a triple as the subject, but RDF 1.2 allows triple terms only as objects; "
          "describe a reifier that has the triple as its rdf:reifies");
    }
    if (!quad->subject.is_iri() && !quad->subject.is_blank()) {
      return InvalidArgument("expected an IRI or a blank node as the subject");
    }
    if (!quad->predicate.is_iri()) return InvalidArgument("expected an IRI as the predicate");
    if (quad->object.is_default_graph()) return InvalidArgument("expected an object");
    if (quad->graph.is_literal() || quad->graph.is_triple()) {
      return InvalidArgument("expected an IRI, a blank node or nothing as the graph");
    }
    if (quad->graph.is_default_graph()) quad->graph = default_graph_;
    return OkStatus();
  }

  Status ReadDeclaration(BinaryCursor* cursor) {
    QR_ASSIGN_OR_RETURN(const uint32_t id, cursor->Number());
    QR_ASSIGN_OR_RETURN(Term value, ReadValue(cursor, 0));
    if (const auto old = declared_.find(id); old != declared_.end()) {
      declared_bytes_ -= kBytesPerDeclaration + TextBytesOf(old->second);
      declared_.erase(old);
    }
    declared_bytes_ += kBytesPerDeclaration + TextBytesOf(value);
    if (declared_bytes_ > kBinaryDeclaredBytesMax) {
      return ResourceExhausted("the declared values take more than ", kBinaryDeclaredBytesMax >> 20,
                               " MiB; send the document in parts");
    }
    declared_.emplace(id, std::move(value));
    return OkStatus();
  }

  // Returns the default graph for the value "none".
  StatusOr<Term> ReadValue(BinaryCursor* cursor, int depth) {
    QR_ASSIGN_OR_RETURN(const uint8_t byte, cursor->Byte());
    const auto type = static_cast<BinaryValue>(byte);
    if (type == BinaryValue::kNone) return Term::DefaultGraph();
    if (type == BinaryValue::kReference) return ReadReference(cursor);
    if (type == BinaryValue::kTriple) return ReadTriple(cursor, depth + 1);
    if (type > BinaryValue::kTriple) {
      return InvalidArgument("found the value type ", int{byte}, ", expected 0 to 7");
    }
    QR_ASSIGN_OR_RETURN(const std::string text, cursor->Text());
    if (type == BinaryValue::kIri) return CheckedIri(text);
    if (type == BinaryValue::kBlank) return blanks_.Labelled(text);
    if (type == BinaryValue::kPlainLiteral) return Term::Literal(text);
    QR_ASSIGN_OR_RETURN(const std::string second, cursor->Text());
    if (second.empty()) return InvalidArgument("found an empty language tag or datatype");
    return type == BinaryValue::kLanguageLiteral ? CheckedLiteral(text, {}, second)
                                                 : CheckedLiteral(text, second, {});
  }

  StatusOr<Term> ReadReference(BinaryCursor* cursor) {
    QR_ASSIGN_OR_RETURN(const uint32_t id, cursor->Number());
    const auto found = declared_.find(id);
    if (found == declared_.end()) {
      return InvalidArgument("found a reference to the value ", id, ", which is not declared");
    }
    expanded_bytes_ += TextBytesOf(found->second);
    if (expanded_bytes_ > kStatementBytesMax + kBinaryExpansionMax * offset_) {
      return ResourceExhausted("references expand to more than ", kBinaryExpansionMax,
                               " times the size of the document; send it in parts");
    }
    return found->second;
  }

  StatusOr<Term> ReadTriple(BinaryCursor* cursor, int depth) {
    if (depth > kTripleDepthMax) {
      return ResourceExhausted("found more than ", kTripleDepthMax, " nested triple terms");
    }
    TripleParts parts;
    for (Term* term : {&parts.subject, &parts.predicate, &parts.object}) {
      QR_ASSIGN_OR_RETURN(*term, ReadValue(cursor, depth));
    }
    if (!Term::MayBeTriple(parts.subject, parts.predicate, parts.object)) {
      return InvalidArgument("found a triple term that RDF 1.2 does not allow");
    }
    return Term::Triple(parts.subject, parts.predicate, parts.object);
  }

  const Term default_graph_;
  const BlankLabels blanks_;
  QuadHandler handler_;
  Status status_;         // The first error, which is final.
  uint32_t version_ = 0;  // Zero until the header is read.
  bool ended_ = false;    // The end record was read.
  bool finished_ = false;
  std::string pending_;  // The beginning of an incomplete record.
  size_t retry_at_ = 0;
  uint64_t offset_ = 0;  // Where the next record begins in the document.
  std::map<uint32_t, Term> declared_;
  size_t declared_bytes_ = 0;
  uint64_t expanded_bytes_ = 0;
};

}  // namespace

std::unique_ptr<Reader> NewBinaryReader(const ReaderOptions& options) {
  return std::make_unique<BinaryReader>(options);
}

}  // namespace quadraft::rdf
