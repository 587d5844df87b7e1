// The query forms of Generator that a store with remote shards answers in ways of their own.
#include <algorithm>

#include "core/base/strings.h"
#include "sim/oracle/generator.h"

namespace quadraft::sim::oracle {

std::string Generator::InAnyGraph(const std::string& triples) {
  if (!options_.isolated && random_.OneIn(2)) return triples;
  return StrCat("GRAPH ", GraphName(), " { ", triples, "} ");
}

std::string Generator::InsertSchemaAndBlanks() {
  constexpr std::string_view kRdfs = " <http://www.w3.org/2000/01/rdf-schema#";
  constexpr int kStatementsOfEachKind = 3;
  std::string text = "INSERT DATA { ";
  for (int i = 0; i < kStatementsOfEachKind; ++i) {
    const std::string_view end = random_.OneIn(2) ? "domain> " : "range> ";
    text += InAnyGraph(Text{Predicate(), kRdfs, "subPropertyOf> ", Predicate(), " . "}.text);
    text += InAnyGraph(Text{Predicate(), kRdfs, end, Subject(), " . "}.text);
    text += InAnyGraph(Text{Subject(), kRdfs, "subClassOf> ", Subject(), " . "}.text);
    const Text inner{"[ ", Predicate(), " ", Object(), " ]"};
    const Text outer{"[ ", Predicate(), " ", inner.text, " ]"};
    text += InAnyGraph(Text{Subject(), " ", Predicate(), " ", outer.text, " . "}.text);
  }
  return text + "}";
}

std::string Generator::Describe() {
  if (random_.OneIn(6))
    return Text{"DESCRIBE ", Subject(), " ", Subject(), " ", Predicate(), " ", From("FROM")}.text;
  Names names;
  const std::string body = Group(1, false, &names);
  const std::string constant = random_.OneIn(4) ? Subject() : "";
  return Text{"DESCRIBE ", Known(names), " ", constant, " ", From("FROM"), "WHERE { ", body, "}"}
      .text;
}

std::string Generator::Construct() {
  Names names;
  const std::string body = random_.OneIn(3) ? SinglePatterns(&names) : Group(1, false, &names);
  // The spelling of a calculated number is open, and graphs are compared by their terms.
  std::erase_if(names, [](const std::string& name) { return name.starts_with("?z"); });
  std::string shape;
  for (uint64_t i = 1 + random_.Below(2); i > 0; --i) {
    const std::string predicate = random_.OneIn(4) ? Known(names) : Predicate();
    shape += Text{Known(names), " ", predicate, " ", Known(names), " . "}.text;
  }
  return Text{"CONSTRUCT { ", shape, "} ", From("FROM"), "WHERE { ", body, "}"}.text;
}

std::string Generator::Slice() {
  Names names;
  const std::string body = random_.OneIn(3) ? SinglePatterns(&names) : Group(1, false, &names);
  std::string slice = StrCat(" LIMIT ", random_.Below(12));
  if (random_.OneIn(3)) StrAppend(&slice, " OFFSET ", random_.Below(6));
  if (random_.OneIn(4)) {
    // Any rows may be cut, but their number is certain.
    return StrCat("SELECT (COUNT(*) AS ?n) ", From("FROM"), "WHERE { SELECT * WHERE { ", body, "}",
                  slice, " }");
  }
  const std::string_view distinct = random_.OneIn(4) ? "DISTINCT " : "";
  return StrCat("SELECT ", distinct, "* ", From("FROM"), "WHERE { ", body, "}", slice);
}

// Returns a union of one to three patterns of one triple each.
std::string Generator::SinglePatterns(Names* names) {
  const auto slot = [&](uint64_t one_in, const std::string& constant) {
    if (random_.OneIn(one_in)) return constant;
    std::string variable = Variable();
    if (std::find(names->begin(), names->end(), variable) == names->end())
      names->push_back(variable);
    return variable;
  };
  std::string text;
  for (uint64_t i = random_.OneIn(2) ? 1 : 1 + random_.Below(3); i > 0; --i) {
    std::string one =
        Text{slot(4, Subject()), " ", slot(2, Predicate()), " ", slot(5, Object()), " "}.text;
    if (random_.OneIn(6)) {
      one = Text{"VALUES ?g { ", GraphName(), " ", GraphName(), " } GRAPH ?g { ", one, "} "}.text;
    } else if (random_.OneIn(2)) {
      one = StrCat("GRAPH ", random_.OneIn(2) ? "?g" : GraphName(), " { ", one, "} ");
    }
    StrAppend(&text, text.empty() ? "" : "UNION ", "{ ", one, "} ");
  }
  return text;
}

// Every pattern names its subject, so the query needs only some of the shards.
std::string Generator::Lookups() {
  const auto lookup = [this] {
    const std::string predicate = random_.OneIn(3) ? Variable() : Predicate();
    const std::string triple = Text{Subject(), " ", predicate, " ", Variable(), " . "}.text;
    return random_.OneIn(4) ? StrCat("GRAPH ?g { ", triple, "} ") : InAnyGraph(triple);
  };
  constexpr std::string_view kWords[] = {"", "OPTIONAL", "MINUS", "FILTER EXISTS",
                                         "FILTER NOT EXISTS"};
  std::string body = lookup();
  for (uint64_t i = random_.Below(3); i > 0; --i)
    body += Text{kWords[random_.Below(5)], " { ", lookup(), "} "}.text;
  return Text{random_.OneIn(5) ? "ASK " : "SELECT * ", From("FROM"), "WHERE { ", body, "}"}.text;
}

// The answer depends on which graphs exist, and not only on the quads that a pattern matches.
std::string Generator::AboutGraphs() {
  Names names;
  const std::string graph = random_.OneIn(2) ? "?g" : GraphName();
  constexpr std::string_view kWords[] = {"OPTIONAL", "FILTER NOT EXISTS", "{} UNION"};
  std::string inner;
  if (!random_.OneIn(8)) inner = Text{kWords[random_.Below(3)], " { ", Triple(&names), "} "}.text;
  const std::string before = random_.OneIn(3) ? Triple(&names) : "";
  return StrCat("SELECT * WHERE { ", before, "GRAPH ", graph, " { ", inner, "} }");
}

std::string Generator::OtherQuery() {
  fresh_ = 0;
  Names names;
  switch (random_.Below(10)) {
    case 0 ... 2:
      return Describe();
    case 3:
      return Construct();
    case 4 ... 5:
      return Slice();
    case 6:
      return Text{"SELECT * ", From("FROM"), "WHERE { ", SinglePatterns(&names), "}"}.text;
    case 7: {
      const std::string body = SinglePatterns(&names);
      const std::string counted = random_.OneIn(2) ? "*" : Known(names);
      return StrCat("SELECT (COUNT(", counted, ") AS ?n) ", From("FROM"), "WHERE { ", body, "}");
    }
    case 8:
      return Lookups();
    default:
      return AboutGraphs();
  }
}

}  // namespace quadraft::sim::oracle
