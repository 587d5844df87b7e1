// quadraft-sim serve: the console over a simulated cluster, with a page that steers it (stage.h).
//
//   GET /simulation                              what there is now
//   POST /simulation {"do": "run 100"}           or {"back": 1}, or {"seed": 7, "nodes": 3,
//                                                "script": ["run 500", "kill 1"]}
//   /node/2/...                                  asks node 2; what has no such path asks the one
//                                                that leads
//
// What only reads is answered by a copy of the world, so that looking changes nothing.
#include <csignal>
#include <cstdio>
#include <iostream>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "core/base/mutant.h"
#include "net/env/epoll_env.h"
#include "net/http/percent.h"
#include "net/http/server.h"
#include "tools/console/console_files.h"
#include "tools/sim/arguments.h"
#include "tools/sim/commands.h"
#include "tools/sim/stage.h"

namespace quadraft::sim {
namespace {

using nlohmann::json;

constexpr std::string_view kPath = "/simulation", kNodePath = "/node/", kConsole = "/console";
constexpr size_t kBodyBytesMax = 16u << 20;
constexpr size_t kNonceBytes = 16;

http::Response Text(int status, std::string_view text) {
  return {.status = status,
          .headers = {{"content-type", "text/plain; charset=utf-8"}},
          .body = StrCat(text, "\n")};
}

bool OnlyReads(const http::Request& request) {
  if (request.method == "GET" || request.method == "HEAD") return true;
  if (request.method != "POST") return false;
  const std::string_view type = http::Find(request.headers, "content-type");
  if (type.starts_with("application/sparql-query")) return true;
  if (request.query.find("dry-run=true") != std::string::npos) return true;
  if (!type.starts_with("application/x-www-form-urlencoded")) return false;
  const auto fields = http::ParseForm(request.body);
  for (const auto& [name, value] : fields.value_or(http::FormFields())) {
    if (name == "query") return true;
  }
  return false;
}

class Theatre {
 public:
  Theatre(net::EpollEnv& env, Stage::Beginning beginning) : env_(env), stage_(beginning) {}

  http::Response Answer(http::Request request) {
    if (request.path == "/")
      return {.status = 303, .headers = {{"location", "/console/#/simulator"}}};
    if (request.path.starts_with(kConsole))
      return node::ConsolePage(cli::ConsoleFiles(), request, Nonce());
    if (request.path == kPath) return Steer(request);
    NodeId node = stage_.FirstToAsk();
    if (request.path.starts_with(kNodePath)) {
      const size_t end = std::min(request.path.find('/', kNodePath.size()), request.path.size());
      const auto number = ParseCount(request.path.substr(kNodePath.size(), end - kNodePath.size()));
      if (!number.ok() || *number == 0 || *number > Stage::kNodesMax)
        return Text(404, "expected /node/NUMBER/...");
      node = NodeId{*number};
      request.path.erase(0, end);
      if (request.path.empty()) request.path = "/";
    }
    auto answer = OnlyReads(request) ? stage_.Look(node, request) : stage_.Ask(node, request);
    if (!answer.ok()) return Text(503, StrCat("node ", node, ": ", Message(answer.status())));
    // Of the simulated connection.
    std::erase_if(answer->headers, [](const auto& header) {
      return header.first == "date" || header.first == "connection" ||
             header.first == "content-length" || header.first == "transfer-encoding";
    });
    return *std::move(answer);
  }

 private:
  http::Response Steer(const http::Request& request) {
    if (request.method != "GET" && request.method != "HEAD" && request.method != "POST")
      return Text(405, StrCat(kPath, " takes GET and POST"));
    if (request.method == "POST") {
      // No other site's page can send this type.
      if (!http::Find(request.headers, "content-type").starts_with("application/json"))
        return Text(415, "expected application/json");
      const Status done = Do(json::parse(request.body, nullptr, /*allow_exceptions=*/false));
      if (!done.ok()) return Text(400, Message(done));
    }
    return {.headers = {{"content-type", "application/json"}, {"cache-control", "no-store"}},
            .body = stage_.Json()};
  }

  Status Do(const json& said) {
    if (said.is_object() && said.contains("do") && said["do"].is_string())
      return stage_.Do(said["do"].get<std::string>());
    if (said.is_object() && said.contains("back") && said["back"].is_number_unsigned()) {
      stage_.Back(said["back"]);
      return OkStatus();
    }
    if (!said.is_object() || !said.contains("seed") || !said["seed"].is_number_unsigned())
      return InvalidArgument(
          R"(expected {"do": "run 100"}, {"back": 1} or {"seed": 7, "nodes": 3, "script": []})");
    std::vector<std::string> script;
    for (const json& action : said.value("script", json::array())) {
      if (!action.is_string()) return InvalidArgument("a script must be a list of strings");
      script.push_back(action);
    }
    const json nodes = said.value("nodes", json(3u));
    if (!nodes.is_number_unsigned() || nodes > json(uint64_t{Stage::kNodesMax}))
      return InvalidArgument("nodes must be a number up to ", Stage::kNodesMax);
    return stage_.Begin({.seed = said["seed"], .nodes = static_cast<int>(nodes.get<uint32_t>())},
                        script);
  }

  std::string Nonce() {
    std::string nonce;
    Random& random = env_.random("console");
    for (size_t i = 0; i < kNonceBytes; ++i) nonce += static_cast<char>('a' + random.Below(26));
    return nonce;
  }

  net::EpollEnv& env_;
  Stage stage_;
};

int Fail(const Status& status) {
  std::cerr << "quadraft-sim: " << Message(status) << '\n';
  return 2;
}

struct Flags {
  uint64_t port = 0, seed = 0, nodes = 0;
  std::vector<std::string> mutants;
};

StatusOr<Flags> Parse(std::vector<std::string> args) {
  Arguments arguments(std::move(args));
  Flags flags;
  QR_ASSIGN_OR_RETURN(flags.port, arguments.Number("--port", 8090, 65'535));
  QR_ASSIGN_OR_RETURN(flags.seed, arguments.Number("--seed", 1, Stage::kSeedMax));
  QR_ASSIGN_OR_RETURN(flags.nodes, arguments.Number("--nodes", 3, Stage::kNodesMax));
  QR_ASSIGN_OR_RETURN(flags.mutants, arguments.Texts("--mutant"));
  QR_RETURN_IF_ERROR(arguments.Done());
  if (flags.nodes == 0) return InvalidArgument("--nodes must be at least 1");
  return flags;
}

}  // namespace

int ServeStage(std::vector<std::string> args) {
  const StatusOr<Flags> flags = Parse(std::move(args));
  if (!flags.ok()) return Fail(flags.status());
  if (!flags->mutants.empty()) SetActiveMutants(flags->mutants);
  const auto env = net::EpollEnv::Create({.offload_threads = 1, .log_level = LogLevel::kError});
  if (!env.ok()) return Fail(env.status());
  Theatre theatre(**env, {.seed = flags->seed, .nodes = static_cast<int>(flags->nodes)});
  http::HttpServer server(**env, {.body_bytes_max = kBodyBytesMax});
  const Status started = server.Start(
      StrCat("127.0.0.1:", flags->port), [&](http::Request request, http::ResponseWriter writer) {
        writer.Respond(theatre.Answer(std::move(request))).IgnoreError();
      });
  if (!started.ok()) return Fail(started);
  std::cout << "http://" << server.address() << "/console/#/simulator" << std::endl;
  (*env)->Run();
  return 0;
}

}  // namespace quadraft::sim
