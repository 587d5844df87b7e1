// A web server in a simulated world, at http://receiver:80, which keeps what is posted to it.
#ifndef QUADRAFT_NODE_TESTING_WEB_RECEIVER_H_
#define QUADRAFT_NODE_TESTING_WEB_RECEIVER_H_

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "net/http/server.h"
#include "sim/world/world.h"

namespace quadraft::node {

struct WebReceiver {
  static constexpr NodeId kId{900};

  explicit WebReceiver(sim::World& world) {
    struct Server : sim::Program {
      explicit Server(Env& env) : web(env, {}) {}
      http::HttpServer web;
    };
    const auto handle = [this](http::Request request, http::ResponseWriter writer) {
      const http::Response response = answer ? answer(request) : http::Response();
      (response.status == 200 ? taken : refused).push_back(std::move(request));
      writer.Respond(response).IgnoreError();
    };
    const auto start = [handle](Env& env) {
      auto server = std::make_unique<Server>(env);
      QR_CHECK(server->web.Start("receiver:80", handle).ok());
      return server;
    };
    world.AddProcess(kId, "receiver", start).Start();
  }

  // Makes the response to a request. If it is null, every response is 200.
  std::function<http::Response(const http::Request&)> answer;
  std::vector<http::Request> taken, refused;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_WEB_RECEIVER_H_
