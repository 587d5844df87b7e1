// Reads the beginning of a SPARQL text without parsing the rest, which is the node's job.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_PROLOGUE_H_
#define QUADRAFT_TOOLS_CLI_COMMON_PROLOGUE_H_

#include <cstdint>
#include <string_view>

#include "core/rdf/turtle_writer.h"

namespace quadraft::cli {

// Returns what the query's PREFIX lines declare, as far as they are absolute.
rdf::Prefixes PrefixesOf(std::string_view query);

enum class TextKind : uint8_t {
  // The text has at most a prologue and comments.
  kEmpty,
  kQuery,
  kUpdate,
  kUnknown,
};
// Judges by the first word after the prologue.
TextKind KindOfText(std::string_view text);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_PROLOGUE_H_
