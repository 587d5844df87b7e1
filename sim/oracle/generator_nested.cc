// Queries and updates of Generator that have EXISTS, and subqueries within it, in every place that
// takes an expression.
#include "core/base/strings.h"
#include "sim/oracle/generator.h"

namespace quadraft::sim::oracle {

// The pattern shares variables with `names`, and its own ones stay inside.
std::string Generator::Exists(int depth, const Names& names) {
  Names inner = names;
  std::string body = Basic(1 + static_cast<int>(random_.Below(2)), &inner);
  if (depth > 0 && random_.OneIn(2)) body += NestedElement(depth - 1, &inner);
  if (depth > 0 && random_.OneIn(6)) body = NestedSubSelect(depth - 1, &inner);
  return StrCat(random_.OneIn(3) ? "NOT " : "", "EXISTS { ", body, "}");
}

std::string Generator::NestedCondition(int depth, const Names& names) {
  const std::string exists = Exists(depth, names);
  switch (random_.Below(8)) {
    case 0:
      return Text{"(", Condition(0, names), random_.OneIn(2) ? " || " : " && ", exists, ")"}.text;
    case 1:
      return Text{"(", exists, random_.OneIn(2) ? " = " : " < ", Exists(0, names), ")"}.text;
    case 2:
      return StrCat("(true IN (", Known(names), ", ", exists, "))");
    case 3:
      return StrCat("(STRLEN(STR(", exists, ")) = 4)");
    case 4:
      return StrCat("COALESCE(?unbound, !", exists, ")");
    default:
      return StrCat("(", exists, ")");
  }
}

std::string Generator::NestedNumber(int depth, const Names& names) {
  return StrCat("IF(", NestedCondition(depth, names), ", 2, 1)");
}

std::string Generator::NestedElement(int depth, Names* names) {
  switch (random_.Below(4)) {
    case 0:
      return StrCat("FILTER(", NestedCondition(depth, *names), ") ");
    case 1: {
      const std::string value = NestedCondition(depth, *names);
      names->push_back(StrCat("?z", ++fresh_));
      return StrCat("BIND(", value, " AS ", names->back(), ") ");
    }
    case 2: {
      const std::string triple = Triple(names);
      return StrCat("OPTIONAL { ", triple, "FILTER(", NestedCondition(depth, *names), ") } ");
    }
    default:
      return NestedSubSelect(depth, names);
  }
}

// The subquery shows only new variables, so a substitution from outside does not concern them.
std::string Generator::NestedSubSelect(int depth, Names* names) {
  return StrCat("{ ", NestedSelect(depth, "", names), " } ");
}

// Appends the variables of the result to *shown.
std::string Generator::NestedSelect(int depth, const std::string& from, Names* shown) {
  Names names;
  std::string body = Basic(1, &names);
  if (random_.OneIn(3))
    body += NestedElement(depth > 0 && random_.OneIn(2) ? depth - 1 : 0, &names);
  const std::string key = StrCat("?z", ++fresh_), value = StrCat("?z", ++fresh_);
  shown->insert(shown->end(), {key, value});
  const std::string where = StrCat(from, "WHERE { ", body, "} ");
  const std::string variable = Known(names);
  const std::string condition = NestedCondition(depth, names);
  const std::string columns = StrCat("SELECT (", variable, " AS ", key, ") (");
  const std::string grouped = StrCat(" AS ", value, ") ", where, "GROUP BY ", variable, " ");
  constexpr std::string_view kAggregates[] = {"COUNT(", "SUM(", "MIN(", "MAX(", "AVG("};
  switch (random_.Below(7)) {
    case 0:
      return StrCat(columns, condition, " AS ", value, ") ", where);
    case 1:
      return StrCat("SELECT ", key, " (COUNT(*) AS ", value, ") ", where, "GROUP BY (", condition,
                    " AS ", key, ")");
    case 2 ... 3:
      return Text{columns,
                  kAggregates[random_.Below(5)],
                  random_.OneIn(4) ? "DISTINCT " : "",
                  NestedNumber(depth, names),
                  ")",
                  grouped}
          .text;
    case 4:
      return StrCat(columns, "COUNT(*)", grouped, "HAVING (",
                    random_.OneIn(2) ? NestedCondition(depth, {variable})
                                     : StrCat("SUM(IF(", condition, ", 1, 0)) > 0"),
                    ")");
    default:
      return Text{columns,
                  "1 AS ",
                  value,
                  ") ",
                  where,
                  "ORDER BY ",
                  random_.OneIn(3) ? StrCat("STR(", variable, ") ") : "",
                  random_.OneIn(2) ? "DESC(" : "ASC(",
                  condition,
                  ")"}
          .text;
  }
}

std::string Generator::NestedQuery() {
  fresh_ = 0;
  Names names;
  const std::string from = From("FROM");
  if (!random_.OneIn(3)) return NestedSelect(1, from, &names);
  const std::string triple = Basic(1, &names);
  const std::string element = NestedElement(1, &names);
  return StrCat(random_.OneIn(6) ? "ASK " : "SELECT * ", from, "WHERE { ", triple, element, "}");
}

std::string Generator::NestedUpdate() {
  fresh_ = 0;
  Names names;
  const std::string triple = Basic(1, &names);
  // The spelling of a calculated number is open, so the template has only the triple's variables.
  const std::string quad = Quad(&names, /*blanks=*/false);
  const std::string element = NestedElement(1, &names);
  return Text{random_.OneIn(2) ? "DELETE { " : "INSERT { ",
              quad,
              "} ",
              From("USING"),
              "WHERE { ",
              triple,
              element,
              "}"}
      .text;
}

}  // namespace quadraft::sim::oracle
