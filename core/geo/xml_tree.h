// A small XML document as a tree, for GML and KML. Names lose their prefixes, because real literals
// bind those to many different namespaces, or to none.
#ifndef QUADRAFT_CORE_GEO_XML_TREE_H_
#define QUADRAFT_CORE_GEO_XML_TREE_H_

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/geo/formats.h"

namespace quadraft::geo {

struct XmlElement {
  std::string name;
  std::vector<std::pair<std::string, std::string>> attributes;
  std::string text;
  std::vector<XmlElement> children;

  std::optional<std::string_view> Attribute(std::string_view wanted) const;
};

// Returns InvalidArgument for malformed XML and for a document type, which could define entities.
// Returns ResourceExhausted for more elements than a geometry of kVerticesMax vertices needs.
StatusOr<XmlElement> ParseXml(std::string_view text);

// Reads the tuples of an element `coordinates`, such as "1,2 3,4", into `path`.
Status ReadTuples(const XmlElement& coordinates, Shape* path, Geometry* geometry, SizeLimit* limit);

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_XML_TREE_H_
