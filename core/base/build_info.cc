#include "core/base/build_info.h"

namespace quadraft {

extern const char kBuildCommit[];  // Written by commit.bzl.

const BuildInfo& ThisBuild() {
#if defined(NDEBUG) && defined(__OPTIMIZE__)
  static constexpr std::string_view kMode = "release";
#else
  static constexpr std::string_view kMode = "debug";
#endif
  static const BuildInfo kBuild = {.version = "0.4.0", .commit = kBuildCommit, .mode = kMode};
  return kBuild;
}

}  // namespace quadraft
