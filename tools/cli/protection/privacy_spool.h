// Keeps the anonymized quads of an export in temporary files until its second pass.
//
// The quads come back ordered by a hash of their exported subject, and each comes once. The order
// and the repetitions of the source, which would say something about the data, are thereby lost.
#ifndef QUADRAFT_TOOLS_CLI_PROTECTION_PRIVACY_SPOOL_H_
#define QUADRAFT_TOOLS_CLI_PROTECTION_PRIVACY_SPOOL_H_

#include <cstddef>
#include <cstdio>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/status.h"
#include "core/rdf/term.h"

namespace quadraft::cli {

class ExportSpool {
 public:
  // One file at a time is sorted in memory.
  static constexpr size_t kFiles = 256;

  // The files lie in `folder`, or in the system's folder for temporary files if that is empty. They
  // have no names, so they are gone however the program ends.
  explicit ExportSpool(std::string folder);

  Status Add(const rdf::Quad& quad);
  Status ReadBack(const std::function<void(const rdf::Quad&)>& take);

 private:
  struct Closer {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };

  Status Failure() const;

  std::string folder_;
  std::vector<std::unique_ptr<std::FILE, Closer>> files_{kFiles};
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PROTECTION_PRIVACY_SPOOL_H_
