#include "core/rdf/rdf_xml_names.h"

#include <algorithm>
#include <iterator>

#include "core/rdf/chars.h"
#include "core/rdf/scan.h"

namespace quadraft::rdf {
namespace {

// Letters of XML 1.0's fourth edition, which expat keeps to, that the fifth has as well: the large
// scripts.
constexpr char32_t kLetters[][2] = {
    {0xC0, 0xD6},    {0xD8, 0xF6},   {0xF8, 0xFF},     {0x100, 0x131},   {0x134, 0x13E},
    {0x141, 0x148},  {0x14A, 0x17E}, {0x38E, 0x3A1},   {0x3A3, 0x3CE},   {0x401, 0x40C},
    {0x40E, 0x44F},  {0x451, 0x45C}, {0x45E, 0x481},   {0x5D0, 0x5EA},   {0x621, 0x63A},
    {0x641, 0x64A},  {0x905, 0x939}, {0x3041, 0x3094}, {0x30A1, 0x30FA}, {0x4E00, 0x9FA5},
    {0xAC00, 0xD7A3}};

bool IsSafeLetter(char32_t c) {
  return std::any_of(std::begin(kLetters), std::end(kLetters),
                     [c](const auto& range) { return c >= range[0] && c <= range[1]; });
}

}  // namespace

bool IsXmlName(std::string_view text) {
  const char* p = text.data();
  const char* const end = p + text.size();
  for (bool first = true; p < end; first = false) {
    char32_t c;
    const int length = DecodeUtf8(p, end, &c);
    if (length <= 0) return false;
    if (first ? !IsPnCharsU(c) : !IsPnChars(c) && c != '.') return false;
    p += length;
  }
  return !text.empty();
}

bool IsLanguageTag(std::string_view text) {
  const char* const end = text.data() + text.size();
  return !text.empty() && text.find("--") == std::string_view::npos &&
         SkipTagBytes(text.data(), end) == end && FindTagError(text.data(), end) == nullptr;
}

bool IsReservedRdfName(std::string_view local) {
  if (local.empty()) return false;
  for (const std::string_view name :
       {"RDF", "ID", "about", "parseType", "resource", "nodeID", "datatype", "aboutEach",
        "aboutEachPrefix", "bagID", "version", "annotation", "annotationNodeID"}) {
    if (local == name) return true;
  }
  return false;
}

size_t FindLocalName(std::string_view iri) {
  size_t plain = std::string_view::npos, any = std::string_view::npos;
  bool all_ascii = true;
  for (size_t end = iri.size(); end > 0;) {
    size_t at = end - 1;
    while (at > 0 && (iri[at] & 0xC0) == 0x80) --at;
    char32_t c;
    if (DecodeUtf8(iri.data() + at, iri.data() + end, &c) <= 0) break;
    const bool ascii = c < 0x80;
    const char byte = iri[at];
    if (ascii ? !IsNameAscii(byte) && byte != '.' : !IsSafeLetter(c)) break;
    all_ascii = all_ascii && ascii;
    const bool starts = !ascii || IsAsciiLetter(byte) || byte == '_';
    if (starts && at > 0) (all_ascii ? plain : any) = at;
    end = at;
  }
  return plain != std::string_view::npos ? plain : any;
}

}  // namespace quadraft::rdf
