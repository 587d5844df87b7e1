#include "core/geo/xml_tree.h"

#include <expat.h>

#include <climits>
#include <memory>

#include "core/base/check.h"

namespace quadraft::geo {
namespace {

constexpr size_t kXmlDepthMax = 64;
// This counts elements and attributes.
constexpr size_t kXmlNodesMax = 3 * kVerticesMax;

struct TreeBuilder {
  XML_Parser parser = nullptr;
  XmlElement document;
  std::vector<XmlElement*> open = {&document};
  size_t nodes = 0;
  Status status;

  static TreeBuilder& Of(void* user) { return *static_cast<TreeBuilder*>(user); }
  void Stop(Status why) {
    if (status.ok()) status = std::move(why);
    XML_StopParser(parser, XML_FALSE);
  }
  void CountNode() {
    if (Status charged = ChargeParsed(++nodes, sizeof(XmlElement)); !charged.ok())
      Stop(std::move(charged));
  }
};

void StartElement(void* user, const char* name, const char** attributes) {
  TreeBuilder& tree = TreeBuilder::Of(user);
  XmlElement& element = tree.open.back()->children.emplace_back();
  tree.open.push_back(&element);
  const std::string_view qualified = name;
  element.name = qualified.substr(qualified.find(':') + 1);
  tree.CountNode();
  for (; *attributes != nullptr && tree.status.ok(); attributes += 2) {
    tree.CountNode();
    element.attributes.emplace_back(attributes[0], attributes[1]);
  }
  if (tree.open.size() > kXmlDepthMax) {
    tree.Stop(InvalidArgument("more than ", kXmlDepthMax, " elements lie inside each other"));
  } else if (tree.nodes > kXmlNodesMax) {
    tree.Stop(ResourceExhausted("a geometry literal has more than ", kXmlNodesMax,
                                " elements and attributes; divide it into parts"));
  }
}

void EndElement(void* user, const char*) { TreeBuilder::Of(user).open.pop_back(); }

void AddText(void* user, const char* text, int size) {
  TreeBuilder::Of(user).open.back()->text.append(text, static_cast<size_t>(size));
}

void RefuseDoctype(void* user, const char*, const char*, const char*, int) {
  TreeBuilder::Of(user).Stop(InvalidArgument("a geometry may not declare a document type"));
}

// Returns the text with the usual separators in the place of those that the attributes name.
std::string WithUsualSeparators(const XmlElement& coordinates) {
  const auto separator = [&](std::string_view name, char usual) {
    const std::string_view given = coordinates.Attribute(name).value_or("");
    return given.empty() ? usual : given[0];
  };
  const char decimal = separator("decimal", '.');
  const char within = separator("cs", ','), between = separator("ts", ' ');
  Scanner trimmed(coordinates.text);
  trimmed.Peek();
  std::string text(trimmed.rest());
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  for (char& c : text) {
    if (c == decimal) {
      c = '.';
    } else if (c == within) {
      c = ',';
    } else if (c == between) {
      c = ' ';
    }
  }
  return text;
}

}  // namespace

std::optional<std::string_view> XmlElement::Attribute(std::string_view wanted) const {
  for (const auto& [attribute, value] : attributes) {
    if (attribute == wanted) return value;
  }
  return std::nullopt;
}

StatusOr<XmlElement> ParseXml(std::string_view text) {
  if (text.size() > INT_MAX) return ResourceExhausted("a geometry literal has more than 2 GiB");
  const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser(
      XML_ParserCreate("UTF-8"), XML_ParserFree);
  QR_CHECK(parser != nullptr) << "no memory for an XML parser";
  TreeBuilder tree;
  tree.parser = parser.get();
  XML_SetUserData(tree.parser, &tree);
  XML_SetElementHandler(tree.parser, StartElement, EndElement);
  XML_SetCharacterDataHandler(tree.parser, AddText);
  XML_SetStartDoctypeDeclHandler(tree.parser, RefuseDoctype);
  // XML allows no white space before its declaration, but literals often have some.
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t\r\n")));
  const XML_Status parsed =
      XML_Parse(tree.parser, text.data(), static_cast<int>(text.size()), XML_TRUE);
  QR_RETURN_IF_ERROR(tree.status);
  if (parsed == XML_STATUS_OK) return std::move(tree.document.children.front());
  return InvalidArgument(XML_ErrorString(XML_GetErrorCode(tree.parser)), " at line ",
                         XML_GetCurrentLineNumber(tree.parser), ", column ",
                         XML_GetCurrentColumnNumber(tree.parser) + 1);
}

Status ReadTuples(const XmlElement& coordinates, Shape* path, Geometry* geometry,
                  SizeLimit* limit) {
  const std::string text = WithUsualSeparators(coordinates);
  for (Scanner in(text); !in.AtEnd();) {
    absl::InlinedVector<double, 4> numbers;
    do {
      QR_ASSIGN_OR_RETURN(numbers.emplace_back(), in.Number());
    } while (numbers.size() < 4 && in.Accept(','));
    QR_RETURN_IF_ERROR(AddPosition(numbers, path, geometry, limit));
  }
  return OkStatus();
}

}  // namespace quadraft::geo
