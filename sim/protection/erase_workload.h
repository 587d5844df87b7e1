// Clients write notes about a few persons, erase those persons, and read or export what is left.
//
// A note is one update with three quads. The first names no person and must stay. The other two
// name the person as a subject, as an object, as a graph, inside a triple term or through a blank
// node, and mostly lie in different shards. Each predicate has the note's number, so a read tells
// which quads of which notes exist.
//
// Every read must show that:
// - the personal quads of a note are both there or both gone;
// - they are gone if an acknowledged erasure has a later timestamp than the note;
// - they are there unless an erasure of their person may have committed after the note.
//
// At the end the erasure list must have an entry for each acknowledged erasure.
#ifndef QUADRAFT_SIM_PROTECTION_ERASE_WORKLOAD_H_
#define QUADRAFT_SIM_PROTECTION_ERASE_WORKLOAD_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/workloads/client_workload.h"

namespace quadraft::sim {

struct EraseOptions {
  ClientOptions clients{.operations_full_speed = 250};
  int persons = 4;
};

class EraseWorkload : public ClientWorkload {
 public:
  EraseWorkload(WorkloadContext context, const EraseOptions& options);

  Status CheckHistory() const override;
  std::string Summary() const override;
  std::string_view history_model() const override { return ""; }

 private:
  // A note or an erasure.
  struct Write {
    int person = 0;
    Outcome outcome = Outcome::kUnknown;
    // These are values of `tick_`. A write that is not acknowledged never ends.
    uint64_t began = 0, ended = UINT64_MAX;
    // This is zero unless the write is acknowledged.
    uint64_t timestamp = 0;
  };

  // What one read has returned. An export has only the personal quads of `person`.
  struct Seen {
    uint64_t began = 0;
    std::optional<int> person = std::nullopt;
    std::set<size_t> kept = {};
    // This has the number of personal quads of each note that has any.
    std::map<size_t, int> personal = {};
  };

  Task<void> Operate(Client& client) override;
  Task<void> FinalReads(Client& client) override;

  Task<void> AddNote(Client& client, int person);
  Task<void> Erase(Client& client, int person);
  Task<bool> ReadAll(Client& client);
  Task<void> Export(Client& client, int person);
  Task<Answer> Request(Client& client, std::string method, std::string path, std::string form);

  void End(const Answer& answer, Write* write);
  void CheckRead(std::string_view body, Seen seen);
  Status CheckNote(size_t number, const Seen& seen) const;

  const EraseOptions options_;
  uint64_t tick_ = 0;
  std::vector<Write> notes_, erasures_;
  // These are the numbers of the acknowledged erasures in the erasure list.
  std::set<uint64_t> entries_;
  bool checked_ = false;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_PROTECTION_ERASE_WORKLOAD_H_
