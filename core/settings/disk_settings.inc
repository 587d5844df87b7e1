// The settings of the budget for background work, and of the log's files.
// These are rows of the table in settings_table.cc.
{.name = "background-percent",
 .type = kNumber,
 .standard = "25",
 .unit = "percent",
 .max = 100,
 .of_cluster = true,
 .while_running = true,
 .says = "The share of the time of background-workers threads that merges, moves, backups and "
         "other background work may take while the node commits writes; 0: no limit. See disks.md."},
{.name = "shard-background-percent",
 .type = kList,
 .max = 100,
 .of_cluster = true,
 .while_running = true,
 .says = "Values of the form SHARD=PERCENT. Each bounds the background work of one shard to a "
         "share of one thread while the node commits writes."},
{.name = "shard-cache-mb",
 .type = kList,
 .max = kMegabytesMax,
 .of_cluster = true,
 .while_running = true,
 .says = "Values of the form SHARD=MB. Each sets aside a part of cache-mb for the rows of one "
         "shard, which then use no other part."},
{.name = "preallocate-log",
 .type = kSwitch,
 .standard = "true",
 .says = "Write zeros ahead of the log on ext4 and XFS, so that most syncs write no metadata."},
