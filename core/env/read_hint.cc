#include "core/env/read_hint.h"

namespace quadraft {

void HintRead(const File& file, uint64_t offset, size_t length) {
  if (const auto* hinted = dynamic_cast<const HintedFile*>(&file)) hinted->WillRead(offset, length);
}

}  // namespace quadraft
