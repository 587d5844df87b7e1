// The words of the language.
import type { Completion } from "@codemirror/autocomplete";

const keywords =
  "SELECT CONSTRUCT DESCRIBE ASK WHERE DISTINCT REDUCED FROM NAMED PREFIX BASE OPTIONAL UNION MINUS GRAPH SERVICE SILENT FILTER BIND AS " +
  "VALUES UNDEF GROUP BY HAVING ORDER ASC DESC LIMIT OFFSET EXISTS NOT IN INSERT DELETE DATA WITH USING LOAD INTO CLEAR DROP CREATE ADD MOVE " +
  "COPY TO DEFAULT ALL LATERAL INCLUDE true false";
const functions: Record<string, string> = {
  STR: "text of a term", LANG: "language tag", LANGMATCHES: "tag, range", DATATYPE: "type of a literal", BOUND: "has a value", IRI: "makes an IRI",
  BNODE: "makes a blank node", RAND: "0 to 1", ABS: "number", CEIL: "number", FLOOR: "number", ROUND: "number", CONCAT: "texts", STRLEN: "length",
  UCASE: "upper case", LCASE: "lower case", ENCODE_FOR_URI: "text", CONTAINS: "text, part", STRSTARTS: "text, beginning", STRENDS: "text, end",
  STRBEFORE: "text, part", STRAFTER: "text, part", YEAR: "date", MONTH: "date", DAY: "date", HOURS: "time", MINUTES: "time", SECONDS: "time",
  TIMEZONE: "date", TZ: "date", NOW: "this moment", UUID: "new IRI", STRUUID: "new text", MD5: "hash", SHA1: "hash", SHA256: "hash", SHA384: "hash",
  SHA512: "hash", COALESCE: "first without an error", IF: "condition, then, else", STRLANG: "text, tag", STRDT: "text, type", SAMETERM: "two terms",
  ISIRI: "term", ISBLANK: "term", ISLITERAL: "term", ISNUMERIC: "term", REGEX: "text, pattern, flags", REPLACE: "text, pattern, by",
  SUBSTR: "text, start, length", COUNT: "of a group", SUM: "of a group", MIN: "of a group", MAX: "of a group", AVG: "of a group",
  SAMPLE: "one of a group", GROUP_CONCAT: "of a group", MEDIAN: "of a group", STDEV: "of a sample", STDEV_POP: "of a population",
  VARIANCE: "of a sample", VAR_POP: "of a population",
};

export const words: Completion[] = [
  ...keywords.split(" ").map((label) => ({ label, type: "keyword" })),
  ...Object.entries(functions).map(([label, detail]) => ({ label, detail, type: "function", apply: `${label}(` })),
];
