// Reads an audit log and finds the first record that is not as it was written (chain.h says what
// binds them).
//
//   Verifier verifier({.keys = {public_key}, .known = heads_of_the_cluster});
//   // All files, in the order of their names.
//   verifier.BeginFile("000000000001.2026-12-22.jsonl");
//   verifier.Feed(bytes);                                     // In pieces of any size.
//   const Verifier::Report report = verifier.Finish();
//   if (report.bad) std::cerr << report.bad->Text();
//
// A chain shows a record that was changed, is missing or stands elsewhere. The newest head that the
// cluster knows shows a tail that was cut off and a log that was written anew. What stands behind
// the newest head is not protected yet: that is about a minute's records.
#ifndef QUADRAFT_CORE_AUDIT_VERIFY_H_
#define QUADRAFT_CORE_AUDIT_VERIFY_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/audit/chain.h"

namespace quadraft::audit {

class Verifier {
 public:
  struct Options {
    // Public keys that may sign heads. None: the one of the first head.
    std::vector<std::string> keys;
    // Heads that the cluster or somebody else has kept. Those of other nodes do not count.
    std::vector<Head> known;
    // How much time there may be between the first and the last record behind the newest head.
    // Zero: any.
    Duration unsigned_max{0};
    // Records before this one are not looked at. With 1 it is a finding when the first ones are
    // missing.
    uint64_t first = 1;
  };
  struct Finding {
    std::string file;
    uint64_t line = 0;  // From 1.
    std::string what;   // "record 17 was changed: ..."
    std::string Text() const;
  };
  struct Report {
    std::optional<Finding> bad;  // The first one; nothing behind it was looked at.
    // The newest file ends within a record: the node writes it now, or crashed then, and its next
    // start mends that.
    std::optional<Finding> torn;
    uint64_t records = 0;
    uint64_t heads = 0;
    uint64_t since_head = 0;  // Records behind the newest head.
    uint64_t unrecorded = 0;  // Requests of which the log says that they have no record.
    uint64_t mended = 0;      // Crashes that had cut a record short.
    std::string key;          // That signed the newest head.
    ChainEnd end;
  };

  explicit Verifier(Options options) : options_(std::move(options)) {}

  void BeginFile(std::string name);
  void Feed(std::string_view bytes);
  Report Finish();  // Once.

 private:
  // Records that are not where they should be; `at` is the line that stands there.
  struct Gap {
    uint64_t from = 0, to = 0;
    Finding at;
  };

  void EndFile();
  void OnLine(std::string_view line, bool finished);
  void OnUnread(std::string_view line, bool finished);
  void OnRecord(std::string_view line, const Link& link);
  void OnFirst(std::string_view line, const Link& link);
  void OnHead(std::string_view line);
  void OnEvent(std::string_view line, const Link& link);
  void CompareWithKnown(const Link& link);
  void LookForMissing(const std::optional<Link>& link);
  void FinishUnsigned();
  void FinishKnown();
  void Blame(Finding at, std::string what);

  Options options_;
  Report report_;
  Finding at_;           // The line that is read.
  std::string partial_;  // Its beginning, while the rest is not here yet.
  Finding before_;       // The line of the last good record.
  NodeId node_;          // The node whose log it is.
  // The first record behind the newest head, its time, and the time of the last record.
  Finding unsigned_;
  WallTime unsigned_since_, last_time_;
  // Behind a gap nothing is judged, but it is looked whether the missing records come later.
  std::optional<Gap> gap_;
  // The records before the first file, until the log says that it removed them.
  std::optional<Gap> unexplained_;
};

}  // namespace quadraft::audit

#endif  // QUADRAFT_CORE_AUDIT_VERIFY_H_
