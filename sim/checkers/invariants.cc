#include "sim/checkers/invariants.h"

#include <iterator>

namespace quadraft::sim {

namespace {

constexpr std::string_view kRaft = "core/raft/invariants.cc";
constexpr std::string_view kState = "sim/checkers/state_checker.cc";
constexpr std::string_view kClients = "sim/workloads/client_workload.cc";
constexpr std::string_view kSparql = "sim/workloads/sparql_workload.cc";
constexpr std::string_view kElastic = "sim/checkers/elastic_checker.cc";
constexpr std::string_view kCuts = "sim/checkers/cut_checker.cc";
constexpr std::string_view kLedger = "sim/workloads/ledger_workload.cc";

constexpr InvariantRow kRows[] = {
    {"election safety", "at most one leader in a term", "every event of a server", kRaft},
    {"leader append-only", "a leader drops and replaces none of its entries",
     "every event of a server", kRaft},
    {"log matching", "an index and a term name one entry after one predecessor, everywhere",
     "every event of a server", kRaft},
    {"leader completeness", "a leader has every entry that was committed before its term",
     "every event of a server", kRaft},
    {"state machine safety",
     "no two servers commit, and none applies, different entries at one index",
     "every event of a server", kRaft},
    {"one vote per term", "a vote is neither changed nor taken back within its term",
     "every event of a server", kRaft},
    {"leases exclude",
     "while a leader's lease holds by its own clock, no leader of a later term has committed",
     "every event of a leader, in runs with leases", kRaft},
    {"durability", "term, vote and entries that a server called durable are there after a restart",
     "every start of a server", kRaft},
    {"one change at a time",
     "of a leader's configurations at most one is not committed, each is one voter away from the "
     "one before or joint, and who leads may vote",
     "every event of a server", kRaft},
    {"went back", "the term and, until a restart, the commit index of a server only grow",
     "every event of a server", kRaft},
    {"digests",
     "what a server holds is what the committed entries up to its applied index amount to; so "
     "replicas at one index have one digest, and no acknowledged write is lost",
     "every event of a server", kState},
    {"sessions",
     "the clients' sessions of a server, with their outcomes, are what the committed entries make of them by their plain "
     "definition",
     "every event of a server", kState},
    {"replicas",
     "replicas of a shard that have applied as much hold the same quads, sessions and transactions",
     "every event of a server, with several shards", "sim/checkers/replica_checker.cc"},
    {"placement", "every quad lies in the shard of its subject", "at the end, and when a new cluster begins",
     "sim/checkers/replica_checker.cc"},
    {"full copies",
     "no change of members leaves a shard fewer voters with its data than it had or should have, and no voter deletes its replica",
     "every event of a server, in an elastic cluster", kElastic},
    {"one owner", "no node has two replicas that own one range, so the system group keeps nothing but records once it has grown",
     "every event of a server, in an elastic cluster", kElastic},
    {"quiet marks", "a node's mark for a timestamp covers every write to the group's buckets up to that timestamp",
     "every event, in an elastic cluster", "sim/checkers/quiet_checker.cc"},
    {"session homes", "every session lies in its home shard, and no two have one number", "at the end, in an elastic cluster", kElastic},
    {"moves finish", "after the faults no move stays under way, and every node has exactly the replicas that the directory names",
     "after the faults, in an elastic cluster", "sim/explore/cluster_scenario.cc"},
    {"ranges", "the groups that may serve cover every bucket once, and no group ever has another range",
     "every directory, in an elastic cluster", kCuts},
    {"frozen states", "the quads, sessions and transactions of a frozen shard do not change",
     "every event of a server, in an elastic cluster", kCuts},
    {"thaws", "a shard thaws only after the system group has given the attempt up, and never after the decision",
     "every event of a server, in an elastic cluster", kCuts},
    {"decisions", "from the decision of a cut on, each voter with a sound disk holds the frozen sources or the target, also after a crash",
     "every event of a server, in an elastic cluster", kCuts},
    {"durable targets", "a voter with a sound disk that has opened a target still has that state after any crash",
     "every start of a server, in an elastic cluster", kCuts},
    {"inheritance", "a target begins with its sources' voters, and with exactly its part of their quads, versions, sessions and outcomes",
     "whenever a replica is at the start of its log", kCuts},
    {"cuts finish", "after the faults no cut stays under way, no shard stays frozen or closed, and no node keeps anything of a source",
     "after the faults, in an elastic cluster", "sim/cluster/cluster.cc"},
    {"no errors", "while shards split, merge and move and nothing else goes wrong, no request fails except by a conflict",
     "every answer, in runs with elastic.calm", kClients},
    {"compactions end", "after the faults a compaction finishes, or fails with a reason", "after the faults, in runs with compactions",
     "sim/explore/compactions.cc"},
    {"sealed bytes", "an encrypted folder gets no plain data, and no nonce is used twice on any disks",
     "every append of a server, in sealed runs", "sim/cluster/cluster_keys.cc"},
    {"wrong key", "a start with a wrong or missing master key is refused, and changes no byte", "every such start",
     "sim/cluster/cluster_keys.cc"},
    {"rotations end", "after the faults every sweep ends, and leaves no plain text", "after the faults, in sealed runs",
     "sim/explore/key_changes.cc"},
    {"commit timestamps",
     "a transaction over several shards commits at the highest timestamp of its prepares",
     "every entry, with several shards", "sim/checkers/shard_history.cc"},
    {"dictionary and permutations",
     "terms and ids are a bijection; the six orders, the count and the digest agree", "at the end",
     kState},
    {"stopped itself", "a server gives up only for a reason that an injected fault explains",
     "when it does", "sim/cluster/cluster.cc"},
    {"bounded memory", "nodes hold no more than their limits say, whatever their clients ask for", "every event, in scenario heavy",
     "sim/checkers/memory_checker.cc"},
    {"timestamps", "a granted timestamp is above all that anybody had been given when it was asked for", "every answer",
     "sim/workloads/log_workload.cc"},
    {"acknowledged write lost",
     "what was acknowledged is committed, and every later linearizable read has it", "every answer",
     kClients},
    {"acknowledged write", "an acknowledgement says what its entry did", "every answer", kClients},
    {"refused write happened", "what was refused with 'nothing was done' never happens",
     "every answer and entry", kSparql},
    {"done twice", "a request is carried out at most once", "every entry", kSparql},
    {"refused a valid request",
     "valid requests are refused only for want of a leader, time or room", "every answer",
     kClients},
    {"answers",
     "an answer is right at some version between its request and itself, by an evaluator of its "
     "own "
     "(sim/oracle)",
     "every answer", kSparql},
    {"effects", "an update does at its place in the log what that evaluator says", "every entry",
     kSparql},
    {"session answers",
     "copies of one update in a session are answered alike, and no session is forgotten before its time", "every answer",
     "sim/workloads/client_session.cc"},
    {"exactly once",
     "counters equal the number of updates that a session has done, also in a new cluster; an unknown or closed session does nothing",
     "every answer and commit", kLedger},
    {"session numbers", "a new session has a higher number than all that the cluster has, restored ones included", "every answer",
     kLedger},
    {"atomicity", "no read shows a part of an update, whatever its shards and `max-staleness`", "every answer", kLedger},
    {"disk guard", "no update adds data while the disks of all servers are nearly full", "every answer", kClients},
    {"linearizability",
     "registers and graphs: the history has an order that real time and the model allow",
     "at the end", "jepsen/linear"},
    {"strict serializability",
     "transactions over lists: no anomaly that strict serializability forbids (Elle, Adya)",
     "at the end", "jepsen/txn"},
    {"bank", "the sum of all balances stays, none is negative, none is there twice", "every answer",
     "sim/workloads/bank_workload.cc"},
    {"set", "nothing is read that was never written, nothing twice, no batch in part",
     "every answer", "sim/workloads/set_workload.cc"},
    {"rights",
     "whoever lost a right on a graph is shown nothing of it and changes nothing there, whoever has it is not refused; with one shard the "
     "accounts allow each write at its place in the log",
     "every answer, and at the end", "sim/workloads/rights_workload.cc"},
    {"permutations", "one query counts the same along every index", "every answer",
     "sim/workloads/set_workload.cc"},
    {"backups", "what is restored of a backup is what the node has", "at the end", "sim/checkers/backup_checker.cc"},
    {"increments", "a restore of a chain of increments, as of any timestamp, has the quads that the run had then", "at the end",
     "sim/checkers/increment_checker.cc"},
    {"new cluster", "a restored or recovered cluster begins with a version of the old one's data, and misses nothing that it must have",
     "when it begins", "sim/explore/new_cluster.cc"},
    {"rolling restart", "no shard stops while an operator restarts the nodes one by one, and goes by /readyz or /stopz",
     "after the faults, in scenario upkeep", "sim/explore/rolling_trial.cc"},
    {"verdicts", "/cluster, the metrics and the alerts say which shards are lost or lack replicas, within stated delays",
     "whenever a node has stopped or started, at the end of scenario upkeep", "sim/explore/verdict_checker.cc"},
    {"large update", "an update that takes seconds to cross the links commits whole, without an election, and is sent about once",
     "after the faults, in scenario bulk", "sim/explore/large_update.cc"},
    {"past", "a read at a past moment, a stale read with `after` and a diff equal the history",
     "every answer", "sim/applications/past_workload.cc"},
    {"feed",
     "a consumer gets each change once and in order, within its present rights, so its mirror "
     "equals the dataset at every cursor",
     "every page and event", "sim/applications/feed_mirror.cc"},
    {"proofs", "a ledger has one leaf for each change, and its checkpoints and proofs fit those leaves",
     "every answer, and at the end", "sim/protection/ledger_auditor.cc"},
    {"saga", "every saga ends all done or all undone, and each match of a trigger starts one saga",
     "every answer and call, and at the end", "sim/applications/saga_workload.cc"},
    {"conformance",
     "every committed state conforms to its shapes, and a refused update would have violated them",
     "at the end", "sim/applications/shapes_workload.cc"},
    {"dataset alone",
     "a dataset has all that was written to it since it was last emptied, and nothing else",
     "at each read", "sim/applications/datasets_workload.cc"},
    {"convergence",
     "a site shows exactly what follows from the inserts and deletes of a mergeable graph that it "
     "has heard of, and sites that have met have the predicted digest",
     "every transaction, in scenario sites", "sim/sites/convergence.cc"},
    {"site names", "no two copies of a mergeable graph draw one name, and a restored site draws anew",
     "at the end of scenario sites", "sim/sites/convergence.cc"},
    {"stopped sites", "a recovered site, and a clone whose original has been heard of since, stop before any dot moves",
     "every transaction, in scenario sites", "sim/sites/convergence.cc"},
    {"mergeable updates",
     "an update of a mergeable graph is done as its client was told, and writes no ordinary graph",
     "every transaction, in scenario sites", "sim/sites/site_life.cc"},
    {"shared commits",
     "no commit undoes another with the same timestamp, and no update undoes another in the same "
     "commit while a trigger, a ledger or a named feed exists",
     "every commit, and at the end in scenario everything", "sim/everything/judge.cc"},
    {"audit records", "a report without gaps has every acknowledged change of its graph",
     "at the end, in scenario everything", "sim/everything/administration.cc"},
    {"progress",
     "after the faults, every client's write is acknowledged and all servers come to hold the "
     "same, "
     "within stated bounds of virtual time",
     "after the faults", "sim/explore"},
};

}  // namespace

const std::vector<InvariantRow>& InvariantTable() {
  static const auto& table = *new std::vector<InvariantRow>(std::begin(kRows), std::end(kRows));
  return table;
}

const InvariantRow* FindInvariant(std::string_view violation) {
  const InvariantRow* first = nullptr;
  size_t first_at = violation.npos;
  for (const InvariantRow& row : InvariantTable()) {
    const size_t at = violation.find(row.name);
    if (at < first_at) {
      first = &row;
      first_at = at;
    }
  }
  return first;
}

}  // namespace quadraft::sim
