#include "tools/sim/stage.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>
#include <optional>

#include "core/raft/raft.h"
#include "net/http/percent.h"

namespace quadraft::sim {
namespace {

using nlohmann::ordered_json;

constexpr uint64_t kRunMsMax = 60'000, kStepMax = 1'000'000;
constexpr Duration kElection = seconds(10);
constexpr unsigned kLookSeconds = 20;  // Of real time.
constexpr std::string_view kNone = "-";

std::string Encoded(std::string_view text) {
  return text.empty() ? std::string(kNone) : http::PercentEncode(text);
}

void WriteAll(int file, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(file, bytes.data(), bytes.size());
    if (written <= 0) return;
    bytes.remove_prefix(static_cast<size_t>(written));
  }
}

std::string ReadAll(int file) {
  std::string bytes;
  char piece[1 << 16];
  for (ssize_t n = read(file, piece, sizeof(piece)); n > 0; n = read(file, piece, sizeof(piece)))
    bytes.append(piece, static_cast<size_t>(n));
  return bytes;
}

struct Verb {
  std::string_view name;
  ptrdiff_t words;  // Behind it.
};
constexpr Verb kVerbs[] = {{"run", 1},   {"step", 1},  {"elect", 0}, {"kill", 1},
                           {"power", 1}, {"start", 1}, {"pause", 1}, {"resume", 1},
                           {"cut", 2},   {"heal", 2},  {"ask", 6}};

Status CheckWords(std::string_view action) {
  const std::string_view name = action.substr(0, action.find(' '));
  const auto verb = std::find_if(std::begin(kVerbs), std::end(kVerbs),
                                 [name](const Verb& one) { return one.name == name; });
  if (verb == std::end(kVerbs))
    return InvalidArgument(
        "'", name,
        "' is not one of run MS, step N, elect, kill N, power N, start N, pause N, "
        "resume N, cut A B, heal A B, ask");
  if (std::count(action.begin(), action.end(), ' ') != verb->words)
    return InvalidArgument("'", action, "': ", name, " takes ", verb->words,
                           " arguments, separated by single spaces");
  return OkStatus();
}

// What a copied world sends back: a line of JSON with all but the body, and the body.
std::string Packed(const StatusOr<http::Response>& answer) {
  if (!answer.ok()) return StrCat(ordered_json{{"error", Message(answer.status())}}.dump(), "\n");
  ordered_json head = {{"status", answer->status}, {"headers", ordered_json::array()}};
  for (const auto& [name, value] : answer->headers) head["headers"].push_back({name, value});
  return StrCat(head.dump(-1, ' ', false, ordered_json::error_handler_t::replace), "\n",
                answer->body);
}

StatusOr<http::Response> Unpacked(std::string bytes) {
  const size_t end = bytes.find('\n');
  if (end == std::string::npos) return Unavailable("the forked simulation ended without an answer");
  const ordered_json head = ordered_json::parse(bytes.substr(0, end));
  if (head.contains("error")) return Unavailable(head["error"].get<std::string>());
  http::Response answer{.status = head["status"], .body = bytes.substr(end + 1)};
  for (const ordered_json& header : head["headers"])
    answer.headers.emplace_back(header[0].get<std::string>(), header[1].get<std::string>());
  return answer;
}

}  // namespace

// What is left of an action.
struct Stage::Words {
  std::string_view rest;

  std::string_view Next() {
    rest.remove_prefix(std::min(rest.find_first_not_of(' '), rest.size()));
    const std::string_view word = rest.substr(0, rest.find(' '));
    rest.remove_prefix(word.size());
    return word;
  }
  StatusOr<uint64_t> Number(uint64_t max) {
    const std::string_view word = Next();
    uint64_t number = 0;
    const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), number);
    if (error != std::errc() || end != word.data() + word.size() || number == 0 || number > max)
      return InvalidArgument("'", word, "' is not a number from 1 to ", max);
    return number;
  }
  StatusOr<std::string> Text() {
    const std::string_view word = Next();
    return word == kNone ? std::string() : http::PercentDecode(word);
  }
};

// Messages since the last action, and the newest log lines.
class Stage::Watcher : public Observer {
 public:
  explicit Watcher(const std::unique_ptr<node::SimCluster>& cluster) : cluster_(cluster) {}

  void OnSend(uint64_t, NodeId from, NodeId to, Channel, std::string_view,
              MessageFate fate) override {
    auto& [sent, lost] = links[{from.value(), to.value()}];
    ++(fate == MessageFate::kSent ? sent : lost);
  }
  void OnLog(NodeId node, LogLevel level, std::string_view line) override {
    if (level < LogLevel::kInfo) return;
    if (lines.size() == kLinesKept) lines.pop_front();
    const int64_t now_ns = cluster_ == nullptr ? 0 : cluster_->world().now_ns();
    lines.push_back({now_ns, node.value(), std::string(line)});
  }

  struct Line {
    int64_t time_ns;
    uint64_t node;
    std::string text;
  };
  std::map<std::pair<uint64_t, uint64_t>, std::pair<uint64_t, uint64_t>> links;
  std::deque<Line> lines;

 private:
  const std::unique_ptr<node::SimCluster>& cluster_;
};

Stage::Stage(Beginning beginning) { Reset(beginning); }
Stage::~Stage() = default;

void Stage::Reset(Beginning beginning) {
  cluster_ = nullptr;
  beginning_ = beginning;
  script_.clear();
  cuts_.clear();
  watcher_ = std::make_unique<Watcher>(cluster_);
  cluster_ = std::make_unique<node::SimCluster>(
      beginning.seed, beginning.nodes, WorldOptions{}, /*joiners=*/0,
      [](NodeId, node::NodeOptions* options) { options->remembers_metrics = true; });
  cluster_->world().set_observer(watcher_.get());
  cluster_->world().RunFor(Duration(0));  // They have started.
}

StatusOr<NodeId> Stage::NodeIn(Words* words) const {
  QR_ASSIGN_OR_RETURN(const uint64_t node, words->Number(static_cast<uint64_t>(beginning_.nodes)));
  return NodeId{node};
}

Status Stage::Do(std::string_view action) {
  if (script_.size() == kScriptMax)
    return ResourceExhausted("the script has ", kScriptMax, " actions; start a new run");
  QR_RETURN_IF_ERROR(CheckWords(action));
  auto links = std::exchange(watcher_->links, {});
  if (Status done = Act(Words{action}); !done.ok()) {
    watcher_->links = std::move(links);
    return done;
  }
  // Two runs on end are one: nothing happens between them.
  const auto length = [](std::string_view text) {
    Words words{text};
    return words.Next() == "run" ? words.Number(UINT64_MAX).value_or(0) : 0;
  };
  const uint64_t now = length(action), before = script_.empty() ? 0 : length(script_.back());
  if (now > 0 && before > 0 && now + before <= kRunMsMax) {
    script_.back() = StrCat("run ", before + now);
  } else {
    script_.emplace_back(action);
  }
  return OkStatus();
}

// Of the nodes that run and can reach it, itself included. An old leader that is cut off from them
// leads nobody.
bool Stage::SomebodyLeadsMost() {
  for (int i = 1; i <= beginning_.nodes; ++i) {
    const NodeId id{static_cast<uint64_t>(i)};
    const node::Node* const program = cluster_->node(id);
    if (program == nullptr || cluster_->world().process(id).paused() ||
        !program->replicas().is_leader(node::kSystemGroup))
      continue;
    int reached = 0;
    for (int j = 1; j <= beginning_.nodes; ++j) {
      const NodeId other{static_cast<uint64_t>(j)};
      const bool linked = i == j || cluster_->world().network().Reachable(id, other);
      reached += linked && cluster_->node(other) != nullptr ? 1 : 0;
    }
    if (2 * reached > beginning_.nodes) return true;
  }
  return false;
}

Status Stage::Act(Words words) {
  World& world = cluster_->world();
  const std::string_view verb = words.Next();
  if (verb == "run") {
    QR_ASSIGN_OR_RETURN(const uint64_t ms, words.Number(kRunMsMax));
    world.RunFor(milliseconds(ms));
    return OkStatus();
  }
  if (verb == "step") {
    QR_ASSIGN_OR_RETURN(const uint64_t events, words.Number(kStepMax));
    for (uint64_t i = 0; i < events; ++i) world.Step();
    return OkStatus();
  }
  if (verb == "elect") {
    world.RunUntilTrue([this] { return SomebodyLeadsMost(); }, kElection);
    return OkStatus();
  }
  if (verb == "ask") return AskBy(words);
  if (verb == "cut" || verb == "heal") {
    QR_ASSIGN_OR_RETURN(const NodeId a, NodeIn(&words));
    QR_ASSIGN_OR_RETURN(const NodeId b, NodeIn(&words));
    const bool cut = verb == "cut";
    int& cuts = cuts_[{std::min(a.value(), b.value()), std::max(a.value(), b.value())}];
    if (a == b || cuts == (cut ? 1 : 0)) return OkStatus();
    cuts = cut ? 1 : 0;
    for (const auto& [from, to] : {std::pair(a, b), std::pair(b, a)})
      cut ? world.network().Cut(from, to) : world.network().Heal(from, to);
    return OkStatus();
  }
  QR_ASSIGN_OR_RETURN(const NodeId id, NodeIn(&words));
  Process& process = world.process(id);
  if (verb == "start") {
    process.Start();
    world.RunFor(Duration(0));  // Before somebody kills it again.
  }
  if (verb == "kill") process.Crash(CrashKind::kKill);
  if (verb == "power") process.Crash(CrashKind::kPower);
  if (verb == "pause") process.Pause();
  if (verb == "resume") process.Resume();
  return OkStatus();
}

Status Stage::AskBy(Words words) {
  QR_ASSIGN_OR_RETURN(const NodeId id, NodeIn(&words));
  http::Request request;
  QR_ASSIGN_OR_RETURN(request.method, words.Text());
  QR_ASSIGN_OR_RETURN(const std::string target, words.Text());
  const size_t mark = std::min(target.find('?'), target.size());
  request.path = target.substr(0, mark);
  request.query = target.substr(std::min(mark + 1, target.size()));
  for (const char* const name : {"content-type", "accept"}) {
    QR_ASSIGN_OR_RETURN(std::string value, words.Text());
    if (!value.empty()) request.headers.emplace_back(name, std::move(value));
  }
  QR_ASSIGN_OR_RETURN(request.body, words.Text());
  answered_ = cluster_->Call(id, std::move(request));
  return OkStatus();
}

StatusOr<http::Response> Stage::Ask(NodeId node, const http::Request& request) {
  const std::string target =
      request.query.empty() ? request.path : StrCat(request.path, "?", request.query);
  QR_RETURN_IF_ERROR(
      Do(StrCat("ask ", node, " ", Encoded(request.method), " ", Encoded(target), " ",
                Encoded(http::Find(request.headers, "content-type")), " ",
                Encoded(http::Find(request.headers, "accept")), " ", Encoded(request.body))));
  return answered_;
}

StatusOr<http::Response> Stage::Look(NodeId node, const http::Request& request) {
  int ends[2];
  if (pipe(ends) != 0) return Unavailable("cannot create a pipe to the forked simulation");
  const pid_t copy = fork();
  if (copy == 0) {
    close(ends[0]);
    alarm(kLookSeconds);
    WriteAll(ends[1], Packed(cluster_->Call(node, request)));
    _exit(0);
  }
  close(ends[1]);
  std::string bytes = copy > 0 ? ReadAll(ends[0]) : std::string();
  close(ends[0]);
  if (copy > 0) waitpid(copy, nullptr, 0);
  return Unpacked(std::move(bytes));
}

Status Stage::Begin(Beginning beginning, const std::vector<std::string>& script) {
  if (beginning.nodes < 1 || beginning.nodes > kNodesMax)
    return InvalidArgument("a cluster here has 1 to ", kNodesMax, " nodes");
  if (beginning.seed > kSeedMax)
    return InvalidArgument("a seed here is at most ", kSeedMax,
                           ": browsers cannot represent larger integers");
  Reset(beginning);
  for (const std::string& action : script) {
    const Status done = Do(action);
    if (!done.ok()) return Annotate(done, StrCat("action ", script_.size() + 1));
  }
  return OkStatus();
}

void Stage::Back(size_t actions) {
  std::vector<std::string> script = script_;
  script.resize(script.size() - std::min(actions, script.size()));
  Begin(beginning_, script).IgnoreError();  // Each could be done once, so it can again.
}

NodeId Stage::FirstToAsk() {
  if (const auto leader = cluster_->leader()) return *leader;
  for (int i = 1; i <= beginning_.nodes; ++i) {
    if (cluster_->node(NodeId{static_cast<uint64_t>(i)}) != nullptr)
      return NodeId{static_cast<uint64_t>(i)};
  }
  return NodeId{1};
}

std::string Stage::Json() {
  World& world = cluster_->world();
  ordered_json nodes = ordered_json::array(), links = ordered_json::array(),
               lines = ordered_json::array();
  for (int i = 1; i <= beginning_.nodes; ++i) {
    const NodeId id{static_cast<uint64_t>(i)};
    const Process& process = world.process(id);
    ordered_json row = {{"node", i},
                        {"state", process.paused()    ? "paused"
                                  : process.running() ? "up"
                                                      : "down"}};
    if (node::Node* const program = cluster_->node(id); program != nullptr) {
      const replica::GroupStatus status = program->replicas().status(node::kSystemGroup);
      row.update({{"role", raft::RoleName(status.role)},
                  {"term", status.term.value()},
                  {"leader", status.leader.value()},
                  {"commit", status.commit.value()},
                  {"applied", status.applied.value()},
                  {"last", status.last.value()},
                  {"snapshot", status.snapshot.value()},
                  {"proposals", status.pending_proposals},
                  {"lease", status.lease}});
    }
    nodes.push_back(std::move(row));
  }
  for (const auto& [ends, counts] : watcher_->links)
    links.push_back({{"from", ends.first},
                     {"to", ends.second},
                     {"sent", counts.first},
                     {"lost", counts.second}});
  ordered_json cut = ordered_json::array();
  for (const auto& [ends, cuts] : cuts_) {
    if (cuts > 0) cut.push_back({ends.first, ends.second});
  }
  for (const Watcher::Line& line : watcher_->lines)
    lines.push_back({{"ms", static_cast<double>(line.time_ns) / 1e6},
                     {"node", line.node},
                     {"text", line.text}});
  const ordered_json all = {
      {"seed", beginning_.seed},  {"ms", static_cast<double>(world.now_ns()) / 1e6},
      {"events", world.events()}, {"hash", world.hash().ToHex()},
      {"script", script_},        {"nodes", std::move(nodes)},
      {"cut", std::move(cut)},    {"messages", std::move(links)},
      {"log", std::move(lines)}};
  return all.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
}

}  // namespace quadraft::sim
