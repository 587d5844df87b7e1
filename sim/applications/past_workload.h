// Clients change a few quads, and read the past and the present in every way that names a moment.
// Each answer must equal the simulator's history at the timestamp that the answer names:
//
// 1. A read with `at` has exactly the quads of that timestamp, and a diff has exactly the quads
//    that differ between its two.
// 2. A time resolves to a mark that is not after it, and the marks' times and timestamps have
//    the same order.
// 3. A stale read with `after` has a timestamp of at least that.
// 4. A timestamp above all that were given gets 400, and the updates go on.
// 5. 410 comes only if the run may have shortened the history, and names a later timestamp.
//
// The quads are <urn:past:sS> <urn:past:p> V, in the default graph or in <urn:past:g>. Some updates
// change several subjects, some empty a graph, and some apply the undo of a diff.
#ifndef QUADRAFT_SIM_APPLICATIONS_PAST_WORKLOAD_H_
#define QUADRAFT_SIM_APPLICATIONS_PAST_WORKLOAD_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/txn/write_set.h"
#include "sim/workloads/client_workload.h"

namespace quadraft::sim {

struct PastOptions {
  ClientOptions clients{.operations_full_speed = 600};
  int subjects = 6;
  // No erasure, full disk or short `history` can end any part of the history in this run.
  bool keeps_all = false;
};

class PastWorkload : public ClientWorkload {
 public:
  PastWorkload(WorkloadContext context, const PastOptions& options);

  void OnNewCluster(History* committed, Loss loss) override;
  Status CheckHistory() const override { return OkStatus(); }
  std::string Summary() const override;
  std::string_view history_model() const override { return {}; }

 private:
  using Quads = std::set<rdf::Quad>;
  // What a read asks for, as a pattern and as the text of a request.
  struct Selection;

  Task<void> Operate(Client& client) override;
  Task<void> FinalReads(Client& client) override;

  Task<void> Write(Client& client);
  Task<void> Undo(Client& client);
  Task<void> ReadAt(Client& client);
  Task<void> ReadAtTime(Client& client);
  Task<void> ReadAfter(Client& client);
  Task<void> ReadFuture(Client& client);
  // Returns the patch, or nothing if there was no answer.
  Task<std::string> Diff(Client& client);
  // Returns the timestamp of an answer, which it has checked, or nullopt if there was none.
  Task<std::optional<Timestamp>> Read(Client& client, std::string parameters,
                                      std::string* mark = nullptr);

  Selection DrawSelection(Random& random) const;
  std::string DrawSubject(Random& random) const;
  Timestamp DrawKnown(Random& random) const;
  void NoteAcknowledged(Client& client, const Answer& answer);
  // Returns true if the answer is 200. It judges the refusals.
  bool IsAnswered(const Answer& answer, std::string_view request);
  bool Knows(Timestamp at) const { return first_ && at >= *first_; }
  Quads QuadsAt(Timestamp at, const txn::ReadPattern& pattern) const;
  void Expect(const Quads& actual, const Quads& expected, std::string_view what);

  const PastOptions options_;
  // The timestamps of the acknowledged updates of this cluster, in the order of their answers.
  std::vector<Timestamp> known_;
  // The marks that answers have named, by their times.
  std::map<std::string, Timestamp> marks_;
  int64_t next_value_ = 1;
  // The simulator's history does not reach below this. It is unknown while a new cluster has
  // acknowledged no update.
  std::optional<Timestamp> first_ = Timestamp();
  uint64_t compared_ = 0, gone_ = 0;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_APPLICATIONS_PAST_WORKLOAD_H_
