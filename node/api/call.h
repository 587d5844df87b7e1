// What the function of an operation gets. The router has checked the login, the right, the dataset,
// the placeholders and the parameters. It sends the function's response or error.
//
//   HttpAnswer ShowNote(const Call& call) {
//     QR_CO_ASSIGN_OR_RETURN(const Note note, co_await call.Get<Notes>().Find(call.segment()));
//     co_return JsonResponse({{"text", note.text.substr(0, call.Number("limit", 80))}});
//   }
#ifndef QUADRAFT_NODE_API_CALL_H_
#define QUADRAFT_NODE_API_CALL_H_

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/env/env.h"
#include "node/api/api_table.h"
#include "node/api/arguments.h"
#include "node/api/responses.h"
#include "node/base/json_text.h"
#include "node/base/json_value.h"

namespace quadraft::node {

class Access;
class Shard;

// Takes an admitted request to the function or the handler of its operation.
struct Dispatcher {
  Env& env;
  TaskScope& tasks;
  ServiceSet& services;
  const ApiTable& api;
  Shard& system;
  Access& access;
  // How long a request waits for a leader.
  Duration leader_timeout;

  // `path` must be the row of the request, and have its method.
  void Serve(const Path& path, http::Request&& request, http::ResponseWriter writer) const;
};

class Call : public Arguments {
 public:
  const Dispatcher& node;
  // The function may move the body away.
  http::Request& request;

  template <typename T>
  T& Get() const {
    return node.services.Get<T>();
  }
  // Returns null if the request is for `ds` and no login is required.
  const std::shared_ptr<const auth::Principal>& by() const { return request.by; }
  // Returns the name of the request's dataset, which is empty for `ds`.
  std::string dataset() const { return by() == nullptr ? std::string() : by()->dataset; }
  // Returns the id under which that dataset is stored, or NotFound if it has just been dropped.
  StatusOr<std::string> DatasetId() const;
  // Returns PermissionDenied unless the user has this further right.
  Status Check(auth::Right right) const;
  bool MayReadAll() const;

  // Returns one of the path's placeholders, which is decoded unless it is openapi::Verbatim.
  const std::string& segment(size_t index = 0) const;
  // Returns it as a positive number. An error calls it `what`.
  StatusOr<uint64_t> SegmentNumber(std::string_view what, size_t index = 0) const;
  // Reads the body as a JSON object that has no other members than these.
  StatusOr<JsonValue> Body(std::initializer_list<std::string_view> members, size_t bytes_max) const;

  MonotonicTime Now() const { return node.env.clock().Now(); }
  // Returns the time until which a step that begins now may wait for a leader.
  MonotonicTime Deadline() const { return Now() + node.leader_timeout; }
  // The function adds to these what the audit record is to say.
  http::AnswerNotes& notes() const { return writer_.notes(); }
  // The result tells whether the client has gone, and must not outlive the call.
  std::function<bool()> gone() const {
    return [this] { return writer_.client_gone(); };
  }
  // The function may inspect the writer and add headers, but must not respond through it.
  http::ResponseWriter& writer() const { return writer_; }
  // A function that streams takes the writer. Its result is then ignored, and it may no longer use
  // notes(), gone() and writer().
  http::ResponseWriter TakeWriter() const;

 private:
  friend struct Dispatcher;

  Call(const Dispatcher& dispatcher, http::Request& asked, http::ResponseWriter& writer)
      : node(dispatcher), request(asked), writer_(writer) {}
  static Task<void> Serve(const Dispatcher& node, const Path& path, http::Request request,
                          http::ResponseWriter writer);
  HttpAnswer Run(const Path& path);
  Status DecodeFor(const Path& path, const openapi::Operation& operation);
  // Takes the place of the operation's function if the request could not be decoded.
  static HttpAnswer Refuse(const Call& call);

  http::ResponseWriter& writer_;
  mutable bool taken_ = false;
  std::vector<std::string> segments_;
  Status decoded_;
};

http::Response JsonResponse(const Json& json, int status = 200);
// This takes JSON that has been printed already, and passes an error on.
StatusOr<http::Response> JsonTextResponse(const StatusOr<std::string>& text, int status = 200);
// A function returns this after it has taken the writer.
inline http::Response Streamed() { return {}; }
// Returns 204, or the error.
StatusOr<http::Response> NoContent(const Status& done = OkStatus());

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_API_CALL_H_
