#include "node/api/call.h"

#include "absl/strings/numbers.h"
#include "core/base/check.h"
#include "node/auth/access.h"
#include "node/base/errors.h"

namespace quadraft::node {

void Dispatcher::Serve(const Path& path, http::Request&& request,
                       http::ResponseWriter writer) const {
  const openapi::Operation* const operation = OperationOf(path, request.method);
  QR_CHECK(operation != nullptr) << path.pattern << " lacks the method of its request";
  if ((operation->audit & kAuditAsChange) != 0) writer.notes().changes = true;
  if (operation->function == nullptr)
    return path.handle(services, std::move(request), std::move(writer));
  tasks.Spawn(Call::Serve(*this, path, std::move(request), std::move(writer)));
}

Task<void> Call::Serve(const Dispatcher& node, const Path& path, http::Request request,
                       http::ResponseWriter writer) {
  Call call(node, request, writer);
  const std::string accept = AcceptOf(request);
  StatusOr<http::Response> response = co_await call.Run(path);
  if (call.taken_) co_return;
  if (!response.ok()) co_return RespondError(writer, response.status(), accept);
  SendResponse(writer, *std::move(response));
}

Status Call::DecodeFor(const Path& path, const openapi::Operation& operation) {
  QR_ASSIGN_OR_RETURN(segments_, node.api.PlaceholdersIn(path, request.path));
  const ParameterRules& rules = operation.rules == nullptr ? kUsualRules : *operation.rules;
  QR_ASSIGN_OR_RETURN(static_cast<Arguments&>(*this),
                      Decode(request.query, node.api.QueryParametersOf(operation), rules));
  return OkStatus();
}

HttpAnswer Call::Refuse(const Call& call) { co_return call.decoded_; }

HttpAnswer Call::Run(const Path& path) {
  const openapi::Operation& operation = *OperationOf(path, request.method);
  decoded_ = DecodeFor(path, operation);
  const OperationFunction function = decoded_.ok() ? operation.function : Refuse;
  return operation.around == nullptr ? function(*this) : operation.around(*this, function);
}

StatusOr<std::string> Call::DatasetId() const { return node.access.DatasetIdOf(by()); }

Status Call::Check(auth::Right right) const { return node.access.Check(by(), right); }

bool Call::MayReadAll() const { return node.access.CheckReadsAll(by()).ok(); }

const std::string& Call::segment(size_t index) const {
  QR_CHECK(index < segments_.size()) << "the row has no such placeholder";
  return segments_[index];
}

StatusOr<uint64_t> Call::SegmentNumber(std::string_view what, size_t index) const {
  uint64_t number = 0;
  if (absl::SimpleAtoi(segment(index), &number) && number > 0) return number;
  return InvalidArgument(what, " \"", segment(index), "\": expected a number, from 1");
}

StatusOr<JsonValue> Call::Body(std::initializer_list<std::string_view> members,
                               size_t bytes_max) const {
  QR_ASSIGN_OR_RETURN(JsonValue body, ParseJson(request.body, bytes_max));
  QR_RETURN_IF_ERROR(body.CheckMembers(members));
  return body;
}

http::ResponseWriter Call::TakeWriter() const {
  QR_CHECK(!taken_) << "the writer was taken twice";
  taken_ = true;
  return std::move(writer_);
}

http::Response JsonResponse(const Json& json, int status) {
  return *JsonTextResponse(JsonText(json), status);
}

StatusOr<http::Response> JsonTextResponse(const StatusOr<std::string>& text, int status) {
  QR_RETURN_IF_ERROR(text.status());
  return TextResponse(status, *text + "\n", "application/json");
}

StatusOr<http::Response> NoContent(const Status& done) {
  QR_RETURN_IF_ERROR(done);
  return http::Response{.status = 204};
}

}  // namespace quadraft::node
