// Backs a site up, restores it, and recovers it, with the product's own code.
#ifndef QUADRAFT_SIM_SITES_SITE_BACKUPS_H_
#define QUADRAFT_SIM_SITES_SITE_BACKUPS_H_

#include <cstdint>
#include <string>

#include "sim/sites/site_world.h"

namespace quadraft::sim::sites {

struct SiteBackup {
  // These are records, as GET /backup sends them.
  std::string bytes;
  LifeMoment moment;
};

StatusOr<SiteBackup> BackUp(SiteWorld& sites, Site site);

// Both end the site's life, and begin another one. A lone node gets a folder with `shards` shards.
// A cluster is founded anew and then filled, as by `quadraft backup restore --into`.
Status Restore(SiteWorld& sites, Site site, const SiteBackup& backup, uint32_t shards = 1);
// This runs `quadraft recover` on the folder of a lone node, as on a survivor that has lagged.
Status Recover(SiteWorld& sites, Site site, const SiteFolder& survivor);

}  // namespace quadraft::sim::sites

#endif  // QUADRAFT_SIM_SITES_SITE_BACKUPS_H_
