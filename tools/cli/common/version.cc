#include "tools/cli/common/version.h"

#include <cstdint>

#include "core/base/build_info.h"
#include "core/base/bytes.h"
#include "core/replica/codec.h"
#include "core/replica/options.h"
#include "store/log/format.h"
#include "store/state/graph_meta.h"

namespace quadraft::cli {
namespace {

// Records begin with the number of their format, behind `skipped` bytes.
uint32_t FormatOf(std::string_view record, size_t skipped) {
  uint32_t format = 0;
  record.remove_prefix(skipped);
  GetFixed(&record, &format);
  return format;
}

}  // namespace

std::string VersionText() {
  // Before the version of a log segment (store/FORMAT.md, section 1).
  constexpr size_t kMagicBytes = 8;
  store::GraphMeta newest;
  newest.literal_bytes = 1;  // Only the newest format has this field.
  const BuildInfo& build = ThisBuild();
  return StrCat("quadraft ", build.version, "\nbuild: ", build.mode, ", ",
                build.commit.empty() ? "without a commit's name" : StrCat("commit ", build.commit),
                "\nmessages between nodes: version ", replica::Options().wire_version,
                "\nlog: format ", FormatOf(store::EncodeSegmentHeader({}), kMagicBytes),
                "\nstate: format ", FormatOf(store::EncodeGraphMeta(newest), 0),
                "\ncluster: formats up to ", replica::kWireVersion,
                " (`quadraft upgrade status` shows those in use)");
}

}  // namespace quadraft::cli
