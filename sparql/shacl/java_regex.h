// Published shapes are tested with validators in Java, so their patterns use some of its syntax.
#ifndef QUADRAFT_SPARQL_SHACL_JAVA_REGEX_H_
#define QUADRAFT_SPARQL_SHACL_JAVA_REGEX_H_

#include <string>

namespace quadraft::sparql::shacl {

// Rewrites leading flags such as `(?i)`, escaped punctuation and UTF-16 escapes in XPath's syntax.
// XPath forbids all of these, so a valid pattern keeps its meaning.
void RewriteJavaRegex(std::string* pattern, std::string* flags);

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_JAVA_REGEX_H_
