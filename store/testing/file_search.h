// Searches all files of a node with a dense store for a text, including what they hold in encoded
// form and what is obsolete: compressed log entries, every version in LevelDB's tables and logs,
// front-coded blocks of terms and keys of companions, and strings that are inline in the ids of
// rows.
//
//   QR_ASSIGN_OR_RETURN(const std::vector<Occurrence> found, SearchFiles(disk, "a secret"));
#ifndef QUADRAFT_STORE_TESTING_FILE_SEARCH_H_
#define QUADRAFT_STORE_TESTING_FILE_SEARCH_H_

#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/env/disk.h"

namespace quadraft::store {

struct Occurrence {
  std::string path;
  // One of "bytes", "entry", "value", "term", "key" and "row".
  std::string form;
  friend std::ostream& operator<<(std::ostream& out, const Occurrence& found) {
    return out << found.path << " (" << found.form << ")";
  }
};

// Returns one occurrence for each file and form. An inline string is found only as a whole. Returns
// DataLoss if a file cannot be decoded, because it might then hide the text.
StatusOr<std::vector<Occurrence>> SearchFiles(Disk& disk, std::string_view text);
// The same for the files directly in `folder`, on a disk that lists no folders, such as MemoryDisk.
StatusOr<std::vector<Occurrence>> SearchFolder(Disk& disk, std::string_view folder,
                                               std::string_view text);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_TESTING_FILE_SEARCH_H_
