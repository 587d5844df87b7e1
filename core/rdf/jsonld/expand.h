// Expansion (JSON-LD 1.1 API, section 5.1): a document without its contexts, every name an IRI and
// every value an object in an array.
//
//   {"@context": {"name": "http://schema.org/name"}, "name": "A"}   -> [{"http://schema.org/name":
//   [{"@value": "A"}]}]
#ifndef QUADRAFT_CORE_RDF_JSONLD_EXPAND_H_
#define QUADRAFT_CORE_RDF_JSONLD_EXPAND_H_

#include <string>
#include <string_view>
#include <vector>

#include "core/rdf/jsonld/context.h"

namespace quadraft::rdf::jsonld {

// Short terms may stand for long IRIs: the expanded document's names and values are at most so long
// in all.
inline constexpr size_t kExpandedBytesMax = 256u << 20;

// Errors end with the place: "... (at /knows/0/name)".
StatusOr<Json> Expand(const Json& document, const std::string& base, const ContextSource* contexts);

// Internal from here: one expansion under way.
class Expander {
 public:
  Expander(const std::string& base, const ContextSource* contexts,
           InterruptCheck::Function check = nullptr)
      : base_(base), contexts_(contexts, base) {
    contexts_.interrupt() = InterruptCheck(std::move(check));
  }
  StatusOr<Json> Run(const Json& document);
  // After Run: whether it dropped keys or bare values and found no property, as in plain JSON.
  bool found_only_plain_json() const { return dropped_ && !has_property_; }

 private:
  // The object at hand (the algorithm's variables).
  struct Node {
    ContextPtr active;
    ContextPtr type_scoped;
    const std::string* property;  // Under which it stands; null at the top.
    std::string input_type;
    Json result = Json::object();
  };

  // Null: nothing is left of it. `from_map`: the element is a value of an index map.
  StatusOr<Json> ExpandElement(const ContextPtr& active, const std::string* property,
                               const Json& element, bool from_map);
  StatusOr<Json> ExpandScalar(const ContextPtr& active, const std::string* property,
                              const Json& element);
  StatusOr<Json> ExpandArray(const ContextPtr& active, const std::string* property,
                             const Json& element, bool from_map);
  StatusOr<Json> ExpandObject(const ContextPtr& active, const std::string* property,
                              const Json& element, bool from_map);
  StatusOr<ContextPtr> EnterObject(ContextPtr active, const std::string* property,
                                   const Json& element, bool from_map);
  Status EnterTypes(Node* node, const Json& element);

  Status ExpandMembers(Node* node, const Json& element);
  Status ExpandNests(Node* node, const Json& element, const std::vector<std::string>& nests);
  Status ExpandMember(Node* node, const std::string& key, const std::string& expanded_key,
                      const Json& value);
  StatusOr<Json> Finish(Node* node);
  Status CheckValueObject(const Json& result) const;

  // expand_keywords.cc
  Status ExpandKeyword(Node* node, const std::string& keyword, const Json& value);
  Status ExpandType(Node* node, const Json& value);
  Status ExpandIncluded(Node* node, const Json& value);
  Status ExpandReverse(Node* node, const Json& value);
  Status ExpandValueKeyword(Node* node, const Json& value);

  // expand_maps.cc
  StatusOr<Json> ExpandLanguageMap(const Node& node, const TermDefinition& definition,
                                   const Json& value);
  StatusOr<Json> ExpandIndexMap(const Node& node, const std::string& key,
                                const TermDefinition& definition, const Json& value);
  Status AddIndex(const Node& node, const TermDefinition& definition, const std::string& index,
                  Json* item);

  Json ExpandValue(const Context& active, const std::string& property, const Json& value) const;
  Status AddReverse(Json* result, const std::string& property, const Json& values);
  Status Charge(size_t bytes);

  const std::string base_;
  ContextProcessor contexts_;
  size_t bytes_ = 0;  // Against kExpandedBytesMax.
  bool dropped_ = false, has_property_ = false;
};

// Appends the value, or the values of an array, to the array `name` of `object`.
void AddValues(Json* object, const std::string& name, Json values);
// The bytes of a text, or of the texts right inside an object or array, and what a value costs
// beside them.
size_t WeightOf(const Json& value);
inline bool IsListObject(const Json& json) { return json.is_object() && json.contains("@list"); }
inline bool IsValueObject(const Json& json) { return json.is_object() && json.contains("@value"); }
inline Json ToArray(Json json) {
  return json.is_array() ? std::move(json) : Json::array({std::move(json)});
}

}  // namespace quadraft::rdf::jsonld

#endif  // QUADRAFT_CORE_RDF_JSONLD_EXPAND_H_
