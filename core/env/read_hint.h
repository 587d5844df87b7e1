// Tells a file which bytes are about to be read, so that the disk can fetch many places at a time.
// A hint changes no result, and any thread that may read the file may give one.
//
//   for (const Block& block : blocks) HintRead(*file, block.offset, block.length);
#ifndef QUADRAFT_CORE_ENV_READ_HINT_H_
#define QUADRAFT_CORE_ENV_READ_HINT_H_

#include <cstddef>
#include <cstdint>

#include "core/env/disk.h"

namespace quadraft {

// A File that can use hints also derives from this class.
class HintedFile {
 public:
  virtual ~HintedFile() = default;
  // Begins the read and returns without waiting for it. An error is left for the read to find.
  virtual void WillRead(uint64_t offset, size_t length) const = 0;
};

// Does nothing if the file takes no hints.
void HintRead(const File& file, uint64_t offset, size_t length);

}  // namespace quadraft

#endif  // QUADRAFT_CORE_ENV_READ_HINT_H_
