#include "sim/oracle/star_generator.h"

#include <utility>

#include "sim/oracle/generator.h"

namespace quadraft::sim::oracle {
namespace {

const GeneratorOptions& StarVocabulary() {
  static const GeneratorOptions options;
  return options;
}

}  // namespace

std::string StarGenerator::Pick(const std::vector<std::string>& choices) {
  return choices[random_.Below(choices.size())];
}

std::string StarGenerator::Iri(char kind, int count) {
  return StrCat("<", StarVocabulary().prefix, std::string(1, kind), random_.Below(count), ">");
}

std::string StarGenerator::Fresh() { return known_.emplace_back(StrCat("?v", variables_++)); }

std::string StarGenerator::Triple(const std::string& subject) {
  const auto iri = [this] { return Iri('p', StarVocabulary().predicates); };
  std::string predicate = random_.OneIn(4) ? StrCat("?p", variables_++) : iri();
  if (random_.OneIn(6))
    predicate = Text{iri(), Pick({"|", "/", "/^", "*/", "+|", "|!"}), iri()}.text;
  return Text{subject, " ", predicate, " ", random_.OneIn(8) && !known_.empty() ? Known() : Fresh(),
              " . "}
      .text;
}

std::string StarGenerator::Star(const std::string& center) {
  std::string text = Triple(center);
  if (random_.OneIn(3)) text += Triple(center);
  if (random_.OneIn(4)) {
    text += Text{Pick({"OPTIONAL", "OPTIONAL", "MINUS", "FILTER EXISTS", "FILTER NOT EXISTS"}),
                 " { ", Triple(center), "} "}
                .text;
  }
  return text;
}

std::string StarGenerator::Condition() {
  switch (random_.Below(5)) {
    case 0:
      return Text{Known(), Pick({" != ", " != ", " = "}), Known()}.text;
    case 1:
      return Text{Known(), " != ", Iri('s', StarVocabulary().subjects)}.text;
    case 2:
      return Text{"(", Condition(), Pick({" && ", " || "}), Condition(), ")"}.text;
    default:
      return Text{Pick({"isIRI", "!isIRI", "BOUND", "!BOUND"}), "(", Known(), ")"}.text;
  }
}

std::string StarGenerator::Aggregate() {
  const std::string distinct = random_.OneIn(4) ? "DISTINCT " : "";
  if (random_.OneIn(4)) return StrCat("COUNT(", distinct, "*)");
  const std::string value = random_.OneIn(2) ? Known() : StrCat("STRLEN(STR(", Known(), "))");
  return StrCat(Pick({"COUNT", "SUM", "AVG", "MIN", "MAX"}), "(", distinct, value, ")");
}

std::string StarGenerator::Linked(int depth) {
  std::string center = Known(), text;
  if (random_.OneIn(3)) {
    const std::string object = std::exchange(center, Fresh());
    text = StrCat(center, " ", Iri('p', StarVocabulary().predicates), " ", object, " . ");
  }
  text += Star(center);
  if (depth > 0 && random_.OneIn(2)) text += Element(depth - 1);
  return text;
}

std::string StarGenerator::SubSelect() {
  const std::string key = Known();
  std::vector<std::string> outer = std::exchange(known_, {key});
  const std::string body = Linked(1), where = StrCat(" { ", body, "} "), aggregate = Aggregate();
  known_ = std::move(outer);
  // SPARQL leaves the order of some terms open, and so which of them are the first.
  const std::string first_two = StrCat(" { ", body, "FILTER(!isBlank(", key, ")) } ORDER BY STR(",
                                       key, ") DATATYPE(", key, ") LANG(", key, ") LIMIT 2");
  if (random_.OneIn(2))
    return StrCat("{ SELECT ", key, " (", aggregate, " AS ", Fresh(), ")", where, "GROUP BY ", key,
                  " } ");
  return Text{"{ SELECT ", Pick({"", "DISTINCT "}), key, Pick({where, first_two}), " } "}.text;
}

std::string StarGenerator::Element(int depth) {
  const auto subject = [this] { return Iri('s', StarVocabulary().subjects); };
  switch (random_.Below(12)) {
    case 0:
    case 1:
      return Text{Pick({"OPTIONAL", "OPTIONAL", "MINUS"}), " { ", Linked(depth), "} "}.text;
    case 2:
      return Text{Pick({"FILTER EXISTS { ", "FILTER NOT EXISTS { "}), Triple(Known()),
                  Pick({"", Triple(Known())}), Pick({"", "FILTER(" + Condition() + ")"}), "} "}
          .text;
    case 3:
      return Text{"{ ", Linked(depth), "} UNION { ", Linked(0), "} "}.text;
    case 4:
    case 5:
      return StrCat("FILTER(", Condition(), ") ");
    case 6:
      return Text{"VALUES ", Known(), " { ", subject(), " ", subject(), Pick({"", " 1", " UNDEF"}),
                  " } "}
          .text;
    case 7:
      return Text{"BIND(", Pick({Known(), subject()}), " AS ", Fresh(), ") "}.text;
    case 8:
      return SubSelect();
    case 9:
      return Text{"GRAPH ", Pick({"?g", Iri('g', StarVocabulary().graphs)}), " { ", Linked(depth),
                  "} "}
          .text;
    default:
      return Linked(0);
  }
}

std::string StarGenerator::Query() {
  known_.clear();
  variables_ = 0;
  std::string where = Star(random_.OneIn(6) ? Iri('s', StarVocabulary().subjects) : Fresh());
  for (uint64_t more = random_.Below(4); more > 0; --more) where += Element(1);
  where = StrCat(" { ", where, "} ");
  const std::string first = Known(), second = Known();
  const std::string both = first == second ? first : StrCat(first, " ", second);
  const std::string select = Pick({"SELECT ", "SELECT DISTINCT "});
  switch (random_.Below(8)) {
    case 0:
      return "ASK" + where;
    case 1:
      return Text{"SELECT (", Aggregate(), " AS ?x) (", Aggregate(), " AS ?y)", where}.text;
    case 2:
    case 3:
      return StrCat("SELECT ", first, " (", Aggregate(), " AS ?x)", where, "GROUP BY ", first);
    case 4:
      return Text{
          select,    Pick({first, both}),  where,      "ORDER BY DESC(", second, ") ", first,
          " LIMIT ", 1 + random_.Below(3), " OFFSET ", random_.Below(2)}
          .text;
    case 5:
      return StrCat(select, "*", where);
    default:
      return StrCat(select, both, where);
  }
}

}  // namespace quadraft::sim::oracle
