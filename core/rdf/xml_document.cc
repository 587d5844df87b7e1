#include "core/rdf/xml_document.h"

// Debian's expat has it; the header shows the guards against growing entities only so.
#define XML_DTD
#include <expat.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "core/base/check.h"
#include "core/rdf/chars.h"
#include "core/rdf/syntax.h"
#include "core/rdf/text.h"

namespace quadraft::rdf {
namespace {

// Between the parts of a name, as expat joins them. No IRI may hold it.
constexpr char kSeparator = '\n';
constexpr size_t kPieceBytes = 64u << 10;
// A token (a tag, a comment) of which so much has come unfinished is looked at again only when it
// has doubled: expat scans it from its start each time.
constexpr size_t kHoldFromBytes = 16u << 10;

// expat copies a namespace into the name of each attribute before it reports the tag, so only its
// allocator can stop that. One piece may allocate this much, and so much for each of its bytes.
constexpr size_t kAllocatedBytesMax = 128u << 20, kAllocatedPerByteMax = 16;
struct Allowance {
  size_t bytes = SIZE_MAX;
  InterruptCheck* interrupt = nullptr;
};
// The allocator has no context. Parse sets this for the duration of one call of expat.
thread_local Allowance allowance;  // lint: allow determinism: it is set for one call

void* Reallocate(void* old, size_t bytes) {
  if (bytes > allowance.bytes || (allowance.interrupt != nullptr && !allowance.interrupt->Step(bytes))) return nullptr;
  allowance.bytes -= bytes;
  return std::realloc(old, bytes);
}

XML_Parser NewParser() {
  constexpr XML_Memory_Handling_Suite kAllocator = {[](size_t bytes) { return Reallocate(nullptr, bytes); }, Reallocate,
                                                    [](void* memory) { std::free(memory); }};
  constexpr char kSeparators[] = {kSeparator, '\0'};
  return XML_ParserCreate_MM(nullptr, &kAllocator, kSeparators);
}

XmlName SplitName(const char* joined) {
  const std::string_view text = joined;
  const size_t space_end = text.find(kSeparator);
  if (space_end == std::string_view::npos) return {{}, text, {}};
  const size_t local_end = text.find(kSeparator, space_end + 1);
  XmlName name;
  name.space = text.substr(0, space_end);
  name.local = text.substr(space_end + 1, local_end - space_end - 1);
  if (local_end != std::string_view::npos) name.prefix = text.substr(local_end + 1);
  return name;
}

bool IsPredefined(std::string_view entity) {
  return entity == "amp" || entity == "lt" || entity == "gt" || entity == "quot" ||
         entity == "apos";
}

// The entities that the text names, but for XML's own five.
void CollectNames(std::string_view text, std::set<std::string, std::less<>>* names) {
  for (size_t at = text.find('&'); at != std::string_view::npos; at = text.find('&')) {
    text.remove_prefix(at + 1);
    const std::string_view name = text.substr(0, text.find(';'));
    if (!name.starts_with('#') && !IsPredefined(name)) names->emplace(name);
  }
}

}  // namespace

struct XmlDocument::Callbacks {
  static XmlDocument& Of(void* self) { return *static_cast<XmlDocument*>(self); }

  static void Start(void* self, const XML_Char* name, const XML_Char** attributes) {
    XmlDocument& document = Of(self);
    if (!document.status_.ok()) return;
    if (document.has_doctype_ && document.TagNamesUnknownEntity()) {
      return document.Take(
          document.ErrorHere("an entity that is declared outside of the document", "its text"));
    }
    XmlElement& element = document.element_;
    element.name = SplitName(name);
    if (!document.interrupt_.Step(element.name.space.size())) return document.Take(document.interrupt_.status());
    element.attributes.clear();
    for (; *attributes != nullptr; attributes += 2) {
      element.attributes.push_back({SplitName(attributes[0]), attributes[1]});
    }
    document.Take(document.OnStart(element));
  }
  static void End(void* self, const XML_Char* name) {
    if (Of(self).status_.ok()) Of(self).Take(Of(self).OnEnd(SplitName(name)));
  }
  static void Text(void* self, const XML_Char* text, int length) {
    if (Of(self).status_.ok()) Of(self).Take(Of(self).OnText({text, static_cast<size_t>(length)}));
  }
  static void Comment(void* self, const XML_Char* text) {
    if (Of(self).status_.ok()) Of(self).Take(Of(self).OnComment(text));
  }
  static void Instruction(void* self, const XML_Char* target, const XML_Char* data) {
    if (Of(self).status_.ok()) Of(self).Take(Of(self).OnInstruction(target, data));
  }
  static void Namespace(void* self, const XML_Char* prefix, const XML_Char* iri) {
    if (prefix != nullptr && iri != nullptr) Of(self).OnNamespace(prefix, iri);
  }
  static void Doctype(void* self, const XML_Char*, const XML_Char*, const XML_Char*, int) {
    Of(self).has_doctype_ = true;
  }
  static void Entity(void* self, const XML_Char* name, int is_parameter, const XML_Char* value,
                     int length, const XML_Char*, const XML_Char*, const XML_Char*,
                     const XML_Char*) {
    XmlDocument& document = Of(self);
    if (!document.status_.ok()) return;
    // A later declaration of the same name does not count; expat does not report it.
    if (is_parameter == 0 && value != nullptr) {
      document.entities_.insert(name);
      CollectNames({value, static_cast<size_t>(length)}, &document.named_);
    }
    if (document.entities_.size() > kXmlEntitiesMax || document.named_.size() > kXmlEntitiesMax) {
      document.Take(document.LimitHere(
          StrCat("more than ", kXmlEntitiesMax, " entities are declared or named by others")));
    }
  }
  static void Skipped(void* self, const XML_Char* name, int is_parameter) {
    XmlDocument& document = Of(self);
    if (!document.status_.ok()) return;
    document.Take(document.ErrorHere(StrCat("the entity ", is_parameter ? "%" : "&", name,
                                            ";, which is declared outside of the document"),
                                     "its text"));
  }
  static int Outside(XML_Parser parser, const XML_Char*, const XML_Char*, const XML_Char* system_id,
                     const XML_Char*) {
    XmlDocument& document = Of(XML_GetUserData(parser));
    document.Take(document.ErrorHere(
        StrCat("an external entity at '", system_id == nullptr ? "" : system_id, "'"),
        "its text: nothing is fetched"));
    return XML_STATUS_ERROR;
  }
};

XmlDocument::XmlDocument() : parser_(NewParser()) {
  QR_CHECK(parser_ != nullptr) << "no memory for an XML parser";
  XML_SetUserData(parser_, this);
  XML_SetReturnNSTriplet(parser_, 1);
  XML_SetElementHandler(parser_, Callbacks::Start, Callbacks::End);
  XML_SetCharacterDataHandler(parser_, Callbacks::Text);
  XML_SetCommentHandler(parser_, Callbacks::Comment);
  XML_SetProcessingInstructionHandler(parser_, Callbacks::Instruction);
  XML_SetStartNamespaceDeclHandler(parser_, Callbacks::Namespace);
  XML_SetStartDoctypeDeclHandler(parser_, Callbacks::Doctype);
  XML_SetEntityDeclHandler(parser_, Callbacks::Entity);
  XML_SetSkippedEntityHandler(parser_, Callbacks::Skipped);
  XML_SetExternalEntityRefHandler(parser_, Callbacks::Outside);
  XML_SetBillionLaughsAttackProtectionMaximumAmplification(parser_, kXmlGrowthMax);
  XML_SetBillionLaughsAttackProtectionActivationThreshold(parser_, kXmlGrowthFromBytes);
}

XmlDocument::~XmlDocument() { XML_ParserFree(parser_); }

void XmlDocument::Take(Status status) {
  if (status.ok() || !status_.ok()) return;
  status_ = std::move(status);
  XML_StopParser(parser_, XML_FALSE);
}

// Where a part of the document type may stand elsewhere, expat leaves unknown entities out of
// attributes without a word.
bool XmlDocument::TagNamesUnknownEntity() const {
  int offset = 0, size = 0;
  const char* const context = XML_GetInputContext(parser_, &offset, &size);
  const int length = XML_GetCurrentByteCount(parser_);
  if (context == nullptr || length <= 0 || offset + length > size) return false;
  std::string tag(context + offset, static_cast<size_t>(length));
  std::erase(tag, '\0');  // Of UTF-16.
  std::set<std::string, std::less<>> names;
  CollectNames(tag, &names);
  if (names.empty()) return false;
  const auto includes = [this](const auto& some) {
    return std::includes(entities_.begin(), entities_.end(), some.begin(), some.end());
  };
  return !includes(names) || !includes(named_);
}

Status XmlDocument::Parse(std::string_view bytes, bool final) {
  fed_bytes_ += bytes.size();
  const Allowance outer = std::exchange(allowance, {kAllocatedBytesMax + kAllocatedPerByteMax * (hold_until_ + bytes.size()), &interrupt_});
  const XML_Status parsed = XML_Parse(parser_, bytes.data(), static_cast<int>(bytes.size()), final);
  allowance = outer;
  if (status_.ok() && !interrupt_.Step(bytes.size())) status_ = interrupt_.status();
  if (status_.ok() && parsed != XML_STATUS_OK) status_ = ParserError();
  if (!status_.ok() || final) return status_;
  const XML_Index at = XML_GetCurrentByteIndex(parser_);
  const uint64_t open = at < 0 ? 0 : fed_bytes_ - std::min(fed_bytes_, static_cast<uint64_t>(at));
  if (open > kStatementBytesMax) status_ = LimitHere("a tag or comment of more than 64 MiB");
  hold_until_ = open < kHoldFromBytes ? 0 : static_cast<size_t>(open);
  return status_;
}

Status XmlDocument::Feed(std::string_view bytes) {
  if (finished_) return FailedPrecondition("rdf reader: fed after Finish");
  while (status_.ok() && !bytes.empty()) {
    const size_t wanted = std::max(kPieceBytes, hold_until_ - std::min(hold_until_, held_.size()));
    const std::string_view piece = bytes.substr(0, wanted);
    bytes.remove_prefix(piece.size());
    if (held_.empty() && piece.size() >= hold_until_) {
      Parse(piece, false).IgnoreError();
      continue;
    }
    held_.append(piece);
    if (held_.size() < hold_until_) continue;
    const std::string held = std::exchange(held_, {});
    Parse(held, false).IgnoreError();
  }
  return status_;
}

Status XmlDocument::Finish() {
  if (finished_) return FailedPrecondition("rdf reader: finished twice");
  finished_ = true;
  if (!status_.ok()) return status_;
  return Parse(held_, true);
}

std::string XmlDocument::PositionHere(size_t columns) const {
  return StrCat("line ", uint64_t{XML_GetCurrentLineNumber(parser_)}, ", column ",
                uint64_t{XML_GetCurrentColumnNumber(parser_)} + columns + 1);
}

Status XmlDocument::ErrorHere(std::string_view found, std::string_view expected,
                              size_t columns) const {
  return InvalidArgument(PositionHere(columns), ": found ", found, ", expected ", expected);
}

Status XmlDocument::LimitHere(std::string_view what) const {
  return ResourceExhausted(PositionHere(), ": ", what);
}

// The byte at which expat stopped, described, when it is no UTF-8; else empty. Input with NULs is
// UTF-16, whose bytes mean something else.
std::string XmlDocument::InvalidCharacterHere() const {
  int offset = 0, size = 0;
  const char* const context = XML_GetInputContext(parser_, &offset, &size);
  if (context == nullptr || offset >= size) return {};
  const std::string_view text(context, static_cast<size_t>(size));
  char32_t c;
  if (text.find('\0') != std::string_view::npos || DecodeUtf8(context + offset, context + size, &c) != 0) return {};
  return DescribeCharacter(context + offset, context + size);
}

Status XmlDocument::ParserError() const {
  const XML_Error error = XML_GetErrorCode(parser_);
  if (error == XML_ERROR_AMPLIFICATION_LIMIT_BREACH) {
    return LimitHere(
        StrCat("its entities make the document more than ", kXmlGrowthMax, " times as long"));
  }
  if (error == XML_ERROR_NO_MEMORY) return LimitHere("no memory left for the XML parser");
  if (error == XML_ERROR_INVALID_TOKEN) {
    const std::string found = InvalidCharacterHere();
    if (!found.empty()) return ErrorHere(found, "UTF-8: save it as UTF-8, or declare its encoding");
  }
  return InvalidArgument(PositionHere(), ": not well-formed XML: ", XML_ErrorString(error));
}

}  // namespace quadraft::rdf
