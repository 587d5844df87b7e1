// One dataset of a store that has several, as if it were alone (docs/adr/0055-datasets.md).
// Restrict (restricted_view.h) applies this view where the rights name a dataset.
//
// A scan of one graph goes straight to the store, with its speed, its estimates and its threads. A
// scan across graphs treats those of other datasets as hidden (visible_scan.h).
#ifndef QUADRAFT_STORE_READ_DATASET_VIEW_H_
#define QUADRAFT_STORE_READ_DATASET_VIEW_H_

#include <functional>
#include <memory>

#include "core/base/status.h"
#include "store/read/dataset_names.h"
#include "store/read/read_view.h"

namespace quadraft::store {

// `store` must have the ids of the dictionary of `names`. Restrict describes `interrupted`.
std::shared_ptr<const ReadView> ViewOfDataset(std::shared_ptr<const ReadView> store,
                                              std::shared_ptr<DatasetNames> names,
                                              std::function<Status()> interrupted);

// The same, except that Find also knows the terms of other datasets. A reader that combines the
// views of several shards uses it as their common dictionary.
std::shared_ptr<const ReadView> DictionaryOfDataset(std::shared_ptr<const ReadView> store,
                                                    std::shared_ptr<DatasetNames> names);

// If `view` shows a whole dataset, this returns one with the same rows whose Find does not search
// for a quad with the term. A scan of one graph then never passes over other rows. Its plan must
// not be shown, because that would reveal the terms of other datasets. Otherwise it returns null.
std::shared_ptr<const ReadView> ViewForLookup(const ReadView* view);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_DATASET_VIEW_H_
