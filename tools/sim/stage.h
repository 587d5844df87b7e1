// A small cluster in simulated time that somebody steers by hand: `quadraft-sim serve`. What was
// done to it is a script, and seed and script give the same run again on every machine, so that it
// can be shared, and taken back step by step.
//
//   Stage stage({.seed = 7, .nodes = 3});
//   QR_RETURN_IF_ERROR(stage.Do("run 500"));      // Milliseconds.
//   QR_RETURN_IF_ERROR(stage.Do("kill 1"));
//   stage.Back(1);                                // As if the last one had not been done.
#ifndef QUADRAFT_TOOLS_SIM_STAGE_H_
#define QUADRAFT_TOOLS_SIM_STAGE_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "core/http/message.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::sim {

class Stage {
 public:
  static constexpr int kNodesMax = 7;
  static constexpr uint64_t kSeedMax = (uint64_t{1} << 53) - 1;
  static constexpr size_t kScriptMax = 10'000;  // Actions.
  static constexpr size_t kLinesKept = 200;     // Of the nodes' logs.

  struct Beginning {
    uint64_t seed = 1;
    int nodes = 3;
  };
  explicit Stage(Beginning beginning);
  ~Stage();

  // InvalidArgument names what there is; then nothing has happened.
  //   run MS          lets time pass
  //   step N          N events
  //   elect           until somebody leads a majority, for ten seconds at most
  //   kill N          as kill -9; power N: what its disk had not synced is lost, too; start N;
  //                   pause N; resume N
  //   cut A B         neither hears the other; heal A B
  //   ask N METHOD TARGET CONTENT-TYPE ACCEPT BODY    a request of a client; each
  //                                                   percent-encoded, - is none
  Status Do(std::string_view action);
  // All over again. An error names the action that cannot be done; all before it are.
  Status Begin(Beginning beginning, const std::vector<std::string>& script);
  void Back(size_t actions);

  // What a client would be answered now. It happens in a copy of this world, which ends with the
  // answer: nothing of it is in the run.
  StatusOr<http::Response> Look(NodeId node, const http::Request& request);
  // The same in this world, as an action of the script.
  StatusOr<http::Response> Ask(NodeId node, const http::Request& request);
  // The node that leads, else one that runs.
  NodeId FirstToAsk();

  // Everything that the page shows: time, hash, script, nodes, links, log lines.
  std::string Json();

 private:
  class Watcher;
  struct Words;

  void Reset(Beginning beginning);
  bool SomebodyLeadsMost();
  Status Act(Words words);
  Status AskBy(Words words);
  StatusOr<NodeId> NodeIn(Words* words) const;

  Beginning beginning_;
  std::vector<std::string> script_;
  std::unique_ptr<Watcher> watcher_;  // Outlives cluster_, which tells it.
  std::unique_ptr<node::SimCluster> cluster_;
  std::map<std::pair<uint64_t, uint64_t>, int> cuts_;  // Lower node first.
  StatusOr<http::Response> answered_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_TOOLS_SIM_STAGE_H_
