#include "sparql/w3c/dataset_client.h"

#include <utility>
#include <vector>

namespace quadraft::sparql::w3c {
namespace {

// The other dataset is emptied after so many copies.
constexpr int kCopiesKept = 8;

class DatasetClient : public LiveNode {
 public:
  DatasetClient(LiveNode& cluster, std::string own, std::string other)
      : cluster_(cluster), own_(std::move(own)), other_(std::move(other)) {}

  std::string address() const override { return cluster_.address(); }

  std::vector<StatusOr<http::Response>> CallAll(std::vector<http::Request> requests) override {
    for (http::Request& request : requests) {
      if (request.method == "POST" && request.path == "/store") {
        if (const Status copied = Copy(request); !copied.ok()) return {copied};
      }
      request.headers.emplace_back("quadraft-dataset", own_);
    }
    return cluster_.CallAll(std::move(requests));
  }

 private:
  Status Copy(http::Request request) {
    if (++copies_ % kCopiesKept == 0) {
      request.method = "PUT";
      request.query = "all";
    }
    request.headers.emplace_back("quadraft-dataset", other_);
    QR_ASSIGN_OR_RETURN(const http::Response answer, cluster_.Call(std::move(request)));
    return answer.status / 100 == 2 ? OkStatus() : Internal("the other dataset: ", answer.body);
  }

  LiveNode& cluster_;
  const std::string own_, other_;
  int copies_ = 0;
};

}  // namespace

StatusOr<std::unique_ptr<LiveNode>> BesideAnotherDataset(LiveNode& cluster,
                                                         const std::string& dataset) {
  const std::string further = dataset == "ds" ? "other" : dataset;
  QR_ASSIGN_OR_RETURN(
      const http::Response created,
      cluster.Call({.method = "POST", .path = "/$/datasets", .query = "dbName=" + further}));
  if (created.status != 200) return Internal("the dataset was not created: ", created.body);
  return std::make_unique<DatasetClient>(cluster, dataset, dataset == "ds" ? further : "ds");
}

}  // namespace quadraft::sparql::w3c
