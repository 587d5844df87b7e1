// A simulated cluster's client for erasures and expiring graphs.
//
//   PrivacyBed bed(&cluster);
//   bed.Insert(":alice :name 'Alice'");
//   ASSERT_EQ(bed.Erase("subject=urn:alice").status, 200);
//   ASSERT_EQ(bed.Compact(), "done");
#ifndef QUADRAFT_NODE_TESTING_PRIVACY_BED_H_
#define QUADRAFT_NODE_TESTING_PRIVACY_BED_H_

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/privacy/erasure_list.h"
#include "node/base/json_value.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {

// Each element is a line of N-Quads without its line end.
using QuadLines = std::set<std::string>;

inline QuadLines QuadLinesOf(std::string_view text) {
  QuadLines lines;
  for (size_t end = 0; (end = text.find('\n')) != std::string_view::npos;) {
    lines.emplace(text.substr(0, end));
    text.remove_prefix(end + 1);
  }
  return lines;
}

class PrivacyBed {
 public:
  explicit PrivacyBed(SimCluster* cluster) : cluster_(*cluster) {}

  // The response has status zero if none came.
  http::Response Ask(std::string method, std::string_view target, std::string body = {},
                     http::Headers more = {}) {
    const size_t mark = std::min(target.find('?'), target.size());
    http::Request request;
    request.method = std::move(method);
    request.path = target.substr(0, mark);
    request.query = target.substr(std::min(mark + 1, target.size()));
    request.headers = std::move(more);
    request.headers.insert(request.headers.end(), headers.begin(), headers.end());
    request.body = std::move(body);
    return cluster_.Call(node, std::move(request), seconds(200))
        .value_or(http::Response{.status = 0});
  }
  // The prefix ":" stands for "urn:".
  http::Response Update(std::string_view text) {
    return Ask("POST", "/update", StrCat("PREFIX : <urn:> ", text),
               {{"content-type", "application/sparql-update"}});
  }
  int Insert(std::string_view data) { return Update(StrCat("INSERT DATA { ", data, " }")).status; }
  QuadLines Quads() {
    return QuadLinesOf(Ask("GET", "/store?all", "", {{"accept", "application/n-quads"}}).body);
  }

  http::Response Erase(std::string form, std::string_view query = {}) {
    return Ask("POST", StrCat("/erasures?", query), std::move(form));
  }
  // Runs a compaction that erases, and returns its last state, with its error if it has one.
  std::string Compact(std::string_view query = {}) {
    http::Response report = Ask("POST", StrCat("/compact?erase=true&", query));
    for (int look = 0; look < kLooksMax && Field(report, "state") == "running"; ++look) {
      cluster_.world().RunFor(milliseconds(200));
      report = Ask("GET", "/compact");
    }
    return StrCat(Field(report, "state"), Field(report, "error"));
  }
  privacy::ErasureList List() {
    return privacy::DecodeErasureList(Ask("GET", "/backup/erasures").body)
        .value_or(privacy::ErasureList());
  }
  // Reports a place that has the list up to the entry `last`, and whose data begins at `index`.
  int ReportPlace(std::string_view name, const Hash128& last, uint64_t index) {
    return Ask("PUT", StrCat("/backup/place?name=", name, "&last=", last.ToHex(),
                             "&oldest-backup=1&oldest-time=1&oldest-index=", index))
        .status;
  }
  std::string Unfinished() { return Field(Ask("GET", "/erasures"), "unfinished"); }

  // Returns a string, a number or a boolean of a JSON answer as text, or "" if there is none.
  static std::string Field(const http::Response& response, std::string_view name) {
    const JsonValue json = ParseJson(response.body, SIZE_MAX).value_or(JsonValue());
    const JsonValue* const member = json.Find(name);
    return member == nullptr ? std::string() : member->text;
  }

  // The node that gets the requests, and their headers.
  NodeId node{1};
  http::Headers headers;

 private:
  static constexpr int kLooksMax = 1000;

  SimCluster& cluster_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_PRIVACY_BED_H_
