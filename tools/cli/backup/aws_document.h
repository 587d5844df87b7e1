// Reads the XML with which the services of AWS answer.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_AWS_DOCUMENT_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_AWS_DOCUMENT_H_

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quadraft::cli {

// The elements of a document in the order in which they end, each with its path ("/Error/Code")
// and its text.
struct AwsDocument {
  std::vector<std::pair<std::string, std::string>> elements;
  bool well_formed = false;

  static AwsDocument Parse(std::string_view bytes);
  // Returns the text of the first element at `path`, or an empty string.
  std::string TextAt(std::string_view path) const;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_AWS_DOCUMENT_H_
