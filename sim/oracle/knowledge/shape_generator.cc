#include "sim/oracle/knowledge/shape_generator.h"

#include "core/base/status.h"

namespace quadraft::sim::oracle {

std::string ShapeGenerator::OneOf(const std::vector<std::string>& choices) {
  return choices[random_.Below(choices.size())];
}

std::string ShapeGenerator::Numbered(const char* prefix, uint64_t count) {
  return StrCat(prefix, random_.Below(count));
}

std::string ShapeGenerator::Data() {
  std::string text = ":C1 rdfs:subClassOf :C0 . :C2 rdfs:subClassOf :C1 . ";
  for (int i = 0; i < 48; ++i) {
    text += Node();
    text += i < 8 ? " a " : StrCat(" ", Predicate(), " ");
    StrAppend(&text, i < 8 ? Class() : Value(), " . ");
  }
  for (int i = 0; i < 8; ++i) {
    text += Node();
    StrAppend(&text, i % 2 == 0 ? " :low " : " :high ", OneOf({"1", "2", "2.0", "3e0", ":n1"}),
              " . ");
  }
  return text;
}

std::string ShapeGenerator::Shapes() {
  const std::string target =
      OneOf({StrCat("sh:targetClass ", Class()), StrCat("sh:targetSubjectsOf ", Predicate()),
             StrCat("sh:targetObjectsOf ", Predicate())});
  const std::string own = Constraint(2), deep = PropertyShape(2), shallow = PropertyShape(1);
  return StrCat(":S ", target, " ; ", own, " ; sh:property ", deep, " , ", shallow, " .");
}

std::string ShapeGenerator::Literal() {
  return OneOf({"1", "2", "01", "2.0", "3e0", "'INF'^^xsd:double", "'x'^^xsd:integer", "'ab'",
                "'b'@en", "'c'@en", "'abc'@en-gb", "true", "'2020-01-01'^^xsd:date",
                "'300'^^xsd:byte", "'2021-01-01T00:00:00Z'^^xsd:dateTime"});
}

std::string ShapeGenerator::Path() {
  const std::string first = Predicate(), second = Predicate();
  if (!random_.OneIn(3)) return Predicate();
  return OneOf({StrCat("[ sh:inversePath ", first, " ]"), StrCat("( ", first, " ", second, " )"),
                StrCat("[ sh:alternativePath ( ", first, " ", second, " ) ]"),
                StrCat("[ sh:zeroOrMorePath ", first, " ]"),
                StrCat("[ sh:oneOrMorePath ", first, " ]"),
                StrCat("[ sh:zeroOrOnePath ", first, " ]")});
}

std::string ShapeGenerator::OnValues(const std::string& constraint) const {
  return portable_ ? StrCat("sh:node [ ", constraint, " ]") : constraint;
}

std::string ShapeGenerator::Shape(int depth) {
  return random_.OneIn(2) ? StrCat("[ ", Constraint(depth), " ]") : PropertyShape(depth);
}

std::string ShapeGenerator::PropertyShape(int depth) {
  const std::string path = Path();
  if (random_.OneIn(2)) return StrCat("[ sh:path ", path, " ; ", Constraint(depth), " ]");
  if (random_.OneIn(4)) {
    const std::string order = OneOf({" ; sh:lessThan ", " ; sh:lessThanOrEquals "});
    return StrCat("[ sh:path ", portable_ ? ":low" : path, order, portable_ ? ":high" : Predicate(),
                  " ]");
  }
  const std::string qualified =
      StrCat("sh:qualifiedValueShape [ ", Constraint(0), " ] ; sh:qualified");
  return StrCat(
      "[ sh:path ", path, " ; ",
      OneOf({StrCat("sh:minCount ", Count()), StrCat("sh:maxCount ", Count()), "sh:uniqueLang true",
             StrCat(qualified, "MinCount 1"), StrCat(qualified, "MaxCount 1")}),
      " ]");
}

std::string ShapeGenerator::Constraint(int depth) {
  if (depth > 0 && random_.OneIn(3)) {
    const std::string one = Shape(depth - 1), other = Shape(depth - 1);
    return OneOf({StrCat("sh:not ", one), StrCat("sh:node [ sh:and ( ", one, " ) ]"),
                  StrCat("sh:and ( ", one, other, " )"), StrCat("sh:or ( ", one, other, " )"),
                  StrCat("sh:xone ( ", one, other, " )"), portable_ ? "sh:node []" : "sh:node :S",
                  OnValues(StrCat("sh:property ", PropertyShape(depth - 1)))});
  }
  const std::string literal =
      portable_ ? OneOf({"1", "2.0", "3e0", "'ab'", "'2020-01-01'^^xsd:date"}) : Literal();
  const std::string value = Value(), predicate = Predicate(), count = Count();
  const std::string closed =
      StrCat("sh:closed true ; sh:ignoredProperties ( rdf:type :low :high ", predicate, " )");
  return OneOf({StrCat("sh:class ", Class()), "sh:datatype xsd:integer", "sh:datatype xsd:byte",
                "sh:datatype rdf:langString", "sh:nodeKind sh:IRI", "sh:nodeKind sh:Literal",
                StrCat("sh:minInclusive ", literal), StrCat("sh:maxExclusive ", literal),
                StrCat("sh:minLength ", count), StrCat("sh:maxLength ", count),
                "sh:pattern '^a|1$'", "sh:languageIn ( 'en' )", StrCat("sh:hasValue ", value),
                StrCat("sh:in ( 1 :n1 ", value, " )"), StrCat("sh:equals ", predicate),
                StrCat("sh:disjoint ", predicate), OnValues(closed)});
}

}  // namespace quadraft::sim::oracle
