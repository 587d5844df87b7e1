// The released names of node/base/fields.h.
#ifndef QUADRAFT_NODE_SAGA_FIELDS_H_
#define QUADRAFT_NODE_SAGA_FIELDS_H_

#include "node/base/fields.h"

namespace quadraft::node::saga {

using node::FieldReader, node::FieldWriter;

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_FIELDS_H_
