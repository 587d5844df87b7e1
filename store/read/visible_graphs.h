// Which graphs of a view somebody may read. A graph's name is looked up and judged once; the
// verdict is kept by its id.
//
//   VisibleGraphs graphs(view, rights, nullptr);
//   QR_ASSIGN_OR_RETURN(const bool seen, graphs.MayRead(graph));
//
// The graphs can also be listed, step by step, so that the caller decides how much time the list is
// worth:
//
//   while (!graphs.complete()) QR_RETURN_IF_ERROR(graphs.FindMore());
//   for (const TermId graph : graphs.found()) ...
#ifndef QUADRAFT_STORE_READ_VISIBLE_GRAPHS_H_
#define QUADRAFT_STORE_READ_VISIBLE_GRAPHS_H_

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/auth/grants.h"
#include "store/read/read_view.h"
#include "store/read/term_id.h"

namespace quadraft::store {

class VisibleGraphs {
 public:
  // `interrupted`: see CheckInterrupted; may be null.
  VisibleGraphs(std::shared_ptr<const ReadView> view, auth::GraphRights rights,
                std::function<Status()> interrupted);

  const ReadView& view() const { return *view_; }  // With all graphs.
  // The error with which a long search ends early.
  Status CheckInterrupted() const { return interrupted_ ? interrupted_() : OkStatus(); }

  // `graph`: of a quad of the view, so that it has a name.
  StatusOr<bool> MayRead(TermId graph) {
    const std::optional<bool> seen = Recent(graph);
    return seen ? StatusOr<bool>(*seen) : Judge(graph);
  }
  // The same without a search, for every row of a scan; nullopt when the graph was not asked for
  // lately.
  std::optional<bool> Recent(TermId graph) const {
    const Verdict& last = recent_[graph.value() % recent_.size()];
    return last.graph == graph ? std::optional<bool>(last.seen) : std::nullopt;
  }

  // Adds at most one graph to found(), but all at once when grants name each. Takes about one look
  // into the index.
  Status FindMore();
  // Readable graphs, each once. When complete(), no other readable graph has quads.
  const std::vector<TermId>& found() const { return found_; }
  bool complete() const { return complete_; }

  // Completes found() at once if the view can list the graphs of `dataset`, which must be exactly
  // the readable ones. No name is looked up afterwards. Call it before FindMore.
  Status ListDataset(std::string_view dataset);
  // Returns about how many graphs are hidden, or nullopt unless ListDataset got a list.
  std::optional<size_t> hidden() const { return hidden_; }

 private:
  struct Verdict {
    TermId graph;
    bool seen = false;
  };

  StatusOr<bool> Judge(TermId graph);
  std::optional<std::vector<std::string>> GrantedOneByOne() const;
  Status Find(const std::vector<std::string>& names);

  const std::shared_ptr<const ReadView> view_;
  const auth::GraphRights rights_;
  const std::function<Status()> interrupted_;
  std::array<Verdict, 64> recent_;
  absl::flat_hash_map<TermId, bool> known_;  // Never iterated.
  std::vector<TermId> found_;
  TermId next_;  // Where the list goes on; kNoTerm: it has not begun.
  bool complete_ = false;
  std::optional<size_t> hidden_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_VISIBLE_GRAPHS_H_
