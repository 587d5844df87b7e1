// The steps of a round that only read a site's dots: CHANGED, SUMS, TREE, SUBJECTS and DOTS.
#ifndef QUADRAFT_NODE_MERGE_SITE_READS_H_
#define QUADRAFT_NODE_MERGE_SITE_READS_H_

#include "node/merge/surveys.h"

namespace quadraft::node::merging {

// Returns InvalidArgument for any other step, and for arguments that are malformed or too large.
Task<StatusOr<proto::MergeAnswer>> AnswerRead(const SiteStore& store, Surveys& surveys,
                                              const proto::MergeRequest& request);

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_SITE_READS_H_
