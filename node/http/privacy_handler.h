// Serves the paths of erasures, of the export of a subject, and of expiring graphs
// (docs/privacy.md). An IRI that is to be erased comes in the body, so that it reaches no log.
#ifndef QUADRAFT_NODE_HTTP_PRIVACY_HANDLER_H_
#define QUADRAFT_NODE_HTTP_PRIVACY_HANDLER_H_

#include <functional>
#include <utility>
#include <vector>

#include "core/base/task.h"
#include "net/http/server.h"

namespace quadraft::node {

class Access;
class Privacy;
struct UnconfirmedSite;

class PrivacyHandler {
 public:
  struct Parts {
    TaskScope& tasks;
    Privacy& privacy;
    Access& access;
    std::function<Task<StatusOr<std::vector<UnconfirmedSite>>>()> unconfirmed_sites;
  };
  explicit PrivacyHandler(Parts parts) : parts_(std::move(parts)) {}

  void ErasuresPage(http::Request request, http::ResponseWriter writer);
  void ExportPage(http::Request request, http::ResponseWriter writer);
  void ExpiryPage(http::Request request, http::ResponseWriter writer);
  void ListPage(http::Request request, http::ResponseWriter writer);
  void PlacePage(http::Request request, http::ResponseWriter writer);

 private:
  using Answer = Task<StatusOr<http::Response>>;
  using Step = Answer (PrivacyHandler::*)(const http::Request&, http::ResponseWriter&);

  Task<void> Serve(Step step, http::Request request, http::ResponseWriter writer);
  Answer Erase(const http::Request& request, http::ResponseWriter& writer);
  Answer ReportErasures(const http::Request& request, http::ResponseWriter& writer);
  Answer Export(const http::Request& request, http::ResponseWriter& writer);
  Answer ChangeRule(const http::Request& request, http::ResponseWriter& writer);
  Answer ListRules(const http::Request& request, http::ResponseWriter& writer);
  Answer SendList(const http::Request& request, http::ResponseWriter& writer);
  Answer ChangePlace(const http::Request& request, http::ResponseWriter& writer);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_PRIVACY_HANDLER_H_
