// Includes the handlers that the rows of path_table.cc name.
#ifndef QUADRAFT_NODE_HTTP_HANDLERS_H_
#define QUADRAFT_NODE_HTTP_HANDLERS_H_

#include "node/http/accounts_handler.h"
#include "node/http/admin_handler.h"
#include "node/http/compaction_handler.h"
#include "node/http/console_handler.h"
#include "node/http/graph_store_handler.h"
#include "node/http/monitoring_handler.h"
#include "node/http/other_stores_handler.h"
#include "node/http/placement_handler.h"
#include "node/http/query_handler.h"
#include "node/http/query_shapes_handler.h"
#include "node/http/restore_handler.h"
#include "node/http/sparql_handler.h"
#include "node/http/update_handler.h"

#endif  // QUADRAFT_NODE_HTTP_HANDLERS_H_
