#include "sparql/functions/registry.h"

#include <fstream>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/strings.h"
#include "gtest/gtest.h"

namespace quadraft::sparql {
namespace {

std::string Abbreviated(std::string_view name) {
  constexpr std::pair<std::string_view, std::string_view> kPrefixes[] = {
      {"arq:", "http://jena.apache.org/ARQ/function#"},
      {"afn:", "http://jena.hpl.hp.com/ARQ/function#"},
      {"xsd:", "http://www.w3.org/2001/XMLSchema#"},
      {"fn:", "http://www.w3.org/2005/xpath-functions#"},
      {"math:", "http://www.w3.org/2005/xpath-functions/math#"},
      {"geof:", "http://www.opengis.net/def/function/geosparql/"},
      {"qr:", "urn:quadraft:"},
      {"wikibase:", "http://wikiba.se/ontology#"},
      {"wbgeof:", "http://www.opengis.net/def/geosparql/function/"},
  };
  for (const auto& [prefix, iri] : kPrefixes) {
    if (name.starts_with(iri)) return StrCat(prefix, name.substr(iri.size()));
  }
  return std::string(name);
}

std::string ArityText(const FunctionRow& row) {
  if (row.arity_max == kAnyArity) return StrCat(row.arity_min, " or more");
  // The parser adds the base as a second argument, which a query cannot write.
  if (row.arity_max == row.arity_min || row.name == "IRI" || row.name == "URI") {
    return StrCat(row.arity_min);
  }
  return StrCat(row.arity_min, " or ", row.arity_max);
}

// Returns the second cell for each name in the first cell of the manual's tables of functions.
std::map<std::string, std::string> DocumentedArities() {
  std::map<std::string, std::string> arities;
  std::ifstream page("docs/functions.md");
  bool in_table = false;
  for (std::string line; std::getline(page, line);) {
    in_table = line.starts_with("| function | arguments |") || (in_table && line.starts_with('|'));
    if (!in_table || !line.starts_with("| `")) continue;
    const size_t names_end = line.find(" | ");
    const size_t arity = names_end + 3;
    for (size_t open = line.find('`'); open < names_end;) {
      const size_t close = line.find('`', open + 1);
      if (close == std::string::npos) break;
      arities[line.substr(open + 1, close - open - 1)] =
          line.substr(arity, line.find(" |", arity) - arity);
      open = line.find('`', close + 1);
    }
  }
  return arities;
}

TEST(RegistryTest, FindsEachRowByItsExactName) {
  ASSERT_FALSE(FunctionTable().empty());
  for (const FunctionRow& row : FunctionTable()) {
    EXPECT_EQ(FindFunction(row.name), &row) << row.name;
    EXPECT_EQ(FindFunction(StrCat("?", row.name.substr(1))), nullptr) << row.name;
  }
  EXPECT_EQ(FindFunction(""), nullptr);
  EXPECT_EQ(FindFunction("strlen"), nullptr);
  EXPECT_EQ(ResolveFunction("strlen", 1).value_or(nullptr), FindFunction("STRLEN"));
}

TEST(RegistryTest, ManualListsExactlyTheRegisteredFunctions) {
  std::map<std::string, std::string> documented = DocumentedArities();
  for (const FunctionRow& row : FunctionTable()) {
    const std::string name = Abbreviated(row.name);
    EXPECT_EQ(documented[name], ArityText(row))
        << "docs/functions.md needs: | `" << name << "` | " << ArityText(row) << " | ... |";
    documented.erase(name);
  }
  for (const auto& [name, arity] : documented) {
    ADD_FAILURE() << "docs/functions.md lists " << name << ", which is not registered";
  }
}

}  // namespace
}  // namespace quadraft::sparql
