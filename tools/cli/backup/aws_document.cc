#include "tools/cli/backup/aws_document.h"

#include <expat.h>

#include "core/base/strings.h"

namespace quadraft::cli {
namespace {

constexpr size_t kAwsXmlDepthMax = 32;

}  // namespace

AwsDocument AwsDocument::Parse(std::string_view bytes) {
  struct Reading {
    XML_Parser parser = nullptr;
    AwsDocument document;
    std::string path, text;
    size_t depth = 0;
  } reading;
  reading.parser = XML_ParserCreate(nullptr);
  XML_SetUserData(reading.parser, &reading);
  XML_SetElementHandler(
      reading.parser,
      [](void* user, const char* name, const char**) {
        Reading& self = *static_cast<Reading*>(user);
        if (++self.depth > kAwsXmlDepthMax) XML_StopParser(self.parser, XML_FALSE);
        StrAppend(&self.path, "/", name);
        self.text.clear();
      },
      [](void* user, const char*) {
        Reading& self = *static_cast<Reading*>(user);
        self.document.elements.emplace_back(self.path, std::exchange(self.text, {}));
        self.path.erase(self.path.rfind('/'));
        --self.depth;
      });
  XML_SetCharacterDataHandler(reading.parser, [](void* user, const char* text, int length) {
    static_cast<Reading*>(user)->text.append(text, length);
  });
  reading.document.well_formed =
      XML_Parse(reading.parser, bytes.data(), static_cast<int>(bytes.size()), 1) == XML_STATUS_OK;
  XML_ParserFree(reading.parser);
  return std::move(reading.document);
}

std::string AwsDocument::TextAt(std::string_view path) const {
  for (const auto& [element, text] : elements) {
    if (element == path) return text;
  }
  return {};
}

}  // namespace quadraft::cli
